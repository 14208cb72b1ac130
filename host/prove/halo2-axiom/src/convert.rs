//! The caller's values, transcript and randomness, as the prover takes them.

use std::{
    any::{Any, type_name},
    io,
    marker::PhantomData,
};

use aureole_kernels::{Affine, Bn254};
use halo2_axiom::{
    arithmetic::CurveAffine,
    halo2curves::bn256::{Fq, Fr, G1Affine},
    plonk::Error,
    transcript::{EncodedChallenge, TranscriptWrite},
};
use rand_core::RngCore;

pub(crate) struct Transcript<'a, C, E, T>(pub(crate) &'a mut T, pub(crate) PhantomData<(C, E)>);

pub(crate) struct Randomness<R>(pub(crate) R);

/// Goes between a type parameter of stock's signatures and the type of BN254 that it stands for.
#[allow(clippy::expect_used, reason = "the callers have compared the types")]
pub(crate) fn cast<To: Any>(value: &impl Any) -> &To {
    <dyn Any>::downcast_ref(value).expect("the curve is BN254")
}

/// As [`cast`], of an owned value.
#[allow(clippy::expect_used, reason = "the callers have compared the types")]
pub(crate) fn cast_owned<To: Any>(value: impl Any) -> To {
    let value: Box<dyn Any> = Box::new(value);
    *value.downcast().expect("the curve is BN254")
}

/// Compares full names, because `TypeId` takes no type that may borrow. The casts check their types again.
pub(crate) fn is_same_type<A, B>() -> bool {
    type_name::<A>() == type_name::<B>()
}

pub(crate) fn stock_error(error: aureole_plonk::Error) -> Error {
    match error {
        aureole_plonk::Error::Transcript(error) => error.into(),
        aureole_plonk::Error::NoSecondPhase => Error::Synthesis,
        // A challenge of negligible chance.
        _ => Error::ConstraintSystemFailure,
    }
}

/// For a mistake at which stock panics. This is its only error that carries a text.
pub(crate) fn invalid(text: &str) -> Error {
    io::Error::new(io::ErrorKind::InvalidInput, text).into()
}

impl<C, E, T> aureole_plonk::Transcript<Bn254> for Transcript<'_, C, E, T>
where
    C: CurveAffine,
    E: EncodedChallenge<C>,
    T: TranscriptWrite<C, E>,
{
    fn common_point(&mut self, Affine { x, y }: Affine<Fq>) -> io::Result<()> {
        self.0.common_point(*cast(&G1Affine { x, y }))
    }

    fn common_scalar(&mut self, scalar: Fr) -> io::Result<()> {
        self.0.common_scalar(*cast(&scalar))
    }

    fn write_point(&mut self, Affine { x, y }: Affine<Fq>) -> io::Result<()> {
        self.0.write_point(*cast(&G1Affine { x, y }))
    }

    fn write_scalar(&mut self, scalar: Fr) -> io::Result<()> {
        self.0.write_scalar(*cast(&scalar))
    }

    fn challenge(&mut self) -> Fr {
        *cast(&*self.0.squeeze_challenge_scalar::<()>())
    }
}

impl<R: RngCore> aureole_plonk::Randomness for Randomness<R> {
    fn fill(&mut self, bytes: &mut [u8]) -> Result<(), aureole_plonk::Error> {
        self.0.fill_bytes(bytes);
        Ok(())
    }
}
