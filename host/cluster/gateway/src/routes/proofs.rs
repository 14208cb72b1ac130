//! Verifies one proof, a batch or a proof file, and serves a task's proof file.

mod accepted;
mod sent_file;

use std::collections::BTreeMap;

use aureole_api::{
    Problem,
    codes::{proof, request},
    rest::{BATCH_PROOFS_MAX, PublicInputs, VerifyBatchReport, VerifyBatchRequest, VerifyRequest},
};
use aureole_ir::{NotationError, parse_element};
use aureole_ledger::CircuitId;
use aureole_proof_file::{ALL_SIGNALS, signal_in_hex};
use aureole_verbs::{Claim, GetProofFile, VerifyProof, VerifyProofs};
use axum::{
    Json,
    extract::{Request, State},
    http::header,
    response::IntoResponse as _,
};
use base64::{Engine as _, prelude::BASE64_STANDARD};
use serde::de::DeserializeOwned;

use crate::{
    Caller,
    answer::Answer,
    body::{JsonBody, read_json},
    budget::Reservation,
    extract::{NoParameters, Segment, StrictQuery},
    json,
    limits::PUBLIC_VALUES_MAX,
    shared::Shared,
};

/// A public value takes 32 bytes in the verb and 67 in the message to the leader, and each is copied once.
const PUBLIC_VALUE_WEIGHT: u64 = 50;

pub(super) async fn file(
    State(shared): State<Shared>,
    caller: Caller,
    segment: Segment,
    _: StrictQuery<NoParameters>,
) -> Answer {
    let task = segment.task()?;
    let file = shared.perform(&caller, GetProofFile { task }).await?;
    // The receipt contains the salt, and a key can be revoked, so the file must not be cached.
    let headers = [
        (header::CONTENT_TYPE, "application/json"),
        (header::CACHE_CONTROL, "no-store"),
    ];
    Ok((headers, file.bytes).into_response())
}

/// An invalid proof gives 200 with `valid: false`; a malformed one gives an error.
pub(super) async fn verify(
    State(shared): State<Shared>,
    caller: Caller,
    _: StrictQuery<NoParameters>,
    request: Request,
) -> Answer {
    let body = read_json(&shared, request).await?;
    if body
        .value
        .get("format")
        .or(body.value.get("file"))
        .is_some()
    {
        let detail = "send a proof file to POST /api/v1/proofs/verify:file as `file`, with the `circuit` or `key` that you expect";
        return Err(Problem::new(aureole_api::codes::json::UNKNOWN_FIELD, detail).into());
    }
    let (verb, _reservation) =
        convert(body, |asked, reservation| parse(&asked, reservation)).await?;
    Ok(Json(shared.perform(&caller, verb).await?).into_response())
}

/// Verifies many proofs of one circuit; each has its verdict.
pub(super) async fn verify_batch(
    State(shared): State<Shared>,
    caller: Caller,
    _: StrictQuery<NoParameters>,
    request: Request,
) -> Answer {
    let body = read_json(&shared, request).await?;
    let (batch, _reservation) =
        convert(body, |asked, reservation| parse_batch(&asked, reservation)).await?;
    let verdicts = shared.perform(&caller, batch).await?;
    let valid = verdicts.iter().all(|verdict| verdict.valid);
    Ok(Json(VerifyBatchReport { valid, verdicts }).into_response())
}

/// Verifies a proof file under the circuit or one of the keys that the caller expects.
pub(super) async fn verify_file(
    State(shared): State<Shared>,
    caller: Caller,
    _: StrictQuery<NoParameters>,
    request: Request,
) -> Answer {
    let body = read_json(&shared, request).await?;
    let (sent, _reservation) = convert(body, sent_file::parse).await?;
    Ok(Json(sent.verify(&shared, &caller).await?).into_response())
}

/// Makes a verb of a body, on a blocking thread if that is large. The verb's memory stays reserved until the second
/// value is dropped.
async fn convert<R: DeserializeOwned + 'static, V: Send + 'static>(
    JsonBody { value, reservation }: JsonBody,
    parse: fn(R, &Reservation) -> Result<V, Problem>,
) -> Result<(V, Reservation), Problem> {
    json::anywhere(reservation.weight(), move || {
        let verb = parse(json::typed(value)?, &reservation)?;
        Ok((verb, reservation))
    })
    .await
}

/// Refuses more public values than any request needs, before they grow. Otherwise reserves memory for them.
fn admit_values(count: usize, path: &str, reservation: &Reservation) -> Result<(), Problem> {
    if count > PUBLIC_VALUES_MAX {
        let detail = format!(
            "the public inputs have {count} values, and a request may have {PUBLIC_VALUES_MAX}; send only the values \
             that the circuit declares, or fewer proofs at a time"
        );
        return Err(Problem::new(proof::PUBLIC_INPUTS_LENGTH, detail).at(path));
    }
    reservation.add_built(count as u64 * PUBLIC_VALUE_WEIGHT)
}

fn value_count(given: &PublicInputs) -> usize {
    given.values().map(|values| values.texts().len()).sum()
}

fn parse_batch(
    asked: &VerifyBatchRequest,
    reservation: &Reservation,
) -> Result<VerifyProofs, Problem> {
    check_size(asked.proofs.len(), BATCH_PROOFS_MAX, "proofs")?;
    let counts = asked
        .proofs
        .iter()
        .map(|claim| value_count(&claim.public_inputs));
    admit_values(counts.sum(), "/proofs", reservation)?;
    let claims = asked.proofs.iter().enumerate().map(|(index, claim)| {
        let pointer = format!("/proofs/{index}");
        Ok(Claim {
            public_inputs: elements(&claim.public_inputs, &pointer)?,
            proof: decoded(&claim.proof, &pointer)?,
        })
    });
    Ok(VerifyProofs {
        circuit: circuit(&asked.circuit)?,
        claims: claims.collect::<Result<_, Problem>>()?,
    })
}

/// Refuses an empty or oversized batch.
pub(super) fn check_size(count: usize, max: u32, what: &str) -> Result<(), Problem> {
    if (1..=max as usize).contains(&count) {
        return Ok(());
    }
    let detail = format!("the batch has {count} {what}; it may have 1 to {max}");
    Err(Problem::new(request::BATCH, detail).at(format!("/{what}")))
}

fn parse(asked: &VerifyRequest, reservation: &Reservation) -> Result<VerifyProof, Problem> {
    admit_values(
        value_count(&asked.public_inputs),
        "/public_inputs",
        reservation,
    )?;
    Ok(VerifyProof {
        circuit: circuit(&asked.circuit)?,
        claim: Claim {
            public_inputs: elements(&asked.public_inputs, "")?,
            proof: decoded(&asked.proof, "")?,
        },
    })
}

fn circuit(text: &str) -> Result<CircuitId, Problem> {
    let form = "a circuit is cir_ and 32 lower-case hex digits";
    let malformed = |_| Problem::new(request::ID, form).at("/circuit");
    text.parse().map_err(malformed)
}

fn decoded(proof: &str, pointer: &str) -> Result<Vec<u8>, Problem> {
    BASE64_STANDARD.decode(proof).map_err(|error| {
        let detail = format!("{error}: expected standard base64 with padding");
        Problem::new(proof::ENCODING, detail).at(format!("{pointer}/proof"))
    })
}

fn elements(
    given: &PublicInputs,
    pointer: &str,
) -> Result<BTreeMap<String, Vec<[u8; 32]>>, Problem> {
    let each = given.iter().map(|(name, elements)| {
        let texts = elements.texts().iter().enumerate();
        let parsed = texts.map(|(index, text)| {
            let parsed = match name == ALL_SIGNALS {
                true => element(&signal_in_hex(text)),
                false => element(text),
            };
            parsed.map_err(|error| {
                let name = name.replace('~', "~0").replace('/', "~1");
                Problem::new(proof::PUBLIC_INPUTS_ENCODING, error.to_string())
                    .at(format!("{pointer}/public_inputs/{name}/{index}"))
            })
        });
        Ok((name.clone(), parsed.collect::<Result<_, Problem>>()?))
    });
    each.collect()
}

/// Reads an element into big-endian bytes.
fn element(text: &str) -> Result<[u8; 32], NotationError> {
    let mut bytes = parse_element(text)?.0;
    bytes.reverse();
    Ok(bytes)
}
