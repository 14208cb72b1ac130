//! Plugin `preimage-evm`: knowledge of two values with a public hash, for Ethereum.
//!
//! The smallest example of a plugin whose proofs a contract checks: copy it to begin one of your own. The hash is
//! circomlib's Poseidon, which contracts and circom circuits compute too.
//!
//! - [`PreimageCircuit`] is the circuit, [`Preimage`] the plugin around it.

mod circuit;
mod plugin;

pub use circuit::{PreimageCircuit, PreimageConfig};
pub use plugin::{Input, Params, Preimage};
