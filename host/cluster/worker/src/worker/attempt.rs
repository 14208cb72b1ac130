//! Runs one attempt. Dropping the future kills the child processes that work for it.

use std::time::Duration;

use aureole_ledger::codes;
use aureole_protocol::internal::v1::{self, complete_request, lease};
use aureole_store::{DepotError, Digest, InputKey, Secret, open_input, seal_with};
use bytes::Bytes;
use tokio::time::{Instant, sleep_until};
use tracing::{Instrument as _, Span};

use super::admission::Recording;
use super::backoff::Backoff;
use super::join::BACKENDS;
use super::offer::{Offer, is_missing};
use super::report::FinishedAttempt;
use super::running::AttemptKey;
use super::{Context, admission};
use crate::Error;
use crate::Problem;
use crate::Unsatisfied;
use crate::limits::{PARAMS_BYTES_MAX, REPORT_TIMEOUT, SEALED_BYTES_MAX};
use crate::spans;
use crate::together::{self, BadInput};
use crate::{Pipeline, ProvedInput};
use crate::{Prepared, Stage};

type Timings = Vec<(Stage, Duration)>;

/// Does the work that a lease names. With `stock`, a proof is made by stock halo2.
pub(super) async fn run(
    context: &Context,
    key: &AttemptKey,
    work: lease::Work,
    threads: u32,
    offer: &Offer,
    stock: bool,
) -> Result<FinishedAttempt, Error> {
    let done = match work {
        lease::Work::InspectPlugin(work) => inspect(context, key, &work, threads, offer).await,
        lease::Work::PrepareCircuit(work) => prepare(context, key, &work, threads, offer).await,
        lease::Work::Prove(work) => prove(context, key, work, threads, offer, stock).await,
    };
    done.map_err(|error| offer.blame(error))
}

/// Inspects a component: reads its description and makes its default circuit.
async fn inspect(
    context: &Context,
    key: &AttemptKey,
    work: &v1::InspectPlugin,
    threads: u32,
    offer: &Offer,
) -> Result<FinishedAttempt, Error> {
    let component = digest(&work.component)?;
    let mut timings = Timings::new();
    let (mut peak_bytes, mut patience) = (0, 1);
    context.reporter.stage(key, Stage::Compile);
    let attempt = Span::current();
    let compiling = context.sandboxes.compile(&component);
    let compiling = compiling.instrument(spans::stage(&attempt, Stage::Compile));
    timings.push((Stage::Compile, compiling.await?));

    context.reporter.stage(key, Stage::Inspect);
    let inspecting = spans::stage(&attempt, Stage::Inspect);
    let described = context.sandboxes.describe(&component);
    let described = described.instrument(inspecting.clone()).await?;
    let mut inspect_time = described.took;
    let description = described.value;
    // Check here: a plugin without default parameters has no circuit for the prover to refuse.
    if !BACKENDS.contains(&&*description.backend) {
        let detail = format!(
            "the plugin's circuits are for {}, and this node proves with {}",
            description.backend,
            BACKENDS.join(" and ")
        );
        return Err(Error::Refused(Problem::new(
            codes::circuit::BACKEND,
            detail,
        )));
    }
    let json = to_json(&description)?;
    let mut result = v1::PluginInspected {
        name: description.name.clone(),
        version: description.version.clone(),
        description: context.depot.put(json.into()).await?.as_bytes().to_vec(),
        default_params: None,
        default_circuit: None,
    };
    if let Some(params) = &description.default_params {
        let params = to_json(params)?;
        let circuit = admission::record(context, key, &component, &params, work.allowance);
        let recording = circuit.instrument(inspecting).await?;
        patience = recording.size.patience();
        inspect_time += recording.took;
        context.reporter.stage(key, Stage::Keygen);
        offer
            .fetch_for(&context.provers, &params, &recording.circuit)
            .await;
        let making = make_keys(context, recording, threads, None);
        let making = making.instrument(spans::stage(&attempt, Stage::Keygen));
        match making.await.map_err(|error| offer.blame(error)) {
            // The plugin still serves smaller circuits and other ceremonies. The first attempt fails, because
            // a coordinator may not have noticed an import yet.
            Err(error) if is_missing(&error) && key.attempt > 1 => {}
            made => {
                let (prepared, keygen, peak) = made?;
                timings.push((Stage::Keygen, keygen));
                peak_bytes = peak;
                result.default_params =
                    Some(context.depot.put(params.into()).await?.as_bytes().to_vec());
                result.default_circuit = Some(prepared);
            }
        }
    }
    timings.push((Stage::Inspect, inspect_time));
    Ok(FinishedAttempt {
        on_gpu: false,
        result: complete_request::Result::PluginInspected(result),
        timings,
        peak_bytes,
        patience,
        threads,
    })
}

/// Makes the circuit of a plugin for parameters.
async fn prepare(
    context: &Context,
    key: &AttemptKey,
    work: &v1::PrepareCircuit,
    threads: u32,
    offer: &Offer,
) -> Result<FinishedAttempt, Error> {
    let component = digest(&work.component)?;
    let params = context
        .depot
        .get(&digest(&work.params)?, PARAMS_BYTES_MAX)
        .await?;
    context.reporter.stage(key, Stage::Inspect);
    let attempt = Span::current();
    let circuit = admission::record(context, key, &component, &params, work.allowance);
    let circuit = circuit.instrument(spans::stage(&attempt, Stage::Inspect));
    let recording = circuit.await?;
    let (size, took) = (recording.size, recording.took);
    context.reporter.stage(key, Stage::Keygen);
    let params = together::split(&params).1;
    offer
        .fetch_for(&context.provers, params, &recording.circuit)
        .await;
    // A small circuit's key is confirmed too soon for an offer to gain anything.
    let offering = (size.is_large || size.patience() > 1).then_some(key);
    let making = make_keys(context, recording, threads, offering);
    let making = making.instrument(spans::stage(&attempt, Stage::Keygen));
    let (prepared, keygen, peak_bytes) = making.await?;
    Ok(FinishedAttempt {
        on_gpu: false,
        result: complete_request::Result::CircuitPrepared(prepared),
        timings: vec![(Stage::Inspect, took), (Stage::Keygen, keygen)],
        peak_bytes,
        patience: size.patience(),
        threads,
    })
}

/// Makes a circuit's keys, and keeps its bytes and its report in the depot. Returns the time and the memory that the
/// keys took as well. The attempt in `offering` lets proofs begin as soon as it has the keys.
async fn make_keys(
    context: &Context,
    recording: Recording,
    threads: u32,
    offering: Option<&AttemptKey>,
) -> Result<(v1::CircuitPrepared, Duration, u64), Error> {
    let Recording {
        circuit,
        digest,
        second,
        ..
    } = recording;
    let (prepared, stored) = tokio::join!(
        context.provers.prepare_with(&digest, &circuit, threads),
        keep(context, circuit.clone())
    );
    let Prepared {
        key_digest,
        k,
        proof_bytes,
        report,
        keygen_micros,
        peak_bytes,
        memory_bytes,
        work,
        ..
    } = prepared?;
    let key = hex::decode(&key_digest).map_err(|_| Error::Lease {
        detail: format!("the key digest is malformed: {key_digest}"),
    })?;
    let mut prepared = v1::CircuitPrepared {
        circuit: stored?.as_bytes().to_vec(),
        key,
        report: vec![0; 32],
        k,
        proof_bytes,
        memory_bytes,
        work,
    };
    if let Some(attempt) = offering {
        context.reporter.offer_key(attempt, &prepared).await;
    }
    let (inputs, single) = together::split(&circuit);
    let regions = second.confirm(single).await?;
    let mut report = serde_json::json!(report);
    if let Some(report) = report.as_object_mut() {
        report.insert("regions".to_owned(), regions);
        if let Some(inputs) = inputs {
            report.insert("inputs".to_owned(), inputs.into());
        }
    }
    let report = keep(context, to_json(&report)?.into()).await?;
    prepared.report = report.as_bytes().to_vec();
    Ok((prepared, Duration::from_micros(keygen_micros), peak_bytes))
}

/// Computes the witness from the input, and proves it.
async fn prove(
    context: &Context,
    key: &AttemptKey,
    mut work: v1::Prove,
    threads: u32,
    offer: &Offer,
    stock: bool,
) -> Result<FinishedAttempt, Error> {
    let input_key = InputKey::from_bytes(std::mem::take(&mut work.input_key))
        .ok_or_else(|| lost("the key of the encrypted input is lost"))?;
    let component = digest(&work.component)?;
    let circuit = digest(&work.circuit)?;
    let params = digest(&work.params)?;
    context.reporter.stage(key, Stage::Witness);
    let (params, input) = tokio::join!(
        context.depot.get(&params, PARAMS_BYTES_MAX),
        open(context, key, &work, &input_key),
    );
    let (params, input) = (params?, input?);
    let (inputs, params) = together::split(&params);
    // The leader offers only files that are large enough for a proof.
    offer.fetch(&context.provers, params, 0).await;
    let pipeline = Pipeline {
        sandboxes: &context.sandboxes,
        provers: &context.provers,
        component,
        params,
        circuit,
        threads,
        stock,
    };
    let on_stage = |stage| context.reporter.stage(key, stage);
    let ProvedInput {
        proved,
        witness,
        warm,
        size,
    } = match inputs {
        None => match pipeline.prove(input, on_stage).await? {
            Ok(proved) => proved,
            // A stored report would show which constraints a sealed input breaks.
            Err(unsatisfied) if key.task.is_sealed() => {
                return Err(Error::Refused(unsatisfied.to_problem()));
            }
            Err(unsatisfied) => return Err(refused(context, &unsatisfied).await),
        },
        Some(_) => match pipeline.prove_together(input, on_stage).await? {
            Ok(proved) => proved,
            Err(BadInput { index, unsatisfied }) => {
                return Err(together::placed(
                    index,
                    refused(context, &unsatisfied).await,
                ));
            }
        },
    };
    context.config.meters.looked("keys", warm);
    context.config.meters.proved(proved.is_from_gpu);
    let proof = as_stored(key, &input_key, proved.proof)?;
    let public_inputs = as_stored(key, &input_key, proved.public_inputs)?;
    let (proof, public_inputs) =
        tokio::try_join!(keep(context, proof), keep(context, public_inputs))?;
    let result = v1::Proved {
        proof: proof.as_bytes().to_vec(),
        public_inputs: public_inputs.as_bytes().to_vec(),
    };
    Ok(FinishedAttempt {
        on_gpu: proved.is_from_gpu,
        result: complete_request::Result::Proved(result),
        timings: vec![
            (Stage::Witness, witness),
            (Stage::Keygen, proved.keygen),
            (Stage::Check, proved.check),
            (Stage::Prove, proved.prove),
        ],
        peak_bytes: proved.peak_bytes,
        patience: size.patience(),
        threads,
    })
}

/// Stores a part of a result in the depot. Making it may have taken half an hour, so an outage of
/// the storage is retried for as long as the report of the result itself would be.
async fn keep(context: &Context, bytes: Bytes) -> Result<Digest, DepotError> {
    let deadline = Instant::now() + REPORT_TIMEOUT;
    let mut waits = Backoff::new();
    loop {
        let error = match context.depot.put(bytes.clone()).await {
            Err(error) if error.is_outage() => error,
            done => return done,
        };
        let next = Instant::now() + waits.next();
        if next >= deadline {
            return Err(error);
        }
        tracing::debug!(%error, "a part of a result is not in the depot yet, trying again");
        sleep_until(next).await;
    }
}

/// Fetches and opens the sealed input.
async fn open(
    context: &Context,
    key: &AttemptKey,
    work: &v1::Prove,
    input_key: &InputKey,
) -> Result<Secret, Error> {
    let input = digest(&work.input)?;
    match context.depot.get_once(&input, SEALED_BYTES_MAX).await {
        Ok(sealed) => open_input(input_key.expose(), key.task, &sealed)
            .map_err(|_| lost("the encrypted input cannot be decrypted with its key")),
        Err(DepotError::NotFound { .. }) => Err(lost("the encrypted input is no longer stored")),
        Err(error) => Err(error.into()),
    }
}

fn lost(detail: &str) -> Error {
    Error::Refused(Problem::new(codes::task::INPUT_LOST, detail))
}

/// Encrypts a part of a sealed task's result. Other results are stored as they are.
fn as_stored(key: &AttemptKey, input_key: &InputKey, bytes: Vec<u8>) -> Result<Bytes, Error> {
    if !key.task.is_sealed() {
        return Ok(bytes.into());
    }
    match seal_with(input_key.clone(), key.task, &bytes) {
        Ok(sealed) => Ok(sealed.bytes.into()),
        Err(error) => Err(Error::Lease {
            detail: error.to_string(),
        }),
    }
}

/// Builds the refusal of an input, and stores its report in the depot. If storing fails, the input
/// is still refused: the problem's text names the first failures.
async fn refused(context: &Context, unsatisfied: &Unsatisfied) -> Error {
    let problem = unsatisfied.to_problem();
    let stored = match unsatisfied.report() {
        Ok(report) => context
            .depot
            .put(report.into())
            .await
            .map_err(|error| error.to_string()),
        Err(error) => Err(error.to_string()),
    };
    Error::Refused(match stored {
        Ok(report) => problem.with_report(report),
        Err(error) => {
            tracing::warn!(
                error,
                "the report about an unsatisfied circuit could not be stored"
            );
            problem
        }
    })
}

fn digest(bytes: &[u8]) -> Result<Digest, Error> {
    Digest::from_slice(bytes).ok_or_else(|| Error::Lease {
        detail: format!("a digest has {} bytes instead of 32", bytes.len()),
    })
}

fn to_json(value: &impl serde::Serialize) -> Result<Vec<u8>, Error> {
    serde_json::to_vec(value).map_err(|error| Error::Lease {
        detail: error.to_string(),
    })
}
