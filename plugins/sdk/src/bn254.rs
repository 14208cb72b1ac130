//! The scalar field of BN254, for circuits whose proofs Ethereum checks, and a chip for the hash that contracts
//! and circom circuits use.

mod poseidon;

pub use aureole_bn254::Fr;
#[doc(hidden)]
pub use aureole_bn254::VartimeField;
pub use poseidon::{Cell, PoseidonConfig, poseidon};
