//! The caller's elements, points, transcript and randomness, as the prover takes them.
//!
//! The signatures are generic because stock's are. `keygen_pk` has tested that the curve is Vesta.

use std::{
    any::{Any, TypeId},
    io,
    marker::PhantomData,
};

use aureole_kernels::{Affine, Curve, Field, Integer, Vesta, integer_from_bytes};
use ff::PrimeField;
use halo2_proofs::{
    arithmetic::{Coordinates, CurveAffine},
    plonk::Error,
    transcript::{EncodedChallenge, TranscriptWrite},
};

pub(crate) type Scalar = <Vesta as Curve>::Scalar;
pub(crate) type Point = Affine<<Vesta as Curve>::Base>;

pub(crate) struct Transcript<'a, C, E, T>(pub(crate) &'a mut T, pub(crate) PhantomData<(C, E)>);

/// The caller's generator, as its `next_u64`. The trait that has this method differs between halo2's versions.
pub(crate) struct Randomness<'a>(pub(crate) &'a mut dyn FnMut() -> u64);

pub(crate) fn is_vesta<C: CurveAffine>() -> bool {
    TypeId::of::<C>() == TypeId::of::<pasta_curves::EqAffine>()
}

pub(crate) fn integer(element: &impl PrimeField) -> Integer {
    let mut bytes = [0; 32];
    bytes.copy_from_slice(element.to_repr().as_ref());
    integer_from_bytes(&bytes)
}

pub(crate) fn element<F: Field>(element: &impl PrimeField) -> F {
    let same = <dyn Any>::downcast_ref::<F>(element).copied();
    same.unwrap_or_else(|| F::from_integer(integer(element)))
}

/// `None` for the point at infinity.
pub(crate) fn point(point: &impl CurveAffine) -> Option<Point> {
    let point: Coordinates<_> = Option::from(point.coordinates())?;
    Some(Affine {
        x: element(point.x()),
        y: element(point.y()),
    })
}

fn stock_element<F: PrimeField>(element: impl Field) -> io::Result<F> {
    match <dyn Any>::downcast_ref::<F>(&element) {
        Some(same) => Ok(*same),
        None => from_bytes(element.integer().map(u64::to_le_bytes).as_flattened()),
    }
}

/// Reads 32 little-endian bytes.
pub(crate) fn from_bytes<F: PrimeField>(given: &[u8]) -> io::Result<F> {
    let mut bytes = F::Repr::default();
    bytes.as_mut().copy_from_slice(given);
    Option::from(F::from_repr(bytes))
        .ok_or_else(|| io::Error::other("the prover computed an unreduced value"))
}

/// On both sides, (0, 0) is the point at infinity.
pub(crate) fn stock_point<C: CurveAffine>(Affine { x, y }: Point) -> io::Result<C> {
    let point = C::from_xy(stock_element(x)?, stock_element(y)?);
    Option::from(point).ok_or_else(|| io::Error::other("the prover computed a point off the curve"))
}

pub(crate) fn stock_error(error: aureole_plonk::Error) -> Error {
    match error {
        aureole_plonk::Error::Transcript(error) => Error::Transcript(error),
        // An input that is not in its table, or a challenge of negligible chance.
        _ => Error::ConstraintSystemFailure,
    }
}

impl<C, E, T> aureole_plonk::Transcript<Vesta> for Transcript<'_, C, E, T>
where
    C: CurveAffine,
    E: EncodedChallenge<C>,
    T: TranscriptWrite<C, E>,
{
    fn common_point(&mut self, point: Point) -> io::Result<()> {
        self.0.common_point(stock_point(point)?)
    }

    fn common_scalar(&mut self, scalar: Scalar) -> io::Result<()> {
        self.0.common_scalar(stock_element(scalar)?)
    }

    fn write_point(&mut self, point: Point) -> io::Result<()> {
        self.0.write_point(stock_point(point)?)
    }

    fn write_scalar(&mut self, scalar: Scalar) -> io::Result<()> {
        self.0.write_scalar(stock_element(scalar)?)
    }

    fn challenge(&mut self) -> Scalar {
        element(&*self.0.squeeze_challenge_scalar::<()>())
    }
}

impl aureole_plonk::Randomness for Randomness<'_> {
    /// Draws words, as `Fp::random` does: a generator's `fill_bytes` may give another stream.
    fn fill(&mut self, bytes: &mut [u8]) -> Result<(), aureole_plonk::Error> {
        for word in bytes.chunks_mut(8) {
            word.copy_from_slice(&self.0().to_le_bytes()[..word.len()]);
        }
        Ok(())
    }
}
