//! Verifies one proof, a batch or a proof file, and serves a task's proof file.

mod sent_file;

use std::collections::BTreeMap;

use aureole_api::{
    Problem,
    codes::{proof, request},
    rest::{
        BATCH_PROOFS_MAX, PublicInputs, VerifyBatchReport, VerifyBatchRequest, VerifyFileRequest,
        VerifyRequest,
    },
};
use aureole_ir::{NotationError, parse_element};
use aureole_ledger::CircuitId;
use aureole_verbs::{Claim, GetProofFile, VerifyProof, VerifyProofs};
use axum::{
    Json,
    extract::{Request, State},
    http::header,
    response::IntoResponse as _,
};
use base64::{Engine as _, prelude::BASE64_STANDARD};

use crate::{
    Caller,
    answer::Answer,
    body::read_json,
    extract::{NoParameters, Segment, StrictQuery},
    json,
    shared::Shared,
};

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
    let asked: VerifyRequest = json::typed(body.value)?;
    Ok(Json(shared.perform(&caller, parse(&asked)?).await?).into_response())
}

/// Verifies many proofs of one circuit; each has its verdict.
pub(super) async fn verify_batch(
    State(shared): State<Shared>,
    caller: Caller,
    _: StrictQuery<NoParameters>,
    request: Request,
) -> Answer {
    let body = read_json(&shared, request).await?;
    let asked: VerifyBatchRequest = json::typed(body.value)?;
    let batch = parse_batch(&asked)?;
    let verdicts = shared.perform(&caller, batch).await?;
    let valid = verdicts.iter().all(|verdict| verdict.valid);
    Ok(Json(VerifyBatchReport { valid, verdicts }).into_response())
}

/// Verifies a proof file under the circuit or key that the caller expects.
pub(super) async fn verify_file(
    State(shared): State<Shared>,
    caller: Caller,
    _: StrictQuery<NoParameters>,
    request: Request,
) -> Answer {
    let body = read_json(&shared, request).await?;
    let asked: VerifyFileRequest = json::typed(body.value)?;
    let length = asked.file.as_str().map_or(usize::MAX, str::len);
    let verb = json::anywhere(length, move || sent_file::parse(asked)).await?;
    Ok(Json(shared.perform(&caller, verb).await?).into_response())
}

fn parse_batch(asked: &VerifyBatchRequest) -> Result<VerifyProofs, Problem> {
    check_size(asked.proofs.len(), BATCH_PROOFS_MAX, "proofs")?;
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

fn parse(asked: &VerifyRequest) -> Result<VerifyProof, Problem> {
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
            element(text).map_err(|error| {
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
