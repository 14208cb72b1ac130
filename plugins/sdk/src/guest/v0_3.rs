//! What version 0.3.0 of the contract adds: circuits and witnesses in pieces.

use super::v0_2::{self, bindings::exports::aureole::circuit0_3_0::pieces};
use super::{AnyPlugin, Component, convert, error, ir, native, report_panics, types};
use crate::record::RecordError;

/// Entries of a piece of the layout: at most 160 KiB.
const PIECE_ENTRIES: usize = 1 << 12;

impl<P: AnyPlugin> pieces::Guest for Component<P> {
    fn circuit(params: String) -> Result<pieces::RecordedCircuit, pieces::CircuitError> {
        report_panics();
        let mut circuit = native::circuit_once::<P>(&params).map_err(|failure| match failure {
            native::Error::Record(RecordError::Unsupported(reason)) => {
                pieces::CircuitError::Unsupported(reason)
            }
            other => pieces::CircuitError::Failed(error(other)),
        })?;
        let constraint_system = v0_2::take_constraint_system(&mut circuit);
        let layout = circuit.layout;
        Ok(pieces::RecordedCircuit {
            k: circuit.k,
            constraint_system,
            public_inputs: convert::public_inputs(circuit.public_inputs),
            accumulator: circuit
                .accumulator
                .map(|accumulator| accumulator.cells.into()),
            fixed_fills: layout.fixed_fills.iter().map(convert::fill).collect(),
            fixed_cells: cut(layout.fixed_cells, ir::flat::fixed_cells_bytes),
            selector_rows: cut(layout.selector_rows, ir::flat::selector_rows_bytes),
            copies: cut(layout.copies, ir::flat::copies_bytes),
        })
    }

    fn witness(
        params: String,
        input: String,
        challenges: Vec<Vec<types::FieldElement>>,
    ) -> Result<pieces::RecordedWitness, types::Error> {
        report_panics();
        let witness = v0_2::phase::<P>(&params, &input, &challenges)?;
        Ok(pieces::RecordedWitness {
            denominators: ir::flat::denominators_bytes(&witness.denominators),
            advice_rows: witness.advice_rows,
            advice_values: witness.advice_values,
            public_inputs: witness.public_inputs,
        })
    }
}

/// Cuts a list from its end, so that each piece takes the memory that the list gives up.
fn cut<T>(mut entries: Vec<T>, to_bytes: fn(&[T]) -> Vec<u8>) -> Vec<Vec<u8>> {
    let mut pieces = Vec::new();
    while !entries.is_empty() {
        let rest = entries.len().saturating_sub(PIECE_ENTRIES);
        pieces.push(to_bytes(entries.drain(rest..).as_slice()));
        entries.shrink_to_fit();
    }
    pieces.reverse();
    pieces
}
