//! `halo2_proofs` with Aureole's prover.
//!
//! Everything is stock's, except [`plonk::keygen_pk`], [`plonk::create_proof`], [`plonk::ProvingKey`] and
//! [`poly::commitment::Params`]. With the same generator of randomness, a satisfied circuit has stock's proof
//! byte for byte.
//!
//! These sources are compiled against versions 0.3 and 0.4, as a library and as a patch. So values cross to the
//! prover as integers, whichever `pasta_curves` they come from.
//!
//! `examples/square.rs` is a whole program. If a dependency calls `create_proof` for you, use the command
//! `aureole-patch` instead of this crate.

// The command compiles `hooks.rs` in place of this file, and leaves out `library`.

mod convert;
mod library;
mod own;
mod points;
mod record;
#[cfg(test)]
mod tests;

pub use aureole_openings::library::Prover;
pub use halo2_proofs::*;

/// Stock's module, with our proving key and prover.
pub mod plonk {
    pub use halo2_proofs::plonk::*;

    pub use crate::library::{
        key::{ProvingKey, keygen_pk},
        prove::create_proof,
    };
}

/// Stock's module, with our parameters.
pub mod poly {
    pub use halo2_proofs::poly::*;

    /// Stock's module, with our parameters.
    pub mod commitment {
        pub use halo2_proofs::poly::commitment::*;

        pub use crate::library::params::Params;
    }
}
