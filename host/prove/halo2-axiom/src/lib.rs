//! `halo2-axiom` with Aureole's prover.
//!
//! Everything is stock's, except [`plonk::create_proof`] and [`plonk::create_proof_from_advice`]. They take stock's
//! key, from wherever it came, and keep nothing between calls. [`plonk::keygen_vk`] makes stock's key faster.
//!
//! These sources are compiled as a library and as a patch. `record.rs` is a link to the recorder of `aureole-axiom`.

mod convert;
mod key;
mod keygen;
mod prove;
mod record;
#[cfg(test)]
mod tests;
mod witness;

use aureole_ir as ir;
pub use aureole_openings::library::Prover;
pub use halo2_axiom::*;
pub use key::prover;

/// Stock's module, with our prover.
pub mod plonk {
    pub use halo2_axiom::plonk::*;

    pub use crate::{
        keygen::{keygen_pk2, keygen_vk, keygen_vk_custom},
        prove::{create_proof, create_proof_from_advice},
    };
}
