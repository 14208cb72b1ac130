//! Upstream's keys, byte for byte, with our transforms and commitments.
//!
//! Half of upstream's proving key or more is its polynomials' values on the extended domain. Our prover does
//! not read them and no file has them, so they are made only when a proof falls back.

use std::{any::TypeId, io, marker::PhantomData, ops::RangeInclusive, sync::OnceLock};

use aureole_kernels::{Affine, jobs};
use aureole_openings::Midnight;
use ff::{FromUniformBytes, PrimeField, WithSmallOrderMulGroup};
use midnight_curves::{Fp, Fq, serde::SerdeObject};
use rayon::prelude::*;

use super::convert::{cast_owned, commitment, point};
use crate::{
    plonk::{
        ConstraintSystem, Error, Evaluator, ProvingKey, VerifyingKey,
        keygen::compute_lagrange_polys,
        permutation::{self, Assembly},
    },
    poly::{
        Coeff, EvaluationDomain, LagrangeCoeff, Polynomial, commitment::PolynomialCommitmentScheme,
    },
    utils::{SerdeFormat, helpers::read_polynomial_vec},
};

/// From the kernels' shortest column to the prover's limit.
const K: RangeInclusive<u32> = 3..=25;

/// Whether our arithmetic makes the keys of this domain.
pub(crate) fn is_ours<F: WithSmallOrderMulGroup<3>>(domain: &EvaluationDomain<F>) -> bool {
    TypeId::of::<F>() == TypeId::of::<Fq>() && K.contains(&domain.k())
}

/// The rest of `keygen_vk_with_k`, after the synthesis.
pub(crate) fn verifying_key<F, CS>(
    generators: &[Affine<Fp>],
    domain: EvaluationDomain<F>,
    cs: ConstraintSystem<F>,
    fixed: Vec<Polynomial<F, LagrangeCoeff>>,
    copies: Assembly,
) -> Result<VerifyingKey<F, CS>, Error>
where
    F: WithSmallOrderMulGroup<3> + FromUniformBytes<64>,
    CS: PolynomialCommitmentScheme<F>,
{
    let k = domain.k();
    let points = Midnight::key_commitments(k, generators, &columns(fixed), &successors(k, copies));
    let [fixed, sigmas] =
        [points.fixed, points.permutation].map(|it| it.into_iter().map(Option::unwrap_or_default));
    let fixed = fixed.map(commitment).collect::<io::Result<_>>()?;
    // The permutation's key has no other constructor.
    let bytes = Vec::from_iter(sigmas.flat_map(|at| point(at).to_raw_bytes()));
    let format = SerdeFormat::RawBytesUnchecked;
    let sigmas = permutation::VerifyingKey::read(&mut &bytes[..], &cs.permutation, format)?;
    Ok(VerifyingKey::from_parts(domain, fixed, sigmas, cs))
}

/// The rest of `keygen_pk`, after the synthesis.
pub(crate) fn proving_key<F: WithSmallOrderMulGroup<3>, CS: PolynomialCommitmentScheme<F>>(
    vk: VerifyingKey<F, CS>,
    fixed: Vec<Polynomial<F, LagrangeCoeff>>,
    copies: Assembly,
) -> ProvingKey<F, CS> {
    let k = vk.domain.k();
    let sigmas = Midnight::permutation_columns(k, &successors(k, copies));
    without_cosets(vk, columns(fixed), sigmas)
}

/// The rest of `ProvingKey::read`, after the verifying key. It returns an error where upstream panics.
pub(crate) fn read_key<F, CS>(
    vk: VerifyingKey<F, CS>,
    reader: &mut impl io::Read,
    format: SerdeFormat,
) -> io::Result<ProvingKey<F, CS>>
where
    F: WithSmallOrderMulGroup<3>,
    CS: PolynomialCommitmentScheme<F>,
{
    let mut read = || read_polynomial_vec(reader, format).map(columns::<Fq>);
    let (fixed, sigmas) = (read()?, read()?);
    let mut lengths = fixed.iter().chain(&sigmas).map(Vec::len);
    if sigmas.len() < vk.cs.permutation.columns.len() || lengths.any(|it| it as u64 != vk.domain.n)
    {
        return Err(other_columns());
    }
    Ok(without_cosets(vk, fixed, sigmas))
}

pub(super) fn other_columns() -> io::Error {
    let text = "the proving key's columns are not those of its circuit; make the key again";
    io::Error::new(io::ErrorKind::InvalidData, text)
}

/// A key with all that upstream's evaluation of the constraints reads. It lives as long as `pk`.
pub(crate) fn with_cosets<F: WithSmallOrderMulGroup<3>, CS: PolynomialCommitmentScheme<F>>(
    pk: &ProvingKey<F, CS>,
) -> &ProvingKey<F, CS> {
    if !pk.l0.is_empty() {
        return pk;
    }
    if let Some(key) = pk.late_cosets.get() {
        return key;
    }
    // No lock is held meanwhile: this thread can take up another proof of the key from its pool, and would then wait
    // for itself.
    let domain = &pk.vk.domain;
    let extend = |it: &Polynomial<F, Coeff>| domain.coeff_to_extended(it.clone());
    let mut key = without_cosets(pk.vk.clone(), Vec::new(), Vec::new());
    [key.l0, key.l_last, key.l_active_row] = compute_lagrange_polys(&pk.vk, &pk.vk.cs);
    key.fixed_cosets = jobs::map(&pk.fixed_polys, extend);
    key.permutation.cosets = jobs::map(&pk.permutation.polys, extend);
    pk.late_cosets.get_or_init(|| Box::new(key))
}

/// `bytes_length` counts the permutation's cosets, each with four bytes for its length, although none is written.
pub(crate) fn bytes_of_missing_cosets<F, CS>(pk: &ProvingKey<F, CS>) -> usize
where
    F: WithSmallOrderMulGroup<3>,
    CS: PolynomialCommitmentScheme<F>,
{
    let missing = pk.permutation.polys.len() - pk.permutation.cosets.len();
    missing * (4 + size_of::<Fq>() * pk.vk.domain.extended_len())
}

fn without_cosets<F: WithSmallOrderMulGroup<3>, CS: PolynomialCommitmentScheme<F>>(
    vk: VerifyingKey<F, CS>,
    fixed: Vec<Vec<Fq>>,
    sigmas: Vec<Vec<Fq>>,
) -> ProvingKey<F, CS> {
    let k = vk.domain.k();
    ProvingKey {
        l0: Polynomial::init(0),
        l_last: Polynomial::init(0),
        l_active_row: Polynomial::init(0),
        fixed_polys: polynomials(Midnight::coefficients(k, &fixed)),
        fixed_values: polynomials(fixed),
        fixed_cosets: Vec::new(),
        permutation: permutation::ProvingKey {
            polys: polynomials(Midnight::coefficients(k, &sigmas)),
            permutations: polynomials(sigmas),
            cosets: Vec::new(),
        },
        ev: Evaluator::new(&vk.cs),
        vk,
        late_cosets: OnceLock::new(),
    }
}

/// The next cell of each cell's cycle, as `column * 2^k + row`.
fn successors(k: u32, copies: Assembly) -> Vec<usize> {
    let mut cells = Vec::with_capacity(copies.columns().len() << k);
    for next in copies.mapping() {
        cells.par_extend(next.map(|(column, row)| column << k | row));
    }
    cells
}

fn columns<F: PrimeField>(polynomials: Vec<Polynomial<F, LagrangeCoeff>>) -> Vec<Vec<Fq>> {
    Vec::from_iter(polynomials.into_iter().map(|it| cast_owned(it.values)))
}

fn polynomials<F: PrimeField, B>(columns: Vec<Vec<Fq>>) -> Vec<Polynomial<F, B>> {
    Vec::from_iter(columns.into_iter().map(|values| Polynomial {
        values: cast_owned(values),
        _marker: PhantomData,
    }))
}
