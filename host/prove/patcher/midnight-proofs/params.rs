//! The points of upstream's parameters. `None` leaves the work to upstream.

use std::any::Any;

use aureole_kernels::{Affine, jobs};
use aureole_openings::Midnight;
use ff::{PrimeField, WithSmallOrderMulGroup};
use group::{Curve as _, Group as _};
use midnight_curves::{Bls12, Fp, G1Affine, G1Projective};

use super::{
    convert::{cast_owned, point},
    is_ours,
};
use crate::poly::{
    EvaluationDomain, commitment::PolynomialCommitmentScheme, kzg::params::ParamsKZG,
};

/// The points that share an inversion. For 768 or more, blst would use threads of its own.
const JOB_POINTS: usize = 512;

/// The parameters, if the scheme is upstream's KZG over BLS12-381.
pub(super) fn kzg<F: PrimeField, CS: PolynomialCommitmentScheme<F>>(
    params: &CS::Parameters,
) -> Option<&ParamsKZG<Bls12>> {
    CS::aureole_params(params)?.downcast_ref()
}

/// The 2^k generators for coefficients and then those for values, or the reason to leave them to upstream.
pub(super) fn points(params: &ParamsKZG<Bls12>, k: u32) -> Result<Vec<Affine<Fp>>, &'static str> {
    let lists = [&params.g[..], &params.g_lagrange[..]];
    if lists.iter().any(|list| list.len() != 1 << k) {
        return Err("the parameters have another k than the key");
    }
    affine(&lists).ok_or("the parameters contain the point at infinity")
}

/// The points for the commitments of a verifying key.
pub(crate) fn key_generators<F: WithSmallOrderMulGroup<3>, CS: PolynomialCommitmentScheme<F>>(
    params: &CS::Parameters,
    domain: &EvaluationDomain<F>,
) -> Option<Vec<Affine<Fp>>> {
    let params = kzg::<F, CS>(params).filter(|_| is_ours(domain))?;
    points(params, domain.k()).ok()
}

/// The points of `ParamsKZG::unsafe_setup` for a secret: those for coefficients, and those for values.
pub(crate) fn generators<G: Any + Copy + Sync>(
    k: u32,
    base: &G,
    secret: &impl Any,
) -> Option<[Vec<G>; 2]> {
    let base = affine::<G>(&[&[*base]])?[0];
    let lists = Midnight::generators(k, base, *<dyn Any>::downcast_ref(secret)?)?;
    Some(cast_owned(lists.map(projective)))
}

/// As `g_to_lagrange`, which `downsize` and `from_parts` call.
pub(crate) fn generators_for_values<G: Any + Sync>(
    for_coefficients: &[G],
    k: u32,
) -> Option<Vec<G>> {
    let given = affine(&[for_coefficients]).filter(|it| it.len() == 1 << k)?;
    let points = Midnight::generators_for_values(&given)?;
    Some(cast_owned(projective(points)))
}

/// The points of all lists. Returns `None` for another curve, and for the point at infinity.
fn affine<G: Any + Sync>(lists: &[&[G]]) -> Option<Vec<Affine<Fp>>> {
    let mut all = vec![Affine::default(); lists.iter().map(|list| list.len()).sum()];
    let mut rest = &mut all[..];
    let parts = lists.iter().flat_map(|list| list.chunks(JOB_POINTS));
    let parts = parts.filter_map(|given| Some((given, rest.split_off_mut(..given.len())?)));
    jobs::map::<_, _, Option<()>>(parts, |(given, out)| {
        let given = given.iter().map(|point| {
            let point: G1Projective = *<dyn Any>::downcast_ref(point)?;
            (!bool::from(point.is_identity())).then_some(point)
        });
        let mut points = vec![G1Affine::default(); out.len()];
        G1Projective::batch_normalize(&given.collect::<Option<Vec<_>>>()?, &mut points);
        for (out, point) in out.iter_mut().zip(points) {
            (out.x, out.y) = (point.x(), point.y());
        }
        Some(())
    })?;
    Some(all)
}

fn projective(points: Vec<Affine<Fp>>) -> Vec<G1Projective> {
    points.into_iter().map(|at| point(at).into()).collect()
}
