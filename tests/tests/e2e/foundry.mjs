// @ts-check
// Calls the contracts that forge has deployed, with viem. It runs in the project; its argument is the chain's URL.
import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { createWalletClient, getAddress, getContract, http, keccak256, publicActions, slice } from "viem";

/** @param {string} file */
const json = (file) => JSON.parse(readFileSync(file, "utf8"));
const client = createWalletClient({ transport: http(process.argv[2]), pollingInterval: 50 }).extend(publicActions);
const [account] = await client.getAddresses();
const { returns } = json("broadcast/Deploy.s.sol/31337/run-latest.json");
const verifier = getContract({ address: returns.verifier.value, abi: json("out/Verifier.sol/ForgeableVerifier.json").abi, client });
const app = getContract({ address: returns.app.value, abi: json("out/App.sol/App.json").abi, client });

const { public_inputs: named, key_digest: key } = json("../proof/bundle.json");
const data = /** @type {`0x${string}`} */ (readFileSync("../proof/calldata.hex", "utf8"));
const inputs = Object.values(named).flat().map(BigInt);
const proof = slice(data, 32 * inputs.length);
const [leaf, last_index, root] = [named.leaf[0], named.last_index[0], named.root[0]].map(BigInt);

assert.equal(await verifier.read.KEY_DIGEST(), `0x${key}`);
assert.equal(await verifier.read.verify([inputs, proof]), true);
assert.equal(await verifier.read.verify([inputs.toReversed(), proof]), false);
assert.equal(await verifier.read.verify([inputs, "0x"]), false);
assert.equal(await verifier.read.verifyNamed([{ leaf, last_index, root }, proof]), true);
assert.equal(await verifier.read.verifyNamed([{ leaf: root, last_index, root: leaf }, proof]), false);

/** @param {`0x${string}`} hash */
const gas = async (hash) => {
  const receipt = await client.waitForTransactionReceipt({ hash });
  assert.equal(receipt.status, "success");
  return receipt.gasUsed;
};
const to = getAddress(String(await verifier.read.HALO2()));
const sender = { account, chain: null };
const raw = await gas(await client.sendTransaction({ ...sender, to, data }));
await assert.rejects(client.call({ to, data: `${data}00` }), /revert/);
await assert.rejects(client.call({ account, to, data, value: 1n }), /revert/);
const call = { address: verifier.address, abi: verifier.abi, functionName: "verify", args: [inputs, proof] };
const wrapped = await gas(await client.writeContract({ ...sender, ...call, gas: 1_000_000n }));
assert(wrapped > raw && wrapped < raw + 8_000n, `${wrapped} gas against ${raw}`);
for (const limit of [raw / 3n, raw / 2n, raw - 1_000n]) {
  await assert.rejects(client.simulateContract({ ...call, gas: limit }), /NotEnoughGas/);
}

await gas(await app.write.submit([inputs, proof], sender));
assert.equal(await app.read.spent([keccak256(named.leaf[0])]), true);
await assert.rejects(app.simulate.submit([inputs, proof]), /AlreadySpent/);
console.log(`calldata: ${raw} gas, verify: ${wrapped} gas`);
