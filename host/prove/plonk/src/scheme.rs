//! What a commitment scheme gives the prover, and what it gets for its opening argument.

use std::{fmt, io};

use aureole_ir::CheckedCircuit;
use aureole_kernels::{Affine, Column, Curve, Field, Jacobian, Wiped, jobs};

use crate::{Committer, Error, PointSet};

/// The field of a scheme's polynomials.
pub type Scalar<S> = <<S as Scheme>::Curve as Curve>::Scalar;

/// A commitment of a scheme.
pub type Point<S> = Jacobian<<<S as Scheme>::Curve as Curve>::Base>;

/// Random elements that a job reduces.
const JOB_ELEMENTS: usize = 512;

/// The rows of a mask that are drawn at a time for each thread. A device takes them in one transfer.
const MASK_ROWS_OF_THREAD: usize = 4096;

/// A way to commit to polynomials and to open them.
pub trait Scheme: Sized + 'static {
    /// The curve of its commitments.
    type Curve: Curve;

    /// Whether a commitment includes a multiple of one more generator, which follows those of the rows. The multiple
    /// is random for a private polynomial, and one for a public one.
    const BLINDS_COMMITMENTS: bool;

    /// Whether instance columns are committed to and opened. If not, the verifier evaluates them itself.
    const OPENS_INSTANCE: bool;

    /// How many [masks](Mask) the opening argument takes.
    const OPENING_MASKS: usize;

    /// Whether the rounds before the opening are those of `midnight-proofs`. They differ from halo2's in three places:
    /// - The first instance column is committed to and opened. The others are hashed with their length.
    /// - A round for trash arguments follows the products.
    /// - The quotient's pieces have n - 1 coefficients, and a random one.
    const MIDNIGHT_ROUNDS: bool = false;

    /// How much of their budget the tables of a circuit's key may use.
    #[must_use]
    fn table_size(_circuit: &CheckedCircuit) -> TableSize {
        TableSize::FULL
    }

    /// Proves the evaluations that the transcript has.
    ///
    /// # Errors
    /// Those of the prover's calls.
    fn open(
        prover: &mut Prover<'_, Self>,
        sets: &[PointSet<'_, Scalar<Self>>],
    ) -> Result<(), Error>;
}

/// What a key's tables have at most. With less, a proof takes more time and less memory.
#[derive(Clone, Copy, Debug)]
pub struct TableSize {
    /// Whether they have at most ten copies of the generators.
    pub is_small: bool,
    /// The most cosets on which they have the values of the key's polynomials.
    pub cosets_max: usize,
}

impl TableSize {
    /// All that the budget allows.
    pub const FULL: Self = Self {
        is_small: false,
        cosets_max: usize::MAX,
    };

    /// The least that still repays its time.
    pub const SMALL: Self = Self {
        is_small: true,
        cosets_max: 0,
    };
}

/// The Fiat-Shamir transcript. What is *written* is part of the proof; what is *common* is only hashed.
///
/// The point at infinity is (0, 0). Without blinds it is the commitment to a piece that the quotient does not need.
#[allow(
    clippy::missing_errors_doc,
    reason = "the errors are those of the library's transcript"
)]
pub trait Transcript<C: Curve> {
    /// Hashes a point.
    fn common_point(&mut self, point: Affine<C::Base>) -> io::Result<()>;
    /// Hashes a scalar.
    fn common_scalar(&mut self, scalar: C::Scalar) -> io::Result<()>;
    /// Writes a point.
    fn write_point(&mut self, point: Affine<C::Base>) -> io::Result<()>;
    /// Writes a scalar.
    fn write_scalar(&mut self, scalar: C::Scalar) -> io::Result<()>;
    /// Draws a challenge.
    fn challenge(&mut self) -> C::Scalar;
}

/// A source of blinding values. A proof hides nothing from a reader who can predict them.
pub trait Randomness {
    /// Fills the bytes.
    ///
    /// # Errors
    /// [`Error::Randomness`].
    fn fill(&mut self, bytes: &mut [u8]) -> Result<(), Error>;
}

/// The operating system's generator. It has no seed and no state.
#[cfg(feature = "os-random")]
#[derive(Clone, Copy, Debug)]
pub struct OsRandomness;

/// A polynomial with random coefficients, all 2^k of them, and its commitment without a blind.
///
/// It does not depend on the witness, so it can be made ahead. It is not `Clone`: each mask hides one proof.
#[derive(Debug)]
pub struct Mask<C: Curve> {
    /// The coefficients.
    pub coefficients: Column<C::Scalar>,
    /// Their commitment.
    pub commitment: Jacobian<C::Base>,
}

/// The state of one proof that all arguments share.
pub struct Prover<'a, S: Scheme> {
    /// Commits to polynomials.
    pub committer: Committer<'a, S>,
    /// The proof so far.
    pub transcript: &'a mut dyn Transcript<S::Curve>,
    pub(crate) randomness: &'a mut dyn Randomness,
    /// Masks that were made ahead.
    pub(crate) masks: Vec<Mask<S::Curve>>,
}

#[cfg(feature = "os-random")]
impl Randomness for OsRandomness {
    fn fill(&mut self, bytes: &mut [u8]) -> Result<(), Error> {
        // A mask takes 64 bytes for each row, and one thread gets only some hundred megabytes a second.
        let filled: Result<(), _> = jobs::map(bytes.chunks_mut(64 * JOB_ELEMENTS), getrandom::fill);
        filled.map_err(Error::Randomness)
    }
}

/// How many of the first instance columns are committed to and opened.
pub(crate) fn committed_instances<S: Scheme>() -> usize {
    match S::OPENS_INSTANCE {
        true => usize::MAX,
        false => S::MIDNIGHT_ROUNDS.into(),
    }
}

/// Uniform field elements, of 64 bytes each.
fn random<F: Field>(randomness: &mut dyn Randomness, count: usize) -> Result<Wiped<F>, Error> {
    let (mut elements, at_once) = (Wiped(vec![F::ZERO; count]), JOB_ELEMENTS * jobs::threads());
    let mut buffer = Wiped(vec![0; 64 * count.min(at_once)]);
    for elements in elements.chunks_mut(at_once) {
        randomness.fill(&mut buffer[..64 * elements.len()])?;
        let wide = buffer.as_chunks().0.chunks(JOB_ELEMENTS);
        jobs::each(
            elements.chunks_mut(JOB_ELEMENTS).zip(wide),
            |(elements, wide)| {
                for (element, wide) in elements.iter_mut().zip(wide) {
                    *element = F::from_wide(wide);
                }
            },
        );
    }
    Ok(elements)
}

impl<C: Curve> Mask<C> {
    pub(crate) fn new<S>(
        committer: Committer<'_, S>,
        randomness: &mut dyn Randomness,
    ) -> Result<Self, Error>
    where
        S: Scheme<Curve = C>,
    {
        let (arithmetic, rows) = (committer.generators().arithmetic(), committer.rows());
        let mut coefficients = Column::zeros(arithmetic, rows);
        let mut bytes = Wiped(vec![
            0;
            64 * rows.min(MASK_ROWS_OF_THREAD * jobs::threads())
        ]);
        for first in (0..rows).step_by(bytes.len() / 64) {
            let length = bytes.len().min(64 * (rows - first));
            randomness.fill(&mut bytes[..length])?;
            coefficients.write_wide(first, bytes[..length].as_chunks().0);
        }
        let commitment = committer.coefficients(&coefficients, Field::ZERO);
        Ok(Self {
            coefficients,
            commitment,
        })
    }
}

#[allow(
    clippy::missing_errors_doc,
    reason = "all fail only if the randomness or the transcript does"
)]
impl<S: Scheme> Prover<'_, S> {
    /// Random scalars.
    pub(crate) fn random(&mut self, count: usize) -> Result<Wiped<Scalar<S>>, Error> {
        random(self.randomness, count)
    }

    /// The blind of one commitment: random, or zero in a scheme without blinds.
    pub fn blind(&mut self) -> Result<Scalar<S>, Error> {
        let drawn = self.random(usize::from(S::BLINDS_COMMITMENTS))?;
        Ok(drawn.first().copied().unwrap_or_default())
    }

    /// A mask that no other proof has.
    pub fn mask(&mut self) -> Result<Mask<S::Curve>, Error> {
        self.masks
            .pop()
            .map_or_else(|| Mask::new(self.committer, self.randomness), Ok)
    }

    /// Writes a commitment.
    pub fn write(&mut self, commitment: Point<S>) -> Result<(), Error> {
        Ok(self
            .transcript
            .write_point(commitment.affine().unwrap_or_default())?)
    }
}

impl<S: Scheme> fmt::Debug for Prover<'_, S> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Prover").finish_non_exhaustive()
    }
}

#[cfg(all(test, feature = "os-random"))]
mod tests {
    use std::collections::BTreeSet;

    use super::*;

    #[test]
    fn the_operating_system_fills_the_part_of_every_job_with_bytes_of_its_own() {
        let mut bytes = vec![0; 3 * 64 * JOB_ELEMENTS + 16];
        assert!(OsRandomness.fill(&mut bytes).is_ok());
        let different = BTreeSet::from_iter(bytes.chunks(16).filter(|it| *it != [0; 16]));
        assert_eq!(different.len(), bytes.len() / 16);
    }
}
