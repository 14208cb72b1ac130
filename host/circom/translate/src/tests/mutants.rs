//! The check refuses a translation that was damaged in one place: in its circuit, its R1CS, or by one of its passes.

use aureole_bn254::Fr;
use aureole_circom_check::{Cell, CheckError, Scalar as _, Source, Step, Term, check};
use aureole_ir::{Circuit, Expression, FieldElement};
use ff::{Field as _, PrimeField as _};

use super::{Builder, Lowered, checked};
use crate::passes;
use crate::polynomial::Polynomial;
use crate::system::System;

/// So many of each kind of mutant, spread evenly.
fn some(count: usize) -> impl Iterator<Item = usize> {
    (0..count).step_by(count.div_ceil(60).max(1))
}

fn passes_with(lowered: &Lowered, change: impl FnOnce(&mut Circuit)) -> bool {
    let mut circuit = lowered.circuit.clone();
    change(&mut circuit);
    check(&lowered.r1cs, &checked(&circuit), &lowered.certificate).is_ok()
}

#[test]
fn a_dropped_or_moved_copy_is_refused() {
    let lowered = Lowered::new(&Builder::for_every_pass());
    let copies = &lowered.circuit.layout.copies;
    let empty_row = checked(&lowered.circuit).shape().rows_used;
    // A wire twice in one row may only fill a row of bits, so that copy can be harmless.
    for index in
        some(copies.len()).filter(|&index| copies[index].left_row != copies[index].right_row)
    {
        assert!(
            !passes_with(&lowered, |circuit| _ = circuit.layout.copies.remove(index)),
            "copy {index}"
        );
        assert!(
            !passes_with(&lowered, |circuit| circuit.layout.copies[index].left_row =
                empty_row),
            "copy {index}"
        );
    }
}

#[test]
fn a_changed_or_cleared_fixed_cell_is_refused() {
    let lowered = Lowered::new(&Builder::for_every_pass());
    let cells = &lowered.circuit.layout.fixed_cells;
    // Another `carry` only scales the running sum, or cuts a constraint in two. Either still implies the whole.
    let queries = &lowered.circuit.constraint_system.fixed_queries;
    let carry = queries
        .iter()
        .find(|query| query.rotation == 1)
        .unwrap()
        .column;
    for index in some(cells.len()).filter(|&index| cells[index].column != carry) {
        let raised = Fr::from_repr(cells[index].value.0).unwrap() + Fr::ONE;
        for value in [FieldElement::ZERO, FieldElement(raised.to_repr())] {
            assert!(
                !passes_with(&lowered, |circuit| circuit.layout.fixed_cells[index]
                    .value = value),
                "cell {index}"
            );
        }
    }
}

#[test]
fn a_gate_without_one_of_its_sums_or_products_is_refused() {
    let lowered = Lowered::new(&Builder::for_every_pass());
    let system = &lowered.circuit.constraint_system;
    // Without the whole running sum, each row of a constraint must be zero by itself, which still implies their sum.
    let next_row = |query: u32| system.advice_queries[query as usize].rotation == 1;
    let mut nodes = system.expressions.iter();
    let next_sum =
        nodes.position(|node| matches!(*node, Expression::Advice(query) if next_row(query)));
    // Its product and the negation of that come between.
    let running_sum = next_sum.unwrap() + 3;
    for (index, node) in system
        .expressions
        .iter()
        .enumerate()
        .filter(|(index, _)| *index != running_sum)
    {
        if let Expression::Sum(left, _) | Expression::Product(left, _) = *node {
            let cleared = Expression::Scaled(left, FieldElement::ZERO);
            assert!(
                !passes_with(&lowered, |circuit| circuit.constraint_system.expressions
                    [index] = cleared),
                "node {index}"
            );
        }
    }
}

#[test]
fn a_further_or_changed_constraint_of_the_r1cs_is_refused_by_its_number() {
    let builder = Builder::for_every_pass();
    let mut lowered = Lowered::new(&builder);
    for index in some(builder.constraints.len()) {
        let mut changed = builder.clone();
        changed.constraints[index][2].push((0, Fr::ONE));
        lowered.r1cs = changed.r1cs();
        assert_eq!(lowered.check(), Err(CheckError::Constraint(index as u32)));
    }
    let mut longer = builder.clone();
    longer
        .constraints
        .push([vec![(3, Fr::ONE)], vec![(4, Fr::ONE)], vec![(0, Fr::ONE)]]);
    lowered.r1cs = longer.r1cs();
    assert_eq!(
        lowered.check(),
        Err(CheckError::Constraint(builder.constraints.len() as u32))
    );
}

#[test]
fn swapped_or_hidden_public_signals_are_refused() {
    let mut lowered = Lowered::new(&Builder::for_every_pass());
    assert!(!passes_with(&lowered, |circuit| circuit.public_inputs[0].rows = 1));
    let cells = &mut lowered.certificate.cells;
    for (wire, _) in cells.iter_mut().filter(|(wire, _)| *wire <= 2) {
        *wire = 3 - *wire;
    }
    assert_eq!(lowered.check(), Err(CheckError::PublicSignal(0)));
}

#[test]
fn a_certificate_that_bends_the_rules_is_refused() {
    let term = |wire| Term {
        coefficient: Fr::ONE.element(),
        wires: [wire; 5],
    };
    let bent: [&dyn Fn(&mut Lowered); 4] = [
        &|lowered| lowered.certificate.solutions.push((0, Vec::new())),
        &|lowered| {
            lowered
                .certificate
                .cells
                .push((0, Cell { column: 0, row: 0 }))
        },
        &|lowered| {
            let last_row = (1 << lowered.circuit.k) - 1;
            lowered.certificate.sources.push(Source {
                fact: 0,
                factor: Fr::ONE.element(),
                constraint: 0,
                rows: last_row..last_row + 1,
            });
        },
        // A polynomial of a huge degree can vanish at every point without being zero.
        &|lowered| {
            lowered
                .certificate
                .solutions
                .extend(vec![(1, vec![term(1)]); 27]);
            lowered.certificate.steps.push(Step {
                fact: 0,
                other: 0,
                factor: vec![term(1)],
            });
        },
    ];
    for bend in bent {
        let mut lowered = Lowered::new(&Builder::for_every_pass());
        bend(&mut lowered);
        assert!(matches!(lowered.check(), Err(CheckError::Certificate(_))));
    }
}

#[test]
fn a_pass_that_drops_or_miscalculates_a_constraint_is_caught() {
    let r1cs = Builder::for_every_pass().r1cs();
    let after = |passes: usize| {
        let (mut system, powers) = passes::expand(&r1cs);
        passes::passes::<Fr>()[..passes]
            .iter()
            .for_each(|pass| pass(&mut system, &powers));
        (system, powers)
    };
    let faults: [fn(&Polynomial<Fr>) -> _; 2] = [
        |_| Polynomial::default(),
        |right| {
            right.plus(
                Fr::ONE,
                &right.terms().last().copied().into_iter().collect(),
            )
        },
    ];
    // Stage 0 is the expansion.
    for stage in 0..=passes::passes::<Fr>().len() {
        let before = stage
            .checked_sub(1)
            .map_or(System::new(&r1cs), |earlier| after(earlier).0);
        let (mut right, _) = after(stage);
        // A constraint on wires that occur nowhere else may be dropped, because zeros satisfy it.
        let is_shared = Vec::from_iter((0..right.wires()).map(|wire| right.users(wire).len() > 1));
        let matters = |id| {
            right
                .get(id)
                .linear_wires()
                .any(|wire| is_shared[wire as usize])
        };
        let is_new = |id| !before.ids().contains(&id) || before.get(id) != right.get(id);
        let written = Vec::from_iter(right.ids().filter(|&id| is_new(id) && matters(id)));
        assert!(
            !written.is_empty(),
            "stage {stage} does nothing for this circuit"
        );
        for &id in written.iter().step_by(written.len().div_ceil(10)) {
            for fault in faults {
                let (mut system, _) = after(stage);
                system.set(id, fault(right.get(id)));
                let checked = Lowered::of(system, r1cs.clone()).check();
                assert!(checked.is_err(), "stage {stage}, constraint {id}");
            }
        }
    }
}
