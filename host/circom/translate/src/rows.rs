//! Places the constraints in rows of the gate. A long one takes several rows, which the running sum joins.

use std::ops::Range;

use aureole_circom_check::Scalar;
use aureole_circom_tables::{BITS, Bits, CARRY, Pattern, TERMS, WIDTH_MAX, Wire};
use smallvec::SmallVec;

use crate::cover::{Cover, Group};
use crate::encode::Coefficients;
use crate::polynomial::{Monomial, Polynomial};
use crate::system::{Id, System};

/// The gate's products need three cells.
const WIDTH_MIN: usize = 3;

/// halo2 keeps five rows to blind the proof, and one for the permutation's last value.
const RESERVED_ROWS: usize = 6;

/// The least k that Aureole takes.
const K_MIN: u32 = 4;

/// The ways to put a group into the first three cells.
const ORDERS: [[usize; 3]; 6] = [
    [0, 1, 2],
    [1, 0, 2],
    [0, 2, 1],
    [2, 0, 1],
    [1, 2, 0],
    [2, 1, 0],
];

/// An empty cell has wire 0.
#[derive(Clone, Default)]
pub(crate) struct Row {
    pub(crate) cells: [Wire; WIDTH_MAX],
    pub(crate) fixed: Pattern,
}

/// All rows. The first ones bind the public signals.
pub(crate) struct Placed {
    pub(crate) width: usize,
    pub(crate) public_signals: u32,
    pub(crate) rows: Vec<Row>,
    /// The rows of each constraint that is not the check of a bit.
    pub(crate) constraints: Vec<(Id, Range<u32>)>,
    pub(crate) bits: Vec<Bit>,
}

/// Whether a wire is a bit, and where the gate checks that.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Bit {
    No,
    Unchecked,
    Checked { row: u32, cell: u8 },
}

/// The wires of a constraint that still need a cell, with their coefficients. Each list is used from its end.
struct Loose {
    bits: Vec<(Wire, u32)>,
    others: Vec<(Wire, u32)>,
}

/// Takes the fewest rows after padding to 2^k, because those decide the prover's time, and then the fewest columns.
pub(crate) fn place<F: Scalar>(
    system: &System<F>,
    public_signals: u32,
    coefficients: &mut Coefficients,
) -> Placed {
    let mut best = Placed::new(system, public_signals, WIDTH_MIN, coefficients);
    for width in WIDTH_MIN + 1..=WIDTH_MAX {
        let wider = Placed::new(system, public_signals, width, coefficients);
        if wider.k() < best.k() {
            best = wider;
        }
    }
    best
}

impl Placed {
    fn new<F: Scalar>(
        system: &System<F>,
        public_signals: u32,
        width: usize,
        coefficients: &mut Coefficients,
    ) -> Self {
        let mut placed = Self {
            width,
            public_signals,
            rows: Vec::new(),
            constraints: Vec::new(),
            bits: vec![Bit::No; system.wires() as usize],
        };
        for wire in system.ids().filter_map(|id| system.get(id).bit()) {
            placed.bits[wire as usize] = Bit::Unchecked;
        }
        for wire in 1..=public_signals {
            let mut row = Row::default();
            row.cells[0] = wire;
            row.fixed[linear_column(0)] = coefficients.index(F::ONE);
            placed.rows.push(row);
        }
        for id in system.ids() {
            let polynomial = system.get(id);
            if !polynomial.is_empty() && polynomial.bit().is_none() {
                let first = placed.rows.len() as u32;
                placed.add_constraint(polynomial, coefficients);
                placed
                    .constraints
                    .push((id, first..placed.rows.len() as u32));
            }
        }
        placed.add_remaining_bits();
        placed
    }

    pub(crate) fn k(&self) -> u32 {
        (self.rows.len() + RESERVED_ROWS)
            .next_power_of_two()
            .ilog2()
            .max(K_MIN)
    }

    fn is_bit(&self, wire: Wire) -> bool {
        self.bits[wire as usize] != Bit::No
    }

    fn is_unchecked(&self, wire: Wire) -> bool {
        self.bits[wire as usize] == Bit::Unchecked
    }

    fn has_only_bits(&self, row: &Row) -> bool {
        row.cells.iter().all(|&wire| wire == 0 || self.is_bit(wire))
    }

    fn add_constraint<F: Scalar>(
        &mut self,
        polynomial: &Polynomial<F>,
        coefficients: &mut Coefficients,
    ) {
        let terms = polynomial.terms();
        let cover = Cover::of(polynomial);
        let mut terms_of_group = vec![SmallVec::<(Monomial, u32), 8>::new(); cover.groups.len()];
        for (group, &(monomial, coefficient)) in cover.group_of_term.iter().zip(terms) {
            if let Some(group) = *group {
                terms_of_group[group].push((monomial, coefficients.index(coefficient)));
            }
        }
        let loose = cover.loose_terms(polynomial).map(|term| terms[term]);
        let loose = loose
            .map(|(monomial, coefficient)| (monomial.wires()[0], coefficients.index(coefficient)));
        let (bits, others) = loose.partition(|&(wire, _)| self.is_bit(wire));
        let mut loose = Loose { bits, others };
        loose
            .bits
            .sort_by_key(|&(wire, _)| (self.is_unchecked(wire), std::cmp::Reverse(wire)));
        loose.others.reverse();

        let first = self.rows.len();
        for (group, terms) in cover.groups.iter().zip(&terms_of_group) {
            self.add_row(row_of_group(group, terms), &mut loose);
        }
        while !loose.bits.is_empty() || !loose.others.is_empty() || self.rows.len() == first {
            self.add_row(Row::default(), &mut loose);
        }
        let last = self.rows.len() - 1;
        self.rows[last].fixed[0] = coefficients.index(polynomial.coefficient(Monomial::One));
        for row in &mut self.rows[first + 1..] {
            row.fixed[CARRY] = coefficients.index(F::ONE);
        }
    }

    /// Fills a row's empty cells. Bits go where the gate can check them: into the last cell, or into a row of bits.
    fn add_row(&mut self, mut row: Row, loose: &mut Loose) {
        let is_for_bits = loose.bits.len() >= self.width && self.has_only_bits(&row);
        for cell in (0..self.width).rev() {
            let term = match row.cells[cell] {
                0 if is_for_bits || cell == self.width - 1 => {
                    loose.bits.pop().or_else(|| loose.others.pop())
                }
                0 => loose.others.pop().or_else(|| loose.bits.pop()),
                _ => None,
            };
            if let Some((wire, coefficient)) = term {
                row.cells[cell] = wire;
                row.fixed[linear_column(cell)] = coefficient;
            }
        }
        self.rows.push(row);
        self.check_bits(self.rows.len() - 1);
    }

    /// Turns on a row's check of bits, if that checks a new one.
    fn check_bits(&mut self, index: usize) {
        let row = &self.rows[index];
        let last = self.width - 1;
        let has_earlier = row.cells[..last]
            .iter()
            .any(|&wire| self.is_unchecked(wire));
        let (bits, first) = if has_earlier && self.has_only_bits(row) {
            (Bits::All, 0)
        } else if self.is_unchecked(row.cells[last]) {
            (Bits::Last, last)
        } else {
            return;
        };
        let row = &mut self.rows[index];
        row.fixed[BITS] = bits as u32;
        let any_bit = row.cells.into_iter().max().unwrap_or_default();
        for cell in first..=last {
            // An empty cell could be 0 or 1, which the search for missing constraints would report.
            if row.cells[cell] == 0 {
                row.cells[cell] = any_bit;
            }
            let bit = &mut self.bits[row.cells[cell] as usize];
            if *bit == Bit::Unchecked {
                *bit = Bit::Checked {
                    row: index as u32,
                    cell: cell as u8,
                };
            }
        }
    }

    /// The bits that no constraint's row has checked go into empty last cells, and then into rows of their own.
    fn add_remaining_bits(&mut self) {
        let wires = 0..self.bits.len() as Wire;
        let mut remaining = Vec::from_iter(wires.rev().filter(|&wire| self.is_unchecked(wire)));
        let last = self.width - 1;
        for index in 0..self.rows.len() {
            // To check all cells of a row may have checked a remaining bit too.
            while remaining.pop_if(|wire| !self.is_unchecked(*wire)).is_some() {}
            if self.rows[index].cells[last] == 0
                && let Some(wire) = remaining.pop()
            {
                self.rows[index].cells[last] = wire;
                self.check_bits(index);
            }
        }
        remaining.retain(|&wire| self.is_unchecked(wire));
        remaining.reverse();
        for wires in remaining.chunks(self.width) {
            let mut row = Row::default();
            row.cells[self.width - wires.len()..self.width].copy_from_slice(wires);
            self.rows.push(row);
            self.check_bits(self.rows.len() - 1);
        }
    }
}

fn linear_column(cell: usize) -> usize {
    1 + cell
}

/// Orders a group's wires so that its products take the first of their columns, and the later ones may stay unused.
fn row_of_group(group: &Group, terms: &[(Monomial, u32)]) -> Row {
    let price = |cells: &[Wire; 3]| -> usize {
        let products = terms.iter().filter(|(monomial, _)| monomial.is_product());
        // The last column of each kind is the one to avoid most.
        products
            .map(|&(monomial, _)| 1 << fixed_column(cells, monomial))
            .sum()
    };
    let orders =
        ORDERS.map(|order| order.map(|position| group.get(position).copied().unwrap_or(0)));
    let cells = orders.into_iter().min_by_key(price).unwrap_or_default();
    let mut row = Row::default();
    row.cells[..3].copy_from_slice(&cells);
    for &(monomial, coefficient) in terms {
        row.fixed[fixed_column(&cells, monomial)] = coefficient;
    }
    row
}

/// The first fixed column that multiplies cells with exactly this monomial's wires.
fn fixed_column(cells: &[Wire; 3], monomial: Monomial) -> usize {
    let mut free = *cells;
    let mut factors = SmallVec::<usize, 5>::new();
    for &wire in monomial.wires() {
        if let Some(cell) = free.iter().position(|&other| other == wire) {
            free[cell] = 0;
            factors.push(cell);
        }
    }
    factors.sort_unstable();
    if let Monomial::Fifth(_) = monomial {
        factors.resize(5, factors[0]);
    }
    let Some(column) = TERMS.iter().position(|term| *term == &*factors) else {
        unreachable!("the gate has each product of its first three cells");
    };
    column
}
