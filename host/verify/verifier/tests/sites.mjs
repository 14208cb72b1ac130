// @ts-check
// Sites use the installed package in Chromium: from their own origin, from another one, and through esbuild and Vite.

import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { once } from "node:events";
import { readFile, readFileSync, writeFileSync } from "node:fs";
import { createServer } from "node:http";
import { createRequire } from "node:module";
import { gzipSync } from "node:zlib";

const [executablePath, tools, folder] = process.argv.slice(2);
process.chdir(folder);

async function serve() {
  const server = createServer(({ url = "" }, response) => {
    const headers = { "content-type": url.endsWith(".js") ? "text/javascript" : "text/html", "access-control-allow-origin": "*" };
    readFile(`.${new URL(url, "file:").pathname}`, (error, body) => response.writeHead(error ? 404 : 200, headers).end(body));
  });
  await once(server.listen(0, "127.0.0.1").unref(), "listening");
  return `http://127.0.0.1:${Object(server.address()).port}`;
}

const [site, cdn] = [await serve(), await serve()];
const entry = "/node_modules/aureole-verify/index.js";
for (const [name, from] of Object.entries({ own: entry, cdn: cdn + entry, index: "aureole-verify" })) {
  const use = 'window.outcome = fetch("/range.json").then((it) => it.text()).then(verify).then((it) => it.outcome);';
  writeFileSync(`${name}.js`, `import { verify } from "${from}"; ${use}`);
}
for (const name of ["own", "cdn", "index", "esm", "iife"]) writeFileSync(`${name}.html`, `<script type="module" src="${name}.js"></script>`);
for (const format of ["esm", "iife"]) {
  execFileSync(`${tools}/node_modules/.bin/esbuild`, ["index.js", "--bundle", `--format=${format}`, `--outfile=${format}.js`]);
}
assert(gzipSync(readFileSync("esm.js")).length <= 1_250_000);
execFileSync(`${tools}/node_modules/.bin/vite`, ["build", "--base=./", "--outDir=vite"]);

const { chromium } = createRequire(`${tools}/package.json`)("playwright-core");
const browser = await chromium.launch({ executablePath, args: ["--disable-gpu", "--disable-background-networking", "--disable-component-update"] });
try {
  const page = await browser.newPage();
  for (const name of ["own", "cdn", "esm", "iife", "vite/index"]) {
    await page.goto(`${site}/${name}.html`);
    assert.equal(await page.evaluate("window.outcome"), "verified", name);
  }
} finally {
  await browser.close();
}
