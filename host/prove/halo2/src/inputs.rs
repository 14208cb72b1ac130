//! The verifier's commitments to short instance columns, from a table and in upstream's own arithmetic.
//!
//! Only `aureole-patch --verifier` adds calls of it. The library does not compile this file.

use std::{
    iter,
    sync::{
        OnceLock,
        atomic::{AtomicUsize, Ordering::Relaxed},
    },
};

use ff::PrimeField as _;
use group::{Curve, Group};

use super::{Gates, convert};
use crate::{arithmetic::CurveAffine, poly::commitment::Params};

/// The longest column with a table. Each row takes 256 KiB.
const ROWS_MAX: usize = 16;

/// A row gets its table after so many uses, because making it takes as long as about a hundred of them.
const USES_MIN: usize = 64;

/// A scalar has 32 digits from -127 to 128. It is below 2^255, so its last digit carries nothing.
const PLACES: usize = 32;
const DIGIT_MAX: usize = 128;

/// One verifying key's multiples of the first generators for values.
#[derive(Default)]
pub(super) struct Table<C>([Row<C>; ROWS_MAX]);

#[derive(Default)]
struct Row<C> {
    uses: AtomicUsize,
    /// For each place i, `d 256^i G` for each d from 1 on.
    multiples: OnceLock<Vec<C>>,
}

impl<C: CurveAffine> Params<C> {
    /// What `upstream` returns: the column's commitment with the blind one.
    pub(crate) fn commit_by_table(
        &self,
        gates: &Gates<C>,
        column: &[C::Scalar],
        upstream: fn(&Self, &[C::Scalar]) -> C::Curve,
    ) -> C::Curve {
        if !convert::is_vesta::<C>() || column.len() > ROWS_MAX {
            return upstream(self, column);
        }
        let rows = gates.inputs.0.iter().zip(&self.g_lagrange[..column.len()]);
        let rows = Vec::from_iter(rows.filter_map(|(row, generator)| row.of(*generator)));
        if rows.len() < column.len() {
            return upstream(self, column);
        }
        let mut sum = self.w.to_curve();
        for (row, value) in rows.iter().zip(column) {
            let mut carry = false;
            for (multiples, byte) in row.chunks(DIGIT_MAX).zip(value.to_repr().as_ref()) {
                let digit = usize::from(*byte) + usize::from(carry);
                carry = digit > DIGIT_MAX;
                match digit {
                    0 | 256 => {}
                    1..=DIGIT_MAX => sum += multiples[digit - 1],
                    _ => sum -= multiples[255 - digit],
                }
            }
        }
        sum
    }
}

impl<C: CurveAffine> Row<C> {
    /// The multiples, if they are made and are this generator's. A caller may pass other parameters at each call.
    fn of(&self, generator: C) -> Option<&Vec<C>> {
        if self.multiples.get().is_none() && self.uses.fetch_add(1, Relaxed) == USES_MIN {
            let _ = self.multiples.set(multiples(generator));
        }
        self.multiples.get().filter(|it| it[0] == generator)
    }
}

fn multiples<C: CurveAffine>(generator: C) -> Vec<C> {
    let (mut step, mut points) = (generator.to_curve(), Vec::<C::Curve>::new());
    for _ in 0..PLACES {
        points.extend(iter::successors(Some(step), |it| Some(*it + step)).take(DIGIT_MAX));
        step = points[points.len() - 1].double();
    }
    let mut affine = vec![C::identity(); points.len()];
    C::Curve::batch_normalize(&points, &mut affine);
    affine
}
