//! Field elements as callers write them, and as a contract reads them.
#![allow(clippy::unwrap_used, reason = "a test that cannot go on fails")]

use aureole_ir::{Field, FieldElement, NotationError, PublicInput, calldata, parse_element};
use proptest::prelude::*;

fn element(value: u128) -> FieldElement {
    FieldElement::from_limbs([value as u64, (value >> 64) as u64, 0, 0])
}

proptest! {
    #[test]
    fn decimal_and_hexadecimal_of_any_length_mean_the_same_element(value: u128) {
        for text in [format!("{value}"), format!("{value:#x}"), format!("0x{value:064X}")] {
            prop_assert_eq!(parse_element(&text), Ok(element(value)));
        }
    }
}

#[test]
fn the_moduli_read_in_decimal() {
    for (field, text) in [
        (
            Field::Bn254Scalar,
            "21888242871839275222246405745257275088548364400416034343698204186575808495617",
        ),
        (
            Field::PallasBase,
            "28948022309329048855892746252171976963363056481941560715954676764349967630337",
        ),
    ] {
        assert_eq!(parse_element(text).unwrap().0, field.modulus());
    }
}

#[test]
fn a_text_that_is_no_element_is_refused_by_its_cause() {
    for (text, cause) in [
        ("1".repeat(64), NotationError::NoPrefix),
        ("aB".repeat(32), NotationError::NoPrefix),
        (format!("{:064}", 7), NotationError::NoPrefix),
        ("010".to_owned(), NotationError::LeadingZeros),
        ("00".to_owned(), NotationError::LeadingZeros),
        ("9".repeat(78), NotationError::TooLong),
        (format!("0x{:065}", 1), NotationError::TooLong),
    ] {
        assert_eq!(parse_element(&text), Err(cause), "{text}");
    }
    for text in [
        "", "0x", "0X1", "ab", "0xg", "-1", "+1", " 1", "1\n", "1.0", "1e3", "1_000", "5n", "٣",
    ] {
        assert_eq!(parse_element(text), Err(NotationError::Form), "{text:?}");
    }
}

#[test]
fn calldata_has_the_inputs_by_column_in_whatever_order_a_plugin_names_them() {
    let inputs = [
        PublicInput::new("a", 2, 1),
        PublicInput::new("b", 0, 2),
        PublicInput::new("c", 2, 1),
        PublicInput::new("d", 0, 1),
    ];
    let flat = [4, 1, 2, 5, 3].map(|value| element(value).0).concat();
    let words = [1, 2, 3, 4, 5].map(|value: u128| [[0; 16], value.to_be_bytes()].concat());
    let expected = [words.concat(), b"proof".to_vec()].concat();
    assert_eq!(calldata(&inputs, &flat, b"proof"), expected);
}
