// The package proves in Chromium however a site brings it along.

import { createHash } from "node:crypto";
import { copyFileSync, realpathSync, writeFileSync } from "node:fs";
import { createRequire } from "node:module";
import { after, test } from "node:test";
import { promisify } from "node:util";
import { assertValid, bundled, chromium, digestOf, example, ISOLATED, serve, TOOLS, tool } from "./kit.mjs";

const [site, isolated, cdn] = [await serve("."), await serve(".", ISOLATED), await serve(".")];
const [entry, require] = ["/node_modules/aureole-prove/index.js", createRequire(`${TOOLS}/package.json`)];
copyFileSync(bundled("range"), "range.wasm");

for (const [name, from] of Object.entries({ own: entry, cdn: cdn.url + entry, index: "aureole-prove" })) {
  const start = `load("/range.wasm", { digest: "${digestOf("range.wasm")}", threads: 2, workerUrl: location.hash.slice(1) || undefined })`;
  writeFileSync(`${name}.js`, `import { load } from "${from}"; window.file = ${start}.then((it) => it.prove(${example("range")}));`);
}
tool("esbuild", "index.js", "--bundle", "--format=iife", "--outdir=iife");
tool("esbuild", "index.js", "--bundle", "--format=esm", "--splitting", "--outdir=esm");
const output = { path: `${process.cwd()}/webpack`, filename: "index.js", publicPath: "/webpack/" };
const built = await promisify(require("webpack"))({ mode: "production", entry: "./index.js", output, performance: false });
if (built.hasErrors() || built.hasWarnings()) throw new Error(built.toString());
for (const name of ["own", "cdn", "index", "iife/index", "esm/index", "webpack/index"]) {
  writeFileSync(`${name}.html`, `<script type="module" src="/${name}.js"></script>`);
}

// This folder is also an extension. Its id is the start of its path's digest, in the letters a to p.
const policy = { extension_pages: "script-src 'self' 'wasm-unsafe-eval'" };
writeFileSync("manifest.json", JSON.stringify({ manifest_version: 3, name: "wallet", version: "1", content_security_policy: policy }));
const digits = createHash("sha256").update(realpathSync(".")).digest("hex").slice(0, 32);
const extension = `chrome-extension://${digits.replace(/./g, (digit) => String.fromCharCode(97 + Number.parseInt(digit, 16)))}`;

const browser = await chromium(`--load-extension=${realpathSync(".")}`);
const { createServer } = await import(require.resolve("vite"));
const vite = await createServer({ server: { host: "127.0.0.1", watch: null }, optimizeDeps: { entries: "index.html" } });
await vite.listen(0);
after(() => Promise.all([browser.close(), vite.close()]));

for (const [how, url] of Object.entries({
  "from the site's own files": `${site.url}/own.html`,
  "from a CDN": `${site.url}/cdn.html`,
  "from a CDN, with threads": `${isolated.url}/cdn.html`,
  "in one bundle of esbuild": `${site.url}/iife/index.html`,
  "in a split bundle of esbuild": `${site.url}/esm/index.html`,
  "under webpack": `${site.url}/webpack/index.html`,
  "under Vite's development server": vite.resolvedUrls.local[0],
  "in an extension that forbids eval": `${extension}/own.html`,
  "in such an extension under webpack": `${extension}/webpack/index.html`,
  "in such an extension under esbuild": `${extension}/esm/index.html#/node_modules/aureole-prove/worker.js`,
})) {
  test(`it proves ${how}`, async () => {
    const page = await browser.newPage();
    await page.goto(url);
    const file = await page.evaluate("window.file");
    assertValid(file, JSON.parse(file).key_digest);
    await page.close();
  });
}
