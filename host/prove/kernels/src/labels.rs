//! The labels by which halo2's permutation argument tells cells apart: `delta^c * omega^r` for row r of column c.

use std::fmt;

use crate::{
    Column, Domain, ScalarField,
    lanes::{AnyVector, LANES, Lanes, Packed, each_lane},
    powers,
};

/// Computes a cell's label from its number, `column * rows + row`, as the product of entries of two small tables.
pub struct CellLabels<F> {
    lanes: Lanes<F>,
    rows: usize,
    /// By the low bits of a number, which are half of the row's.
    low: Vec<Packed>,
    /// By its other bits.
    high: Vec<Packed>,
}

impl<F: ScalarField> CellLabels<F> {
    /// For so many columns.
    #[must_use]
    pub fn new(domain: &Domain<F>, columns: usize) -> Self {
        let (lanes, rows) = (Lanes::<F>::new(domain.arithmetic()), domain.rows());
        let packed = |first: F, ratio: F, count: usize| {
            let mut all =
                Column::geometric(lanes.arithmetic(), count.max(LANES), first, ratio).packed();
            all.truncate(count);
            all
        };
        let lows = 1 << rows.ilog2().div_ceil(2);
        let (firsts, step) = (powers(F::DELTA).take(columns), domain.omega().power(lows));
        Self {
            lanes,
            rows,
            low: packed(F::ONE, domain.omega(), lows),
            high: firsts
                .flat_map(|first| packed(first, step, rows / lows))
                .collect(),
        }
    }

    /// The label of the cell that `cell` names for each row. The processor computes and holds the column.
    pub fn column(&self, cell: impl Fn(usize) -> usize + Sync) -> Column<F> {
        let (lanes, bits) = (self.lanes, self.low.len().ilog2());
        Column::tabulate(lanes, self.rows, |index, out| {
            let (cells, mut low) = (
                each_lane(|lane| cell(LANES * index + lane)),
                AnyVector::<F>::default(),
            );
            lanes.unpack(
                &mut low,
                each_lane(|lane| &self.low[cells[lane] % (1 << bits)]),
            );
            lanes.unpack(out, each_lane(|lane| &self.high[cells[lane] >> bits]));
            lanes.mul_assign(out, &low);
        })
    }
}

impl<F> fmt::Debug for CellLabels<F> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "CellLabels({} rows)", self.rows)
    }
}
