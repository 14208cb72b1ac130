/** The hashes and trees, as an application that has installed the package sees them. CHECKOUT names the repository. */

import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { createRequire } from "node:module";
import { test } from "node:test";

import * as hashes from "aureole/hashes";

const { LeanTree, MemberGroup, MerkleTree, SumTree, merkleLeaf, poseidon, toElement } = hashes;
const vectors = JSON.parse(readFileSync(`${process.env.CHECKOUT}/host/client/vectors.json`, "utf8"));
const MODULI = {
  pasta: 0x40000000000000000000000000000000224698fc094cf91b992d30ed00000001n,
  bn254: 21888242871839275222246405745257275088548364400416034343698204186575808495617n,
};
const account = (balance) => ({ account: "ada", balance, salt: 5 });

/** Each kind of tree at depth 3, with a function that makes a leaf of a number. */
const KINDS = [
  [(leaves) => new MerkleTree(leaves, { depth: 3 }), Number],
  [(leaves) => new LeanTree(leaves, { depth: 3, field: "bn254" }), Number],
  [(leaves) => new SumTree(leaves, { depth: 3, decimals: 2 }), account],
];

test("the hashes are those of the vectors", () => {
  for (const { field, inputs, hash } of vectors.poseidon) assert.equal(poseidon(inputs, { field }), hash);
});

test("the roots and paths are those of the vectors", () => {
  const compare = (tree, paths) => {
    for (const path of paths) assert.deepEqual(tree.path(path.index), path);
  };
  for (const { leaves, paths, ...options } of vectors.merkle_trees) compare(new MerkleTree(leaves, options), paths);
  for (const { leaves, paths, group_root: root, ...options } of vectors.lean_trees) {
    compare(new LeanTree(leaves, options), paths);
    compare(
      new MemberGroup(leaves, options),
      paths.map((path) => ({ ...path, root })),
    );
  }
  for (const { leaves, depth, root } of vectors.merkle_plugin) {
    assert.equal(new MerkleTree(leaves.map(merkleLeaf), { depth }).root, root);
  }
  for (const { accounts, paths, root, total, ...options } of vectors.sum_trees) {
    const tree = new SumTree(accounts, options);
    assert.deepEqual([tree.root, tree.total], [root, BigInt(total)]);
    compare(tree, paths);
  }
});

test("an element is read as a node reads it", () => {
  for (const { text, element } of vectors.notation.accepted) assert.equal(toElement(text), element);
  for (const text of vectors.notation.refused) assert.throws(() => toElement(text), /value: the text must be/, text);
  for (const value of [258, 258n, Uint8Array.of(1, 2)]) assert.equal(toElement(value), toElement("258"));
});

test("appends, extensions and updates give the tree that is built at once", () => {
  for (const [build, leafOf] of KINDS) {
    const leaves = [];
    const grown = build([]);
    for (let index = 0; index < 8; index++) {
      leaves.push(leafOf(index));
      assert.equal(grown.append(leafOf(index)), index);
      leaves[index >> 1] = leafOf(100 + index);
      grown.update(index >> 1, leafOf(100 + index));
      const extended = build(leaves.slice(0, 3));
      extended.extend(leaves.slice(3));
      const all = (tree) => [tree.root, tree.size, leaves.map((_, place) => tree.path(place))];
      assert.deepEqual([all(grown), all(extended)], Array(2).fill(all(build(leaves))));
    }
  }
});

test("a padded path has 0 at each height without a sibling", () => {
  const siblings = [0, poseidon([1, 2]), 0].map((node) => toElement(node));
  assert.deepEqual(new LeanTree([1, 2, 3], { depth: 3 }).paddedPath(2).siblings, siblings);
});

test("only a tree of a fixed depth has a root while it is empty", () => {
  assert.equal(new MerkleTree([], { depth: 1 }).root, poseidon([0, 0]));
  for (const [build] of KINDS.slice(1)) assert.throws(() => build([]).root, /no root while it is empty/);
});

test("a bad element is refused with its place and without its value", () => {
  for (const [field, modulus] of Object.entries(MODULI)) {
    for (const [value, reason] of [
      [modulus, /below the modulus/],
      [`${modulus + 777n}`, /below the modulus/],
      [2 ** 53, /may be rounded/],
      [777.5, /not whole/],
      [Number.NaN, /not whole/],
      [-777n, /negative/],
      [new Uint8Array(33), /1 to 32 bytes/],
      ...[true, null, undefined, [777]].map((other) => [other, /must be a BigInt/]),
    ]) {
      const isClear = ({ message }) => message.startsWith("inputs[1]: ") && !message.includes(`${value}`);
      assert.throws(() => poseidon([1, value], { field }), reason);
      assert.throws(() => poseidon([1, value], { field }), isClear);
    }
  }
});

test("a wrong list, option or account is refused by its name", () => {
  const sums = (entry) => new SumTree([{ ...account(1), ...entry }], { depth: 1, decimals: 0 });
  for (const [call, reason] of [
    [() => poseidon([]), /at least one/],
    [() => poseidon("12"), /inputs: must be an array/],
    [() => poseidon(new Uint8Array(2)), /inputs: must be an array/],
    [() => poseidon([1, 2, 3], { field: "bn254" }), /2 elements over bn254, not 3/],
    [() => poseidon([1, 2], { field: "bn256" }), /field: must be/],
    [() => poseidon([1, 2], "bn254"), /options must be an object/],
    [() => new LeanTree([], { depth: 3, feild: "bn254" }), /unknown option feild/],
    [() => new MerkleTree([]), /depth: must be/],
    [() => new MerkleTree([], { depth: 33 }), /depth: .* 1 to 32/],
    [() => new SumTree([], { depth: 3, decimals: 29 }), /decimals: .* 0 to 28/],
    [() => merkleLeaf(new Uint8Array(31)), /leaf: must be 32 bytes/],
    [() => sums({ balance: 2n ** 96n }), /leaves\[0\].balance: must be below 2\^96/],
    [() => sums({ salt: undefined }), /leaves\[0\].salt/],
    ...["", "a\n", "\ud800", "é".repeat(32)].map((name) => [() => sums({ account: name }), /leaves\[0\].account/]),
  ]) {
    assert.throws(call, reason);
  }
});

test("a refused change leaves the tree as it was", () => {
  for (const [build, leafOf] of KINDS) {
    const tree = build([1, 2, 3, 4, 5, 6, 7].map(leafOf));
    const before = [tree.root, tree.size];
    assert.throws(() => tree.extend([8, 9].map(leafOf)), /full: a tree of depth 3 holds 8 leaves, not 9/);
    assert.throws(() => tree.extend([8, -1].map(leafOf)), /leaves\[1\]/);
    for (const index of [7, -1, 0.5, "0", undefined]) {
      assert.throws(() => tree.path(index), /index: .* number of leaves, 7/);
      assert.throws(() => tree.update(index, leafOf(1)), /index: /);
    }
    assert.deepEqual([tree.root, tree.size], before);
  }
  const tree = new SumTree([account(2n ** 96n - 1n)], { depth: 1, decimals: 0 });
  assert.throws(() => tree.append(account(1)), /total must be below 2\^96/);
  tree.update(0, account(2n ** 96n - 2n));
  assert.deepEqual([tree.size, tree.total], [1, 2n ** 96n - 2n]);
});

test("the declarations and the CommonJS build have the exports of the modules", async () => {
  const installed = new URL(".", import.meta.resolve("aureole"));
  const declared = readFileSync(new URL("hashes.d.mts", installed), "utf8").match(
    /(?<=^export (class|function) )\w+/gm,
  );
  assert.deepEqual(declared.sort(), Object.keys(hashes));
  for (const name of ["aureole", "hashes"]) {
    const built = createRequire(installed)(`./commonjs/${name}.cjs`);
    assert.deepEqual(Object.keys(built).sort(), Object.keys(await import(new URL(`${name}.mjs`, installed))));
  }
});
