// The packed verifier checks the node's proof and one of the packed prover. The argument is the node's key.

import assert from "node:assert/strict";
import { createHash } from "node:crypto";
import { readFileSync } from "node:fs";
import { load } from "aureole-prove";
import { verify } from "aureole-verify";

const key = process.argv[2];
const component = readFileSync("circles.wasm");
const prover = await load(component, { digest: createHash("sha256").update(component).digest("hex") });
for (const file of [readFileSync("proof.json"), await prover.prove({ factors: [3, 5, 7] })]) {
  assert.equal((await verify(file, { key, expect: { product: 105 } })).outcome, "verified");
  assert.equal((await verify(file, { key, expect: { product: 106 } })).outcome, "invalid");
}
prover.close();
