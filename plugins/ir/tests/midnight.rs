//! Circuits of Midnight: trash arguments, their bytes and their rules.
#![allow(clippy::unwrap_used, reason = "a test that cannot go on fails")]

use aureole_ir::{Backend, Circuit, Expression, Field, Limits, Midnight, Selector, Trash};

use crate::common::{assert_refused, circuit, refusal};

/// The sample, with one gate of degree 4 beside its selector.
fn sample(trash_arguments: u8) -> Circuit {
    let mut circuit = circuit();
    circuit.backend = Backend::Midnight(Midnight {
        trash_arguments,
        key_header: [1; 17],
        key_digest: [2; 32],
    });
    circuit.field = Field::Bls12381Scalar;
    circuit.ceremony = Some(Midnight::CEREMONY.to_owned());
    let system = &mut circuit.constraint_system;
    system.selectors.fill(Selector::Complex);
    system.lookups.clear();
    system.expressions[6] = Expression::Product(3, 3);
    system.instance_columns = 2;
    (
        system.instance_queries[0].column,
        system.permutation[1].index,
    ) = (1, 1);
    for input in &mut circuit.public_inputs {
        input.column = 1;
    }
    circuit
}

#[test]
fn a_trash_argument_saves_a_degree_and_takes_a_blinding_row() {
    let figures = [0, 1].map(|count| {
        let checked = sample(count).check(&Limits::default()).unwrap();
        (
            checked.shape().degree,
            checked.shape().blinding_factors,
            checked.circuit().plain_gates().len(),
        )
    });
    assert_eq!(figures, [(5, 5, 1), (4, 6, 0)]);
    assert_eq!(
        sample(1).trash(),
        [Trash {
            selector: 0,
            constraints: vec![6]
        }]
    );
    assert_eq!(Circuit::decode(&sample(1).encode()), Ok(sample(1)));
}

#[test]
fn a_circuit_that_breaks_a_rule_of_midnight_is_refused() {
    type Change = fn(&mut Circuit);
    let changes: [(Change, &str, &str); 5] = [
        (|it| *it = sample(2), "ir.expression", "trash"),
        (
            |it| it.constraint_system.expressions[7] = Expression::Product(6, 0),
            "ir.expression",
            "trash",
        ),
        (
            |it| it.constraint_system.selectors[0] = Selector::Simple,
            "ir.selector",
            "complex",
        ),
        (
            |it| it.public_inputs[0].column = 0,
            "ir.public_inputs",
            "second",
        ),
        (|it| it.field = Field::PallasBase, "ir.name", "bls12-381"),
    ];
    for (change, code, word) in changes {
        let refused = refusal(|circuit| {
            *circuit = sample(1);
            change(circuit);
        });
        assert_refused(&refused, code, &[word]);
    }
}

#[test]
fn only_a_library_takes_other_instance_columns_or_a_fixed_column_as_the_selector_of_trash() {
    let changes: [fn(&mut Circuit); 2] = [
        |it| it.constraint_system.instance_columns = 3,
        |it| it.constraint_system.expressions[0] = Expression::Fixed(0),
    ];
    for change in changes {
        let (mut circuit, limits) = (sample(1), Limits::default());
        change(&mut circuit);
        assert!(circuit.clone().check(&limits).is_err());
        let checked = circuit.check_for_library(&limits).unwrap();
        assert_eq!(checked.circuit().trash().len(), 1);
    }
}
