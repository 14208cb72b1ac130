//! The primes of circom that a plugin can be over.

use aureole_ir::{Backend, Field, Phases};
use serde::{Deserialize, Serialize};

/// A prime, by its name in `circom --prime`.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Prime {
    /// The scalars of BN254.
    Bn128,
    /// The scalars of BLS12-381.
    Bls12381,
}

/// A field whose elements have the bytes of an [`Element`](crate::Element).
pub(crate) trait Scalar: ff::PrimeField<Repr = crate::Element> {}

impl<F: ff::PrimeField<Repr = crate::Element>> Scalar for F {}

impl Prime {
    /// Its field.
    #[must_use]
    pub const fn field(self) -> Field {
        match self {
            Self::Bn128 => Field::Bn254Scalar,
            Self::Bls12381 => Field::Bls12381Scalar,
        }
    }

    /// The proof system of its circuits.
    #[must_use]
    pub const fn backend(self) -> Backend {
        match self {
            Self::Bn128 => Backend::Halo2Kzg {
                compress_selectors: false,
                phases: Phases::ONE,
            },
            Self::Bls12381 => Backend::KzgBls12381,
        }
    }
}
