//! The caller's values, transcript and randomness, as the prover takes them.

use std::{any::Any, io, marker::PhantomData};

use aureole_kernels::{Affine, Bls12381, Coordinate as _};
use midnight_curves::{Fp, Fq, G1Affine, serde::SerdeObject as _};
use rand_core::RngCore;

use crate::{
    plonk::Error,
    transcript::{Hashable, Sampleable, Transcript},
    utils::{SerdeFormat::RawBytesUnchecked, helpers::ProcessedSerdeObject},
};

/// The caller's transcript, for scalars `F` and commitments `C`.
pub(super) struct Writer<'a, T, F, C>(pub(super) &'a mut T, pub(super) PhantomData<(F, C)>);

pub(super) struct Randomness<R>(pub(super) R);

/// Goes between a type parameter of upstream's signatures and the type of BLS12-381 that it stands for.
pub(super) fn cast<To: Any>(value: &impl Any) -> &To {
    <dyn Any>::downcast_ref(value).expect("the curve is BLS12-381")
}

/// As [`cast`], of an owned value.
pub(super) fn cast_owned<To: Any>(value: impl Any) -> To {
    let value: Box<dyn Any> = Box::new(value);
    *value.downcast().expect("the curve is BLS12-381")
}

/// (0, 0) is the point at infinity. `from_xy` would check the subgroup, which takes longer than computing the point.
pub(super) fn point(Affine { x, y }: Affine<Fp>) -> G1Affine {
    let mut point = G1Affine::default();
    let raw = point.as_mut();
    (raw.x.l, raw.y.l) = (x.words(), y.words());
    point
}

/// A commitment's type may borrow, so it cannot be cast.
pub(super) fn commitment<C: ProcessedSerdeObject>(at: Affine<Fp>) -> io::Result<C> {
    C::read(&mut &point(at).to_raw_bytes()[..], RawBytesUnchecked)
}

pub(super) fn upstream_error(error: aureole_plonk::Error) -> Error {
    match error {
        aureole_plonk::Error::Transcript(error) => error.into(),
        // A failed lookup, or a challenge of negligible chance.
        _ => Error::ConstraintSystemFailure,
    }
}

impl<T, F, C> aureole_plonk::Transcript<Bls12381> for Writer<'_, T, F, C>
where
    T: Transcript,
    F: Any + Hashable<T::Hash> + Sampleable<T::Hash>,
    C: ProcessedSerdeObject + Hashable<T::Hash>,
{
    fn common_point(&mut self, at: Affine<Fp>) -> io::Result<()> {
        self.0.common(&commitment::<C>(at)?)
    }

    fn common_scalar(&mut self, scalar: Fq) -> io::Result<()> {
        self.0.common(cast::<F>(&scalar))
    }

    fn write_point(&mut self, at: Affine<Fp>) -> io::Result<()> {
        self.0.write(&commitment::<C>(at)?)
    }

    fn write_scalar(&mut self, scalar: Fq) -> io::Result<()> {
        self.0.write(cast::<F>(&scalar))
    }

    fn challenge(&mut self) -> Fq {
        *cast(&self.0.squeeze_challenge::<F>())
    }
}

impl<R: RngCore> aureole_plonk::Randomness for Randomness<R> {
    fn fill(&mut self, bytes: &mut [u8]) -> Result<(), aureole_plonk::Error> {
        self.0.fill_bytes(bytes);
        Ok(())
    }
}
