//! `halo2-axiom` with Aureole's prover.
//!
//! Every type is stock's, which means `halo2-axiom`'s. Only these calls are ours:
//!
//! - [`plonk::create_proof`] and [`plonk::create_proof_from_advice`] take stock's key, from wherever it came, and keep
//!   nothing between calls. [`prover`] tells whether they hand a key's proofs to stock's prover.
//! - [`plonk::keygen_vk`], [`plonk::keygen_vk_custom`], [`plonk::keygen_pk`] and [`plonk::keygen_pk2`] make stock's
//!   keys, byte for byte.
//! - [`setup`] makes the parameters of stock's `ParamsKZG::setup`.
//! - [`use_gpu`] moves large proofs to a GPU.
//!
//! `examples/square.rs` is a whole program.

// These sources are compiled as a library, as a patch from git, and from `hooks.rs` as a module of halo2-axiom itself.
// So the modules that `hooks.rs` names use `super::` paths, edition 2021, and only what halo2-axiom 0.4.0 has.
// `record.rs` is a link to the recorder of `aureole-axiom`.
mod assembly;
mod convert;
mod key;
mod keygen;
mod library;
mod prove;
mod record;
#[cfg(test)]
mod tests;
mod witness;

use aureole_ir as ir;
pub use aureole_openings::library::Prover;
pub use halo2_axiom::*;
pub use library::{prover, setup, use_gpu};

/// Stock's module, with our prover and our key generation.
pub mod plonk {
    pub use halo2_axiom::plonk::*;

    pub use crate::library::{
        create_proof, create_proof_from_advice, keygen_pk, keygen_pk2, keygen_vk, keygen_vk_custom,
    };
}
