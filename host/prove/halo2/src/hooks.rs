//! What the lines that `aureole-patch` adds to `halo2_proofs` call.
//!
//! This file is compiled as a module of the user's own copy of that crate, so it sees the crate's private fields.
//! Each function leaves the work to upstream's code, by `None` or an error with the reason, if it does not take it.

mod convert;
mod inputs;
mod own;
mod points;
mod record;
pub(crate) mod verifier;

use std::{
    any::type_name,
    cell::Cell,
    fmt,
    sync::{Arc, OnceLock},
};

use aureole_ir::{self as ir, CheckedCircuit};
use aureole_kernels::Vesta;
use aureole_openings::{Ipa, library::Prover};
use aureole_plonk::{Budget, Generators};

use self::{own::OwnKey, record::Recorded};
use crate::{
    arithmetic::CurveAffine,
    circuit::{RegionStart, floor_planner::V1},
    plonk::{Circuit, ConstraintSystem, Error, VerifyingKey},
    poly::commitment::Params,
    transcript::{EncodedChallenge, TranscriptWrite},
};

/// Our part of one of upstream's keys, or the reason why upstream's prover gets the circuit.
pub(crate) struct Part<T>(Result<Arc<T>, String>);

/// A verifying key's gates, and what its verifications share.
#[derive(Clone, Default)]
pub(crate) struct Gates<C: CurveAffine> {
    /// For the prover, with their selectors. `configure` may make them in another order at its next call.
    recorded: Part<ir::ConstraintSystem>,
    /// For `--verifier`. The first verification makes them from upstream's own gates.
    steps: Arc<OnceLock<verifier::Steps<C::Scalar>>>,
    inputs: Arc<inputs::Table<C>>,
}

/// What upstream's `keygen_vk` computes from a circuit's layout.
pub(crate) struct Layout<C> {
    pub(crate) selectors: Vec<Vec<bool>>,
    pub(crate) fixed_commitments: Vec<C>,
    pub(crate) permutation_commitments: Vec<C>,
}

pub(crate) struct Key<C> {
    own: OwnKey,
    /// Where the floor planner `V1` puts the regions, if the circuit uses it.
    regions: Option<Vec<RegionStart>>,
    params: [C; 4],
}

thread_local! {
    /// Carries a floor plan into `V1::synthesize`, whose signature has no room for it.
    static KNOWN_REGIONS: Cell<Option<Vec<RegionStart>>> = const { Cell::new(None) };
    /// Carries a floor plan out of it.
    static PLANNED_REGIONS: Cell<Option<Vec<RegionStart>>> = const { Cell::new(None) };
}

/// `Params::new`.
pub(crate) fn params<C: CurveAffine>(k: u32) -> Option<Params<C>> {
    let mut g = points::of::<C>(k)?;
    let (u, w) = (g.pop()?, g.pop()?);
    let g_lagrange = g.split_off(1 << k);
    g.shrink_to_fit();
    Some(Params {
        k,
        n: 1 << k,
        g,
        g_lagrange,
        w,
        u,
    })
}

pub(crate) fn gates<C: CurveAffine>(system: &ConstraintSystem<C::Scalar>) -> Gates<C> {
    let recorded = Part(match convert::is_vesta::<C>() {
        true => record::system(system).map(Arc::new),
        false => Err("the curve is not Vesta".into()),
    });
    Gates {
        recorded,
        ..Gates::default()
    }
}

/// The slow part of `keygen_vk`.
pub(crate) fn layout<C: CurveAffine, W: Circuit<C::Scalar>>(
    params: &Params<C>,
    gates: &Gates<C>,
    circuit: &W,
    config: W::Config,
) -> Option<Layout<C>> {
    let (_, circuit) = recorded(params, gates, circuit, config).ok()?;
    let generators = generators(params).ok()?;
    let (_, commitments) = Ipa::key(&circuit, generators, Budget::unshared(0), None, None);
    let [fixed, permutation] = [commitments.fixed, commitments.permutation].map(|points| {
        let points = points.into_iter().map(Option::unwrap_or_default);
        let points = points.map(|point| convert::stock_point(point).ok());
        points.collect::<Option<Vec<C>>>()
    });
    let mut selectors = vec![vec![false; params.n as usize]; circuit.shape().selectors as usize];
    for on in &circuit.circuit().layout.selector_rows {
        selectors[on.selector as usize][on.row as usize] = true;
    }
    Some(Layout {
        selectors,
        fixed_commitments: fixed?,
        permutation_commitments: permutation?,
    })
}

/// `keygen_pk`.
pub(crate) fn key<C: CurveAffine, W: Circuit<C::Scalar>>(
    params: &Params<C>,
    gates: &Gates<C>,
    circuit: &W,
    config: W::Config,
) -> Part<Key<C>> {
    Part(
        recorded(params, gates, circuit, config).and_then(|(recorded, circuit)| {
            let regions = PLANNED_REGIONS.take().filter(|_| uses_v1::<C, W>());
            Ok(Arc::new(Key {
                own: OwnKey::new(recorded, &circuit, generators(params)?),
                regions,
                params: sample(params),
            }))
        }),
    )
}

/// `create_proof`.
pub(crate) fn prove<C, E, T, W>(
    params: &Params<C>,
    (key, vk): (&Part<Key<C>>, &VerifyingKey<C>),
    circuits: &[W],
    instances: &[&[&[C::Scalar]]],
    next_u64: &mut dyn FnMut() -> u64,
    transcript: &mut T,
) -> Option<Result<(), Error>>
where
    C: CurveAffine,
    E: EncodedChallenge<C>,
    T: TranscriptWrite<C, E>,
    W: Circuit<C::Scalar>,
{
    own::log(&key.prover());
    let key = key.0.as_ref().ok()?;
    if key.params != sample(params) {
        return Some(Err(own::other_parameters()));
    }
    let (own, regions) = (&key.own, key.regions.as_ref().filter(|_| uses_v1::<C, W>()));
    let advice = |circuit: &W, config: &W::Config, instance: &[&[C::Scalar]]| {
        let arithmetic = own.key.arithmetic();
        let advice = || (own.recorded).advice(arithmetic, circuit, config.clone(), instance);
        KNOWN_REGIONS.set(regions.cloned());
        match advice() {
            // The witness may not fit the key's plan. With a plan of its own it ends as it does in upstream's prover.
            Err(_) if regions.is_some() => advice(),
            result => result,
        }
    };
    Some(own.prove(vk, circuits, instances, &advice, next_u64, transcript))
}

/// The proving key's floor plan, if our prover is the caller of `V1::synthesize`.
pub(crate) fn known_regions() -> Option<Vec<RegionStart>> {
    KNOWN_REGIONS.take()
}

/// Keeps the floor plan that `V1::synthesize` made, for [`key`].
pub(crate) fn keep_regions(regions: Vec<RegionStart>) {
    PLANNED_REGIONS.set(Some(regions));
}

fn recorded<C: CurveAffine, W: Circuit<C::Scalar>>(
    params: &Params<C>,
    gates: &Gates<C>,
    circuit: &W,
    config: W::Config,
) -> Result<(Recorded, CheckedCircuit), String> {
    let system = ir::ConstraintSystem::clone(&*gates.recorded.0.clone()?);
    Recorded::new(system, circuit, config, params.k)
}

fn generators<C: CurveAffine>(params: &Params<C>) -> Result<Arc<Generators<Vesta>>, String> {
    own::generators([&params.g, &params.g_lagrange], &[params.w, params.u])
}

/// Points that tell parameters apart. The first generator for values depends on k and on all the others.
fn sample<C: CurveAffine>(params: &Params<C>) -> [C; 4] {
    [params.g[0], params.g_lagrange[0], params.w, params.u]
}

/// A floor planner need not be `'static`, so it has no `TypeId`.
fn uses_v1<C: CurveAffine, W: Circuit<C::Scalar>>() -> bool {
    type_name::<W::FloorPlanner>() == type_name::<V1>()
}

impl<T> Part<T> {
    fn prover(&self) -> Prover {
        let reason = self.0.as_ref().err().cloned();
        reason.map_or(Prover::Aureole, Prover::Stock)
    }

    pub(crate) fn is_ours(&self) -> bool {
        self.0.is_ok()
    }
}

impl<T> Default for Part<T> {
    fn default() -> Self {
        Self(Err("the key was not made by `keygen_vk`".into()))
    }
}

impl<T> Clone for Part<T> {
    fn clone(&self) -> Self {
        Self(self.0.clone())
    }
}

/// Names the prover, as the library's log does.
impl<T> fmt::Debug for Part<T> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}", self.prover())
    }
}

impl<C: CurveAffine> fmt::Debug for Gates<C> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.recorded.fmt(f)
    }
}
