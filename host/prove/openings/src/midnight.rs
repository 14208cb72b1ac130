//! KZG commitments with halo2's multipoint opening, as `midnight-proofs` 0.7 and 0.8 have it.

use aureole_ir::{Backend, CheckedCircuit};
use aureole_kernels::{Bls12381, Column, Curve, Field, jobs, powers};
use aureole_plonk::{Error, PointSet, Prover, Scheme, TableSize};

type Fr = <Bls12381 as Curve>::Scalar;

/// The scheme. Its commitments have no blinds: the random rows, the quotient's mask and the random coefficients of its
/// pieces hide the witness.
#[derive(Debug)]
pub struct Midnight;

impl Scheme for Midnight {
    type Curve = Bls12381;

    const BLINDS_COMMITMENTS: bool = false;
    const OPENS_INSTANCE: bool = false;
    const OPENING_MASKS: usize = 0;
    const MIDNIGHT_ROUNDS: bool = true;

    fn table_size(circuit: &CheckedCircuit) -> TableSize {
        match circuit.circuit().backend {
            Backend::KzgBls12381 => crate::kzg::TABLE_SIZE,
            // With all four cosets, the circuit for fees would need a third more memory than in Midnight's prover.
            _ => TableSize {
                cosets_max: 2,
                ..TableSize::SMALL
            },
        }
    }

    /// "Multipoint opening argument" in the halo2 book, with rising powers. x1 folds the polynomials of each of the m
    /// sets to q_i. With r_i through their claimed values and Z_i zero on the set's points, the prover commits to f,
    /// writes the q_i(x3), and commits to the KZG witness `(p(X) - p(x3)) / (X - x3)`:
    ///
    /// ```text
    /// f(X) = sum_i x2^i (q_i(X) - r_i(X)) / Z_i(X)
    /// p(X) = sum_i x4^i q_i(X) + x4^m f(X)
    /// ```
    fn open(prover: &mut Prover<'_, Self>, sets: &[PointSet<'_, Fr>]) -> Result<(), Error> {
        let (x1, x2) = (prover.transcript.challenge(), prover.transcript.challenge());
        let (sums, f) = crate::kzg::fold(sets, x1, x2);
        prover.write(prover.committer.coefficients(&f, Fr::ZERO))?;

        let x3 = prover.transcript.challenge();
        for sum in &sums {
            prover.transcript.write_scalar(sum.evaluate(x3))?;
        }
        let terms = powers(prover.transcript.challenge()).zip(sums.iter().chain([&f]));
        let witness = Column::combination(&terms.collect::<Vec<_>>()).without_roots(&[x3]);
        jobs::each(sums, drop);
        prover.write(prover.committer.coefficients(&witness, Fr::ZERO))
    }
}
