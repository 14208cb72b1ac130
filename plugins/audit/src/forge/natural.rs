//! A number of the input as an integer of any size, from which digits of any width can be taken.

use crate::cells::Field;

/// The most characters of a number in a string: 16,384 bits in decimal, which is four times a long RSA key.
const CHARACTERS_MAX: usize = 5_000;

/// Hexadecimal digits without `0x` are a number only from this length on, because short words consist of them too.
const BARE_HEX_MIN: usize = 16;

/// The bytes of an integer, the lowest first. The last one is not zero.
#[derive(Clone, PartialEq, Eq)]
pub(super) struct Natural(Vec<u8>);

/// A number's digits and their radix.
fn digits_of(text: &str) -> Option<(&str, u32)> {
    match text.strip_prefix("0x") {
        Some(digits) => Some((digits, 16)),
        None if text.bytes().all(|byte| byte.is_ascii_digit()) => Some((text, 10)),
        None => (text.len() >= BARE_HEX_MIN).then_some((text, 16)),
    }
}

/// Adds to a number, and writes the sum in the same way.
pub(super) fn plus(text: &str, mut carry: u32) -> Option<String> {
    let (digits, radix) = digits_of(text)?;
    let mut digits_left = digits.chars();
    let mut sum = Vec::new();
    while carry > 0 {
        carry += digits_left.next_back().unwrap_or('0').to_digit(radix)?;
        sum.push(char::from_digit(carry % radix, radix)?);
        carry /= radix;
    }
    let prefix = &text[..text.len() - digits.len()];
    Some(
        prefix
            .chars()
            .chain(digits_left)
            .chain(sum.into_iter().rev())
            .collect(),
    )
}

// === impl Natural ===

impl Natural {
    pub(super) fn of<F: Field>(value: F) -> Self {
        let mut bytes = value.to_repr().to_vec();
        while bytes.pop_if(|byte| *byte == 0).is_some() {}
        Self(bytes)
    }

    /// Reads decimal or hexadecimal digits.
    pub(super) fn parse(text: &str) -> Option<Self> {
        let (digits, radix) = digits_of(text)?;
        if digits.is_empty() || digits.len() > CHARACTERS_MAX {
            return None;
        }
        let mut bytes = Vec::new();
        for digit in digits.chars() {
            let mut carry = digit.to_digit(radix)?;
            for byte in &mut bytes {
                carry += u32::from(*byte) * radix;
                *byte = carry as u8;
                carry >>= 8;
            }
            bytes.extend((carry > 0).then_some(carry as u8));
        }
        Some(Self(bytes))
    }

    pub(super) fn bits(&self) -> usize {
        let top = self.0.last();
        top.map_or(0, |byte| 8 * self.0.len() - byte.leading_zeros() as usize)
    }

    /// A digit of so many bits, counted from the lowest. The width is at most the field's capacity.
    pub(super) fn digit<F: Field>(&self, position: usize, width: usize) -> F {
        let first = position * width;
        let mut digit = [0; 32];
        for bit in first..self.bits().min(first + width) {
            let value = self.0[bit / 8] >> (bit % 8) & 1;
            digit[(bit - first) / 8] |= value << ((bit - first) % 8);
        }
        F::from_repr(digit).unwrap_or(F::ZERO)
    }
}
