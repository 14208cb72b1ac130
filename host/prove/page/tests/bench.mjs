// `cargo xtask bench browser`, as `docs/bench-methods.md` describes it. With a job as its argument, it is one run.

import { execFileSync } from "node:child_process";
import { copyFileSync, existsSync, readFileSync, writeFileSync } from "node:fs";
import { gzipSync } from "node:zlib";
import { bundled, CHECKOUT, chromium, digestOf, example, ISOLATED, serve, tool } from "./kit.mjs";
import { timed } from "./timed.mjs";

async function inChromium(job) {
  const [site, browser] = [await serve(".", job.threads > 1 ? ISOLATED : {}), await chromium()];
  const [page] = browser.pages();
  await page.goto(`${site.url}/empty.html`);
  // The browser's own start must not count.
  await page.waitForTimeout(2000);
  const seconds = await page.evaluate(async (job) => (await import("./timed.mjs")).timed(job), job);
  await browser.close();
  const files = [...new Set(site.requests)].filter((path) => !/\.(mjs|html|ico)$/.test(path));
  return { seconds, download_mb: files.reduce((sum, path) => sum + gzipSync(readFileSync(`.${path}`), { level: 9 }).length, 0) / 1e6 };
}

if (process.argv[2]) {
  const job = JSON.parse(process.argv[2]);
  const result = job.engine === "node" ? { seconds: await timed(job), peak_mib: process.resourceUsage().maxRSS >> 10 } : await inChromium(job);
  writeFileSync("result.json", JSON.stringify(result));
  // Semaphore's workers would keep the process running.
  process.exit();
}

writeFileSync("empty.html", "");
writeFileSync("entry.js", 'export { Group, Identity, generateProof } from "@semaphore-protocol/core";');
tool("esbuild", "entry.js", "--bundle", "--minify", "--format=esm", "--outfile=semaphore.js");
copyFileSync(`${CHECKOUT}/tests/midnight/requests/zswap-output.bin`, "output.bin");

const least = {};
function measure(name, engine, threads, proofs) {
  const job = { name, engine, threads, proofs };
  if (name.startsWith("member")) {
    copyFileSync(bundled(name), `${name}.wasm`);
    Object.assign(job, { digest: digestOf(bundled(name)), input: example(name) });
  }
  execFileSync("taskset", ["--cpu-list", `0-${threads - 1}`, process.execPath, process.argv[1], JSON.stringify(job)], { stdio: "inherit" });
  const { seconds, ...figures } = JSON.parse(readFileSync("result.json"));
  Object.assign(figures, { first_s: seconds[0] }, proofs > 1 && { warm_s: Math.min(...seconds.slice(1)) });
  const row = `${name}, ${engine}, ${threads}`;
  least[row] ??= {};
  for (const [figure, value] of Object.entries(figures)) least[row][figure] = Math.min(least[row][figure] ?? Infinity, +value.toFixed(3));
}

const members = existsSync("setup") ? ["member", "member-evm"] : ["member"];
for (const engine of ["node", "chromium"]) {
  for (let round = 0; round < 3; round++) {
    for (const name of [...members, "semaphore"]) measure(name, engine, 1, 4);
    for (const name of members) measure(name, engine, 2, 4);
  }
  if (existsSync("midnight")) {
    for (const name of ["midnight", "zkir-v2"]) measure(name, engine, 1, 1);
    measure("midnight", engine, 2, 1);
  }
}
console.table(least);
console.log(JSON.stringify({ bench: "browser", ...least }));
