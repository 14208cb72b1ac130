//! The fields that circuits may be over.

use aureole_ir as ir;
use ff::{FromUniformBytes, PrimeField, PrimeFieldBits, WithSmallOrderMulGroup};
use pasta_curves::Fp;

use crate::{Problem, bn254};

/// A field that the platform proves circuits over: [`Fp`], or [`bn254::Fr`] for proofs that Ethereum checks.
///
/// A circuit that is generic over it can use every gadget that is generic over its field itself.
pub trait CircuitField:
    PrimeField<Repr = [u8; 32]>
    + PrimeFieldBits
    + FromUniformBytes<64>
    + WithSmallOrderMulGroup<3>
    + bn254::VartimeField
    + Ord
    + sealed::Sealed
{
    /// The field as circuits name it.
    const FIELD: ir::Field;
    /// The proof system for circuits over it.
    const BACKEND: ir::Backend;
}

impl CircuitField for Fp {
    const FIELD: ir::Field = ir::Field::PallasBase;
    const BACKEND: ir::Backend = ir::Backend::Halo2Ipa;
}

impl CircuitField for bn254::Fr {
    const FIELD: ir::Field = ir::Field::Bn254Scalar;
    // zcash's `halo2_proofs` always combines selectors, and the contract on the chain gets smaller.
    const BACKEND: ir::Backend = ir::Backend::Halo2Kzg {
        compress_selectors: true,
        phases: ir::Phases::ONE,
    };
}

/// Reads an element of an input: decimal digits, or `0x` and 1 to 64 hex digits, below the modulus. `path` is its
/// place in the input, such as `/leaves/3`. Give the string [`ELEMENT_PATTERN`](crate::ELEMENT_PATTERN) in the schema.
///
/// # Errors
/// What is wrong with it, at that place.
///
/// # Examples
/// ```
/// use aureole_sdk::{Fp, field_element};
///
/// assert_eq!(field_element("/leaf", &format!("0x{:064x}", 255)), Ok(Fp::from(255)));
/// assert_eq!(field_element::<Fp>("/leaf", "seven").map_err(|problem| problem.path), Err("/leaf".to_owned()));
/// ```
pub fn field_element<F: CircuitField>(path: &str, text: &str) -> Result<F, Problem> {
    let element = ir::parse_element(text).map_err(|error| Problem::new(path, error.to_string()))?;
    Option::from(F::from_repr(element.0))
        .ok_or_else(|| Problem::new(path, format!("must be below the modulus {}", F::MODULUS)))
}

mod sealed {
    /// A prover's fields are its own: no plugin can add one.
    pub trait Sealed {}

    impl Sealed for super::Fp {}
    impl Sealed for super::bn254::Fr {}
}
