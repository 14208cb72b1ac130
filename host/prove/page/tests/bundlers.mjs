// Both packages work under each bundler, with only the settings that the manual names.

import assert from "node:assert/strict";
import { execFileSync, spawn } from "node:child_process";
import { once } from "node:events";
import { cpSync, mkdirSync, writeFileSync } from "node:fs";
import { createServer } from "node:http";
import { createRequire } from "node:module";
import { resolve } from "node:path";
import { createInterface } from "node:readline";
import { after, test } from "node:test";
import { promisify } from "node:util";
import { application, chromium, install, serve, TOOLS } from "./kit.mjs";

install(
  ...["vite5@npm:vite@5.4.21", "vite6@npm:vite@6.4.6", "vite7@npm:vite@7.3.8", "esbuild-old@npm:esbuild@0.18.20"],
  ...["rollup@4.71.1", "@rollup/plugin-node-resolve@16.1.0", "next@16.5.3", "react@19.3.1", "react-dom@19.3.1"],
);
const require = createRequire(`${TOOLS}/package.json`);
const PAGE = '<script type="module" src="./index.js"></script>';
writeFileSync("index.js", application());
writeFileSync("index.html", PAGE);
writeFileSync("inner.js", `${application()} run().catch(String).then(postMessage);`);
const inner = 'new Worker(new URL("./inner.js", import.meta.url), { type: "module" })';
writeFileSync("outer.html", `<script type="module">window.run = () => new Promise((done) => ${inner}.onmessage = (it) => done(it.data));</script>`);
cpSync("preimage.wasm", "public/preimage.wasm");

// The second site has an extension's policy, which forbids a worker from a blob.
const [site, strict] = [await serve("."), await serve(".", { "content-security-policy": "script-src 'self' 'wasm-unsafe-eval'" })];
const browser = await chromium();
after(() => browser.close());

async function assertWorks(url) {
  const page = await browser.newPage();
  await page.goto(url);
  await page.waitForFunction(() => Boolean(globalThis.run));
  assert.deepEqual(await page.evaluate("run()").finally(() => page.close()), ["verified", 1]);
}

function assertBundleWorks(folder, { url } = site) {
  writeFileSync(`${folder}/index.html`, PAGE);
  return assertWorks(`${url}/${folder}/index.html`);
}

for (const version of [5, 6, 7, 8]) {
  const imported = () => {
    // Vite sets this variable, and its next run in this process would keep that mode.
    Reflect.deleteProperty(process.env, "NODE_ENV");
    return import(version === 8 ? require.resolve("vite") : `vite${version}`);
  };
  const [outDir, common] = [`vite${version}`, { logLevel: "error", cacheDir: `node_modules/.vite${version}` }];
  test(`Vite ${version} in development`, async (t) => {
    const server = createServer().unref();
    const settings = { server: { middlewareMode: true, hmr: { server }, watch: null }, optimizeDeps: { entries: "index.html" } };
    const vite = await (await imported()).createServer({ ...common, ...settings });
    t.after(() => vite.close());
    await once(server.on("request", vite.middlewares).listen(0, "127.0.0.1"), "listening");
    await assertWorks(`http://127.0.0.1:${server.address().port}/`);
  });
  test(`a build of Vite ${version}, also inside the application's worker`, async () => {
    const build = { outDir, rollupOptions: { input: ["index.html", "outer.html"] } };
    await (await imported()).build({ ...common, base: "./", build });
    await assertWorks(`${strict.url}/${outDir}/index.html`);
    await assertWorks(`${site.url}/${outDir}/outer.html`);
  });
}

test("Rollup, whose page loads only the files that it needs", async () => {
  const [{ rollup }, { nodeResolve }] = [await import("rollup"), await import("@rollup/plugin-node-resolve")];
  await (await rollup({ input: "index.js", plugins: [nodeResolve()], onwarn: assert.fail })).write({ dir: "rollup" });
  await assertBundleWorks("rollup");
  assert.deepEqual(["pasta", "evm"].map((name) => site.requests.some((path) => path.startsWith(`/rollup/${name}`))), [true, false]);
});

test("an old and a new esbuild, split and in one file", async () => {
  for (const { build, version } of [await import("esbuild-old"), require("esbuild")]) {
    for (const format of ["esm", "iife"]) {
      await build({ entryPoints: ["index.js"], bundle: true, format, splitting: format === "esm", outdir: format + version });
      await assertBundleWorks(format + version);
    }
  }
});

test("webpack", async () => {
  const output = { path: resolve("webpack"), filename: "index.js", publicPath: "/webpack/" };
  const built = await promisify(require("webpack"))({ mode: "production", entry: "./index.js", output, performance: false });
  assert(!built.hasErrors() && !built.hasWarnings(), built.toString());
  await assertBundleWorks("webpack", strict);
});

for (const bundler of ["webpack", "turbopack"]) {
  test(`a page and a route of Next with ${bundler}`, async (t) => {
    mkdirSync("app/proof", { recursive: true });
    writeFileSync("app/layout.js", "export default ({ children }) => <html><body>{children}</body></html>;");
    writeFileSync("app/page.js", `"use client"; ${application()} export default () => null;`);
    writeFileSync("app/proof/route.js", `${application()} export const GET = async () => Response.json(await run({ component: "preimage.wasm" }));`);
    const [next, env] = ["node_modules/.bin/next", { ...process.env, NODE_ENV: "production", NEXT_TELEMETRY_DISABLED: "1" }];
    execFileSync(next, ["build", `--${bundler}`], { env });
    const server = spawn(next, ["start", "--hostname=127.0.0.1", "--port=0"], { env, stdio: ["ignore", "pipe", "inherit"] });
    t.after(() => server.kill("SIGKILL"));
    let url;
    for await (const line of createInterface(server.stdout)) {
      url = /http:\/\/127[\d.:]+/.exec(line)?.[0];
      if (url) break;
    }
    await assertWorks(url);
    assert.deepEqual(await (await fetch(`${url}/proof`)).json(), ["verified", 2]);
  });
}
