//! What both openings of KZG commitments share.

use aureole_kernels::{Column, Field, jobs, powers};
use aureole_plonk::{PointSet, TableSize};

/// A page has little memory, and makes too few proofs to repay full tables.
pub(crate) const TABLE_SIZE: TableSize = match cfg!(target_family = "wasm") {
    true => TableSize::SMALL,
    false => TableSize::FULL,
};

/// Folds each set's polynomials to q_i by the powers of `within`. Returns them, and `sum_i across^i q_i(X) / Z_i(X)`
/// without remainders, where Z_i is zero on the set's points.
pub(crate) fn fold<F: Field>(
    sets: &[PointSet<'_, F>],
    within: F,
    across: F,
) -> (Vec<Column<F>>, Column<F>) {
    let (quotients, sums): (Vec<_>, Vec<_>) = jobs::map(sets, |set| {
        let weights = Vec::from_iter(powers(within).take(set.polynomials.len()));
        let sum = set.combination(&weights).coefficients;
        (sum.without_roots(&set.points), sum)
    });
    let quotient = Column::combination(&powers(across).zip(&quotients).collect::<Vec<_>>());
    jobs::each(quotients, drop);
    (sums, quotient)
}
