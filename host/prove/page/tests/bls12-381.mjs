// A circuit over circom's default curve proves in Chromium. The script leaves its calldata for a contract.

import assert from "node:assert/strict";
import { readFileSync, writeFileSync } from "node:fs";
import { after, test } from "node:test";
import { assertValid, aureole, chromium, digestOf, install, serve } from "./kit.mjs";

install();
writeFileSync("index.html", '<link rel="icon" href="data:,">');
const site = await serve(".");
const browser = await chromium();
after(() => browser.close());

test("a page loads only this curve's module, and both verifiers accept its proof", async () => {
  aureole("prove", "--local", "shapes.wasm", "--input", "shapes.json", "--file", "native.json");
  const key = JSON.parse(readFileSync("native.json", "utf8")).key_digest;

  const page = await browser.newPage();
  await page.goto(`${site.url}/index.html`);
  const prove = async ({ digest, key, input }) => {
    const { load } = await import("/node_modules/aureole-prove/index.js");
    const { verify } = await import("/node_modules/aureole-verify/index.js");
    const prover = await load("/shapes.wasm", { digest });
    const file = await prover.prove(input);
    return { file, calldata: await prover.calldata(file), verdict: await verify(file, { key }) };
  };
  const given = { digest: digestOf("shapes.wasm"), key, input: readFileSync("shapes.json", "utf8") };
  const { file, calldata, verdict } = await page.evaluate(prove, given);
  assertValid(file, key);
  assert.equal(verdict.outcome, "verified");
  const loaded = site.requests.filter((path) => /aureole-prove.*(pasta|evm|bls12-381|midnight)[^/]*$/.test(path));
  assert.deepEqual([...new Set(loaded)].map((path) => path.split("/").at(-1)), ["bls12-381.bin", "midnight-8.params"]);
  writeFileSync("calldata.hex", calldata);
});
