//! KZG commitments with the opening argument SHPLONK (Boneh, Drake, Fisch and Gabizon, 2020), as halo2-axiom has it.

use aureole_ir::CheckedCircuit;
use aureole_kernels::{Bn254, Column, Curve, Field, jobs, powers};
use aureole_plonk::{Error, PointSet, Prover, Scheme, TableSize};

type Fr = <Bn254 as Curve>::Scalar;

/// The scheme. Its commitments have no blinds: the random rows and the quotient's mask hide the witness.
#[derive(Debug)]
pub struct Shplonk;

impl Scheme for Shplonk {
    type Curve = Bn254;

    const BLINDS_COMMITMENTS: bool = false;
    const OPENS_INSTANCE: bool = false;
    const OPENING_MASKS: usize = 0;

    fn table_size(_: &CheckedCircuit) -> TableSize {
        crate::kzg::TABLE_SIZE
    }

    /// y folds the polynomials of set i to q_i. With r_i through their claimed values and Z_i zero on the set's points,
    /// the prover commits to h, draws u, and commits to `L(X) / (X - u)`:
    ///
    /// ```text
    /// h(X) = sum_i v^i (q_i(X) - r_i(X)) / Z_i(X)
    /// L(X) = Z_0(u) (sum_i v^i (q_i(X) - r_i(u)) / Z_i(u) - h(X))
    /// ```
    ///
    /// The verifier's pairing checks that L(u) = 0.
    /// The paper subtracts each polynomial's remainder before it divides. Dropping remainders gives the same quotient.
    fn open(prover: &mut Prover<'_, Self>, sets: &[PointSet<'_, Fr>]) -> Result<(), Error> {
        let (y, v) = (prover.transcript.challenge(), prover.transcript.challenge());
        let (sums, quotient) = crate::kzg::fold(sets, y, v);
        prover.write(prover.committer.coefficients(&quotient, Fr::ZERO))?;

        // Relative to the first set, each set is weighted by the inverse of its vanishing polynomial at u.
        let u = prover.transcript.challenge();
        let vanishing = |set: &PointSet<'_, Fr>| {
            set.points
                .iter()
                .fold(Fr::ONE, |product, point| product * (u - point))
        };
        let first = sets.first().map_or(Fr::ONE, vanishing);
        let mut terms = vec![(-first, &quotient)];
        for ((set, sum), power) in sets.iter().zip(&sums).zip(powers(v)) {
            terms.push((
                power * first * vanishing(set).inverse().ok_or(Error::ZeroDenominator)?,
                sum,
            ));
        }
        let linearised = Column::combination(&terms).without_roots(&[u]);
        jobs::each(sums.into_iter().chain([quotient]), drop);
        prover.write(prover.committer.coefficients(&linearised, Fr::ZERO))
    }
}
