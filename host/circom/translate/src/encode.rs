//! Writes the placed rows as the adapter's tables, and completes the certificate.

use aureole_circom_check::{self as check, Certificate, Scalar, Source};
use aureole_circom_tables::{
    AddedWire, BITS, Bits, Cell, Element, Fixed, Layout, Packed, Pattern, Prime, Wire,
    bit_constraint,
};
use aureole_ir::{Field, FieldElement};
use rustc_hash::FxHashMap;

use crate::rows::{Bit, Placed};
use crate::system::System;

/// The gate's sum is its first constraint.
const SUM: u32 = 0;

/// Each coefficient once, beginning with 0, 1 and 2.
pub(crate) struct Coefficients {
    values: Vec<Element>,
    indices: FxHashMap<Element, u32>,
}

impl Default for Coefficients {
    fn default() -> Self {
        let values = Vec::from([0, 1, 2].map(|small| FieldElement::from_limbs([small, 0, 0, 0]).0));
        let indices = values.iter().copied().zip(0..).collect();
        Self { values, indices }
    }
}

impl Coefficients {
    pub(crate) fn index<F: Scalar>(&mut self, value: F) -> u32 {
        *self
            .indices
            .entry(value.to_repr())
            .or_insert_with_key(|element| {
                self.values.push(*element);
                self.values.len() as u32 - 1
            })
    }
}

pub(crate) fn encode<F: Scalar>(
    mut system: System<F>,
    placed: Placed,
    mut coefficients: Coefficients,
) -> (Layout, Certificate) {
    let (cells, first_cells) = cells(&system, &placed);
    let layout = Layout {
        prime: match F::FIELD {
            Field::Bls12381Scalar => Prime::Bls12381,
            _ => Prime::Bn128,
        },
        k: placed.k(),
        width: placed.width,
        circom_wires: system.circom_wires,
        fixed: Packed::new(&fixed(&placed)),
        cells: Packed::new(&cells),
        added: Packed::new(&added_wires(&system, &mut coefficients)),
        coefficients: coefficients.values,
    };

    // The public signals' facts come after those of the constraints.
    let public_facts = system.ids().end..system.ids().end + placed.public_signals;
    let public_rows = public_facts
        .clone()
        .zip(0..)
        .map(|(fact, row)| (fact, row..row + 1));
    let mut sources = bit_sources(&system, &placed);
    sources.extend(
        public_rows
            .chain(placed.constraints)
            .map(|(fact, rows)| Source {
                fact,
                factor: F::ONE.element(),
                constraint: SUM,
                rows,
            }),
    );
    system.solutions.reverse();
    system.steps.reverse();
    let certificate = Certificate {
        wires: system.wires(),
        facts: public_facts.end,
        cells: first_cells,
        solutions: system.solutions,
        sources,
        steps: system.steps,
        public_facts: public_facts.collect(),
    };
    (layout, certificate)
}

fn fixed(placed: &Placed) -> Fixed {
    let mut fixed = Fixed::default();
    let mut indices = FxHashMap::<Pattern, u32>::default();
    let mut last = 0;
    for row in &placed.rows {
        let index = *indices.entry(row.fixed).or_insert_with(|| {
            fixed.patterns.push(row.fixed);
            fixed.patterns.len() as u32 - 1
        });
        fixed.steps.push(step(&mut last, index));
    }
    fixed
}

/// All cells, and the first cell of each wire that has one.
fn cells<F: Scalar>(system: &System<F>, placed: &Placed) -> (Vec<Cell>, Vec<(Wire, check::Cell)>) {
    let width = placed.width as u32;
    let mut first_cells = Vec::new();
    let mut last_cell_of_wire = vec![None; system.wires() as usize];
    let mut last_signal = 0;
    let mut last_added = system.circom_wires;
    let cell = |(index, &wire): (u32, &Wire)| {
        if wire == 0 {
            return Cell::Empty;
        }
        if let Some(earlier) = last_cell_of_wire[wire as usize].replace(index) {
            return Cell::Copy(index - earlier);
        }
        let column = index % width;
        let row = index / width;
        first_cells.push((wire, check::Cell { column, row }));
        if wire < system.circom_wires {
            Cell::Signal(step(&mut last_signal, wire))
        } else {
            Cell::Added(step(&mut last_added, wire))
        }
    };
    let wires = placed
        .rows
        .iter()
        .flat_map(|row| &row.cells[..placed.width]);
    ((0..).zip(wires).map(cell).collect(), first_cells)
}

fn added_wires<F: Scalar>(system: &System<F>, coefficients: &mut Coefficients) -> Vec<AddedWire> {
    let mut last = 0;
    let mut added = Vec::new();
    for definition in &system.added {
        let terms = definition.terms().iter().map(|(monomial, coefficient)| {
            let wire = monomial.wires().first().copied().unwrap_or(0);
            (step(&mut last, wire), coefficients.index(*coefficient))
        });
        added.push(terms.collect());
    }
    added
}

/// The difference from the last number, which this one then replaces.
fn step(last: &mut u32, next: u32) -> i32 {
    next.wrapping_sub(std::mem::replace(last, next))
        .cast_signed()
}

/// Each check of a bit as a multiple of the gate's constraint on its cell.
fn bit_sources<F: Scalar>(system: &System<F>, placed: &Placed) -> Vec<Source> {
    let mut sources = Vec::new();
    for fact in system.ids() {
        let polynomial = system.get(fact);
        if let Some(wire) = polynomial.bit()
            && let Bit::Checked { row, cell } = placed.bits[wire as usize]
        {
            let square = polynomial.products()[0].1;
            // The gate multiplies `b^2 - b` by 2 in a row of bits, and else by 1.
            let is_doubled = placed.rows[row as usize].fixed[BITS] == Bits::All as u32;
            sources.push(Source {
                fact,
                factor: if is_doubled {
                    (square * F::TWO_INV).element()
                } else {
                    square.element()
                },
                constraint: bit_constraint(placed.width, cell.into()),
                rows: row..row + 1,
            });
        }
    }
    sources
}
