//! Plugin `lean-imt`: a value is a leaf of a LeanIMT, the Merkle tree of Semaphore and other contracts.
//!
//! It is an example of a plugin whose proofs Ethereum checks: its circuit is over BN254's scalar field, and its
//! hashes are those of circomlib. The roots equal those of the npm packages `@zk-kit/lean-imt` and
//! `poseidon-lite`, and of the Solidity library `lean-imt.sol`.
//!
//! - `circuit.rs` is the circuit, `tree.rs` the tree outside of it.
//! - `plugin.rs` is the plugin around them.

mod circuit;
mod plugin;
mod tree;

pub use circuit::{LeanImtCircuit, LeanImtConfig, Opening};
pub use plugin::{Input, LeanImt, Params};
pub use tree::{DEPTH_MAX, LEAVES_MAX, TreeError, root, siblings};
