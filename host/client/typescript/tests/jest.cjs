/** A CommonJS application's test under Jest's defaults, against the node in AUREOLE_URL. */

const { execFileSync } = require("node:child_process");
const { readFileSync } = require("node:fs");

const { Aureole, InvalidRequest } = require("aureole");
const { MerkleTree, SumTree, merkleLeaf, toElement } = require("aureole/hashes");

// The client's own limit ends a wait. Jest's 5 s are too few for a proof on a busy machine.
jest.setTimeout(600_000);

test("a proof of merkle has the backend's root, and verifies", async () => {
  const node = new Aureole();
  const leaves = [1, 2, 3].map((byte) => new Uint8Array(32).fill(byte));
  const task = await node.prove("merkle", { leaves, leaf_index: 1 });
  expect(task.public_inputs.root).toBe(new MerkleTree(leaves.map(merkleLeaf), { depth: 16 }).root);
  expect(await node.isValid(task.circuit, task.public_inputs, await node.proof(task))).toBe(true);
});

test("a path of a sum tree is an input of liabilities", async () => {
  const accounts = ["ada", "bob", "eve"].map((account, salt) => ({ account, balance: 2n ** 70n, salt }));
  const tree = new SumTree(accounts, { depth: 2, decimals: 18 });
  const task = await new Aureole().prove("liabilities", { ...accounts[2], ...tree.path(2) }, { params: { depth: 2 } });
  expect(task.public_inputs).toMatchObject({ root: tree.root, total: toElement(tree.total) });
});

test("a refusal has its class", async () => {
  await expect(new Aureole().prove("merkle", { leaves: 1 })).rejects.toBeInstanceOf(InvalidRequest);
});

test("the manual's example runs", () => {
  const [, example] = /```js\n(.*?)```/s.exec(readFileSync(`${process.env.CHECKOUT}/docs/hashes.md`, "utf8"));
  execFileSync(process.execPath, ["--input-type=module", "-e", example]);
});
