// One visit of the benches' page, in a new Chromium.

import { readFileSync, writeFileSync } from "node:fs";
import { gzipSync } from "node:zlib";
import { chromium, ISOLATED, serve, tool } from "./kit.mjs";

export function prepare() {
  writeFileSync("empty.html", "");
  writeFileSync("entry.js", 'export { Group, Identity, generateProof } from "@semaphore-protocol/core";');
  tool("esbuild", "entry.js", "--bundle", "--minify", "--format=esm", "--outfile=semaphore.js");
}

export async function inChromium(job) {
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
