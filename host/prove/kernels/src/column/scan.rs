//! Steps in which each row needs the one before it: running products, and Horner's rule.
//!
//! They run as Blelloch's scan. Every eight rows are reduced to one, the shorter column is scanned, and its rows are
//! where the groups of eight start. That takes two multiplications for each row, all of them in vectors.

use super::{Column, JOB, Resident};
use crate::{
    Field, jobs,
    lanes::{AnyVector, LANES, Row, each_lane},
};

/// How a row changes the state. Each row is replaced by the state that it finds.
#[derive(Clone, Copy)]
enum ScanOperation<F> {
    /// `state * row`, from one and from the first row on.
    Product,
    /// `state * x + row`, from zero and from the last row on.
    Horner(F),
}

/// Gets eight vectors, their state, and room for eight more.
type SquareWork<'a, F> =
    &'a (dyn Fn([&mut [Row]; LANES], &mut [Row], &mut [AnyVector<F>; LANES]) + Sync);

impl<F: Field> Column<F> {
    /// Replaces each row by the product of the rows before it.
    pub fn accumulate_product(&mut self) {
        self.scan(ScanOperation::Product);
    }

    /// Divides the polynomial with these coefficients by `X - root` for each root. Remainders are dropped.
    #[must_use]
    pub fn without_roots(&self, roots: &[F]) -> Self {
        let mut quotient = match self.resident {
            Some(_) => self.clone(),
            None => Self::tabulate(self.lanes, self.rows(), |index, out| {
                self.lanes.copy(out, &self.vectors[index]);
            }),
        };
        for root in roots {
            quotient.scan(ScanOperation::Horner(*root));
        }
        quotient
    }

    fn scan(&mut self, rule: ScanOperation<F>) {
        if let Some(Resident { device, memory, .. }) = &self.resident {
            return match rule {
                ScanOperation::Product => device.accumulate_product(memory),
                ScanOperation::Horner(root) => device.remove_root(memory, root.montgomery()),
            };
        }
        let (lanes, rows) = (self.lanes, self.rows());
        if rows == 0 || !rows.is_multiple_of(LANES * LANES) {
            return self.scan_row_by_row(rule);
        }
        let (order, x, of_eights) = match rule {
            ScanOperation::Product => ([0, 1, 2, 3, 4, 5, 6, 7], None, rule),
            ScanOperation::Horner(x) => (
                [7, 6, 5, 4, 3, 2, 1, 0],
                Some(lanes.splat(x)),
                ScanOperation::Horner(x.power(LANES)),
            ),
        };
        let step = |state: &mut [Row], row: &[Row]| {
            lanes.mul_assign(state, x.as_deref().unwrap_or(row));
            if x.is_some() {
                lanes.add_assign(state, row);
            }
        };
        // In a transposed square, each lane has eight rows that follow each other.
        let mut each_square = |eights: &mut Self, work: SquareWork<'_, F>| {
            let parts = self.vectors.chunks_mut(JOB);
            let parts = parts.zip(eights.vectors.chunks_mut(JOB / LANES));
            jobs::each(parts, |(mut part, mut states)| {
                let (mut vectors, mut scratch) = (part.iter_mut(), [AnyVector::default(); LANES]);
                for state in states.iter_mut() {
                    let square = each_lane(|_| vectors.next().unwrap_or_default());
                    work(square, state, &mut scratch);
                }
            });
        };
        let mut eights = Self::zeros(lanes.arithmetic(), rows / LANES);
        each_square(&mut eights, &|mut square, state, rows| {
            (0..LANES).for_each(|row| lanes.copy(&mut rows[row], square[row]));
            let places = square.each_mut().map(|place| &mut **place);
            lanes.transpose(places, each_lane(|row| &*rows[row]));
            lanes.copy(state, square[order[0]]);
            order[1..].iter().for_each(|row| step(state, square[*row]));
        });
        eights.scan(of_eights);
        each_square(&mut eights, &|square, state, found| {
            lanes.copy(&mut found[order[0]], state);
            for pair in order.windows(2) {
                step(state, square[pair[0]]);
                lanes.copy(&mut found[pair[1]], state);
            }
            lanes.transpose(square, each_lane(|row| &*found[row]));
        });
    }

    fn scan_row_by_row(&mut self, rule: ScanOperation<F>) {
        use std::mem::replace;
        let mut elements = self.elements();
        let rows = elements.iter_mut();
        match rule {
            ScanOperation::Product => rows.fold(F::ONE, |state, row| state * replace(row, state)),
            ScanOperation::Horner(x) => {
                rows.rfold(F::ZERO, |state, row| state * x + replace(row, state))
            }
        };
        self.write(0, &elements);
    }
}
