//! Converts our types to those of the WIT contract: records for small values, flat bytes for large
//! ones.

use super::{Problem, ir, types};

pub(super) fn described_public_inputs(
    inputs: Vec<(String, String)>,
) -> Vec<types::PublicInputDescription> {
    inputs
        .into_iter()
        .map(|(name, summary)| types::PublicInputDescription { name, summary })
        .collect()
}

pub(super) fn problem(problem: Problem) -> types::Problem {
    types::Problem {
        path: problem.path,
        message: problem.message,
    }
}

pub(super) fn public_inputs(inputs: Vec<ir::PublicInput>) -> Vec<types::PublicInput> {
    inputs
        .into_iter()
        .map(|input| types::PublicInput {
            name: input.name,
            column: input.column,
            rows: input.rows,
        })
        .collect()
}

pub(super) fn annotations(annotations: ir::Annotations) -> types::Annotations {
    types::Annotations {
        regions: annotations
            .regions
            .into_iter()
            .map(|region| types::Region {
                name: region.name,
                columns: region.columns.into_iter().map(column).collect(),
                first_row: region.first_row,
                rows: region.rows,
            })
            .collect(),
    }
}

pub(super) fn witness(witness: ir::Witness) -> types::Witness {
    types::Witness {
        denominators: ir::flat::denominators_bytes(&witness.denominators),
        advice_rows: witness.advice_rows,
        advice_values: witness.advice_values,
        public_inputs: witness.public_inputs,
    }
}

pub(super) fn simple_selectors(selectors: &[ir::Selector]) -> Vec<bool> {
    let simple = |selector: &ir::Selector| *selector == ir::Selector::Simple;
    selectors.iter().map(simple).collect()
}

pub(super) fn gate(gate: ir::Gate) -> types::Gate {
    let constraint = |constraint: ir::Constraint| types::Constraint {
        name: constraint.name,
        expression: constraint.expression,
    };
    types::Gate {
        name: gate.name,
        constraints: gate.constraints.into_iter().map(constraint).collect(),
    }
}

pub(super) fn layout(layout: &ir::Layout) -> types::Layout {
    types::Layout {
        fixed_fills: layout.fixed_fills.iter().map(fill).collect(),
        fixed_cells: ir::flat::fixed_cells_bytes(&layout.fixed_cells),
        selector_rows: ir::flat::selector_rows_bytes(&layout.selector_rows),
        copies: ir::flat::copies_bytes(&layout.copies),
    }
}

pub(super) fn fill(fill: &ir::Fill) -> types::Fill {
    types::Fill {
        column: fill.column,
        from_row: fill.from_row,
        value: element(fill.value),
    }
}

pub(super) fn queries(queries: Vec<ir::Query>) -> Vec<types::Query> {
    queries
        .into_iter()
        .map(|query| types::Query {
            column: query.column,
            rotation: query.rotation,
        })
        .collect()
}

pub(super) fn column(column: ir::Column) -> types::Column {
    types::Column {
        kind: match column.kind {
            ir::ColumnKind::Advice => types::ColumnKind::Advice,
            ir::ColumnKind::Fixed => types::ColumnKind::Fixed,
            ir::ColumnKind::Instance => types::ColumnKind::Instance,
        },
        index: column.index,
    }
}

pub(super) fn element(value: ir::FieldElement) -> types::FieldElement {
    value.to_limbs().into()
}
