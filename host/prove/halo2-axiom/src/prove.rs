//! The two calls that prove, with stock's signatures.

use std::{hash::Hash, marker::PhantomData, mem};

use aureole_ir::{CheckedCircuit, Phases};
use aureole_kernels::{Arithmetic, Field as _, Wiped};
use aureole_openings::Shplonk;
use aureole_plonk::CommitPhase;
use halo2_axiom::{
    halo2curves::{
        bn256::{Fr, G1Affine},
        ff::WithSmallOrderMulGroup,
    },
    plonk::{self as stock, AdviceColumns, Circuit, ConstraintSystem, Error, ProvingKey},
    poly::commitment::{self, CommitmentScheme, Params as _},
    transcript::{EncodedChallenge, TranscriptWrite},
};
use rand_core::RngCore;

use crate::{
    Prover,
    convert::{Randomness, Transcript, cast, invalid, stock_error},
    key,
    witness::Witness,
};

/// Writes one proof of all circuits, on the rayon pool that the call is made in. All blinding comes from `rng`.
///
/// Several circuits are hashed in the order that stock's verifier expects: all instances, then all advice.
///
/// # Errors
/// Those of stock's `create_proof`, and those at which it panics.
pub fn create_proof<
    'params,
    'a,
    Scheme: CommitmentScheme,
    P: commitment::Prover<'params, Scheme>,
    E: EncodedChallenge<Scheme::Curve>,
    R: RngCore + 'a,
    T: TranscriptWrite<Scheme::Curve, E>,
    ConcreteCircuit: Circuit<Scheme::Scalar>,
>(
    params: &'params Scheme::ParamsProver,
    pk: &ProvingKey<Scheme::Curve>,
    circuits: &[ConcreteCircuit],
    instances: &[&[&'a [Scheme::Scalar]]],
    rng: R,
    transcript: &'a mut T,
) -> Result<(), Error>
where
    Scheme::Scalar: Hash + WithSmallOrderMulGroup<3>,
    Scheme::ParamsProver: Sync,
{
    let Some(checked) = logged(key::circuit::<Scheme, P>(pk)) else {
        return stock::create_proof::<Scheme, P, E, R, T, _>(
            params, pk, circuits, instances, rng, transcript,
        );
    };
    if circuits.is_empty() || circuits.len() != instances.len() {
        return Err(Error::InvalidInstances);
    }
    if circuits.len() > 1 && checked.circuit().phases() != Phases::ONE {
        return Err(invalid(
            "circuits with challenges or two phases cannot share a proof; prove each alone",
        ));
    }
    let mut system = ConstraintSystem::default();
    #[cfg(feature = "circuit-params")]
    let config = ConcreteCircuit::configure_with_params(&mut system, circuits[0].params());
    #[cfg(not(feature = "circuit-params"))]
    let config = ConcreteCircuit::configure(&mut system);

    let mut synthesis = |commit: CommitPhase<'_, Fr>| {
        let mut waiting = Vec::new();
        let mut end_phase = |columns| {
            waiting.push(columns);
            match waiting.len() == circuits.len() {
                true => commit(mem::take(&mut waiting)),
                false => Ok(Vec::new()),
            }
        };
        circuits
            .iter()
            .zip(instances)
            .try_for_each(|(circuit, instance)| {
                Witness::new(&checked, instance, &mut end_phase).synthesize(
                    circuit,
                    &config,
                    system.constants(),
                )
            })
    };
    prove::<Scheme, E>(
        &checked,
        params,
        pk,
        instances,
        &mut synthesis,
        rng,
        transcript,
    )
}

/// As [`create_proof`], of one circuit of one phase whose advice is given: 2^k values for each column. The prover
/// overwrites the rows that blind the proof.
///
/// # Errors
/// Those of stock's `create_proof_from_advice`, and those at which it panics.
pub fn create_proof_from_advice<
    'params,
    'a,
    Scheme: CommitmentScheme,
    P: commitment::Prover<'params, Scheme>,
    E: EncodedChallenge<Scheme::Curve>,
    R: RngCore + 'a,
    T: TranscriptWrite<Scheme::Curve, E>,
>(
    params: &'params Scheme::ParamsProver,
    pk: &ProvingKey<Scheme::Curve>,
    instances: &'a [&'a [Scheme::Scalar]],
    mut advice: AdviceColumns<Scheme::Scalar>,
    rng: R,
    transcript: &'a mut T,
) -> Result<(), Error>
where
    Scheme::Scalar: Hash + WithSmallOrderMulGroup<3>,
    Scheme::ParamsProver: Sync,
{
    let Some(checked) = logged(key::circuit::<Scheme, P>(pk)) else {
        return stock::create_proof_from_advice::<Scheme, P, E, R, T>(
            params, pk, instances, advice, rng, transcript,
        );
    };
    let (count, rows) = (
        checked.shape().advice_columns as usize,
        checked.shape().rows as usize,
    );
    let mut synthesis = |commit: CommitPhase<'_, Fr>| {
        if checked.circuit().phases().has_second() {
            return Err(invalid("the circuit has two phases; use `create_proof`"));
        }
        if advice.len() != count || advice.iter().any(|column| column.len() != rows) {
            return Err(invalid(&format!(
                "the advice must have {count} columns of {rows} values"
            )));
        }
        let columns = advice.drain(..).map(Wiped).map(|values| {
            let value = |row: usize| cast::<Fr>(&values[row]).integer();
            Shplonk::column(Arithmetic::fastest(), rows, &value, &mut std::iter::empty())
        });
        let columns = columns.collect::<Result<_, _>>().map_err(stock_error)?;
        commit(vec![columns]).map(drop).map_err(stock_error)
    };
    prove::<Scheme, E>(
        &checked,
        params,
        pk,
        &[instances],
        &mut synthesis,
        rng,
        transcript,
    )
}

fn logged(circuit: Result<CheckedCircuit, String>) -> Option<CheckedCircuit> {
    let prover = circuit
        .as_ref()
        .err()
        .cloned()
        .map_or(Prover::Aureole, Prover::Stock);
    tracing::debug!(target: "aureole", %prover, "create_proof");
    circuit.ok()
}

fn prove<Scheme: CommitmentScheme, E: EncodedChallenge<Scheme::Curve>>(
    circuit: &CheckedCircuit,
    params: &Scheme::ParamsProver,
    pk: &ProvingKey<Scheme::Curve>,
    instances: &[&[&[Scheme::Scalar]]],
    synthesis: &mut dyn FnMut(CommitPhase<'_, Fr>) -> Result<(), Error>,
    rng: impl RngCore,
    transcript: &mut impl TranscriptWrite<Scheme::Curve, E>,
) -> Result<(), Error> {
    let (pk, shape) = (cast::<ProvingKey<G1Affine>>(pk), circuit.shape());
    let mut public = Vec::new();
    for instance in instances {
        if instance.len() != shape.instance_columns as usize {
            return Err(Error::InvalidInstances);
        }
        if instance
            .iter()
            .any(|it| it.len() > shape.rows_usable as usize)
        {
            return Err(Error::InstanceTooLarge);
        }
        let columns = instance
            .iter()
            .map(|it| it.iter().map(|value| *cast::<Fr>(value)).collect());
        public.push(columns.collect());
    }
    let mut written = Vec::new();
    params.write(&mut written)?;
    let key = key::read(circuit, written, pk)?;
    transcript.common_scalar(*cast(&pk.get_vk().transcript_repr()))?;

    // The prover's errors cannot carry the circuit's, so that one waits here.
    let mut failure = None;
    let proved = Shplonk::prove_columns(
        &key,
        &public,
        &mut |commit| {
            synthesis(commit).map_err(|error| {
                failure = Some(error);
                aureole_plonk::Error::NoSecondPhase
            })
        },
        &mut Transcript(transcript, PhantomData),
        &mut Randomness(rng),
    );
    proved.map_err(|error| failure.unwrap_or_else(|| stock_error(error)))
}
