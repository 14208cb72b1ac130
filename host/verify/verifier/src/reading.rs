//! Writes values and claims as people read them.

use std::time::{Duration, UNIX_EPOCH};

use aureole_ir::FieldElement;
use aureole_proof_file::Reading;
use serde_json::Value;

use crate::PublicValue;

/// The first second of the year 10000, which RFC 3339 cannot write.
const SECONDS_END: u64 = 253_402_300_800;

/// Elements of a list that a claim names. The verdict has all of them.
const CLAIM_ELEMENTS_MAX: usize = 4;

/// Decimal places of an amount: as many as 128 bits have.
pub(crate) const DECIMALS_MAX: u64 = 38;

/// The elements of one public input. A sender may choose the reading, so values that do not fit it are shown in
/// full. `decimals` is the public input of that name.
pub(crate) fn show_all(
    elements: &[FieldElement],
    reading: Option<Reading>,
    decimals: Option<&FieldElement>,
) -> Vec<String> {
    match (reading, decimals.map(|it| it.to_limbs())) {
        (Some(Reading::Text), _) if let Some(text) = text(elements) => vec![quote(&text)],
        (Some(Reading::Amount), Some([places @ 1..=DECIMALS_MAX, 0, 0, 0])) => elements
            .iter()
            .map(|it| amount(it, places as usize))
            .collect(),
        _ => elements.iter().map(|it| show(it, reading)).collect(),
    }
}

/// A text in quotes, so that it never passes for a number, and with invisible characters escaped.
pub(crate) fn quote(text: &str) -> String {
    format!("{text:?}")
}

/// The text of elements that are its only encoding.
fn text(elements: &[FieldElement]) -> Option<String> {
    let bytes = Vec::from_iter(elements.iter().flat_map(|it| &it.0[..31]).copied());
    let text = str::from_utf8(&bytes).ok()?.trim_end_matches('\0');
    let fits = elements.iter().all(|it| it.0[31] == 0) && !text.contains('\0');
    fits.then(|| text.to_owned())
}

fn amount(element: &FieldElement, places: usize) -> String {
    let digits = format!("{:0>1$}", decimal(element), places + 1);
    let (whole, fraction) = digits.split_at(digits.len() - places);
    format!("{whole}.{fraction}")
}

fn show(element: &FieldElement, reading: Option<Reading>) -> String {
    let small = match element.to_limbs() {
        [small, 0, 0, 0] => Some(small),
        _ => None,
    };
    let hex = element.to_hex();
    match (reading, small) {
        (Some(Reading::Bytes), _) => hex,
        (Some(Reading::Address), _) if element.0[20..] == [0; 12] => format!("0x{}", &hex[26..]),
        (Some(Reading::Time), Some(seconds)) => time(seconds),
        (Some(Reading::Number | Reading::Amount), _) | (_, Some(_)) => {
            // Readers of field elements refuse 64 digits, which could be hexadecimal.
            Some(decimal(element))
                .filter(|digits| digits.len() != 64)
                .unwrap_or(hex)
        }
        (_, None) => hex,
    }
}

/// Seconds since 1970 as RFC 3339, or as a number if they are too many.
pub(crate) fn time(seconds: u64) -> String {
    if seconds >= SECONDS_END {
        return seconds.to_string();
    }
    humantime::format_rfc3339_seconds(UNIX_EPOCH + Duration::from_secs(seconds)).to_string()
}

pub(crate) fn decimal(element: &FieldElement) -> String {
    let (mut rest, mut digits) = (element.0, Vec::new());
    while digits.is_empty() || rest != [0; 32] {
        let mut remainder = 0_u16;
        for byte in rest.iter_mut().rev() {
            let both = remainder << 8 | u16::from(*byte);
            (*byte, remainder) = ((both / 10) as u8, both % 10);
        }
        digits.push(char::from(b'0' + remainder as u8));
    }
    digits.iter().rev().collect()
}

/// Replaces each `{name}` by that public input, or else by that parameter if it is a number or a boolean.
#[must_use]
pub fn claim(template: &str, input: &[PublicValue], params: Option<&Value>) -> String {
    let value = |name: &str| match input.iter().find(|it| it.name == name) {
        Some(PublicValue { values, .. }) if values.len() > CLAIM_ELEMENTS_MAX => {
            Some(values[..CLAIM_ELEMENTS_MAX].join(", ") + ", …")
        }
        Some(PublicValue { values, .. }) => Some(values.join(", ")),
        None => {
            let param = params?.get(name)?;
            (param.is_number() || param.is_boolean()).then(|| param.to_string())
        }
    };
    let mut parts = template.split('{');
    let mut claim = parts.next().unwrap_or_default().to_owned();
    for part in parts {
        let named = part.split_once('}');
        match named.and_then(|(name, rest)| Some((value(name)?, rest))) {
            Some((value, rest)) => claim.extend([value.as_str(), rest]),
            None => claim.extend(["{", part]),
        }
    }
    claim
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn no_reading_hides_a_part_of_a_value() {
        let small = FieldElement::from_limbs([1_700_000_000, 0, 0, 0]);
        let large = FieldElement::from_limbs([0, 0, 1 << 32, 0]);
        assert_eq!(show(&FieldElement::ZERO, None), "0");
        assert_eq!(show(&small, None), "1700000000");
        assert_eq!(show(&small, Some(Reading::Time)), "2023-11-14T22:13:20Z");
        assert_eq!(show(&small, Some(Reading::Bytes)), small.to_hex());
        let address = format!("0x{:040x}", 1_700_000_000);
        assert_eq!(show(&small, Some(Reading::Address)), address);
        for reading in [None, Some(Reading::Address), Some(Reading::Time)] {
            assert_eq!(show(&large, reading), large.to_hex());
        }
        assert_eq!(
            show(&large, Some(Reading::Number)),
            "1461501637330902918203684832716283019655932542976"
        );
        assert_eq!(time(SECONDS_END - 1), "9999-12-31T23:59:59Z");
        assert_eq!(time(u64::MAX), u64::MAX.to_string());
    }

    #[test]
    fn an_amount_has_its_decimal_places_and_a_text_has_one_encoding() {
        let number = |value| FieldElement::from_limbs([value, 0, 0, 0]);
        let amount = |places| show_all(&[number(7)], Some(Reading::Amount), Some(&number(places)));
        assert_eq!([0, 2, 39].map(amount), [["7"], ["0.07"], ["7"]]);
        let text = |elements: &[FieldElement]| show_all(elements, Some(Reading::Text), None);
        assert_eq!(text(&[number(0x3831), number(0)]), ["\"18\""]);
        assert_eq!(text(&[number(0), number(0x3831)]), ["0", "14385"]);
        let with_top_byte = FieldElement::from_limbs([0x3831, 0, 0, 1 << 56]);
        assert_eq!(text(&[with_top_byte]), [with_top_byte.to_hex()]);
    }

    #[test]
    fn a_claim_takes_a_public_input_before_a_parameter_and_keeps_other_braces() {
        let input = [PublicValue {
            name: "lo".to_owned(),
            signal: None,
            values: vec!["18".to_owned()],
            hex: Vec::new(),
        }];
        let params = json!({"lo": 99, "bits": 64});
        let filled = claim("{lo} in {bits} bits, {none} {{", &input, Some(&params));
        assert_eq!(filled, "18 in 64 bits, {none} {{");
    }
}
