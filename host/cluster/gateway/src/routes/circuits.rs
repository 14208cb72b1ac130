//! `/circuits`: register, show, download, check an input.

use std::time::Duration;

use aureole_api::rest::{
    CheckRequest, Circuit, CircuitRequest, CircuitState, TogetherCircuitRequest, together_count,
};
use aureole_api::{Problem, codes::node};
use aureole_ledger::Digest;
use aureole_verbs::{
    Blob, CheckInput, DownloadCircuit, GetCircuit, PutCircuit, PutTogetherCircuit,
};
use axum::{
    Extension, Json,
    body::Body,
    extract::{Request, State},
    http::{HeaderMap, StatusCode, header},
    response::IntoResponse as _,
};
use futures::{StreamExt as _, stream};

use super::plugins::rejected;
use crate::{
    Caller,
    answer::{self, Answer, Created},
    body::{read_json, read_json_with},
    extract::{NoParameters, Segment, StrictQuery, Wait, idempotency_key},
    json,
    shared::Shared,
    submission::within_limit,
};

/// Registers a plugin's circuit and waits for its keys: 201 if it is new, 200 if it existed, 202
/// while it is still being prepared, or the preparation's problem if it is rejected.
pub(super) async fn put(
    State(shared): State<Shared>,
    caller: Caller,
    StrictQuery(wait): StrictQuery<Wait>,
    request: Request,
) -> Answer {
    let wait = wait.or(shared.config.wait_default)?;
    // The circuit's id is computed from the request, so the key is only validated.
    idempotency_key(request.headers())?;
    let body = read_json(&shared, request).await?;
    let CircuitRequest { plugin, params } = json::typed(body.value)?;
    let params = within_limit(params)?;
    let put = shared
        .perform(&caller, PutCircuit { plugin, params })
        .await?;
    body.reservation.release();
    registered(&shared, &caller, put, wait).await
}

/// Registers the circuit whose proofs cover several inputs of another, and answers as [`put`] does.
pub(super) async fn put_together(
    State(shared): State<Shared>,
    caller: Caller,
    segment: Segment,
    StrictQuery(wait): StrictQuery<Wait>,
    request: Request,
) -> Answer {
    let (circuit, wait) = (segment.circuit()?, wait.or(shared.config.wait_default)?);
    let body = read_json(&shared, request).await?;
    let TogetherCircuitRequest { inputs } = json::typed(body.value)?;
    together_count(inputs as usize)?;
    let put = shared.perform(&caller, PutTogetherCircuit { circuit, inputs });
    registered(&shared, &caller, put.await?, wait).await
}

/// Waits for a circuit that was just registered.
async fn registered(
    shared: &Shared,
    caller: &Caller,
    (mut circuit, new): (Circuit, bool),
    wait: Duration,
) -> Answer {
    if !circuit.is_settled()
        && !wait.is_zero()
        && let Ok(id) = circuit.id.parse()
    {
        let verb = GetCircuit { circuit: id, wait };
        circuit = shared.perform(caller, verb).await?;
    }
    let status = match circuit.state {
        CircuitState::Preparing => StatusCode::ACCEPTED,
        CircuitState::Rejected => return Err(rejected(circuit.problem).into()),
        CircuitState::Ready if new => StatusCode::CREATED,
        CircuitState::Ready => StatusCode::OK,
    };
    let location = [(header::LOCATION, format!("/api/v1/circuits/{}", circuit.id))];
    Ok((status, location, Extension(Created(new)), Json(circuit)).into_response())
}

pub(super) async fn show(
    State(shared): State<Shared>,
    caller: Caller,
    segment: Segment,
    StrictQuery(wait): StrictQuery<Wait>,
    headers: HeaderMap,
) -> Answer {
    let (circuit, wait) = (segment.circuit()?, wait.or(Duration::ZERO)?);
    let circuit = shared.perform(&caller, GetCircuit { circuit, wait });
    answer::document(&circuit.await?, &headers)
}

/// Sends a circuit's bytes. It asks the leader for each part of a large one when the client is ready for it, so a
/// download holds little memory and outlasts a change of leaders.
pub(super) async fn ir(
    State(shared): State<Shared>,
    caller: Caller,
    segment: Segment,
    _: StrictQuery<NoParameters>,
    headers: HeaderMap,
) -> Answer {
    let circuit = segment.circuit()?;
    let download = move |part| DownloadCircuit { circuit, part };
    let first = shared.perform(&caller, download(0)).await?;
    if !is_full(&first) {
        return Ok(answer::blob(first, &headers));
    }
    let wait = Duration::ZERO;
    let view = shared
        .perform(&caller, GetCircuit { circuit, wait })
        .await?;
    let whole = view.circuit_digest.and_then(|it| it.parse::<Digest>().ok());
    let whole = whole.ok_or_else(|| Problem::new(node::INTERNAL, "the circuit has no digest"))?;
    let rest = stream::try_unfold(Some(1_u32), move |next| {
        let (shared, caller) = (shared.clone(), caller.clone());
        async move {
            let Some(index) = next else {
                return Ok::<_, Problem>(None);
            };
            let part = shared.perform(&caller, download(index)).await?;
            let next = is_full(&part).then_some(index + 1);
            Ok(Some((part.bytes, next)))
        }
    });
    let body = Body::from_stream(stream::iter([Ok(first.bytes)]).chain(rest));
    Ok(answer::binary(&whole, body, &headers))
}

/// Whether another part of a circuit may follow this one.
fn is_full(part: &Blob) -> bool {
    part.bytes.len() as u64 == DownloadCircuit::PART_BYTES
}

/// Checks an input. The status is 200 whether or not it satisfies the circuit; the report says
/// which.
pub(super) async fn check(
    State(shared): State<Shared>,
    caller: Caller,
    segment: Segment,
    _: StrictQuery<NoParameters>,
    request: Request,
) -> Answer {
    let circuit = segment.circuit()?;
    let body = read_json_with(&shared, request, Some(&[json::Step::Key("input")])).await?;
    let CheckRequest { input, reveal } = json::typed(body.value)?;
    let check = CheckInput {
        circuit,
        input: json::input(input)?,
        reveal,
    };
    let report = shared.perform(&caller, check).await?;
    // The report may contain cell values, so it must not be cached.
    let headers = [(header::CACHE_CONTROL, "no-store")];
    Ok((headers, Json(report)).into_response())
}
