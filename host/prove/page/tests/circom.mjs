// Semaphore's circuit from circom proves in Chromium, with the key and the public inputs of the native program.

import assert from "node:assert/strict";
import { readFileSync, writeFileSync } from "node:fs";
import { after, test } from "node:test";
import { assertValid, aureole, chromium, digestOf, serve } from "./kit.mjs";

writeFileSync("index.html", '<link rel="icon" href="data:,">');
const site = await serve(".");
const browser = await chromium();
after(() => browser.close());

test("a page makes a proof that the program accepts under its own key", async () => {
  const files = ["--params", "params.json", "--input", "semaphore.json", "--file", "native.json"];
  aureole("prove", "--local", "semaphore.wasm", ...files);
  const native = JSON.parse(readFileSync("native.json", "utf8"));

  const page = await browser.newPage();
  await page.goto(`${site.url}/index.html`);
  const options = {
    digest: digestOf("semaphore.wasm"),
    params: JSON.parse(readFileSync("params.json", "utf8")),
    setup: "/own.params",
  };
  const prove = async ({ options, input }) => {
    const { load } = await import("/node_modules/aureole-prove/index.js");
    return (await load("/semaphore.wasm", options)).prove(input);
  };
  const file = await page.evaluate(prove, { options, input: readFileSync("semaphore.json", "utf8") });
  assertValid(file, native.key_digest);
  assert.deepEqual(JSON.parse(file).public_inputs, native.public_inputs);
});
