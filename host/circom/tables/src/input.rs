//! Reads `input.json` in the forms that snarkjs and circom's own script take.
//!
//! A value is an integer, a boolean, or a string that JavaScript's `BigInt` reads. Arrays are flattened, and only the
//! number of their values counts. A bus is an object, a flat list, or one key for each field, such as `"point.x"`.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};
use serde_json::{Number, Value};

use crate::{Element, Prime, prime::Scalar};

/// An input signal of the main component, or a field of a bus there, with all elements of its array.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Input {
    /// Its name without its own indices, such as `matrix` or `steps[1].x`.
    pub name: String,
    /// The position of its first value among those of all inputs.
    pub first: u32,
    /// The number of its values.
    pub size: u32,
    /// The lengths of its array, the outermost first.
    pub dimensions: Vec<u32>,
    /// Whether its fields follow it in the list of inputs.
    pub is_bus: bool,
}

/// What is wrong with an input. It never shows a value.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct InputError {
    /// The place, as a JSON pointer.
    pub path: String,
    /// What is wrong there.
    pub message: String,
}

struct Reader<'a> {
    prime: Prime,
    inputs: BTreeMap<&'a str, &'a Input>,
    values: Vec<Option<Element>>,
}

/// The values of all input signals, in circom's order.
///
/// # Errors
/// The first signal that is unknown, malformed, of another length, given twice or missing.
pub fn read_input(prime: Prime, inputs: &[Input], json: &str) -> Result<Vec<Element>, InputError> {
    let Ok(document @ Value::Object(_)) = serde_json::from_str(json) else {
        return Err(error(
            "",
            "must be an object with the circuit's input signals",
        ));
    };
    let count = inputs.last().map_or(0, |input| input.first + input.size);
    let mut reader = Reader {
        prime,
        inputs: inputs.iter().map(|input| (&*input.name, input)).collect(),
        values: vec![None; count as usize],
    };
    reader.visit("", "", &document)?;
    let is_missing = |input: &&Input| reader.values[input.places()].iter().all(Option::is_none);
    match inputs.iter().find(is_missing) {
        Some(input) => {
            let message = format!("the input signal `{}` is missing", input.name);
            Err(error(&Input::pointer(&input.name), message))
        }
        None => Ok(reader.values.into_iter().flatten().collect()),
    }
}

impl Input {
    /// The positions of its values among those of all inputs.
    #[must_use]
    pub fn places(&self) -> std::ops::Range<usize> {
        self.first as usize..(self.first + self.size) as usize
    }

    /// The JSON pointer to a signal such as `steps[1].x`, in an input that has the declared form.
    #[must_use]
    pub fn pointer(name: &str) -> String {
        format!("/{}", name.replace(']', "").replace(['.', '['], "/"))
    }

    /// The number by which circom's module knows the signal: FNV-1a of its name.
    #[must_use]
    pub fn hash(&self) -> u64 {
        self.name.bytes().fold(0xcbf2_9ce4_8422_2325, |hash, byte| {
            (hash ^ u64::from(byte)).wrapping_mul(0x0100_0000_01b3)
        })
    }
}

impl Reader<'_> {
    fn visit(&mut self, name: &str, path: &str, value: &Value) -> Result<(), InputError> {
        match value {
            Value::Object(fields) => fields.iter().try_for_each(|(key, field)| {
                let name = if name.is_empty() {
                    key.clone()
                } else {
                    format!("{name}.{key}")
                };
                let key = key.replace('~', "~0").replace('/', "~1");
                self.visit(&name, &format!("{path}/{key}"), field)
            }),
            Value::Array(items) if has_object(value) => {
                items.iter().enumerate().try_for_each(|(index, item)| {
                    self.visit(
                        &format!("{name}[{index}]"),
                        &format!("{path}/{index}"),
                        item,
                    )
                })
            }
            _ => self.assign(name, path, value),
        }
    }

    fn assign(&mut self, name: &str, path: &str, value: &Value) -> Result<(), InputError> {
        let mut values = Vec::new();
        let flattened = match self.prime {
            Prime::Bn128 => flatten::<aureole_bn254::Fr>(value, &mut values),
            Prime::Bls12381 => flatten::<bls12_381::Scalar>(value, &mut values),
        };
        let Some(input) = self.inputs.get(name) else {
            // An array of length 0 has no signal, and circom takes an empty list for it.
            if flattened.is_ok() && values.is_empty() {
                return Ok(());
            }
            return Err(error(path, "the circuit has no such input signal"));
        };
        flattened.map_err(|inner| error(&format!("{path}{}", inner.path), inner.message))?;
        if values.len() != input.size as usize {
            let message = format!(
                "the number of values is {}, and the input signal `{name}` needs {}",
                values.len(),
                input.size
            );
            return Err(error(path, message));
        }
        for (place, value) in self.values[input.places()].iter_mut().zip(values) {
            if place.replace(value).is_some() {
                return Err(error(
                    path,
                    format!("the input signal `{name}` is given twice"),
                ));
            }
        }
        Ok(())
    }
}

fn has_object(value: &Value) -> bool {
    match value {
        Value::Array(items) => items.iter().any(has_object),
        _ => value.is_object(),
    }
}

/// An error's path is relative to this value.
fn flatten<F: Scalar>(value: &Value, values: &mut Vec<Element>) -> Result<(), InputError> {
    let parsed = match value {
        Value::Array(items) => {
            return items.iter().enumerate().try_for_each(|(index, item)| {
                flatten::<F>(item, values)
                    .map_err(|inner| error(&format!("/{index}{}", inner.path), inner.message))
            });
        }
        Value::Bool(bit) => Ok(F::from(u64::from(*bit))),
        Value::Number(number) => exact_integer(number),
        Value::String(text) => big_integer(text).ok_or(NO_INTEGER),
        Value::Null | Value::Object(_) => Err(NO_INTEGER),
    };
    values.push(parsed.map_err(|message| error("", message))?.to_repr());
    Ok(())
}

const NO_INTEGER: &str =
    "must be an integer, a boolean, or a string with an integer such as \"42\" or \"0x2a\"";

fn exact_integer<F: Scalar>(number: &Number) -> Result<F, &'static str> {
    let inexact = "must be an integer of at most 64 bits: write a larger one as a string";
    let integer = number.as_i128().ok_or(inexact)?;
    let size = F::from_u128(integer.unsigned_abs());
    Ok(if integer < 0 { -size } else { size })
}

/// Reads as `BigInt` does, modulo the prime, but refuses an empty string, which that takes for zero.
fn big_integer<F: Scalar>(text: &str) -> Option<F> {
    let text = text.trim();
    let (radix, digits) = match text.split_at_checked(2) {
        Some(("0x" | "0X", digits)) => (16, digits),
        Some(("0o" | "0O", digits)) => (8, digits),
        Some(("0b" | "0B", digits)) => (2, digits),
        _ => (10, text.strip_prefix(['-', '+']).unwrap_or(text)),
    };
    if digits.is_empty() {
        return None;
    }
    let mut value = F::ZERO;
    // So many hex digits fit 64 bits, and so does their scale.
    for chunk in digits.as_bytes().chunks(15) {
        let mut part = 0;
        for &digit in chunk {
            part = part * u64::from(radix) + u64::from(char::from(digit).to_digit(radix)?);
        }
        value = value * F::from(u64::from(radix).pow(chunk.len() as u32)) + F::from(part);
    }
    Some(if text.starts_with('-') { -value } else { value })
}

fn error(path: &str, message: impl Into<String>) -> InputError {
    InputError {
        path: path.to_owned(),
        message: message.into(),
    }
}

#[cfg(test)]
mod tests {
    use aureole_bn254::Fr;

    use super::*;

    #[test]
    fn a_string_is_read_as_javascripts_bigint_reads_it() {
        let modulus_plus_two =
            "21888242871839275222246405745257275088548364400416034343698204186575808495619";
        for (text, value) in [
            ("42", 42_u64),
            ("+7", 7),
            (" 1\n", 1),
            ("007", 7),
            ("0X2a", 42),
            ("0o17", 15),
            ("0b101", 5),
            (modulus_plus_two, 2),
        ] {
            assert_eq!(big_integer(text), Some(Fr::from(value)), "{text}");
        }
        assert_eq!(big_integer("-3"), Some(-Fr::from(3_u64)));
        for text in [
            "", " ", "-", "0x", "-0x1", "1n", "1.0", "1e3", "1_000", "0b2", "--1", "٣",
        ] {
            assert_eq!(big_integer::<Fr>(text), None, "{text}");
        }
    }

    #[test]
    fn a_number_is_taken_exactly_although_javascript_would_round_it() {
        for number in [(1 << 53) - 1, 1 << 53, (1 << 53) + 1, u64::MAX] {
            assert_eq!(exact_integer(&Number::from(number)), Ok(Fr::from(number)));
        }
        assert_eq!(
            exact_integer(&Number::from(i64::MIN + 1)),
            Ok(-Fr::from(u64::MAX >> 1))
        );
    }
}
