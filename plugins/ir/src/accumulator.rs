//! The pairing check that an aggregation circuit leaves to its verifier.

use crate::Circuit;
use crate::refusal::{self, Refusal};

/// The public inputs that hold a KZG accumulator: two points of BN254, in the form of snark-verifier-sdk.
///
/// A proof is valid only if the points also pass a pairing check, which halo2's `verify_proof` does not make.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Accumulator {
    /// Instance column and row of each limb: x and y of the left point, then of the right one. The lowest limb of
    /// a coordinate comes first.
    pub cells: [(u32, u32); 12],
}

impl Accumulator {
    /// Limbs of a coordinate.
    pub const LIMBS: usize = 3;
    /// Bits of a limb.
    pub const LIMB_BITS: usize = 88;

    /// Twelve rows of one instance column. `AggregationCircuit` has its accumulator `at(0, 0)`.
    #[must_use]
    pub fn at(column: u32, first_row: u32) -> Self {
        Self {
            cells: std::array::from_fn(|limb| (column, first_row.saturating_add(limb as u32))),
        }
    }

    /// Checks that each limb has a public input of its own. `lengths` are those of the instance columns.
    pub(crate) fn check(&self, circuit: &Circuit, lengths: &[u32]) -> Result<(), Refusal> {
        let refuse =
            |detail: String| Err(Refusal::new(refusal::PUBLIC_INPUTS, "accumulator", detail));
        if circuit.backend.transcript().is_none() {
            return refuse("only circuits over BN254 can have one".into());
        }
        for (limb, cell @ (column, row)) in self.cells.iter().enumerate() {
            let place = format!("limb {limb} is in row {row} of instance column {column}");
            let length = lengths.get(*column as usize).copied().unwrap_or(0);
            if *row >= length {
                return refuse(format!(
                    "{place}, which has {length} public inputs: name all twelve limbs as public inputs"
                ));
            }
            if self.cells[..limb].contains(cell) {
                return refuse(format!("{place}, and so is an earlier limb"));
            }
        }
        Ok(())
    }
}
