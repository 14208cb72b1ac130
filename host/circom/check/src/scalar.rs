//! The fields that an R1CS can be over.

use aureole_ir::{Field, FieldElement};
use ff::PrimeField;

/// The arithmetic of one of circom's primes.
pub trait Scalar: PrimeField<Repr = [u8; 32]> {
    /// The field.
    const FIELD: Field;

    /// The element, or zero for an integer that is not below the modulus. An R1CS and a checked circuit have none, and
    /// any value in a certificate is sound.
    #[must_use]
    fn of(value: &FieldElement) -> Self {
        Self::from_repr(value.0).unwrap_or(Self::ZERO)
    }

    /// The reverse of [`Scalar::of`].
    #[must_use]
    fn element(self) -> FieldElement {
        FieldElement(self.to_repr())
    }
}

impl Scalar for aureole_bn254::Fr {
    const FIELD: Field = Field::Bn254Scalar;
}

impl Scalar for bls12_381::Scalar {
    const FIELD: Field = Field::Bls12381Scalar;
}
