//! `halo2_proofs` with Aureole's prover.
//!
//! Everything is stock's, except [`plonk::keygen_pk`], [`plonk::create_proof`] and [`plonk::ProvingKey`]. With the
//! same generator of randomness, a satisfied circuit has stock's proof byte for byte.
//!
//! These sources are compiled as a library and as a patch.

mod convert;
mod key;
mod prove;
mod record;
#[cfg(test)]
mod tests;

pub use aureole_openings::library::Prover;
pub use halo2_proofs::*;

/// Stock's module, with our proving key and prover.
pub mod plonk {
    pub use halo2_proofs::plonk::*;

    pub use crate::{
        key::{ProvingKey, keygen_pk},
        prove::create_proof,
    };
}
