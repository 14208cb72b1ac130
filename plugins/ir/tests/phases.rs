//! Phases and challenges: what is refused, their bytes, and witnesses of two phases.
#![allow(
    clippy::unwrap_used,
    clippy::panic,
    reason = "a test stops at the first broken fact"
)]

use aureole_ir::{Backend, Circuit, Expression, Field, FieldElement, Limits, Phases, Witness};

use crate::common::{circuit, element};

/// The sample circuit for KZG, with these phases.
fn with_phases(columns: &[u8], challenges: &[u8]) -> Circuit {
    Circuit {
        backend: Backend::Halo2Kzg {
            compress_selectors: true,
            phases: Phases::new(columns, challenges).unwrap(),
        },
        field: Field::Bn254Scalar,
        ..circuit()
    }
}

#[test]
fn phases_that_no_prover_takes_are_refused_by_name() {
    let wide = [vec![0; 512], vec![1]].concat();
    let cases: [(&[u8], &[u8], &str); 6] = [
        (
            &[0, 1, 2],
            &[],
            "advice column 2: it belongs to a third phase",
        ),
        (
            &[1, 0],
            &[],
            "advice column 0: it must belong to the first phase",
        ),
        (
            &wide,
            &[],
            "advice column 512: circuits of two phases may have 512 columns",
        ),
        (
            &[0],
            &[0, 1],
            "challenge 1: it is drawn after a phase that has no advice column",
        ),
        (
            &[0, 1],
            &[2],
            "challenge 0: it is drawn after a phase that has no advice column",
        ),
        (&[0], &[0; 65], "challenges: 65 is above the limit of 64"),
    ];
    for (columns, challenges, words) in cases {
        let refusal = Phases::new(columns, challenges).unwrap_err().to_string();
        assert!(refusal.starts_with(words), "{refusal}");
    }
    let beyond = with_phases(&[0, 0, 0, 0, 0, 0, 1], &[]).check(&Limits::default());
    assert!(
        beyond
            .unwrap_err()
            .to_string()
            .contains("they need 7 advice columns")
    );
}

#[test]
fn phases_have_one_encoding_and_are_part_of_the_digest() {
    let circuit = with_phases(&[0, 1, 0], &[0, 1]);
    let bytes = circuit.encode();
    assert_eq!(Circuit::decode(&bytes).as_ref(), Ok(&circuit));
    assert_ne!(circuit.digest(), with_phases(&[0, 1], &[0, 0]).digest());
    // The tag, and both lists with their lengths.
    assert_eq!(bytes[16..29], [5, 2, 0, 0, 0, 0, 1, 2, 0, 0, 0, 0, 1]);
    let lists: [&[u8]; 2] = [&[0; 8], &[3, 0, 0, 0, 0, 1, 0, 0, 0, 0, 0]];
    for longer in lists {
        assert!(Circuit::decode(&[&bytes[..17], longer, &bytes[29..]].concat()).is_err());
    }
}

#[test]
fn only_the_placeholders_of_given_challenges_are_replaced() {
    let mut circuit = with_phases(&[0], &[0, 0]);
    let mut lookalike = Phases::placeholder(0);
    lookalike.0[20] ^= 1;
    let constants = [Phases::placeholder(1), Phases::placeholder(2), lookalike];
    let expressions = &mut circuit.constraint_system.expressions;
    expressions.extend(constants.map(Expression::Constant));
    let checked = circuit.check(&Limits::default()).unwrap();
    let bound = checked.with_challenges(&[element(5), element(6)]);
    let expected = [element(6), constants[1], constants[2]].map(Expression::Constant);
    assert!(
        bound
            .circuit()
            .constraint_system
            .expressions
            .ends_with(&expected)
    );
}

#[test]
fn drawn_challenges_go_to_those_of_the_first_phase_in_order() {
    let phases = Phases::new(&[0, 1], &[0, 1, 0]).unwrap();
    let values = phases.values(&[element(5), element(6)], |_| FieldElement([0; 32]));
    assert_eq!(values, [5, 0, 6].map(element));
}

#[test]
fn two_phases_join_to_the_whole_witness() {
    let checked = with_phases(&[0, 1], &[0])
        .check(&Limits::default())
        .unwrap();
    let whole = crate::common::witness();
    let phase = |phase: u8| {
        let phases = checked.circuit().phases();
        let mut part: Witness = Witness {
            public_inputs: whole.public_inputs.clone(),
            ..Witness::default()
        };
        let mut values = whole.advice_values.as_slice();
        for (column, rows) in whole.advice_rows.iter().enumerate() {
            let values = values.split_off(..32 * *rows as usize).unwrap();
            let kept = phases.of_column(column) == phase;
            part.advice_rows.push(if kept { *rows } else { 0 });
            part.advice_values.extend(values.iter().filter(|_| kept));
        }
        let denominators = whole.denominators.iter().copied();
        part.denominators = denominators
            .filter(|cell| phases.of_column(cell.column as usize) == phase)
            .collect();
        part
    };
    assert_eq!(
        checked.join_phases(&phase(0), &phase(1)).as_ref(),
        Ok(&whole)
    );
    let refusal = checked.join_phases(&phase(0), &whole).unwrap_err();
    assert_eq!(refusal.code, "witness.shape");
}
