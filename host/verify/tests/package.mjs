// @ts-check
// Uses the installed package aureole-verify as an application does. Its argument is the vectors' folder.

import assert from "node:assert/strict";
import { readFileSync } from "node:fs";

const PACKAGE = "aureole-verify";
/** @type {typeof import("../../verify-page/web/types.js")} */
const { verify } = await import(PACKAGE);
const vector = (/** @type {string} */ name) => readFileSync(`${process.argv[2]}/${name}.json`);

const range = await verify(vector("range"), { expect: { lo: 18, hi: 99n } });
assert.deepEqual([range.outcome, range.first_party?.plugin], ["verified", "range"]);
assert.equal((await verify(vector("range"), { expect: { lo: 19 } })).reason?.code, "expectation");
assert.equal((await verify(vector("look-alike").toString())).outcome, "unknown_key");
assert.equal((await verify(vector("look-alike"), { key: range.key_digest })).reason?.code, "other_key");
assert.equal((await verify(vector("forgeable"))).reason?.code, "forgeable");

const ethereum = JSON.parse(vector("preimage-evm").toString());
const verdict = await verify(ethereum);
assert.deepEqual([verdict.outcome, verdict.ceremony], ["verified", { name: "hermez", known: true }]);
ethereum.public_inputs[0].values[0] = "7";
assert.equal((await verify(ethereum)).reason?.code, "proof");

await assert.rejects(verify("hello"), /not a proof file/);
await assert.rejects(verify(vector("range"), Object({ keys: "00" })), /unknown option `keys`/);
await assert.rejects(verify(vector("range"), { signal: AbortSignal.abort() }), /abort/);
