/**
 * The hashes and Merkle trees of Aureole's circuits, for a backend. They need no node.
 *
 * `hashes.d.mts` has the types.
 */

export { merkleLeaf, poseidon, toElement } from "./src/poseidon.mjs";
export { LeanTree, MemberGroup, MerkleTree, SumTree } from "./src/trees.mjs";
