//! Plugin `liabilities`: a custodian proves to a customer that their balance is counted in a published total.
//!
//! - [`SumTree`] is the custodian's tree. `tree.rs` defines its hashes.
//! - [`LiabilitiesCircuit`] follows one path of it.
//! - [`Liabilities`] is the plugin around the circuit.

mod circuit;
mod limits;
mod plugin;
mod tree;

pub use circuit::{LiabilitiesCircuit, LiabilitiesConfig, Opening};
pub use limits::{ACCOUNT_BYTES_MAX, DECIMALS_MAX, DEPTH_MAX, SUM_BITS};
pub use plugin::{Input, Liabilities, Params, Sibling};
pub use tree::{Account, Node, SumTree, hash, to_hex};
