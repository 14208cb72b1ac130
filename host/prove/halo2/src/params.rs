//! Stock's public parameters, made with our kernels. Stock spends most of a key's time on their FFT of points.

use std::{any::TypeId, fmt, io, ops::Deref};

use aureole_kernels::{Arithmetic, Vesta, lagrange_basis};
use halo2_proofs::{
    arithmetic::{CurveAffine, CurveExt as _},
    poly::commitment as stock,
};
use pasta_curves::{Eq, EqAffine, group::GroupEncoding as _};
use rayon::prelude::*;

use crate::convert;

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
        let is_ours = TypeId::of::<C>() == TypeId::of::<EqAffine>() && (1..32).contains(&k);
        // Stock's fields are private, so the points enter as a file.
        let ours = is_ours.then(|| Self::read(&mut &file(k)?[..]).ok());
        ours.flatten()
            .unwrap_or_else(|| Self(stock::Params::new(k)))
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
}

/// Vesta's parameters as stock writes them. `None` would be a relation between hashes.
pub(crate) fn file(k: u32) -> Option<Vec<u8>> {
    let hash = |message: &[u8]| {
        convert::point(&EqAffine::from(Eq::hash_to_curve("Halo2-Parameters")(
            message,
        )))
    };
    let indices = (0..1 << k).into_par_iter().map(u32::to_le_bytes);
    let for_coefficients: Vec<_> = indices
        .map(|[a, b, c, d]| hash(&[0, a, b, c, d]))
        .collect::<Option<_>>()?;
    let for_values = lagrange_basis::<Vesta>(Arithmetic::fastest(), &for_coefficients)?;
    let mut file = Vec::from(k.to_le_bytes());
    for point in for_coefficients
        .into_iter()
        .chain(for_values)
        .chain([hash(&[1])?, hash(&[2])?])
    {
        file.extend(convert::stock_point::<EqAffine>(point).ok()?.to_bytes());
    }
    Some(file)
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
