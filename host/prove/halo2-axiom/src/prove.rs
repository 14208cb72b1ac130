//! The two calls that prove. `None` leaves the proof to stock, and then nothing was drawn or written.

use std::{
    any::Any,
    marker::PhantomData,
    mem,
    sync::{
        Arc, PoisonError, RwLock,
        atomic::{AtomicBool, Ordering::Relaxed},
    },
};

use aureole_ir::{CheckedCircuit, Phases};
use aureole_kernels::{Arithmetic, Bn254, Column, Field as _, Wiped, device::Card};
use aureole_openings::{Shplonk, library::Prover};
use aureole_plonk::CommitPhase;
use halo2_axiom::{
    halo2curves::bn256::{Fr, G1Affine},
    plonk::{Circuit, Error, ProvingKey},
    poly::commitment::CommitmentScheme,
    transcript::{EncodedChallenge, TranscriptWrite},
};
use rand_core::RngCore;

use super::{
    assembly::configure,
    convert::{Randomness, Transcript, cast, invalid, stock_error},
    key,
    witness::{EndPhase, Witness},
};

/// The GPU that the program has chosen.
pub(crate) static CARD: RwLock<Option<Arc<dyn Card>>> = RwLock::new(None);

/// As stock's `create_proof`.
pub(crate) fn proof<Scheme, P, E, C>(
    params: &Scheme::ParamsProver,
    pk: &ProvingKey<Scheme::Curve>,
    circuits: &[C],
    instances: &[&[&[Scheme::Scalar]]],
    rng: &mut impl RngCore,
    transcript: &mut impl TranscriptWrite<Scheme::Curve, E>,
) -> Option<Result<(), Error>>
where
    Scheme: CommitmentScheme,
    E: EncodedChallenge<Scheme::Curve>,
    C: Circuit<Scheme::Scalar>,
{
    let checked = logged(key::circuit::<Scheme, P>(pk))?;
    Some(prove_circuits::<Scheme, E, C>(
        &checked, params, pk, circuits, instances, rng, transcript,
    ))
}

fn prove_circuits<Scheme, E, C>(
    checked: &CheckedCircuit,
    params: &Scheme::ParamsProver,
    pk: &ProvingKey<Scheme::Curve>,
    circuits: &[C],
    instances: &[&[&[Scheme::Scalar]]],
    rng: &mut impl RngCore,
    transcript: &mut impl TranscriptWrite<Scheme::Curve, E>,
) -> Result<(), Error>
where
    Scheme: CommitmentScheme,
    E: EncodedChallenge<Scheme::Curve>,
    C: Circuit<Scheme::Scalar>,
{
    if circuits.is_empty() || circuits.len() != instances.len() {
        return Err(Error::InvalidInstances);
    }
    let is_one_phase = checked.circuit().phases() == Phases::ONE;
    if circuits.len() > 1 && !is_one_phase {
        return Err(invalid(
            "circuits with challenges or two phases cannot share a proof; prove each alone",
        ));
    }
    let public = public(checked, instances)?;
    // Only the key's constraint system is proved: another call of `configure` may order the gates in another way.
    let (_, config) = configure(&circuits[0]);
    let constants = cast::<ProvingKey<G1Affine>>(pk).get_vk().cs().constants();

    let run = |index: usize, end_phase: EndPhase<'_>| {
        Witness::new(checked, instances[index], end_phase).synthesize(
            &circuits[index],
            &config,
            constants,
        )
    };
    // Without challenges the circuits run first. Their cells are then freed before the parameters are copied.
    let mut advice = Vec::new();
    if is_one_phase {
        let mut keep = |columns| {
            advice.push(columns);
            Ok(Vec::new())
        };
        (0..circuits.len()).try_for_each(|index| run(index, &mut keep))?;
    }
    let mut synthesis = |commit: CommitPhase<'_, Fr>| match is_one_phase {
        true => commit(mem::take(&mut advice))
            .map(drop)
            .map_err(stock_error),
        false => run(0, &mut |columns| commit(vec![columns])),
    };
    prove::<Scheme, E>(
        checked,
        params,
        pk,
        &public,
        &mut synthesis,
        rng,
        transcript,
    )
}

/// As stock's `create_proof_from_advice`. It takes the advice only if it proves.
pub(crate) fn proof_from_advice<Scheme: CommitmentScheme, P, E: EncodedChallenge<Scheme::Curve>>(
    params: &Scheme::ParamsProver,
    pk: &ProvingKey<Scheme::Curve>,
    instances: &[&[Scheme::Scalar]],
    advice: &mut Vec<Vec<Scheme::Scalar>>,
    rng: &mut impl RngCore,
    transcript: &mut impl TranscriptWrite<Scheme::Curve, E>,
) -> Option<Result<(), Error>> {
    let checked = logged(key::circuit::<Scheme, P>(pk))?;
    // From here on the columns are overwritten, also after an error.
    let mut advice = Vec::from_iter(advice.drain(..).map(Wiped));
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
        let columns = advice.drain(..).map(|values| {
            let value = |row: usize| cast::<Fr>(&values[row]).integer();
            Shplonk::column(Arithmetic::fastest(), rows, &value, &mut std::iter::empty())
        });
        let columns = columns.collect::<Result<_, _>>().map_err(stock_error)?;
        commit(vec![columns]).map(drop).map_err(stock_error)
    };
    Some(public(&checked, &[instances]).and_then(|public| {
        prove::<Scheme, E>(
            &checked,
            params,
            pk,
            &public,
            &mut synthesis,
            rng,
            transcript,
        )
    }))
}

fn logged(circuit: Result<CheckedCircuit, String>) -> Option<CheckedCircuit> {
    let prover = circuit
        .as_ref()
        .err()
        .cloned()
        .map_or(Prover::Aureole, Prover::Stock);
    // The first proof of each prover is logged at info, because some servers log their requests at debug.
    static IS_LOGGED: [AtomicBool; 2] = [AtomicBool::new(false), AtomicBool::new(false)];
    match IS_LOGGED[usize::from(circuit.is_ok())].swap(true, Relaxed) {
        false => tracing::info!(target: "aureole", %prover, "create_proof"),
        true => tracing::debug!(target: "aureole", %prover, "create_proof"),
    }
    circuit.ok()
}

/// The instance columns of each circuit, after stock's checks.
fn public<F: Any>(
    circuit: &CheckedCircuit,
    instances: &[&[&[F]]],
) -> Result<Vec<Vec<Vec<Fr>>>, Error> {
    let (shape, mut public) = (circuit.shape(), Vec::new());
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
    Ok(public)
}

fn prove<Scheme: CommitmentScheme, E: EncodedChallenge<Scheme::Curve>>(
    circuit: &CheckedCircuit,
    params: &Scheme::ParamsProver,
    pk: &ProvingKey<Scheme::Curve>,
    public: &[Vec<Vec<Fr>>],
    synthesis: &mut dyn FnMut(CommitPhase<'_, Fr>) -> Result<(), Error>,
    rng: impl RngCore,
    transcript: &mut impl TranscriptWrite<Scheme::Curve, E>,
) -> Result<(), Error> {
    let pk = cast::<ProvingKey<G1Affine>>(pk);
    let polynomials = key::polynomials(pk);
    let (hash, card) = (
        pk.get_vk().transcript_repr(),
        CARD.read().unwrap_or_else(PoisonError::into_inner).clone(),
    );
    let offer = card
        .as_deref()
        .and_then(|card| Some((card, card.offer(circuit.shape().k)?.0)));

    // The prover's errors cannot carry the circuit's, so that one waits here.
    let mut failure = None;
    // The advice, for a second attempt. Only a circuit with a second phase runs again.
    let mut kept: Option<Vec<Vec<Column<Fr>>>> = None;
    let mut attempt = |arithmetic,
                       transcript: &mut dyn aureole_plonk::Transcript<Bn254>,
                       randomness: &mut dyn aureole_plonk::Randomness| {
        let mut fail = |error| {
            failure = Some(error);
            aureole_plonk::Error::NoSecondPhase
        };
        let key = key::borrow(circuit, params, &polynomials, arithmetic).map_err(&mut fail)?;
        transcript.common_scalar(hash)?;
        let mut synthesis = |commit: CommitPhase<'_, Fr>| match kept.take() {
            Some(advice) if !circuit.circuit().phases().has_second() => commit(advice).map(drop),
            _ if arithmetic.is_on_device::<Fr>() => {
                synthesis(&mut |advice| commit(copied(kept.insert(advice), arithmetic)))
                    .map_err(&mut fail)
            }
            _ => synthesis(commit).map_err(&mut fail),
        };
        Shplonk::prove_borrowed(&key, public, &mut synthesis, transcript, randomness)
    };
    let (transcript, randomness) = (
        &mut Transcript(transcript, PhantomData),
        &mut Randomness(rng),
    );
    let proved = match offer {
        Some(offer) => {
            aureole_plonk::on_card_or_processor(offer, transcript, randomness, &mut attempt)
        }
        None => attempt(Arithmetic::fastest(), transcript, randomness),
    };
    for problem in card.iter().flat_map(|card| card.take_problems()) {
        tracing::warn!(target: "aureole", %problem, "create_proof has trouble with a GPU");
    }
    proved.map_err(|error| failure.unwrap_or_else(|| stock_error(error)))
}

fn copied(advice: &[Vec<Column<Fr>>], arithmetic: Arithmetic) -> Vec<Vec<Column<Fr>>> {
    let copy =
        |column: &Column<Fr>| Column::from_elements(arithmetic, column.rows(), &column.elements());
    advice
        .iter()
        .map(|columns| aureole_kernels::jobs::map(columns, copy))
        .collect()
}
