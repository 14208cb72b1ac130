//! Reads field elements as callers write them: in decimal, or in hexadecimal with `0x`.
//!
//! Digits without `0x` are refused where they could be hexadecimal, because reading them as decimal
//! would silently give another number.

use thiserror::Error;

use crate::FieldElement;

/// The regular expression of the texts that [`parse_element`] accepts, for JSON Schemas.
pub const ELEMENT_PATTERN: &str = "^(0x[0-9a-fA-F]{1,64}|0|[1-9][0-9]{0,62}|[1-9][0-9]{64,76})$";

/// Hexadecimal digits of 32 bytes.
const HEX_DIGITS: usize = 64;

/// Decimal digits of the fields' moduli. Every number of this length fits into 32 bytes.
const DECIMAL_DIGITS_MAX: usize = 77;

/// Why a text is not a field element. No message repeats the text, which may be private.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Error)]
#[non_exhaustive]
pub enum NotationError {
    /// The text has neither form.
    #[error("must be a field element: a string of decimal digits, or 0x and 1 to 64 hex digits")]
    Form,
    /// The text has 64 digits and no prefix.
    #[error(
        "has 64 digits without 0x, so it could be hexadecimal or decimal: write the number in \
         hexadecimal with 0x"
    )]
    NoPrefix,
    /// The text has leading zeros and no prefix.
    #[error(
        "has leading zeros without 0x, so it could be hexadecimal or decimal: add 0x if it is \
         hexadecimal, remove the zeros if it is decimal"
    )]
    LeadingZeros,
    /// The text has more digits than any element.
    #[error("is too long for a field element, which has at most 77 decimal or 64 hex digits")]
    TooLong,
}

/// Reads decimal digits, or `0x` and 1 to 64 hex digits. The caller compares the result with the modulus.
///
/// # Errors
/// See [`NotationError`].
pub fn parse_element(text: &str) -> Result<FieldElement, NotationError> {
    let consists_of = |digits: &str, radix| {
        !digits.is_empty() && digits.chars().all(|digit| digit.is_digit(radix))
    };
    match text.strip_prefix("0x") {
        Some(digits) if !consists_of(digits, 16) => Err(NotationError::Form),
        Some(digits) if digits.len() > HEX_DIGITS => Err(NotationError::TooLong),
        // The full form is the usual one in long lists, and needs no multiplication.
        Some(digits) => Ok(FieldElement::from_hex(text).unwrap_or_else(|| number(digits, 16))),
        None if text.len() == HEX_DIGITS && consists_of(text, 16) => Err(NotationError::NoPrefix),
        None if !consists_of(text, 10) => Err(NotationError::Form),
        None if text.len() > 1 && text.starts_with('0') => Err(NotationError::LeadingZeros),
        None if text.len() > DECIMAL_DIGITS_MAX => Err(NotationError::TooLong),
        None => Ok(number(text, 10)),
    }
}

/// The value of digits that fit into 32 bytes.
fn number(digits: &str, radix: u32) -> FieldElement {
    // Limbs of 32 bits, because the sandbox multiplies those in one instruction.
    let mut limbs = [0_u32; 8];
    for digit in digits.chars().filter_map(|digit| digit.to_digit(radix)) {
        let mut carry = u64::from(digit);
        for limb in &mut limbs {
            carry += u64::from(*limb) * u64::from(radix);
            *limb = carry as u32;
            carry >>= 32;
        }
    }
    let mut bytes = [0; 32];
    for (chunk, limb) in bytes.as_chunks_mut::<4>().0.iter_mut().zip(limbs) {
        *chunk = limb.to_le_bytes();
    }
    FieldElement(bytes)
}
