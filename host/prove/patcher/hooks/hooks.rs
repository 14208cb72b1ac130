//! What the lines that `aureole-patch` changes in `halo2_gadgets` call. It is compiled as a module of that crate.
//!
//! A fixed-base multiplication adds one of eight multiples of the base B for each window of three bits. Upstream
//! spends a scalar multiplication and an inversion on each multiple. Here all of them take one addition each, and
//! share one inversion.

use std::{array, cell::OnceCell, ops::Deref};

use ff::Field;
use group::{Curve, Group};
use halo2_proofs::arithmetic::lagrange_interpolate;
use pasta_curves::{arithmetic::CurveAffine, pallas};
use subtle::{ConditionallySelectable, ConstantTimeEq};

use crate::ecc::chip::{FixedPoint, H};

/// A fixed base with its multiples. They are computed at their first use, so a pass without a witness skips them.
pub(crate) struct WithTable<'a, F> {
    base: &'a F,
    windows: usize,
    table: OnceCell<Vec<pallas::Affine>>,
}

impl<'a, F: FixedPoint<pallas::Affine>> WithTable<'a, F> {
    pub(crate) fn new(base: &'a F, windows: usize) -> Self {
        Self {
            base,
            windows,
            table: OnceCell::new(),
        }
    }

    /// The multiple for a window's digit. The digit is secret, so all eight multiples are read.
    pub(crate) fn multiple(&self, window: usize, digit: usize) -> pallas::Affine {
        let compute = || multiples(self.base.generator(), self.windows);
        let eight = &self.table.get_or_init(compute)[H * window..][..H];
        let mut chosen = eight[0];
        for (index, multiple) in eight.iter().enumerate() {
            chosen.conditional_assign(multiple, index.ct_eq(&digit));
        }
        chosen
    }
}

impl<F> Deref for WithTable<'_, F> {
    type Target = F;

    fn deref(&self) -> &F {
        self.base
    }
}

/// For each window, the polynomial whose value at a digit is the x of that digit's multiple.
pub(crate) fn lagrange_coeffs<C: CurveAffine>(base: C, windows: usize) -> Vec<[C::Base; H]> {
    let digits: [_; H] = array::from_fn(|digit| C::Base::from(digit as u64));
    let basis: [_; H] = array::from_fn(|one| {
        let values: [_; H] = array::from_fn(|digit| C::Base::from(u64::from(digit == one)));
        lagrange_interpolate(&digits, &values)
    });
    let interpolate = |eight: &[C]| {
        let mut sum = [C::Base::ZERO; H];
        for (multiple, polynomial) in eight.iter().zip(&basis) {
            let x = *multiple.coordinates().unwrap().x();
            for (sum, coefficient) in sum.iter_mut().zip(polynomial) {
                *sum += x * coefficient;
            }
        }
        sum
    };
    multiples(base, windows)
        .chunks(H)
        .map(interpolate)
        .collect()
}

/// Window w has `(k + 2) 8^w B` for each digit k. The last has `k 8^w B`, less the `2 8^w B` of all the others.
fn multiples<C: CurveAffine>(base: C, windows: usize) -> Vec<C> {
    let (mut step, mut offsets) = (base.to_curve(), C::Curve::identity());
    let mut points = Vec::with_capacity(H * windows);
    for window in 1..=windows {
        let first = match window < windows {
            true => step.double(),
            false => -offsets,
        };
        offsets += first;
        points.push(first);
        for _ in 1..H {
            points.push(points[points.len() - 1] + step);
        }
        // The digit 6 stands for 8 times the step.
        step = points[points.len() - 2];
    }
    let mut affine = vec![C::identity(); points.len()];
    C::Curve::batch_normalize(&points, &mut affine);
    affine
}
