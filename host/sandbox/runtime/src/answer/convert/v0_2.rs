//! Circuits of version 0.2.0. A feature that no prover supports, such as a third phase, is refused
//! with an error that names it.

use std::collections::BTreeSet;

use aureole_ir as ir;

use super::{
    ProofSystem, column, element, gate, layout, public_inputs, queries, selectors, wit::v0_2 as wit,
};
use crate::error::Error;

pub(super) fn circuit(
    circuit: wit::Circuit,
    proof_system: ProofSystem,
) -> Result<ir::Circuit, Error> {
    let system = &circuit.constraint_system;
    let phases = ir::Phases::new(&system.advice_phases, &system.challenge_phases)
        .map_err(|refusal| unsupported(refusal.to_string()))?;
    let name = proof_system.backend.name();
    let backend = match proof_system.backend.transcript() {
        Some(transcript) => ir::Backend::Halo2Kzg {
            compress_selectors: system.combine_selectors,
            phases,
        }
        .with_transcript(transcript),
        _ if phases != ir::Phases::ONE => {
            return Err(unsupported(format!(
                "`{name}` has one phase and no challenges"
            )));
        }
        _ if proof_system.backend == ir::Backend::Halo2Ipa && !system.combine_selectors => {
            return Err(unsupported(format!(
                "`{name}` always combines selectors, and `combine-selectors` is false"
            )));
        }
        None => proof_system.backend,
    };
    let constraint_system = constraint_system(circuit.constraint_system)?;
    let mut lookups = constraint_system.lookups.iter();
    if backend == ir::Backend::Halo2Ipa
        && let Some(index) = lookups.position(|lookup| !lookup.computed_table.is_empty())
    {
        return Err(unsupported(format!(
            "the table of lookup {index} is computed, and `{name}` takes only fixed columns as tables"
        )));
    }
    Ok(ir::Circuit {
        backend,
        field: proof_system.field,
        k: circuit.k,
        constraint_system,
        layout: layout(circuit.layout)?,
        public_inputs: public_inputs(circuit.public_inputs),
        accumulator: None,
        ceremony: None,
    })
}

fn constraint_system(cs: wit::ConstraintSystem) -> Result<ir::ConstraintSystem, Error> {
    let fixed_queries = queries(cs.fixed_queries);
    let mut expressions: Vec<ir::Expression> = cs
        .expressions
        .into_iter()
        .map(|node| expression(node, cs.challenge_phases.len()))
        .collect::<Result<_, _>>()?;
    let gates: Vec<ir::Gate> = cs.gates.into_iter().map(gate).collect();
    let tables: BTreeSet<u32> = cs
        .lookups
        .iter()
        .flat_map(|lookup| lookup.table.iter().copied())
        .collect();
    let lookups: Vec<ir::Lookup> = cs
        .lookups
        .into_iter()
        .map(|said| lookup(said, &expressions, &fixed_queries))
        .collect();
    take_tables(&mut expressions, &tables, &gates, &lookups);
    Ok(ir::ConstraintSystem {
        fixed_columns: cs.fixed_columns,
        // As many as the bytes of a list, whose limit is far below.
        advice_columns: u32::try_from(cs.advice_phases.len()).unwrap_or(u32::MAX),
        instance_columns: cs.instance_columns,
        selectors: selectors(cs.simple_selectors),
        advice_queries: queries(cs.advice_queries),
        instance_queries: queries(cs.instance_queries),
        fixed_queries,
        expressions,
        gates,
        lookups,
        permutation: cs.permutation.into_iter().map(column).collect(),
        constants: cs.constants,
        minimum_degree: cs.minimum_degree,
    })
}

/// A table of fixed columns on the current row names them by their index. Any other stays a list of expressions.
fn lookup(
    lookup: wit::Lookup,
    expressions: &[ir::Expression],
    fixed_queries: &[ir::Query],
) -> ir::Lookup {
    let at = |index: u32| usize::try_from(index).unwrap_or(usize::MAX);
    let fixed_column = |node: u32| match expressions.get(at(node)) {
        Some(ir::Expression::Fixed(query)) => fixed_queries
            .get(at(*query))
            .filter(|query| query.rotation == 0)
            .map(|query| query.column),
        _ => None,
    };
    let table: Option<Vec<u32>> = lookup.table.iter().copied().map(fixed_column).collect();
    let (table, computed_table) = match table {
        Some(columns) => (columns, Vec::new()),
        None => (Vec::new(), lookup.table),
    };
    ir::Lookup {
        inputs: lookup.inputs,
        table,
        computed_table,
    }
}

/// Takes away the nodes at the end that only tables refer to: those stand for columns now. So a circuit has the
/// same digest here and where it was recorded.
fn take_tables(
    expressions: &mut Vec<ir::Expression>,
    tables: &BTreeSet<u32>,
    gates: &[ir::Gate],
    lookups: &[ir::Lookup],
) {
    let constraints = gates.iter().flat_map(|gate| &gate.constraints);
    let constraints = constraints.map(|constraint| constraint.expression);
    let inputs = lookups
        .iter()
        .flat_map(|lookup| lookup.inputs.iter().chain(&lookup.computed_table).copied());
    let used: BTreeSet<u32> = constraints.chain(inputs).collect();
    // Operands are earlier nodes, so none refers to the last one.
    while let Ok(last) = u32::try_from(expressions.len().wrapping_sub(1))
        && tables.contains(&last)
        && !used.contains(&last)
    {
        expressions.pop();
    }
}

fn expression(expression: wit::Expression, challenges: usize) -> Result<ir::Expression, Error> {
    Ok(match expression {
        wit::Expression::Constant(value) => ir::Expression::Constant(element(value)),
        wit::Expression::Selector(index) => ir::Expression::Selector(index),
        wit::Expression::Fixed(index) => ir::Expression::Fixed(index),
        wit::Expression::Advice(index) => ir::Expression::Advice(index),
        wit::Expression::Instance(index) => ir::Expression::Instance(index),
        wit::Expression::Challenge(index) => match u8::try_from(index) {
            Ok(index) if usize::from(index) < challenges => {
                ir::Expression::Constant(ir::Phases::placeholder(index))
            }
            _ => {
                return Err(unsupported(format!(
                    "an expression reads challenge {index}, and the circuit has {challenges}"
                )));
            }
        },
        wit::Expression::Negated(node) => ir::Expression::Negated(node),
        wit::Expression::Sum((left, right)) => ir::Expression::Sum(left, right),
        wit::Expression::Product((left, right)) => ir::Expression::Product(left, right),
        wit::Expression::Scaled((node, value)) => ir::Expression::Scaled(node, element(value)),
    })
}

fn unsupported(detail: String) -> Error {
    Error::Unsupported { detail }
}

#[cfg(test)]
mod tests {
    //! Tests that unsupported circuits are refused with the reason, and that the others convert as
    //! in version 0.1.0.
    #![allow(clippy::unwrap_used, reason = "a test that cannot go on fails")]

    use super::super::wit::{Gate, Layout, Query};
    use super::*;

    /// A lookup of an advice column in a fixed one, whose node comes last.
    fn recorded() -> wit::Circuit {
        let query = Query {
            column: 0,
            rotation: 0,
        };
        wit::Circuit {
            k: 4,
            constraint_system: wit::ConstraintSystem {
                fixed_columns: 1,
                advice_phases: vec![0],
                instance_columns: 0,
                challenge_phases: Vec::new(),
                simple_selectors: Vec::new(),
                combine_selectors: true,
                advice_queries: vec![query],
                instance_queries: Vec::new(),
                fixed_queries: vec![query],
                expressions: vec![wit::Expression::Advice(0), wit::Expression::Fixed(0)],
                gates: Vec::<Gate>::new(),
                lookups: vec![wit::Lookup {
                    inputs: vec![0],
                    table: vec![1],
                }],
                permutation: Vec::new(),
                constants: Vec::new(),
                minimum_degree: None,
            },
            layout: Layout {
                fixed_fills: Vec::new(),
                fixed_cells: Vec::new(),
                selector_rows: Vec::new(),
                copies: Vec::new(),
            },
            public_inputs: Vec::new(),
        }
    }

    #[test]
    fn a_table_of_fixed_columns_is_what_it_was_in_version_0_1() {
        let system = circuit(recorded(), ProofSystem::FIRST)
            .unwrap()
            .constraint_system;
        assert_eq!(system.expressions, [ir::Expression::Advice(0)]);
        let lookup = ir::Lookup {
            inputs: vec![0],
            table: vec![0],
            computed_table: Vec::new(),
        };
        assert_eq!(system.lookups, [lookup]);
    }

    #[test]
    fn unsupported_circuit_features_are_refused_by_name() {
        type Change = fn(&mut wit::ConstraintSystem);
        let changes: [(Change, &str); 6] = [
            (
                |system| system.advice_phases.push(1),
                "`halo2-ipa` has one phase",
            ),
            (
                |system| system.advice_phases.extend([1, 2]),
                "advice column 2: it belongs to a third phase",
            ),
            (|system| system.challenge_phases.push(0), "no challenges"),
            (
                |system| system.expressions.push(wit::Expression::Challenge(7)),
                "challenge 7",
            ),
            (
                |system| system.expressions[1] = wit::Expression::Negated(0),
                "the table of lookup 0",
            ),
            (
                |system| system.combine_selectors = false,
                "`combine-selectors` is false",
            ),
        ];
        for (change, expected) in changes {
            let mut changed = recorded();
            change(&mut changed.constraint_system);
            let error = circuit(changed, ProofSystem::FIRST).unwrap_err();
            assert_eq!(error.code(), "circuit.backend");
            assert!(error.to_string().contains(expected), "{error}");
        }
        let error = ProofSystem::named("halo2-ipa", "bn254-scalar");
        let error = error.map(|_| ()).unwrap_err().to_string();
        assert!(error.contains("`halo2-ipa` over `bn254-scalar`"), "{error}");
    }
}
