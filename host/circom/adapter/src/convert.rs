//! Turns a circuit into the records of the plugin contract. It has only advice copies, and no selector or lookup.

use aureole_ir::{Column, ConstraintSystem, Expression, PublicInput, Query, Region};
use aureole_sdk::guest::bindings::aureole::circuit::types;
use aureole_sdk::guest::v0_2::bindings::aureole::circuit0_2_0::types as v0_2;

pub(crate) fn constraint_system(system: ConstraintSystem) -> v0_2::ConstraintSystem {
    let queries = |queries: Vec<Query>| {
        let query = |Query { column, rotation }| types::Query { column, rotation };
        queries.into_iter().map(query).collect()
    };
    let gates = system.gates.into_iter().map(|gate| types::Gate {
        name: gate.name,
        constraints: Vec::from_iter(gate.constraints.into_iter().map(|constraint| {
            types::Constraint {
                name: constraint.name,
                expression: constraint.expression,
            }
        })),
    });
    v0_2::ConstraintSystem {
        fixed_columns: system.fixed_columns,
        advice_phases: vec![0; system.advice_columns as usize],
        instance_columns: system.instance_columns,
        challenge_phases: Vec::new(),
        simple_selectors: Vec::new(),
        combine_selectors: false,
        advice_queries: queries(system.advice_queries),
        instance_queries: queries(system.instance_queries),
        fixed_queries: queries(system.fixed_queries),
        expressions: system.expressions.into_iter().map(expression).collect(),
        gates: gates.collect(),
        lookups: Vec::new(),
        permutation: advice_columns(&system.permutation),
        constants: Vec::new(),
        minimum_degree: system.minimum_degree,
    }
}

fn expression(expression: Expression) -> v0_2::Expression {
    match expression {
        Expression::Constant(value) => v0_2::Expression::Constant(value.to_limbs().into()),
        Expression::Fixed(query) => v0_2::Expression::Fixed(query),
        Expression::Advice(query) => v0_2::Expression::Advice(query),
        Expression::Instance(query) => v0_2::Expression::Instance(query),
        Expression::Negated(inner) => v0_2::Expression::Negated(inner),
        Expression::Sum(left, right) => v0_2::Expression::Sum((left, right)),
        Expression::Product(left, right) => v0_2::Expression::Product((left, right)),
        Expression::Selector(_) | Expression::Scaled(..) => unreachable!("the gate has neither"),
    }
}

fn advice_columns(columns: &[Column]) -> Vec<types::Column> {
    let advice = |column: &Column| types::Column {
        kind: types::ColumnKind::Advice,
        index: column.index,
    };
    columns.iter().map(advice).collect()
}

pub(crate) fn public_input(PublicInput { name, column, rows }: PublicInput) -> types::PublicInput {
    types::PublicInput { name, column, rows }
}

pub(crate) fn region(region: Region) -> types::Region {
    types::Region {
        columns: advice_columns(&region.columns),
        name: region.name,
        first_row: region.first_row,
        rows: region.rows,
    }
}
