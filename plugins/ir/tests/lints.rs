//! Lints report unusual but valid circuits, and are silent on ordinary ones.
#![allow(
    clippy::unwrap_used,
    clippy::panic,
    clippy::indexing_slicing,
    reason = "a test fails by panicking"
)]

use std::time::{Duration, Instant};

use crate::common::{circuit, column, element, query};
use aureole_ir::{
    Circuit, ColumnKind, Constraint, Copy, Expression, Gate, Limits, Lint, PublicInput, SelectorRow,
};

fn lints(change: impl FnOnce(&mut Circuit)) -> Vec<Lint> {
    let mut circuit = circuit();
    change(&mut circuit);
    circuit.check(&Limits::default()).unwrap().lints()
}

/// The items that a change brings under a code.
fn found(code: &str, change: impl FnOnce(&mut Circuit)) -> Vec<String> {
    let lints = lints(change).into_iter();
    lints
        .filter(|lint| lint.code == code)
        .map(|lint| lint.item)
        .collect()
}

/// Adds a gate of the newest node.
fn constrain(circuit: &mut Circuit) {
    let cs = &mut circuit.constraint_system;
    let expression = u32::try_from(cs.expressions.len()).unwrap() - 1;
    cs.gates.push(Gate {
        name: "added".into(),
        constraints: vec![Constraint {
            name: String::new(),
            expression,
        }],
    });
}

#[test]
fn an_ordinary_circuit_has_no_lints() {
    // Both public inputs are computed: one by the lookup's table, one by the gate.
    assert_eq!(lints(|_| {}), []);
}

#[test]
fn a_gate_that_is_zero_whatever_the_columns_hold_is_named() {
    let zero = |circuit: &mut Circuit| {
        let cs = &mut circuit.constraint_system;
        let last = u32::try_from(cs.expressions.len()).unwrap();
        cs.expressions.extend([
            Expression::Constant(element(0)),
            Expression::Product(1, last),
            Expression::Scaled(1, element(0)),
            Expression::Sum(last + 1, last + 2),
            Expression::Negated(last + 3),
        ]);
        constrain(circuit);
    };
    assert_eq!(found("lint.gate_always_zero", zero), ["gate 1 `added`"]);
}

#[test]
fn a_gate_whose_selector_is_off_in_every_row_is_named() {
    let off = |circuit: &mut Circuit| circuit.layout.selector_rows.retain(|it| it.selector != 0);
    assert_eq!(found("lint.gate_never_on", off), ["gate 0 `multiply`"]);
}

#[test]
fn gates_that_are_never_on_are_named_together() {
    let off = |circuit: &mut Circuit| {
        circuit.layout.selector_rows.retain(|it| it.selector != 0);
        circuit
            .constraint_system
            .expressions
            .push(Expression::Product(0, 1));
        constrain(circuit);
    };
    assert_eq!(
        found("lint.gate_never_on", off),
        ["gate 0 `multiply`, gate 1 `added`"]
    );
}

#[test]
fn a_gate_times_a_fixed_column_of_zeros_is_named_and_one_times_one_minus_it_is_not() {
    let times_zero = |circuit: &mut Circuit| {
        circuit.layout.fixed_cells.retain(|it| it.column != 0);
        let cs = &mut circuit.constraint_system;
        let last = u32::try_from(cs.expressions.len()).unwrap();
        cs.expressions
            .extend([Expression::Fixed(0), Expression::Product(last, 1)]);
        constrain(circuit);
        let cs = &mut circuit.constraint_system;
        cs.expressions.extend([
            Expression::Negated(last),
            Expression::Sum(10, last + 2),
            Expression::Product(last + 3, 1),
        ]);
        constrain(circuit);
    };
    assert_eq!(found("lint.gate_never_on", times_zero), ["gate 1 `added`"]);
}

#[test]
fn a_lookup_that_is_off_in_every_row_or_has_only_zeros_is_named() {
    let off = |circuit: &mut Circuit| {
        circuit.layout.selector_rows.retain(|it| it.selector != 1);
        let cs = &mut circuit.constraint_system;
        let last = u32::try_from(cs.expressions.len()).unwrap();
        cs.expressions.extend([
            Expression::Selector(1),
            Expression::Advice(0),
            Expression::Product(last, last + 1),
        ]);
        cs.lookups[0].inputs = vec![last + 2; 2];
    };
    assert_eq!(found("lint.lookup_never_on", off), ["lookup 0"]);
    let empty = |circuit: &mut Circuit| {
        let table = circuit.constraint_system.lookups[0].table.clone();
        let cells = circuit
            .layout
            .fixed_cells
            .iter_mut()
            .map(|it| (it.column, &mut it.value));
        let fills = circuit
            .layout
            .fixed_fills
            .iter_mut()
            .map(|it| (it.column, &mut it.value));
        for (_, value) in cells.chain(fills).filter(|it| table.contains(&it.0)) {
            *value = element(0);
        }
    };
    assert_eq!(found("lint.table_empty", empty), ["lookup 0"]);
}

#[test]
fn a_circuit_without_gates_is_named() {
    let none = |circuit: &mut Circuit| circuit.constraint_system.gates.clear();
    assert_eq!(found("lint.no_gates", none), ["the circuit"]);
}

#[test]
fn a_column_that_no_gate_lookup_or_copy_reads_is_named() {
    let one_more = |circuit: &mut Circuit| circuit.constraint_system.advice_columns += 1;
    assert_eq!(
        found("lint.column_unconstrained", one_more),
        ["advice column 2"]
    );
    let copied = |circuit: &mut Circuit| {
        circuit.constraint_system.advice_columns += 1;
        let permutation = &mut circuit.constraint_system.permutation;
        permutation.push(column(ColumnKind::Advice, 2));
        // As `enable_equality` does.
        circuit.constraint_system.advice_queries.push(query(2, 0));
        circuit.layout.copies.push(Copy {
            left_column: 3,
            left_row: 0,
            right_column: 0,
            right_row: 0,
        });
    };
    assert!(found("lint.column_unconstrained", copied).is_empty());
}

#[test]
fn a_column_that_is_read_by_a_gate_that_is_never_on_is_named() {
    let forgotten = |circuit: &mut Circuit| {
        circuit.layout.selector_rows.retain(|it| it.selector != 0);
        circuit.constraint_system.lookups.clear();
    };
    assert_eq!(
        found("lint.column_unconstrained", forgotten),
        ["advice column 1"]
    );
}

#[test]
fn a_public_input_that_nothing_reads_is_named() {
    let added = |circuit: &mut Circuit| {
        circuit
            .public_inputs
            .push(PublicInput::new("forgotten", 0, 1));
    };
    assert_eq!(
        found("lint.public_input_unbound", added),
        ["public input `forgotten`"]
    );
}

#[test]
fn a_private_value_made_public_is_named_and_a_computed_one_is_not() {
    // No gate covers row 11 of the column, so nothing computes its value.
    let made_public = |circuit: &mut Circuit| {
        circuit.public_inputs.push(PublicInput::new("secret", 0, 1));
        circuit.constraint_system.lookups[0].inputs.truncate(1);
        circuit.constraint_system.lookups[0].table.truncate(1);
        circuit.layout.copies.push(Copy {
            left_column: 0,
            left_row: 12,
            right_column: 1,
            right_row: 2,
        });
    };
    let free = found("lint.public_input_free", made_public);
    assert!(
        free.contains(&"public input `secret`".to_owned()),
        "{free:?}"
    );
    // The gate of row 11 computes what stands in row 12.
    let computed = |circuit: &mut Circuit| {
        made_public(circuit);
        let rows = &mut circuit.layout.selector_rows;
        rows.push(SelectorRow {
            selector: 0,
            row: 11,
        });
        rows.sort_unstable();
    };
    let free = found("lint.public_input_free", computed);
    assert!(
        !free.contains(&"public input `secret`".to_owned()),
        "{free:?}"
    );
}

#[test]
fn a_public_quotient_is_computed_and_a_public_factor_is_not() {
    let public = |column: u32, product: bool| {
        found("lint.public_input_free", move |circuit: &mut Circuit| {
            let cs = &mut circuit.constraint_system;
            cs.lookups.clear();
            if !product {
                // a * b = 1 in place of a * b = next a.
                cs.expressions.truncate(7);
                cs.expressions[4] = Expression::Constant(element(1));
                cs.expressions.push(Expression::Product(0, 6));
            }
            let place = u32::try_from(cs.permutation.len()).unwrap();
            if column == 1 {
                cs.permutation
                    .push(crate::common::column(ColumnKind::Advice, 1));
            }
            circuit.public_inputs.push(PublicInput::new("it", 0, 1));
            circuit.layout.copies.push(Copy {
                left_column: if column == 1 { place } else { 0 },
                left_row: 9,
                right_column: 1,
                right_row: 2,
            });
        })
        .contains(&"public input `it`".to_owned())
    };
    assert!(!public(0, false) && !public(1, false));
    assert!(public(0, true) && public(1, true));
}

#[test]
fn public_inputs_that_are_copied_to_everywhere_are_soon_done_with() {
    let started = Instant::now();
    let tangled = |circuit: &mut Circuit| {
        circuit.k = 13;
        circuit.constraint_system.lookups.clear();
        circuit.layout.selector_rows.clear();
        let copy = |left_column, left_row, right_column, right_row| Copy {
            left_column,
            left_row,
            right_column,
            right_row,
        };
        // 8,000 cells of the advice column are equal, and all but two of 4,096 public ones with them.
        circuit.public_inputs.push(PublicInput::new("all", 0, 4094));
        circuit.layout.copies = (0..8000).map(|row| copy(0, row, 0, row + 1)).collect();
        let public = (2..4096).map(|row| copy(1, row, 0, row));
        circuit.layout.copies.extend(public);
    };
    let free = found("lint.public_input_free", tangled);
    assert_eq!(free, ["public input `all`"]);
    // To follow each of them to its end takes minutes.
    let took = started.elapsed();
    assert!(took < Duration::from_secs(5), "{took:?}");
}

#[test]
fn no_more_lints_are_given_than_a_screen_holds() {
    let many = |circuit: &mut Circuit| circuit.constraint_system.advice_columns += 100;
    assert_eq!(lints(many).len(), 32);
}

#[test]
fn many_empty_gates_leave_room_for_other_lints() {
    let lints = lints(|circuit| {
        let cs = &mut circuit.constraint_system;
        cs.advice_columns += 1;
        cs.expressions.push(Expression::Constant(element(0)));
        (0..1_300).for_each(|_| constrain(circuit));
    });
    assert_eq!(lints[7].item, "gate 8 `added` and 1292 more");
    assert_eq!(lints[8].code, "lint.column_unconstrained");
}
