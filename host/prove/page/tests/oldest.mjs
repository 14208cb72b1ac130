// Both packages and a node's pages /prove and /verify use nothing that Safari 16.4, Chrome 108 or Firefox 114 lacks.

import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { appendFileSync, cpSync, mkdirSync, readdirSync, readFileSync, writeFileSync } from "node:fs";
import { test } from "node:test";
import { inflateSync } from "node:zlib";
import { application, CHECKOUT, install } from "./kit.mjs";

install("eslint@10.17.0", "eslint-plugin-baseline-js@0.7.7", "@typescript-eslint/parser@8.79.0", "typescript@5.9.3", "wabt@1.0.39");

test("the scripts need only what all browsers had in 2022, and compression streams", async () => {
  for (const folder of ["prove/page/web", "verify/page", "cluster/gateway/prove", "cluster/gateway/console"]) {
    cpSync(`${CHECKOUT}/host/${folder}`, `host/${folder}`, { recursive: true, filter: (path) => !/\/(embedded|console\/pages)$/.test(path) });
  }
  // The linter must find these two.
  writeFileSync("host/newer.js", "AbortSignal.any([]);\nnew Response().bytes();");
  writeFileSync("tsconfig.json", JSON.stringify({ compilerOptions: { allowJs: true, target: "esnext", module: "preserve" }, include: ["host"] }));
  const [{ ESLint }, baseline, parser] = await Promise.all(["eslint", "eslint-plugin-baseline-js", "@typescript-eslint/parser"].map((it) => import(it)));
  const typed = { preset: "type-aware" };
  // Every browser has `execCommand`. Firefox before 119 ignores properties such as `ariaCurrent`.
  const ignoreFeatures = ["compression-streams", "execcommand", "aria-attribute-reflection"];
  const rule = { available: 2022, ignoreFeatures, includeWebApis: typed, includeJsBuiltins: typed };
  const lint = (overrideConfig) => new ESLint({ overrideConfigFile: true, overrideConfig }).lintFiles("host/**/*.js");
  const syntax = await lint({ languageOptions: { ecmaVersion: 2022 } });
  const features = await lint({
    languageOptions: { parser: parser.default, parserOptions: { project: true } },
    plugins: { baseline: baseline.default },
    rules: { "baseline/use-baseline": ["error", rule] },
  });
  const found = [...syntax, ...features].flatMap(({ filePath, messages }) => messages.map((it) => `${filePath}:${it.line}: ${it.message}`));
  assert.deepEqual(found.filter((it) => !it.includes("/newer.js")), []);
  assert.equal(found.length, 2);
});

test("the modules and a lowered plugin need only WebAssembly 2.0 and threads", async () => {
  // Only the workers have the verifier and the plugin as a browser compiles them.
  const saving = (verb) => `WebAssembly.${verb} = new Proxy(WebAssembly.${verb}, {
    apply: (call, _, all) => (all[0].length && require("fs").writeFileSync("compiled/" + all[0].length, all[0]), call(...all)) });`;
  mkdirSync("compiled");
  for (const [name, verb] of [["prove", "compile"], ["verify", "instantiate"]]) {
    cpSync(`node_modules/aureole-${name}`, name, { recursive: true });
    appendFileSync(`${name}/worker.js`, saving(verb));
  }
  writeFileSync("index.mjs", application());
  await import("./index.mjs");
  await run({ component: "preimage.wasm", filesUrl: "prove", verifier: { filesUrl: "verify" } });
  for (const name of ["evm", "midnight"]) writeFileSync(`compiled/${name}`, inflateSync(readFileSync(`prove/${name}.bin`)));
  assert.equal(readdirSync("compiled").length, 6);
  for (const name of readdirSync("compiled")) execFileSync("node_modules/.bin/wasm-validate", ["--enable-threads", `compiled/${name}`]);
});
