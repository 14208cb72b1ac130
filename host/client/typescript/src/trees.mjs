/** The three kinds of Merkle tree that the SDK and the first-party plugins prove paths in. */

import { hex, only } from "./encode.mjs";
import { elementOf, fieldOf, listOf, MODULI, naturalOf, toHex } from "./fields.mjs";
import { hash } from "./poseidon.mjs";

/** An index has 32 bits in every circuit. */
const DEPTH_MAX = 32;

/** The limits of the plugin `liabilities`, whose `limits.rs` has their reasons. */
const SUM_DEPTH_MAX = 24;
const SUM_BITS = 96n;
const DECIMALS_MAX = 28;
const ACCOUNT_BYTES_MAX = 62;

/** @typedef {{ hash: bigint, sum: bigint }} SumNode */

/** @type {SumNode} */
const NO_ACCOUNTS = { hash: 0n, sum: 0n };

/**
 * The nodes that have a leaf below them. Leaves fill a tree from the left.
 * @template Node
 */
class Nodes {
  /** @type {Node[][]} From the leaves up. */
  #heights;
  #parent;

  /**
   * @param {number} depth
   * @param {(left: Node, right: Node | undefined, height: number) => Node} parent
   */
  constructor(depth, parent) {
    this.depth = depth;
    this.#heights = Array.from({ length: depth + 1 }, () => []);
    this.#parent = parent;
  }

  get size() {
    return this.#heights[0].length;
  }

  /** @returns {Node | undefined} */
  get top() {
    return this.#heights[this.depth][0];
  }

  /** @param {number} index */
  leaf(index) {
    if (Number.isInteger(index) && index >= 0 && index < this.size) return this.#heights[0][index];
    throw new RangeError(`index: must be a whole number from 0, and below the number of leaves, ${this.size}`);
  }

  /**
   * @param {number} index
   * @returns {(Node | undefined)[]}
   */
  siblings(index) {
    this.leaf(index);
    return this.#heights.slice(0, -1).map((nodes, height) => nodes[((index >>> height) ^ 1) >>> 0]);
  }

  /**
   * Puts leaves at `start` and after it, and computes each node above them once.
   * @param {number} start
   * @param {Node[]} leaves
   */
  write(start, leaves) {
    const end = start + leaves.length;
    if (end > 2 ** this.depth) {
      const room = `a tree of depth ${this.depth} holds ${2 ** this.depth} leaves, not ${end}`;
      throw new RangeError(`the tree is full: ${room}: use a larger depth, in the circuit too`);
    }
    if (leaves.length === 0) return;
    for (const [offset, leaf] of leaves.entries()) this.#heights[0][start + offset] = leaf;
    for (let height = 0; height < this.depth; height++) {
      const below = this.#heights[height];
      const span = 2 ** (height + 1);
      for (let index = Math.floor(start / span); index * span < end; index++) {
        this.#heights[height + 1][index] = this.#parent(below[2 * index], below[2 * index + 1], height);
      }
    }
  }
}

/**
 * What all kinds have in common. A change that is refused leaves the tree as it was.
 * @template Node
 */
class Tree {
  #nodes;
  #read;
  #admit;

  /**
   * @param {Nodes<Node>} nodes
   * @param {(leaf: unknown, place: string) => Node} read
   * @param {(added: Node[], removed?: Node) => void} admit Throws if the tree cannot take this change.
   */
  constructor(nodes, read, admit = () => {}) {
    this.#nodes = nodes;
    this.#read = read;
    this.#admit = admit;
  }

  get depth() {
    return this.#nodes.depth;
  }

  get size() {
    return this.#nodes.size;
  }

  /** @param {unknown} leaf */
  append(leaf) {
    this.#write(this.size, [this.#read(leaf, "leaf")]);
    return this.size - 1;
  }

  /** @param {unknown} leaves */
  extend(leaves) {
    const added = listOf(leaves, "leaves").map((leaf, index) => this.#read(leaf, `leaves[${index}]`));
    this.#write(this.size, added);
  }

  /**
   * @param {number} index
   * @param {unknown} leaf
   */
  update(index, leaf) {
    const removed = this.#nodes.leaf(index);
    this.#write(index, [this.#read(leaf, "leaf")], removed);
  }

  /**
   * @param {number} start
   * @param {Node[]} added
   * @param {Node} [removed]
   */
  #write(start, added, removed) {
    this.#admit(added, removed);
    this.#nodes.write(start, added);
  }
}

/** @extends {Tree<bigint>} */
export class MerkleTree extends Tree {
  #nodes;
  /** The node over no leaves, at each height. */
  #empty;

  /**
   * @param {unknown} leaves
   * @param {{ depth: number, field?: string }} options
   */
  constructor(leaves, options) {
    const { depth, field } = shapeOf(options);
    const empty = [0n];
    for (let height = 0; height < depth; height++) empty.push(hash([empty[height], empty[height]], field));
    /** @type {Nodes<bigint>} */
    const nodes = new Nodes(depth, (left, right, height) => hash([left, right ?? empty[height]], field));
    super(nodes, (leaf, place) => elementOf(leaf, field, place));
    this.#nodes = nodes;
    this.#empty = empty;
    this.extend(leaves);
  }

  get root() {
    return toHex(this.#nodes.top ?? this.#empty[this.depth]);
  }

  /** @param {number} index */
  path(index) {
    const siblings = this.#nodes.siblings(index).map((node, height) => toHex(node ?? this.#empty[height]));
    return { root: this.root, index, siblings };
  }
}

/** @extends {Tree<bigint>} */
export class LeanTree extends Tree {
  #nodes;

  /**
   * @param {unknown} leaves
   * @param {{ depth: number, field?: string }} options
   */
  constructor(leaves, options) {
    const { depth, field } = shapeOf(options);
    /** @type {Nodes<bigint>} */
    const nodes = new Nodes(depth, (left, right) => (right === undefined ? left : hash([left, right], field)));
    super(nodes, (leaf, place) => elementOf(leaf, field, place));
    this.#nodes = nodes;
    this.extend(leaves);
  }

  get root() {
    return toHex(topOf(this.#nodes));
  }

  /** @param {number} index */
  path(index) {
    const siblings = this.#nodes.siblings(index).filter((node) => node !== undefined);
    return { root: this.root, last_index: this.size - 1, index, siblings: siblings.map(toHex) };
  }

  /** @param {number} index */
  paddedPath(index) {
    return { ...this.path(index), siblings: this.#nodes.siblings(index).map((node) => toHex(node ?? 0n)) };
  }
}

/** `group_root` in `plugins/member/src/group.rs` defines the root. */
export class MemberGroup extends LeanTree {
  #modulus;

  /**
   * @param {unknown} commitments
   * @param {{ depth: number, field?: string }} options
   */
  constructor(commitments, options) {
    super(commitments, options);
    this.#modulus = MODULI[fieldOf(options.field)];
  }

  get root() {
    return toHex((BigInt(super.root) + BigInt(this.size)) % this.#modulus);
  }
}

/**
 * `plugins/liabilities/src/tree.rs` defines the hashes.
 * @extends {Tree<SumNode>}
 */
export class SumTree extends Tree {
  #nodes;
  #decimals;

  /**
   * @param {unknown} accounts
   * @param {{ depth: number, decimals: number }} options
   */
  constructor(accounts, options) {
    const { depth, decimals } = only(options, "depth", "decimals");
    const nodes = new Nodes(bounded(depth, "depth", 1, SUM_DEPTH_MAX), sumParent);
    super(nodes, sumLeaf, (added, removed = NO_ACCOUNTS) => {
      const total = added.reduce((sum, leaf) => sum + leaf.sum, this.total - removed.sum);
      if (total >> SUM_BITS) throw new RangeError(`the total must be below 2^${SUM_BITS}: use a larger unit`);
    });
    this.#nodes = nodes;
    this.#decimals = bounded(decimals, "decimals", 0, DECIMALS_MAX);
    this.extend(accounts);
  }

  get root() {
    return toHex(hash([topOf(this.#nodes).hash, BigInt(this.#decimals)], "pasta"));
  }

  /** @returns {bigint} */
  get total() {
    return this.#nodes.top?.sum ?? 0n;
  }

  /** @param {number} index */
  path(index) {
    const beside = this.#nodes.siblings(index);
    const siblings = beside.map((node = NO_ACCOUNTS) => ({ hash: toHex(node.hash), sum: `${node.sum}` }));
    return { decimals: this.#decimals, index, siblings };
  }
}

/**
 * @param {any} entry
 * @param {string} place
 * @returns {SumNode}
 */
function sumLeaf(entry, place) {
  if (typeof entry?.account !== "string") throw new TypeError(`${place}: must have account (text), balance and salt`);
  const name = new TextEncoder().encode(entry.account);
  if (name.length < 1 || name.length > ACCOUNT_BYTES_MAX || /[\p{Cc}\p{Cs}]/u.test(entry.account)) {
    throw new RangeError(`${place}.account: must have 1 to ${ACCOUNT_BYTES_MAX} bytes, and no control character`);
  }
  const sum = naturalOf(entry.balance, `${place}.balance`);
  if (sum >> SUM_BITS) throw new RangeError(`${place}.balance: must be below 2^${SUM_BITS}`);
  const salt = elementOf(entry.salt, "pasta", `${place}.salt`);
  const halves = [name.slice(0, 31), name.slice(31)].map((half) => BigInt(`0x0${hex(half.reverse())}`));
  const salted = hash([hash(halves, "pasta"), salt], "pasta");
  return { hash: hash([salted, sum + (1n << 224n)], "pasta"), sum };
}

/**
 * @param {SumNode} left
 * @param {SumNode} [right]
 * @returns {SumNode}
 */
function sumParent(left, right = NO_ACCOUNTS) {
  const hashes = hash([left.hash, right.hash], "pasta");
  return { hash: hash([hashes, left.sum + (right.sum << 112n)], "pasta"), sum: left.sum + right.sum };
}

/**
 * @template Node
 * @param {Nodes<Node>} nodes
 */
function topOf(nodes) {
  if (nodes.top === undefined) throw new RangeError("this kind of tree has no root while it is empty: append a leaf");
  return nodes.top;
}

/** @param {{ depth: number, field?: string }} options */
function shapeOf(options) {
  const { depth, field } = only(options, "depth", "field");
  return { depth: bounded(depth, "depth", 1, DEPTH_MAX), field: fieldOf(field) };
}

/**
 * @param {number} value
 * @param {string} place
 * @param {number} least
 * @param {number} most
 */
function bounded(value, place, least, most) {
  if (Number.isInteger(value) && value >= least && value <= most) return value;
  throw new RangeError(`${place}: must be a whole number from ${least} to ${most}`);
}
