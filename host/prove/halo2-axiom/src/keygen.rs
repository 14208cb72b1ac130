//! Stock's key generation with our multiexponentiation: stock takes any parameters, and asks them to commit.

use std::{borrow::Cow, io, sync::Arc};

use aureole_kernels::{Affine, Arithmetic, Bases, Bn254, Field as _};
use halo2_axiom::{
    arithmetic::CurveAffine,
    halo2curves::{
        bn256::{Bn256, Fr, G1, G1Affine},
        ff::FromUniformBytes,
    },
    plonk::{self as stock, Circuit, Error, ProvingKey, VerifyingKey},
    poly::{
        LagrangeCoeff, Polynomial,
        commitment::{Blind, Params},
        kzg::commitment::ParamsKZG,
    },
};

use crate::{convert::cast, key};

/// Makes stock's verifying key, without combining selectors.
///
/// # Errors
/// Those of stock's `keygen_vk`.
pub fn keygen_vk<'params, C, P, ConcreteCircuit>(
    params: &P,
    circuit: &ConcreteCircuit,
) -> Result<VerifyingKey<C>, Error>
where
    C: CurveAffine<ScalarExt: FromUniformBytes<64>>,
    P: Params<'params, C> + Sync,
    ConcreteCircuit: Circuit<C::Scalar>,
{
    keygen_vk_custom(params, circuit, false)
}

/// Makes stock's verifying key.
///
/// # Errors
/// Those of stock's `keygen_vk_custom`.
pub fn keygen_vk_custom<'params, C, P, ConcreteCircuit>(
    params: &P,
    circuit: &ConcreteCircuit,
    compress_selectors: bool,
) -> Result<VerifyingKey<C>, Error>
where
    C: CurveAffine<ScalarExt: FromUniformBytes<64>>,
    P: Params<'params, C> + Sync,
    ConcreteCircuit: Circuit<C::Scalar>,
{
    stock::keygen_vk_custom(&Committing::new(params)?, circuit, compress_selectors)
}

/// Makes stock's proving key together with its verifying key.
///
/// # Errors
/// Those of stock's `keygen_pk2`.
pub fn keygen_pk2<'params, C, P, ConcreteCircuit>(
    params: &P,
    circuit: &ConcreteCircuit,
    compress_selectors: bool,
) -> Result<ProvingKey<C>, Error>
where
    C: CurveAffine<ScalarExt: FromUniformBytes<64>>,
    P: Params<'params, C> + Sync,
    ConcreteCircuit: Circuit<C::Scalar>,
{
    stock::keygen_pk2(&Committing::new(params)?, circuit, compress_selectors)
}

/// The caller's parameters, and their generators for values if they are KZG's over BN254.
#[derive(Clone)]
struct Committing<'a, P: Clone>(Cow<'a, P>, Option<Arc<Bases<Bn254>>>);

impl<'a, P: Clone> Committing<'a, P> {
    fn new<'params, C: CurveAffine>(params: &'a P) -> Result<Self, Error>
    where
        P: Params<'params, C>,
    {
        let mut bases = None;
        if typeid::of::<P>() == typeid::of::<ParamsKZG<Bn256>>() {
            let rows = params.n() as usize;
            let points = key::points(key::written(params)?, rows).ok();
            bases =
                points.map(|points| Arc::new(Bases::new(Arithmetic::fastest(), &points[rows..])));
        }
        Ok(Self(Cow::Borrowed(params), bases))
    }
}

fn commit(bases: &Bases<Bn254>, values: &Polynomial<Fr, LagrangeCoeff>) -> G1 {
    let sum = bases.multiexp(values.iter().map(|value| value.integer()).enumerate());
    // On both sides, (0, 0) is the point at infinity.
    let Affine { x, y } = sum.affine().unwrap_or_default();
    G1Affine { x, y }.into()
}

impl<'params, C: CurveAffine, P: Params<'params, C>> Params<'params, C> for Committing<'_, P> {
    type MSM = P::MSM;

    /// KZG ignores the blind.
    fn commit_lagrange(
        &self,
        values: &Polynomial<C::ScalarExt, LagrangeCoeff>,
        blind: Blind<C::ScalarExt>,
    ) -> C::CurveExt {
        match &self.1 {
            Some(bases) => *cast(&commit(bases, cast(values))),
            None => self.0.commit_lagrange(values, blind),
        }
    }

    fn k(&self) -> u32 {
        self.0.k()
    }

    fn n(&self) -> u64 {
        self.0.n()
    }

    fn downsize(&mut self, k: u32) {
        self.0.to_mut().downsize(k);
        self.1 = None;
    }

    fn empty_msm(&'params self) -> P::MSM {
        self.0.empty_msm()
    }

    fn write<W: io::Write>(&self, writer: &mut W) -> io::Result<()> {
        self.0.write(writer)
    }

    fn read<R: io::Read>(reader: &mut R) -> io::Result<Self> {
        Ok(Self(Cow::Owned(P::read(reader)?), None))
    }
}
