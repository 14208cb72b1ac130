//! Plugin `member`: a member of a group sends a message, once in each scope, without saying which member.
//!
//! - [`MemberCircuit`] is the circuit, over either field.
//! - [`Member`] is the plugin around it. With the feature `evm` the crate exports it for Ethereum.
//! - [`commitment`], [`nullifier`] and [`Group`] compute the same values outside a circuit.

mod circuit;
mod group;
mod limits;
mod plugin;

pub use aureole_gadgets::Poseidon;
pub use circuit::{MemberCircuit, MemberConfig, Opening};
pub use group::{Group, MemberPath, commitment, group_root, nullifier, to_hex};
pub use limits::{DEPTH_DEFAULT, DEPTH_MAX};
pub use plugin::{Input, Member, Params};
