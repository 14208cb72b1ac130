/** Types of `hashes.mjs`: the hashes and Merkle trees of Aureole's circuits. */

/** The circuit's field: `"pasta"` is the default, and `"bn254"` is that of proofs for Ethereum. */
export type Field = "pasta" | "bn254";

/** A number below the modulus: decimal digits, `0x` and hex digits, 1 to 32 big-endian bytes, or a safe integer. */
export type Element = bigint | number | string | Uint8Array;

/** An element as `0x` and 64 hex digits, as a node writes public inputs. */
export type Hex = `0x${string}`;

/** Poseidon: over Pasta that of halo2_gadgets, for any number of inputs; over BN254 that of circomlib, for two. */
export function poseidon(inputs: Iterable<Element>, options?: { field?: Field }): Hex;

/** The node that the plugin `merkle` makes of a leaf of 32 bytes. */
export function merkleLeaf(leaf: Uint8Array | string): Hex;

/** Checks an element, and writes it as a node writes public inputs. */
export function toElement(value: Element, options?: { field?: Field | "bls12-381" }): Hex;

export type TreeOptions = {
  /** The circuit's depth, 1 to 32. The tree holds 2^depth leaves. */
  depth: number;
  field?: Field;
};

/** `siblings` go from the leaves up. Bit `i` of `index` is 1 if the path is the right child at height `i`. */
export type Path = { root: Hex; index: number; siblings: Hex[] };

export type LeanPath = Path & { last_index: number };

/** `balance` is in the smallest unit. `salt` hides the account only if it is random and secret. */
export type Account = { account: string; balance: bigint | number | string; salt: Element };

export type SumPath = { decimals: number; index: number; siblings: { hash: Hex; sum: string }[] };

/** Leaves fill a tree from the left. A change that throws leaves the tree as it was. */
declare class Tree<Leaf> {
  readonly depth: number;
  /** The number of leaves. */
  readonly size: number;
  readonly root: Hex;
  /** Adds a leaf, and returns its index. */
  append(leaf: Leaf): number;
  /** Adds many leaves, with fewer hashes than `append` takes. */
  extend(leaves: Iterable<Leaf>): void;
  /** Replaces a leaf. */
  update(index: number, leaf: Leaf): void;
}

/** A tree of a fixed depth, in which a position without a leaf holds 0. */
export class MerkleTree extends Tree<Element> {
  constructor(leaves: Iterable<Element>, options: TreeOptions);
  path(index: number): Path;
}

/** The LeanIMT of `lean-imt`: a node without a sibling is its own parent. An empty one has no root. */
export class LeanTree extends Tree<Element> {
  constructor(leaves: Iterable<Element>, options: TreeOptions);
  /** It leaves out the heights without a sibling. */
  path(index: number): LeanPath;
  /** The same with 0 at those heights, as the SDK's `lean_imt::Path` takes it. */
  paddedPath(index: number): LeanPath;
}

/** A group of `member`, whose `path` goes into an input. Its root is that of its LeanIMT plus its size. */
export class MemberGroup extends LeanTree {}

/** The tree of `liabilities`. An empty one has no root. */
export class SumTree extends Tree<Account> {
  /** `depth` is the circuit's, 1 to 24. `decimals` is the number of decimal places of all amounts, up to 28. */
  constructor(accounts: Iterable<Account>, options: { depth: number; decimals: number });
  /** The sum of all balances. */
  readonly total: bigint;
  /** With the account's own three fields, this is an input of `liabilities`. */
  path(index: number): SumPath;
}
