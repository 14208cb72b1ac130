//! From the contract's types to the IR's, in bulk.
//!
//! Only shapes are checked here: a byte list must be a whole number of entries. `aureole_ir`
//! validates the numbers. It does not check regions, so their names are sanitised here.

use aureole_ir::{self as ir, flat};

use super::{ProofSystem, Recorded, wit};
use crate::{error::Error, text};

mod v0_2;
mod v0_3;

pub(crate) fn circuit(recorded: Recorded, proof_system: ProofSystem) -> Result<ir::Circuit, Error> {
    match recorded {
        Recorded::V0_1(circuit) => Ok(ir::Circuit {
            backend: proof_system.backend,
            field: proof_system.field,
            k: circuit.k,
            constraint_system: constraint_system(circuit.constraint_system),
            layout: layout(circuit.layout)?,
            public_inputs: public_inputs(circuit.public_inputs),
            accumulator: None,
            ceremony: None,
        }),
        Recorded::V0_2(circuit) => v0_2::circuit(circuit, proof_system),
        Recorded::V0_3(circuit) => v0_3::circuit(circuit, proof_system),
    }
}

pub(crate) fn annotations(annotations: wit::Annotations) -> ir::Annotations {
    let region = |region: wit::Region| ir::Region {
        name: text::sanitise(&region.name),
        columns: region.columns.into_iter().map(column).collect(),
        first_row: region.first_row,
        rows: region.rows,
    };
    ir::Annotations {
        regions: annotations.regions.into_iter().map(region).collect(),
    }
}

pub(crate) fn witness(witness: wit::Witness) -> Result<ir::Witness, Error> {
    whole::<32>("advice-values", &witness.advice_values)?;
    whole::<32>("public-inputs", &witness.public_inputs)?;
    let denominators = flat::denominators(&witness.denominators)
        .map_err(|_| ragged("denominators", &witness.denominators, flat::CELL_BYTES))?;
    Ok(ir::Witness {
        advice_rows: witness.advice_rows,
        advice_values: witness.advice_values,
        denominators,
        public_inputs: witness.public_inputs,
    })
}

fn constraint_system(cs: wit::ConstraintSystem) -> ir::ConstraintSystem {
    ir::ConstraintSystem {
        fixed_columns: cs.fixed_columns,
        advice_columns: cs.advice_columns,
        instance_columns: cs.instance_columns,
        selectors: selectors(cs.simple_selectors),
        advice_queries: queries(cs.advice_queries),
        instance_queries: queries(cs.instance_queries),
        fixed_queries: queries(cs.fixed_queries),
        expressions: cs.expressions.into_iter().map(expression).collect(),
        gates: cs.gates.into_iter().map(gate).collect(),
        lookups: cs
            .lookups
            .into_iter()
            .map(|lookup| ir::Lookup {
                inputs: lookup.inputs,
                table: lookup.table,
                computed_table: Vec::new(),
            })
            .collect(),
        permutation: cs.permutation.into_iter().map(column).collect(),
        constants: cs.constants,
        minimum_degree: cs.minimum_degree,
    }
}

fn public_inputs(inputs: Vec<wit::PublicInput>) -> Vec<ir::PublicInput> {
    let input = |input: wit::PublicInput| ir::PublicInput {
        name: input.name,
        column: input.column,
        rows: input.rows,
    };
    inputs.into_iter().map(input).collect()
}

fn selectors(simple: Vec<bool>) -> Vec<ir::Selector> {
    let selector = |simple| match simple {
        true => ir::Selector::Simple,
        false => ir::Selector::Complex,
    };
    simple.into_iter().map(selector).collect()
}

fn queries(queries: Vec<wit::Query>) -> Vec<ir::Query> {
    let query = |query: wit::Query| ir::Query {
        column: query.column,
        rotation: query.rotation,
    };
    queries.into_iter().map(query).collect()
}

fn gate(gate: wit::Gate) -> ir::Gate {
    let constraints = gate.constraints.into_iter();
    let constraints = constraints.map(|constraint| ir::Constraint {
        name: constraint.name,
        expression: constraint.expression,
    });
    ir::Gate {
        name: gate.name,
        constraints: constraints.collect(),
    }
}

fn layout(layout: wit::Layout) -> Result<ir::Layout, Error> {
    let lists = [layout.fixed_cells, layout.selector_rows, layout.copies];
    layout_in_pieces(layout.fixed_fills, lists.map(|list| vec![list]))
}

fn layout_in_pieces(
    fills: Vec<wit::Fill>,
    [fixed_cells, selector_rows, copies]: [Vec<Vec<u8>>; 3],
) -> Result<ir::Layout, Error> {
    let fill = |fill: wit::Fill| ir::Fill {
        column: fill.column,
        from_row: fill.from_row,
        value: element(fill.value),
    };
    Ok(ir::Layout {
        fixed_fills: fills.into_iter().map(fill).collect(),
        fixed_cells: entries::<40, _>("fixed-cells", fixed_cells, flat::fixed_cells)?,
        selector_rows: entries::<8, _>("selector-rows", selector_rows, flat::selector_rows)?,
        copies: entries::<16, _>("copies", copies, flat::copies)?,
    })
}

/// Reads the entries of all pieces, and frees each piece when it is read.
fn entries<const N: usize, T>(
    item: &'static str,
    pieces: Vec<Vec<u8>>,
    read: fn(&[u8]) -> Result<Vec<T>, ir::DecodeError>,
) -> Result<Vec<T>, Error> {
    let mut entries = Vec::with_capacity(pieces.iter().map(|piece| piece.len() / N).sum());
    for piece in pieces {
        entries.append(&mut read(&piece).map_err(|_| ragged(item, &piece, N))?);
    }
    Ok(entries)
}

fn expression(expression: wit::Expression) -> ir::Expression {
    match expression {
        wit::Expression::Constant(value) => ir::Expression::Constant(element(value)),
        wit::Expression::Selector(index) => ir::Expression::Selector(index),
        wit::Expression::Fixed(index) => ir::Expression::Fixed(index),
        wit::Expression::Advice(index) => ir::Expression::Advice(index),
        wit::Expression::Instance(index) => ir::Expression::Instance(index),
        wit::Expression::Negated(node) => ir::Expression::Negated(node),
        wit::Expression::Sum((left, right)) => ir::Expression::Sum(left, right),
        wit::Expression::Product((left, right)) => ir::Expression::Product(left, right),
        wit::Expression::Scaled((node, value)) => ir::Expression::Scaled(node, element(value)),
    }
}

fn column(column: wit::Column) -> ir::Column {
    let kind = match column.kind {
        wit::ColumnKind::Advice => ir::ColumnKind::Advice,
        wit::ColumnKind::Fixed => ir::ColumnKind::Fixed,
        wit::ColumnKind::Instance => ir::ColumnKind::Instance,
    };
    ir::Column {
        kind,
        index: column.index,
    }
}

fn element((first, second, third, fourth): (u64, u64, u64, u64)) -> ir::FieldElement {
    ir::FieldElement::from_limbs([first, second, third, fourth])
}

/// Refuses a list that is not a whole number of entries.
fn whole<const N: usize>(item: &'static str, bytes: &[u8]) -> Result<(), Error> {
    match bytes.len().is_multiple_of(N) {
        true => Ok(()),
        false => Err(ragged(item, bytes, N)),
    }
}

fn ragged(item: &'static str, bytes: &[u8], unit: usize) -> Error {
    Error::OutputMalformed {
        item,
        bytes: bytes.len() as u64,
        unit: unit as u64,
    }
}
