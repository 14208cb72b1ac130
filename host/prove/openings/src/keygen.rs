//! The arithmetic of the keys and parameters of halo2-axiom and `midnight-proofs`, on those crates' own columns.
//!
//! A cell of the permutation is `column * 2^k + row`, and `successors` has the next cell of each cell's cycle.

use std::mem;

use aureole_kernels::{
    Affine, Arithmetic, Bases, Column, Curve, Domain, Field, Jacobian, ScalarField, jobs,
    lagrange_basis, multiples, powers,
};
use aureole_plonk::{KeyCommitments, Scalar};

type Point<C> = Affine<<C as Curve>::Base>;

/// The kernels' shortest column.
const ROWS_MIN: usize = 8;

/// Scaling the generators pays if it spares so many terms of the MSMs for each row.
const SPARED_MIN: usize = 8;

/// The cell in row r of column c has the label `delta^c * omega^r`.
struct Labels<F> {
    k: u32,
    deltas: Vec<F>,
    omegas: Vec<F>,
}

impl<F: ScalarField> Labels<F> {
    fn new(k: u32, cells: usize) -> Self {
        Self {
            k,
            deltas: powers(F::DELTA).take(cells >> k).collect(),
            omegas: elements(&geometric(k, F::ONE, F::root_of_unity(k))),
        }
    }

    fn of(&self, cell: usize) -> F {
        self.deltas[cell >> self.k] * self.omegas[cell & ((1 << self.k) - 1)]
    }
}

fn geometric<F: Field>(k: u32, first: F, ratio: F) -> Column<F> {
    Column::geometric(Arithmetic::fastest(), ROWS_MIN.max(1 << k), first, ratio)
}

fn column<F: Field>(values: &[F]) -> Column<F> {
    Column::from_elements(Arithmetic::fastest(), values.len(), values)
}

/// The values of a public column.
fn elements<F: Field>(column: &Column<F>) -> Vec<F> {
    mem::take(&mut column.elements().0)
}

/// Commits to each column sigma of the permutation. `x` is the commitment to X.
///
/// A cell without a copy keeps its own label. So in column c, sigma less `delta^c X` is zero in all other rows r than
/// those with a successor, in row r + d of column e:
///
/// ```text
/// sigma - delta^c X = sum_r (delta^e omega^(r + d) - delta^c omega^r) L_r
///                   = sum_r (delta^e omega^d - delta^c) (omega^r L_r)
/// ```
///
/// A gadget that is used many times repeats its steps (e, d), and a repeated value costs only one addition. So a wide
/// circuit takes the second form, whose points `omega^r L_r` serve all columns.
fn commit_to_permutation<F: ScalarField, C: Curve<Scalar = F>>(
    k: u32,
    bases: &Bases<C>,
    x: Point<C>,
    successors: &[usize],
) -> Vec<Option<Point<C>>> {
    let (labels, rows) = (Labels::<F>::new(k, successors.len()), 1_usize << k);
    // For each column, the step `e * 2^k + d` and the row of each cell with a copy, sorted by step.
    let steps: Vec<Vec<_>> = jobs::map(successors.chunks(rows).enumerate(), |(index, next)| {
        let step = |row: usize| next[row] >> k << k | next[row].wrapping_sub(row) & (rows - 1);
        let steps = (0..rows).map(|row| (step(row), row));
        let mut steps = Vec::from_iter(steps.filter(|(step, _)| *step != index << k));
        steps.sort_unstable();
        steps
    });
    let runs = steps.iter().flat_map(|it| it.chunk_by(|a, b| a.0 == b.0));
    let spared: usize = runs.map(|run| run.len().saturating_sub(2)).sum();
    // The kernels may refuse the factors 1 and -1, so these points have delta too, and each sum is divided by it.
    let scale = || {
        let factors = elements(&geometric(k, F::DELTA, F::root_of_unity(k)));
        Some((bases.scaled(&factors)?, F::DELTA.inverse()?))
    };
    let scaled = (spared > SPARED_MIN * rows).then(scale).flatten();

    jobs::map(steps.iter().zip(&labels.deltas), |(steps, delta)| {
        let sum = |bases: &Bases<C>, factor: &(dyn Fn(F, usize) -> F + Sync)| {
            bases.multiexp_of(steps.len(), &|term| {
                let (step, row) = steps[term];
                (row, factor(labels.of(step) - *delta, row).integer())
            })
        };
        let difference = match &scaled {
            Some((scaled, inverse)) => sum(scaled, &|value, _| value).times(*inverse),
            None => sum(bases, &|value, row| value * labels.omegas[row]),
        };
        (difference + Jacobian::from(x).times(*delta)).affine()
    })
}

macro_rules! compile {
    ($scheme:ty, $curve:ty) => {
        impl $scheme {
            /// The commitments of a verifying key. `generators` has the 2^k points for coefficients, then those for values.
            #[must_use]
            pub fn key_commitments(
                k: u32,
                generators: &[Point<$curve>],
                fixed: &[Vec<Scalar<Self>>],
                successors: &[usize],
            ) -> KeyCommitments<$curve> {
                let bases = Bases::<$curve>::new(Arithmetic::fastest(), &generators[1 << k..]);
                KeyCommitments {
                    fixed: jobs::map(fixed, |values| bases.commit(&column(values), None).affine()),
                    permutation: commit_to_permutation(k, &bases, generators[1], successors),
                }
            }

            /// The permutation's columns: each cell has the label of its successor.
            #[must_use]
            pub fn permutation_columns(k: u32, successors: &[usize]) -> Vec<Vec<Scalar<Self>>> {
                let labels = Labels::<Scalar<Self>>::new(k, successors.len());
                jobs::map(successors.chunks(1 << k), |successors| {
                    successors.iter().map(|cell| labels.of(*cell)).collect()
                })
            }

            /// The coefficients of public columns with 2^k values each, at least eight.
            #[must_use]
            pub fn coefficients(k: u32, columns: &[Vec<Scalar<Self>>]) -> Vec<Vec<Scalar<Self>>> {
                let domain = Domain::new(Arithmetic::fastest(), k);
                jobs::map(columns, |values| {
                    elements(&domain.interpolate(&column(values)))
                })
            }

            /// The 2^k generators for coefficients, `s^i G`, and those for values, `L_i(s) G`, of a secret s.
            ///
            /// Returns `None` for a few secrets that no random choice hits, such as zero and the roots of unity.
            #[must_use]
            pub fn generators(
                k: u32,
                base: Point<$curve>,
                secret: Scalar<Self>,
            ) -> Option<[Vec<Point<$curve>>; 2]> {
                let (rows, omega) = (1_usize << k, Scalar::<Self>::root_of_unity(k));
                // L_i(s) = (s^n - 1) / n * omega^i / (s - omega^i)
                let factor = (secret.power(rows) - Scalar::<Self>::ONE)
                    * Scalar::<Self>::from(rows as u64).inverse()?;
                let mut divisors = geometric(k, -Scalar::<Self>::ONE, omega);
                divisors.add_column(&geometric(k, secret, Scalar::<Self>::ONE));
                let lagrange = geometric(k, factor, omega).divided(&divisors)?;
                let points = |scalars: Column<Scalar<Self>>| {
                    let mut points = multiples::<$curve>(base, &scalars)?;
                    points.truncate(rows);
                    Some(points)
                };
                Some([
                    points(geometric(k, Scalar::<Self>::ONE, secret))?,
                    points(lagrange)?,
                ])
            }

            /// The generators for values that belong to those for coefficients. `None` as for [`lagrange_basis`].
            #[must_use]
            pub fn generators_for_values(
                for_coefficients: &[Point<$curve>],
            ) -> Option<Vec<Point<$curve>>> {
                lagrange_basis::<$curve>(Arithmetic::fastest(), for_coefficients)
            }
        }
    };
}

#[cfg(feature = "shplonk")]
compile!(crate::Shplonk, aureole_kernels::Bn254);
#[cfg(feature = "midnight")]
compile!(crate::Midnight, aureole_kernels::Bls12381);
