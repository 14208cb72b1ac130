// `cargo xtask bench browser`, as `tests/bench/README.md` describes it. With a job as its argument, it is one run.

import { execFileSync } from "node:child_process";
import { copyFileSync, existsSync, readFileSync, writeFileSync } from "node:fs";
import { bundled, CHECKOUT, digestOf, example } from "./kit.mjs";
import { timed } from "./timed.mjs";
import { inChromium, prepare } from "./visit.mjs";

if (process.argv[2]) {
  const job = JSON.parse(process.argv[2]);
  const result = job.engine === "node" ? { seconds: await timed(job), peak_mib: process.resourceUsage().maxRSS >> 10 } : await inChromium(job);
  writeFileSync("result.json", JSON.stringify(result));
  // Semaphore's workers would keep the process running.
  process.exit();
}

prepare();
copyFileSync(`${CHECKOUT}/tests/midnight/requests/zswap-output.bin`, "output.bin");

const least = {};
function measure(name, engine, threads, proofs) {
  const job = { name, engine, threads, proofs };
  if (name.startsWith("member")) {
    copyFileSync(bundled(name), `${name}.wasm`);
    Object.assign(job, { digest: digestOf(bundled(name)), input: example(name) });
  }
  execFileSync("taskset", ["--cpu-list", `0-${threads - 1}`, process.execPath, process.argv[1], JSON.stringify(job)], { stdio: ["ignore", 2, 2] });
  const { seconds, ...figures } = JSON.parse(readFileSync("result.json"));
  Object.assign(figures, { first_s: seconds[0] }, proofs > 1 && { warm_s: Math.min(...seconds.slice(1)) });
  const row = `${name}, ${engine}, ${threads}`;
  least[row] ??= {};
  for (const [figure, value] of Object.entries(figures)) least[row][figure] = Math.min(least[row][figure] ?? Infinity, +value.toFixed(3));
}

const TITLES = {
  member: "`member` at depth 20",
  "member-evm": "`member-evm` at depth 20",
  semaphore: "Semaphore 4.14.2 at depth 20",
  midnight: "Midnight's output, by our package",
  "zkir-v2": "the same by `zkir-v2` 2.1.0",
};
const [ENGINES, PEERS] = [["chromium", "node"], ["semaphore", "zkir-v2"]];
const needs = { "member-evm": "setup", midnight: "midnight", "zkir-v2": "midnight" };
const names = Object.keys(TITLES).filter((name) => existsSync(needs[name] ?? "."));
const cases = names.flatMap((name) => (PEERS.includes(name) ? [1] : [1, 2]).map((threads) => [name, threads]));
for (const engine of ENGINES) {
  for (let round = 0; round < 3; round++) {
    for (const [name, threads] of cases) measure(name, engine, threads, needs[name] === "midnight" ? 1 : 4);
  }
}

const inBoth = (name, threads, figure) => ENGINES.map((engine) => least[`${name}, ${engine}, ${threads}`]?.[figure]);
console.log(JSON.stringify(["prover", "threads", "first proof", "warm proof", "download, MB", "peak memory in Node, MiB"]));
for (const [name, threads] of cases) {
  const shown = (figure) => inBoth(name, threads, figure).flatMap((value) => value?.toPrecision(3) ?? []).join("; ") || "–";
  console.log(JSON.stringify([TITLES[name], threads, ...["first_s", "warm_s", "download_mb", "peak_mib"].map(shown)]));
}
/** The higher of both engines' ratios on one thread. JSON has null for a row that was not measured. */
const ratio = (ours, peer, figure) => Math.max(...inBoth(ours, 1, figure).map((value, at) => value / inBoth(peer, 1, figure)[at]));
console.log(
  JSON.stringify({
    bench: "browser",
    first: ratio("member", "semaphore", "first_s"),
    warm: ratio("member", "semaphore", "warm_s"),
    evm: ratio("member-evm", "semaphore", "warm_s"),
    download_mb: inBoth("member", 1, "download_mb")[0],
    midnight: ratio("midnight", "zkir-v2", "first_s"),
  }),
);
