//! KZG commitments with the opening argument SHPLONK (Boneh, Drake, Fisch and Gabizon, 2020), as halo2-axiom has it.

use std::{io, marker::PhantomData};

use aureole_kernels::{Affine, Bn254, Column, Field, powers};
use aureole_plonk::{Error, PointSet, Polynomial, Prover, Scheme};
use halo2_axiom::{
    halo2curves::bn256::{Fq, Fr, G1Affine},
    transcript::{EncodedChallenge, TranscriptWrite},
};
use rayon::prelude::*;

/// The scheme. Its commitments have no blinds: the random rows and the quotient's mask hide the witness.
#[derive(Debug)]
pub(crate) struct Shplonk;

/// A transcript of halo2-axiom or snark-verifier, for our prover.
pub(crate) struct Transcript<T, E>(pub(crate) T, pub(crate) PhantomData<E>);

impl Scheme for Shplonk {
    type Curve = Bn254;

    const BLINDS_COMMITMENTS: bool = false;
    const OPENS_INSTANCE: bool = false;
    const OPENING_MASKS: usize = 0;

    /// The paper subtracts each polynomial's remainder before it divides. Dropping remainders gives the same quotient.
    fn open(prover: &mut Prover<'_, Self>, sets: &[PointSet<'_, Fr>]) -> Result<(), Error> {
        let (y, v) = (prover.transcript.challenge(), prover.transcript.challenge());
        let of_set = |set: &PointSet<'_, Fr>| {
            let sum = Polynomial::combination(powers(y).zip(set.polynomials.iter().copied()))
                .coefficients;
            (sum.without_roots(&set.points), sum)
        };
        let (quotients, sums): (Vec<_>, Vec<_>) = sets.par_iter().map(of_set).unzip();
        let quotient = Column::combination(&powers(v).zip(&quotients).collect::<Vec<_>>());
        drop(quotients);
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
        prover.write(prover.committer.coefficients(&linearised, Fr::ZERO))
    }
}

impl<T, E> aureole_plonk::Transcript<Bn254> for Transcript<T, E>
where
    T: TranscriptWrite<G1Affine, E>,
    E: EncodedChallenge<G1Affine>,
{
    fn common_point(&mut self, Affine { x, y }: Affine<Fq>) -> io::Result<()> {
        self.0.common_point(G1Affine { x, y })
    }

    fn common_scalar(&mut self, scalar: Fr) -> io::Result<()> {
        self.0.common_scalar(scalar)
    }

    fn write_point(&mut self, Affine { x, y }: Affine<Fq>) -> io::Result<()> {
        self.0.write_point(G1Affine { x, y })
    }

    fn write_scalar(&mut self, scalar: Fr) -> io::Result<()> {
        self.0.write_scalar(scalar)
    }

    fn challenge(&mut self) -> Fr {
        *self.0.squeeze_challenge_scalar::<()>()
    }
}
