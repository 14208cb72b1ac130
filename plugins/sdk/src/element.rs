//! A field element that callers write in JSON.
//!
//! The fields of other forks implement another release of `ff`, so only traits of the standard library are used here.
//! An element's number is read from its `Debug` form, which halo2 hashes into every key.

use std::borrow::Cow;
use std::fmt;
use std::ops::{Add, Mul, Neg};

use aureole_ir::{ELEMENT_PATTERN, FieldElement, parse_element};
use halo2_proofs::circuit::Value;
use schemars::{JsonSchema, Schema, SchemaGenerator, json_schema};
use serde::de::{Deserialize, Deserializer, Error, Unexpected, Visitor};
use serde::{Serialize, Serializer, ser};

const UNSUPPORTED: &str = "`Element` needs a prime field that prints as `0x` and 64 hex digits";

/// An element of the field `F`, for inputs and parameters.
///
/// A caller writes a string of decimal digits, or `0x` and 1 to 64 hex digits. In an input, an element below 2^64 may
/// also be a number. Anything from the modulus up is refused. Neither errors nor `Debug` show the value.
///
/// `F` is any prime field of 32 bytes, including those of `halo2-axiom` and of PSE's fork.
///
/// # Examples
/// ```
/// use aureole_sdk::{Element, Fp, serde_json};
///
/// let leaves: [Element<Fp>; 3] = serde_json::from_str(r#"[255, "255", "0xff"]"#)?;
/// assert_eq!(leaves.map(Element::get), [Fp::from(255); 3]);
/// # Ok::<(), serde_json::Error>(())
/// ```
#[derive(Clone, Copy, Default, PartialEq, Eq)]
pub struct Element<F>(F);

struct Spellings;

// === impl Element ===

impl<F> Element<F> {
    /// The element itself.
    pub fn get(self) -> F {
        self.0
    }

    /// The element as a witness. A wrapped fork has its own `Value`, whose `known` takes [`get`](Self::get).
    pub fn value(self) -> Value<F> {
        Value::known(self.0)
    }
}

impl<F> From<F> for Element<F> {
    fn from(element: F) -> Self {
        Self(element)
    }
}

impl<F> fmt::Debug for Element<F> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Element").finish_non_exhaustive()
    }
}

impl<'de, F> Deserialize<'de> for Element<F>
where
    F: Copy + fmt::Debug + From<u64> + Add<Output = F> + Mul<Output = F> + Neg<Output = F>,
{
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        let given = deserializer.deserialize_any(Spellings)?;
        let base = F::from(u64::MAX) + F::from(1);
        let limbs = given.to_limbs().into_iter();
        let element = limbs.rfold(F::from(0), |sum, limb| sum * base + F::from(limb));
        if number(&element) == Some(given) {
            return Ok(Self(element));
        }
        let largest = number(&-F::from(1)).ok_or_else(|| Error::custom(UNSUPPORTED))?;
        Err(Error::custom(format_args!(
            "must be below the modulus, so at most {}",
            largest.to_hex()
        )))
    }
}

impl<F: fmt::Debug> Serialize for Element<F> {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        let number = number(&self.0).ok_or_else(|| ser::Error::custom(UNSUPPORTED))?;
        serializer.serialize_str(&number.to_hex())
    }
}

impl<F> JsonSchema for Element<F> {
    fn inline_schema() -> bool {
        true
    }

    fn schema_name() -> Cow<'static, str> {
        "Element".into()
    }

    /// Nodes and forms know a field element by this pattern, and accept a number in its place.
    fn json_schema(_: &mut SchemaGenerator) -> Schema {
        json_schema!({"type": "string", "pattern": ELEMENT_PATTERN})
    }
}

/// The number that an element prints as, alone or as `Name(0x…)`.
fn number(element: &dyn fmt::Debug) -> Option<FieldElement> {
    let text = format!("{element:?}");
    FieldElement::from_hex(text.trim_end_matches(')').rsplit('(').next()?)
}

// === impl Spellings ===

impl Visitor<'_> for Spellings {
    type Value = FieldElement;

    fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("a field element: a whole number below 2^64, or a string of decimal digits or of `0x` and hex digits")
    }

    fn visit_str<E: Error>(self, text: &str) -> Result<FieldElement, E> {
        parse_element(text).map_err(E::custom)
    }

    fn visit_u64<E: Error>(self, number: u64) -> Result<FieldElement, E> {
        Ok(FieldElement::from_limbs([number, 0, 0, 0]))
    }

    // serde's own errors for the next three would quote the value.
    fn visit_i64<E: Error>(self, number: i64) -> Result<FieldElement, E> {
        match u64::try_from(number) {
            Ok(number) => self.visit_u64(number),
            Err(_) => Err(E::invalid_value(
                Unexpected::Other("negative number"),
                &self,
            )),
        }
    }

    fn visit_f64<E: Error>(self, _: f64) -> Result<FieldElement, E> {
        Err(E::invalid_type(Unexpected::Other("floating point"), &self))
    }

    fn visit_bool<E: Error>(self, _: bool) -> Result<FieldElement, E> {
        Err(E::invalid_type(Unexpected::Other("boolean"), &self))
    }
}

#[cfg(test)]
mod tests {
    #![allow(clippy::unwrap_used, reason = "a test that cannot go on fails")]

    use super::Element;
    use crate::{CircuitField, Fp, bn254::Fr, json::parse};

    fn reads_up_to_the_modulus<F: CircuitField>() {
        let largest = format!("\"{:?}\"", -F::ONE);
        for (text, element) in [
            ("0", F::ZERO),
            ("18446744073709551615", F::from(u64::MAX)),
            ("\"18446744073709551616\"", F::from_u128(1 << 64)),
            ("\"0xfF\"", F::from(255)),
            (&largest, -F::ONE),
        ] {
            assert_eq!(parse::<Element<F>>(text).unwrap().get(), element);
        }
        let written = serde_json::to_string(&Element::from(-F::ONE));
        assert_eq!(written.unwrap(), largest);
        for above in [F::MODULUS, &"9".repeat(77)] {
            let problem = parse::<Vec<Element<F>>>(&format!("[1, {above:?}]")).unwrap_err();
            assert!(
                problem
                    .to_string()
                    .starts_with("/1: must be below the modulus")
            );
        }
    }

    #[test]
    fn each_spelling_is_read_up_to_the_modulus_of_either_field() {
        reads_up_to_the_modulus::<Fp>();
        reads_up_to_the_modulus::<Fr>();
    }

    #[test]
    fn neither_an_error_nor_debug_shows_the_value() {
        let long = ["", "0x"].map(|start| format!("\"{start}{}\"", "7".repeat(64)));
        let short = ["-777", "777.5", "\"0777\"", "\"777 \"", "[777]"];
        for text in long.iter().map(String::as_str).chain(short) {
            let error = serde_json::from_str::<Element<Fp>>(text).unwrap_err();
            assert!(!error.to_string().contains("777"), "{error}");
        }
        assert_eq!(
            format!("{:?}", Element::from(Fp::from(7))),
            "Element { .. }"
        );
    }
}
