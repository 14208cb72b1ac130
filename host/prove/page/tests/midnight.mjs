// A wallet changes one import. The argument is a folder with Midnight's circuits and parameters. Each proof is left
// there with its request, in the form of their server, for their verifier.

import assert from "node:assert/strict";
import { readFileSync, writeFileSync } from "node:fs";
import * as ledger from "@midnight-ntwrk/ledger-v8";
import * as theirs from "@midnight-ntwrk/zkir-v2";
import { check, close, prove } from "aureole-prove/midnight";
import { CHECKOUT, recipes } from "./kit.mjs";
import { keysFrom, preimageOf } from "./wallet.mjs";

const folder = process.argv[2];
const keys = keysFrom(async (name) => (name.endsWith(".prover") ? new Uint8Array() : readFileSync(`${folder}/${name}`)));
const recorded = (name) => preimageOf(readFileSync(`${CHECKOUT}/tests/midnight/requests/${name}.bin`));

function leave(name, preimage, binding, proof) {
  writeFileSync(`${folder}/${name}.request`, ledger.createProvingPayload(preimage, binding));
  writeFileSync(`${folder}/${name}.answer`, Buffer.concat([Buffer.from("midnight:proof-versioned:\x01"), proof.subarray("midnight:proof[v5]:".length)]));
  return proof;
}

for (const name of ["zswap-output", "zswap-spend", "zswap-sign", "dust-spend"]) {
  assert.deepEqual(await check(recorded(name), keys), await theirs.check(recorded(name), keys), name);
}
const sign = recorded("zswap-sign");
await assert.rejects(check(sign.subarray(0, 60), keys), { code: "input.invalid" });
await assert.rejects(check(sign, { lookupKey: async () => undefined }), { code: "circuit.unknown" });
await assert.rejects(prove(sign, { ...keys, getParams: () => keys.getParams(14) }), { code: "ceremony.unknown" });
leave("sign", sign, 2n ** 200n, await prove(sign, keys, 2n ** 200n));

const coin = ledger.createShieldedCoinInfo(ledger.shieldedToken().raw, 5n);
const output = ledger.ZswapOutput.new(coin, 0, ledger.sampleCoinPublicKey(), ledger.sampleEncryptionPublicKey());
const transaction = ledger.Transaction.fromParts("undeployed", ledger.ZswapOffer.fromOutput(output, coin.type, coin.value));
writeFileSync("service.mjs", recipes("With Midnight's wallet SDK")[0]);
const { provingService } = await import("./service.mjs");
const noted = (provider) => async (preimage, location, binding) => leave("output", preimage, binding, await provider.prove(preimage, location, binding));
await provingService(keys).prove({ prove: (provider, costs) => transaction.prove({ ...provider, prove: noted(provider) }, costs) });
close();
