// @ts-check
// Uses the installed package aureole-verify as an application does. Its argument is a folder with the vectors,
// a customer's file and a proof for Ethereum.

import assert from "node:assert/strict";
import { readFileSync } from "node:fs";

const PACKAGE = "aureole-verify";
/** @type {typeof import("../../page/web/types.js")} */
const { verify } = await import(PACKAGE);
const vector = (/** @type {string} */ name) => readFileSync(`${process.argv[2]}/${name}.json`);

const range = await verify(vector("range"), { expect: { lo: 18, hi: 99n } });
assert.deepEqual([range.outcome, range.first_party?.plugin], ["verified", "range"]);
assert.equal((await verify(vector("range"), { expect: { lo: 19 } })).reason?.code, "expectation");
const stranger = await verify(vector("look-alike-range").toString());
assert.deepEqual([stranger.outcome, stranger.reason?.code], ["unknown_key", "unknown_key"]);
assert.equal((await verify(vector("look-alike-range"), { key: range.key_digest })).reason?.code, "other_key");
const keys = [range.key_digest, stranger.key_digest];
const second = await verify(vector("look-alike-range"), { keys });
assert.deepEqual([second.outcome, second.key_digest], ["verified", stranger.key_digest]);
assert.equal((await verify(vector("merkle"), { keys })).reason?.code, "other_key");
assert.deepEqual((await verify(vector("range"), { keys, oneOf: { lo: [17, 18n] } })).expected, [{ name: "lo", value: "18" }]);
assert.equal((await verify(vector("range"), { oneOf: { lo: [17, 19] } })).reason?.code, "expectation");
await assert.rejects(verify(vector("range"), { keys: [] }), /list of keys is empty/);
await assert.rejects(verify(vector("range"), { keyFile: [] }), /list of keys is empty/);
await assert.rejects(verify(vector("range"), { oneOf: { lo: [] } }), /list of values for `lo` is empty/);
for (const name of ["key", "keys", "keyFile", "published", "expect", "oneOf", "logKeys"]) {
  for (const value of [undefined, null]) await assert.rejects(verify(vector("range"), { [name]: value }), /has no value/);
}
await assert.rejects(verify(vector("range"), { logKeys: [] }), /has no value/);
await assert.rejects(verify(vector("range"), Object(Promise.resolve({}))), /must be an object/);
await assert.rejects(verify(vector("range"), Object({ oneOf: { lo: undefined } })), /must be an array/);
await assert.rejects(verify(vector("range"), { expect: { lo: [1, 234, 567] } }), /separators|not a number/);
assert.equal((await verify(vector("forgeable"))).reason?.code, "forgeable");

const ethereum = JSON.parse(vector("ethereum").toString());
const verdict = await verify(ethereum);
assert.deepEqual([verdict.outcome, verdict.ceremony], ["verified", { name: "hermez", known: true }]);
const [keyFile, small] = [vector("preimage-evm.key"), { ...ethereum, circuit: undefined, verifying_key: undefined }];
const { key_file_digest: whole, ...underFile } = await verify(small, { keyFile });
assert.match(whole ?? "", /^[0-9a-f]{64}$/);
assert.deepEqual(underFile, { ...verdict, trust: "named", first_party: null });
assert.equal((await verify(small, { keyFile: [keyFile, keyFile] })).outcome, "verified");
await assert.rejects(verify(small, { key: verdict.key_digest }), /needs the circuit's key file/);
await assert.rejects(verify(small, { keyFile: ethereum }), /cannot vouch for its own key/);
assert.equal((await verify(vector("look-alike-preimage-evm"), { keyFile })).reason?.code, "other_key");
ethereum.public_inputs[0].values[0] = "7";
assert.equal((await verify(small, { keyFile })).reason?.code, "proof");
assert.equal((await verify(ethereum)).reason?.code, "proof");

const customer = JSON.parse(vector("customer").toString());
const expect = { account: "ada@example.org", balance: "1250.50", total: "11050.57" };
assert.equal((await verify(customer, { expect })).outcome, "not_compared");
assert.equal((await verify(customer, { expect: { balance: 125050 } })).reason?.code, "expectation");
await assert.rejects(verify(customer, { expect: { balance: "much" } }), /not a number/);
const published = vector("december/published");
assert.equal((await verify(customer, { published, expect: { balance: "1,250.50" } })).published, "matches");
assert.equal((await verify(vector("liabilities"), { published })).reason?.code, "expectation");
const forged = await verify(vector("look-alike-range"), { expect: { lo: 99 } });
assert.deepEqual([forged.outcome, forged.reason?.code, forged.expected], ["unknown_key", "expectation", []]);
await assert.rejects(verify(vector("look-alike-liabilities"), { maxWork: 1 }), /the limit is 1: .*maxWork/);
customer.public_inputs[1].values[0] = "125051";
assert.equal((await verify(customer)).reason?.code, "proof");
for (const name of ["look-alike-liabilities", "look-alike-preimage-evm"]) {
  assert.equal((await verify(vector(name))).outcome, "unknown_key");
}

assert.equal((await verify(vector("vote"))).outcome, "not_compared");
assert.equal((await verify(vector("vote"), { published: vector("ballot") })).published, "matches");
assert.equal((await verify(vector("vote"), { published: vector("ballot-again") })).outcome, "invalid");

await assert.rejects(verify("hello"), /not a proof file/);
await assert.rejects(verify(vector("range"), Object({ kye: "00" })), /unknown option `kye`/);
await assert.rejects(verify(vector("range"), { signal: AbortSignal.abort() }), /abort/);
