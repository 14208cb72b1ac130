//! Stock's public parameters, made with our kernels.

use std::{fmt, io, ops::Deref};

use halo2_proofs::{
    arithmetic::CurveAffine,
    poly::{
        Coeff, LagrangeCoeff, Polynomial,
        commitment::{self as stock, Blind, MSM},
    },
};

use crate::points;

/// Stock's `Params` with a faster [`Params::new`]. Every call that takes a reference to stock's takes one to these.
#[derive(Clone)]
pub struct Params<C: CurveAffine>(stock::Params<C>);

impl<C: CurveAffine> Params<C> {
    /// The parameters for 2^k rows, equal to stock's.
    ///
    /// # Panics
    /// As stock does, if k is 32 or more.
    #[must_use]
    pub fn new(k: u32) -> Self {
        // Stock's fields are private, so the points enter as a file.
        let ours = points::of::<C>(k).and_then(|points| {
            let mut file = Vec::from(k.to_le_bytes());
            for point in points {
                file.extend_from_slice(point.to_bytes().as_ref());
            }
            Self::read(&mut &file[..]).ok()
        });
        ours.unwrap_or_else(|| Self(stock::Params::new(k)))
    }

    /// Stock's `read`.
    ///
    /// # Errors
    /// Those of the reader, and bytes that are no point.
    pub fn read<R: io::Read>(reader: &mut R) -> io::Result<Self> {
        stock::Params::read(reader).map(Self)
    }

    /// Stock's `write`, for callers that name it as `Params::write`.
    ///
    /// # Errors
    /// Those of the writer.
    pub fn write<W: io::Write>(&self, writer: &mut W) -> io::Result<()> {
        self.0.write(writer)
    }

    /// Stock's `k`. This and the following methods are here for callers that name them by their path.
    #[must_use]
    pub fn k(&self) -> u32 {
        self.0.k()
    }

    /// Stock's `get_g`.
    #[must_use]
    pub fn get_g(&self) -> Vec<C> {
        self.0.get_g()
    }

    /// Stock's `empty_msm`.
    #[must_use]
    pub fn empty_msm(&self) -> MSM<'_, C> {
        self.0.empty_msm()
    }

    /// Stock's `commit`.
    pub fn commit(&self, poly: &Polynomial<C::Scalar, Coeff>, r: Blind<C::Scalar>) -> C::Curve {
        self.0.commit(poly, r)
    }

    /// Stock's `commit_lagrange`.
    pub fn commit_lagrange(
        &self,
        poly: &Polynomial<C::Scalar, LagrangeCoeff>,
        r: Blind<C::Scalar>,
    ) -> C::Curve {
        self.0.commit_lagrange(poly, r)
    }
}

impl<C: CurveAffine> Deref for Params<C> {
    type Target = stock::Params<C>;

    fn deref(&self) -> &Self::Target {
        &self.0
    }
}

impl<C: CurveAffine> fmt::Debug for Params<C> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.0.fmt(f)
    }
}
