//! The circuit that a plugin's layout stands for.

use aureole_ir::{Circuit, Copy, FieldElement, FixedCell, PublicInput};

use crate::{Cell, Fixed, Layout, PublicSignal, gate};

impl Layout {
    /// The circuit. Its key depends on every detail of this function and of the gate, so neither may change.
    #[must_use]
    pub fn circuit(&self, public_signals: &[PublicSignal]) -> Circuit {
        let fixed = self.fixed.unpack();
        let public_input = |signal: &PublicSignal| PublicInput::new(&*signal.name, 0, signal.size);
        Circuit {
            backend: self.prime.backend(),
            field: self.prime.field(),
            k: self.k,
            constraint_system: gate::constraint_system(
                self.width,
                &fixed.patterns,
                !public_signals.is_empty(),
            ),
            layout: aureole_ir::Layout {
                fixed_cells: self.fixed_cells(&fixed),
                copies: self.copies(),
                ..Default::default()
            },
            public_inputs: public_signals.iter().map(public_input).collect(),
            accumulator: None,
            ceremony: None,
        }
    }

    fn fixed_cells(&self, fixed: &Fixed) -> Vec<FixedCell> {
        let count = fixed.rows().flatten().filter(|&&index| index != 0).count();
        let mut cells = Vec::with_capacity(count);
        for (column, kind) in (0..).zip(gate::used_columns(&fixed.patterns)) {
            let rows = (0..).zip(fixed.rows());
            let assigned = rows.filter(|(_, pattern)| pattern[kind] != 0);
            cells.extend(assigned.map(|(row, pattern)| FixedCell {
                column,
                row,
                value: FieldElement(self.coefficients[pattern[kind] as usize]),
            }));
        }
        cells
    }

    fn copies(&self) -> Vec<Copy> {
        let width = self.width as u32;
        let copy = |(index, cell): (u32, Cell)| match cell {
            Cell::Copy(distance) => Some(Copy {
                left_column: index % width,
                left_row: index / width,
                right_column: (index - distance) % width,
                right_row: (index - distance) / width,
            }),
            _ => None,
        };
        (0..).zip(self.cells.unpack()).filter_map(copy).collect()
    }
}
