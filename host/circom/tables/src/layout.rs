//! The rows of a circuit. Numbers are stored as differences, so that each instance of a template has the same bytes.

use serde::{Deserialize, Serialize};

use crate::{Element, Packed, Pattern, Prime, Wire};

/// The rows in the order of the circuit. The first ones hold the public signals, each in its first cell.
#[derive(Debug, Serialize, Deserialize)]
pub struct Layout {
    /// The prime of its field.
    pub prime: Prime,
    /// The circuit has 2^k rows.
    pub k: u32,
    /// The cells of a row that can be copied.
    pub width: usize,
    /// The number of circom's own wires. The added ones follow them.
    pub circom_wires: u32,
    /// Each coefficient once. They look random, so they are not compressed.
    pub coefficients: Vec<Element>,
    /// The fixed cells.
    pub fixed: Packed<Fixed>,
    /// The cells that can be copied, row by row.
    pub cells: Packed<Vec<Cell>>,
    /// The wires that the translator has added.
    pub added: Packed<Vec<AddedWire>>,
}

/// The fixed cells of all rows.
#[derive(Debug, Default, Serialize, Deserialize)]
pub struct Fixed {
    /// Each different row once.
    pub patterns: Vec<Pattern>,
    /// For each row, how far its pattern is from that of the row before.
    pub steps: Vec<i32>,
}

/// What a cell holds.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Cell {
    /// Zero, which no constraint reads.
    Empty,
    /// The wire of the cell that is so many cells before it.
    Copy(u32),
    /// A wire of circom for the first time, by its difference from the last such wire.
    Signal(i32),
    /// The same for an added wire.
    Added(i32),
}

/// A linear combination of earlier wires. Each term has its wire's difference from that of the term before, also
/// across combinations, and the position of its coefficient.
pub type AddedWire = Vec<(i32, u32)>;

impl Fixed {
    /// The pattern of each row.
    pub(crate) fn rows(&self) -> impl Iterator<Item = &Pattern> {
        self.steps.iter().scan(0_u32, |index, &step| {
            *index = index.wrapping_add_signed(step);
            Some(&self.patterns[*index as usize])
        })
    }
}

impl Layout {
    /// The wire of each cell that can be copied, row by row.
    pub(crate) fn wires(&self) -> Vec<Wire> {
        let cells = self.cells.unpack();
        let mut wires: Vec<Wire> = Vec::with_capacity(cells.len());
        let mut last_signal: Wire = 0;
        let mut last_added = self.circom_wires;
        let advance = |last: &mut Wire, step| {
            *last = last.wrapping_add_signed(step);
            *last
        };
        for cell in cells {
            wires.push(match cell {
                Cell::Empty => 0,
                Cell::Copy(distance) => wires[wires.len() - distance as usize],
                Cell::Signal(step) => advance(&mut last_signal, step),
                Cell::Added(step) => advance(&mut last_added, step),
            });
        }
        wires
    }
}
