// `cargo xtask bench ordinary-page`, as `tests/bench/README.md` describes it.

import { execFileSync } from "node:child_process";
import { copyFileSync, existsSync, writeFileSync } from "node:fs";
import { bundled, digestOf, example, tool } from "./kit.mjs";
import { inChromium, prepare } from "./visit.mjs";

const ROUNDS = 7;
const median = (values) => values.toSorted((a, b) => a - b)[values.length >> 1];

execFileSync("taskset", ["--pid", "--cpu-list", "0-1", `${process.pid}`]);
prepare();
writeFileSync("ours.js", 'export { load } from "aureole-prove";');
tool("esbuild", "ours.js", "--bundle", "--minify", "--format=esm", "--splitting", "--outdir=bundle");
const jobs = ["member", ...(existsSync("setup") ? ["member-evm"] : [])].map((name) => {
  copyFileSync(bundled(name), `${name}.wasm`);
  return { name, title: `\`${name}\``, entry: "./bundle/ours.js", digest: digestOf(bundled(name)), input: example(name) };
});
jobs.push({ name: "semaphore", title: "Semaphore 4.14.2" });

const runs = jobs.map(() => []);
for (let round = 0; round < ROUNDS; round++) {
  for (const [at, job] of jobs.entries()) {
    const { seconds, download_mb } = await inChromium({ ...job, proofs: 5 });
    console.error(job.name, ...seconds.map((it) => it.toFixed(2)));
    runs[at].push([seconds[0], seconds[1], median(seconds.slice(2)), download_mb]);
  }
}

const rows = runs.map((all) => all[0].map((_, figure) => median(all.map((run) => run[figure]))));
console.log(JSON.stringify(["prover, at depth 20", "first proof", "second", "later", "download, MB", "times as fast: first; second; later"]));
for (const [at, row] of rows.entries()) {
  const leads = row === rows.at(-1) ? "–" : [0, 1, 2].map((figure) => (rows.at(-1)[figure] / row[figure]).toFixed(2)).join("; ");
  console.log(JSON.stringify([jobs[at].title, ...row.map((value) => value.toPrecision(3)), leads]));
}
console.log(JSON.stringify({ bench: "ordinary-page" }));
