//! Stock's keys and parameters, byte for byte, with our transforms and commitments. `None` leaves the work to stock.

use std::{any::Any, mem, ops::Range};

use aureole_kernels::Affine;
use aureole_openings::Shplonk;
use halo2_axiom::{
    arithmetic::CurveAffine,
    halo2curves::{
        bn256::{Bn256, Fq, Fr, G1Affine},
        ff::PrimeField as _,
    },
    plonk::{Circuit, Error, ProvingKey, VerifyingKey, permutation},
    poly::{EvaluationDomain, commitment::Params, kzg::commitment::ParamsKZG},
};

use super::{
    assembly::{Assembly, Layout},
    convert::{cast_owned, is_same_type},
    key,
};

/// The prover's limit.
const K_MAX: u32 = 25;

/// As stock's `keygen_vk_custom`.
pub(crate) fn verifying_key<'params, C: CurveAffine, P: Params<'params, C>>(
    params: &P,
    circuit: &impl Circuit<C::Scalar>,
    compress_selectors: bool,
) -> Option<Result<VerifyingKey<C>, Error>> {
    let (k, generators) = (params.k(), key_generators(params)?);
    Some(Assembly::synthesize(k, circuit).map(|layout| {
        let layout = &mut cast_owned(layout);
        cast_owned(commit(k, &generators, layout, compress_selectors))
    }))
}

/// As stock's `keygen_pk_impl`. It takes the verifying key only if it succeeds.
pub(crate) fn proving_key<'params, C: CurveAffine, P: Params<'params, C>>(
    params: &P,
    vk: &mut Option<VerifyingKey<C>>,
    circuit: &impl Circuit<C::Scalar>,
    compress_selectors: bool,
) -> Option<Result<ProvingKey<C>, Error>> {
    let k = params.k();
    let generators = match vk {
        Some(vk) => (is_ours(params) && vk.get_domain().k() == k).then(Vec::new)?,
        None => key_generators(params)?,
    };
    Some(Assembly::synthesize(k, circuit).map(|layout| {
        let mut layout = cast_owned(layout);
        let vk = match vk.take() {
            Some(vk) => {
                convert_selectors(&mut layout, compress_selectors);
                cast_owned(vk)
            }
            None => commit(k, &generators, &mut layout, compress_selectors),
        };
        cast_owned(interpolate(vk, layout))
    }))
}

/// The points of stock's `ParamsKZG::setup` for a secret: those for coefficients, and those for values.
pub(crate) fn generators<G: Any>(k: u32, base: &G, secret: &impl Any) -> Option<[Vec<G>; 2]> {
    let G1Affine { x, y } = *<dyn Any>::downcast_ref(base).filter(|_| k <= Fr::S)?;
    let lists = Shplonk::generators(k, Affine { x, y }, *<dyn Any>::downcast_ref(secret)?)?;
    let points = |list: Vec<_>| Vec::from_iter(list.into_iter().map(point));
    Some(cast_owned(lists.map(points)))
}

/// The points that stock's `Params::downsize` computes from those for coefficients.
#[allow(dead_code, reason = "only the hooks reach into that method")]
pub(crate) fn generators_for_values<G: Any>(for_coefficients: &[G]) -> Option<Vec<G>> {
    let given = for_coefficients.iter().map(|given| {
        let G1Affine { x, y } = *<dyn Any>::downcast_ref(given)?;
        // The kernels do not take the point at infinity.
        (y != Fq::zero()).then_some(Affine { x, y })
    });
    let points = Shplonk::generators_for_values(&given.collect::<Option<Vec<_>>>()?)?;
    Some(cast_owned(Vec::from_iter(points.into_iter().map(point))))
}

fn is_ours<'params, C: CurveAffine, P: Params<'params, C>>(params: &P) -> bool {
    is_same_type::<P, ParamsKZG<Bn256>>() && params.k() <= K_MAX
}

fn key_generators<'params, C: CurveAffine>(
    params: &impl Params<'params, C>,
) -> Option<Vec<Affine<Fq>>> {
    let points = is_ours(params).then(|| key::points(params))?.ok()?;
    (points.len() == 2 << params.k()).then_some(points)
}

fn point(Affine { x, y }: Affine<Fq>) -> G1Affine {
    G1Affine { x, y }
}

/// Turns the selectors into fixed columns, by stock's code. A key keeps them only if they were combined.
fn convert_selectors(layout: &mut Layout<Fr>, compress: bool) {
    let system = mem::take(&mut layout.system);
    let (system, columns) = match compress {
        true => system.compress_selectors(layout.selectors.clone()),
        false => system.directly_convert_selectors_to_fixed(mem::take(&mut layout.selectors)),
    };
    layout.system = system;
    layout.fixed.extend(columns);
}

/// Converts the layout's selectors too.
fn commit(
    k: u32,
    generators: &[Affine<Fq>],
    layout: &mut Layout<Fr>,
    compress_selectors: bool,
) -> VerifyingKey<G1Affine> {
    // As in stock, the degree is that of the gates with their selectors.
    let domain = EvaluationDomain::new(layout.system.degree() as u32, k);
    convert_selectors(layout, compress_selectors);
    let commitments = Shplonk::key_commitments(k, generators, &layout.fixed, &layout.successors);
    // Stock has (0, 0) for the point at infinity.
    let points = |list: Vec<Option<_>>| list.into_iter().map(Option::unwrap_or_default).map(point);
    VerifyingKey::from_parts(
        domain,
        points(commitments.fixed).collect(),
        permutation::VerifyingKey::from_commitments(points(commitments.permutation).collect()),
        mem::take(&mut layout.system),
        mem::take(&mut layout.selectors),
        compress_selectors,
    )
}

fn interpolate(vk: VerifyingKey<G1Affine>, layout: Layout<Fr>) -> ProvingKey<G1Affine> {
    let (domain, k) = (vk.get_domain(), vk.get_domain().k());
    let permutation = Shplonk::permutation_columns(k, &layout.successors);
    drop(layout.successors);
    let usable = (1 << k) - vk.cs().blinding_factors() - 1;
    let indicator = |ones: Range<usize>| {
        let mut values = vec![Fr::zero(); 1 << k];
        values[ones].fill(Fr::one());
        domain.coeff_from_vec(Shplonk::coefficients(k, &[values]).remove(0))
    };
    let [first, last, active] = [0..1, usable..usable + 1, 0..usable].map(indicator);
    let both_forms = |columns: Vec<Vec<Fr>>| {
        let coefficients = Shplonk::coefficients(k, &columns).into_iter();
        (
            Vec::from_iter(columns.into_iter().map(|it| domain.lagrange_from_vec(it))),
            Vec::from_iter(coefficients.map(|it| domain.coeff_from_vec(it))),
        )
    };
    let (fixed, permutation) = (both_forms(layout.fixed), both_forms(permutation));
    let permutation = permutation::ProvingKey::from_parts(permutation.0, permutation.1);
    ProvingKey::from_parts(vk, first, last, active, fixed.0, fixed.1, permutation)
}
