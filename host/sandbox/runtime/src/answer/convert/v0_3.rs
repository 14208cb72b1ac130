//! Circuits of version 0.3.0: those of 0.2.0 with a layout in pieces, and perhaps an accumulator.

use aureole_ir as ir;

use super::{ProofSystem, layout_in_pieces, v0_2, wit};
use crate::error::Error;

pub(super) fn circuit(
    circuit: wit::v0_3::Circuit,
    proof_system: ProofSystem,
) -> Result<ir::Circuit, Error> {
    let without_layout = wit::v0_2::Circuit {
        k: circuit.k,
        constraint_system: circuit.constraint_system,
        public_inputs: circuit.public_inputs,
        layout: wit::Layout {
            fixed_fills: Vec::new(),
            fixed_cells: Vec::new(),
            selector_rows: Vec::new(),
            copies: Vec::new(),
        },
    };
    let lists = [circuit.fixed_cells, circuit.selector_rows, circuit.copies]
        .map(|pieces| pieces.into_iter().map(|piece| piece.0).collect());
    Ok(ir::Circuit {
        layout: layout_in_pieces(circuit.fixed_fills, lists)?,
        accumulator: circuit
            .accumulator
            .as_deref()
            .map(accumulator)
            .transpose()?,
        ..v0_2::circuit(without_layout, proof_system)?
    })
}

fn accumulator(limbs: &[(u32, u32)]) -> Result<ir::Accumulator, Error> {
    let cells = limbs.try_into().map_err(|_| Error::Unsupported {
        detail: format!(
            "its accumulator has {} limbs, and must have twelve of 88 bits",
            limbs.len()
        ),
    })?;
    Ok(ir::Accumulator { cells })
}
