//! Converts between field elements and big integers with fewer allocations and field operations.

use num_bigint::{BigInt, BigUint, Sign};

use crate::utils::{fe_to_biguint, BigPrimeField};

/// `PrimeField::from_u128` doubles 64 times.
pub(crate) fn from_u128<F: BigPrimeField>(value: u128) -> F {
    F::from_u64_digits(&[value as u64, (value >> 64) as u64, 0, 0])
}

/// Returns nothing for an integer of more than 256 bits.
pub(crate) fn to_field<F: BigPrimeField>(sign: Sign, magnitude: &BigUint) -> Option<F> {
    let mut digits = [0; 4];
    for (at, digit) in magnitude.iter_u64_digits().enumerate() {
        *digits.get_mut(at)? = digit;
    }
    let element = F::from_u64_digits(&digits);
    Some(if sign == Sign::Minus {
        -element
    } else {
        element
    })
}

/// `BigUint::from_bytes_le` takes one byte at a time.
pub(crate) fn from_bytes(bytes: &[u8]) -> BigUint {
    match bytes.as_chunks() {
        (digits, []) => BigUint::new(digits.iter().map(|it| u32::from_le_bytes(*it)).collect()),
        _ => BigUint::from_bytes_le(bytes),
    }
}

/// The integer closest to zero that stands for the element.
pub(crate) fn signed<F: BigPrimeField>(element: &F) -> BigInt {
    let positive = fe_to_biguint(element);
    if positive.bits() + 2 > u64::from(F::NUM_BITS) {
        let negated = fe_to_biguint(&-*element);
        if negated < positive {
            return BigInt::from_biguint(Sign::Minus, negated);
        }
    }
    positive.into()
}
