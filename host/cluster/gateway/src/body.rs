//! Reads request bodies. Media type and encoding are checked first, size and time while reading.

use std::{error::Error, iter, mem, pin::pin, time::Duration};

use aureole_api::{
    Problem,
    codes::{plugin, request},
    rest::{ComponentSignature, SIGNATURE_HEADER},
    upload::{SLOWEST_UPLOAD, upload_time_max},
};
use aureole_verbs::PutPlugin;
use axum::{
    body::Body,
    extract::Request,
    http::{Extensions, HeaderMap, HeaderName, header},
};
use bytes::{Bytes, BytesMut};
use futures::{Stream, StreamExt as _, stream};
use http_body_util::BodyExt as _;
use serde_json::Value;
use tokio::time::{Instant, timeout};

use crate::{
    Caller,
    budget::{Reservation, Weight},
    extract::MessageFields,
    json::{self, Inputs, Meter},
    shared::Shared,
};

/// A parsed JSON body. It holds its memory reservation until it is dropped.
#[derive(Debug)]
pub(crate) struct JsonBody {
    pub(crate) value: Value,
    pub(crate) reservation: Reservation,
}

/// Reads a JSON body. For a gRPC call, the body is already in the request's extensions.
///
/// # Errors
/// An unsupported header (415), too many bytes (413), a timeout (408), a busy node (503), or the
/// errors of [`Meter::read`].
pub(crate) async fn read_json(shared: &Shared, body: Request) -> Result<JsonBody, Problem> {
    read_json_with(shared, body, None).await
}

/// As [`read_json`], for a body with inputs. They stay text: see [`json::input`].
pub(crate) async fn read_json_with(
    shared: &Shared,
    mut body: Request,
    inputs: Inputs,
) -> Result<JsonBody, Problem> {
    if let Some(fields) = body.extensions_mut().get_mut::<MessageFields>() {
        let value = mem::take(&mut fields.body);
        let reservation = reservation_of(shared, body.extensions());
        return Ok(JsonBody { value, reservation });
    }
    check_media_type(body.headers(), &["application/json"])?;
    let max = shared.config.json_max;
    let over = move || {
        Problem::new(
            request::TOO_LARGE,
            format!("the JSON body is larger than the limit of {max} bytes"),
        )
    };
    let declared = declared_length(body.headers());
    if declared.is_some_and(|declared| declared > max) {
        return Err(over());
    }
    let reservation = reservation_of(shared, body.extensions());
    let chunks = chunks(shared, body.into_body(), max, over);
    let bytes = whole(budgeted(reservation.clone(), chunks)).await?;
    let meter = Meter::new(Some(reservation.clone()));
    let value = json::anywhere(bytes.len(), move || meter.read(&bytes, inputs)).await?;
    Ok(JsonBody { value, reservation })
}

/// The request's memory reservation, charged to the caller's tenant. It is empty, except for a gRPC
/// call whose message has already arrived.
pub(crate) fn reservation_of(shared: &Shared, request: &Extensions) -> Reservation {
    let of_call = request.get::<Reservation>().cloned();
    of_call.unwrap_or_else(|| {
        let caller = request.get::<Caller>();
        shared.bodies.open(caller.map(|caller| &caller.tenant))
    })
}

/// Wraps the body of a gRPC call. It enforces `max` bytes and the timeouts, and reserves memory as
/// data arrives. A violation becomes an error of the body.
pub(crate) fn bounded<E>(
    shared: &Shared,
    reservation: Reservation,
    body: Body,
    max: u64,
    refusal: impl Fn(&Problem) -> E + Send + Sync + 'static,
) -> Body
where
    E: Error + Send + Sync + 'static,
{
    let over = move || {
        Problem::new(
            request::TOO_LARGE,
            format!("the call is larger than the limit of {max} bytes"),
        )
    };
    let bounded = budgeted(reservation, chunks(shared, body, max, over));
    Body::from_stream(bounded.map(move |chunk| chunk.map_err(|problem| refusal(&problem))))
}

/// Passes the chunks on, and reserves memory for each as it arrives.
fn budgeted(
    reservation: Reservation,
    chunks: impl Stream<Item = Result<Bytes, Problem>> + Send + 'static,
) -> impl Stream<Item = Result<Bytes, Problem>> + Send + 'static {
    let state = (Box::pin(chunks), reservation, Weight::default());
    stream::unfold(state, |(mut chunks, reservation, weight)| async move {
        let chunk = chunks.next().await?;
        let weight = match &chunk {
            Ok(chunk) => weight.of_bytes(chunk),
            Err(_) => weight,
        };
        let chunk = chunk.and_then(|chunk| reservation.grow_to(weight).map(|()| chunk));
        Some((chunk, (chunks, reservation, weight)))
    })
}

/// Reads a component. Its memory stays reserved until the second value is dropped.
///
/// # Errors
/// An unsupported header (415), too many bytes (413), a timeout (408), a busy node (503), or a
/// malformed signature (422).
pub(crate) async fn read_component(
    shared: &Shared,
    body: Request,
) -> Result<(PutPlugin, Reservation), Problem> {
    check_media_type(
        body.headers(),
        &["application/wasm", "application/octet-stream"],
    )?;
    let max = shared.config.component_max;
    let over = move || {
        Problem::new(
            plugin::TOO_LARGE,
            format!("the component is larger than the limit of {max} bytes"),
        )
    };
    let declared = declared_length(body.headers());
    if declared.is_some_and(|declared| declared > max) {
        return Err(over());
    }
    let signature = signature(body.headers())?;
    let reservation = reservation_of(shared, body.extensions());
    let chunks = chunks(shared, body.into_body(), max, over);
    let component = whole(budgeted(reservation.clone(), chunks)).await?;
    let upload = PutPlugin {
        component,
        signature,
    };
    Ok((upload, reservation))
}

/// Puts the chunks of a body together.
async fn whole(chunks: impl Stream<Item = Result<Bytes, Problem>>) -> Result<Bytes, Problem> {
    let mut chunks = pin!(chunks);
    let mut bytes = BytesMut::new();
    while let Some(chunk) = chunks.next().await {
        bytes.extend_from_slice(&chunk?);
    }
    Ok(bytes.freeze())
}

/// The publisher's signature of a component, if the headers have one.
fn signature(headers: &HeaderMap) -> Result<Option<ComponentSignature>, Problem> {
    let malformed = |detail: String| Problem::new(plugin::SIGNATURE, detail);
    let mut values = headers.get_all(SIGNATURE_HEADER).iter();
    let Some(value) = values.next() else {
        return Ok(None);
    };
    if values.next().is_some() {
        return Err(malformed(format!("{SIGNATURE_HEADER} is given twice")));
    }
    let text = value.to_str().unwrap_or_default();
    let read = text
        .parse()
        .map_err(|error| malformed(format!("{SIGNATURE_HEADER}: {error}")))?;
    Ok(Some(read))
}

/// Streams at most `max` bytes of the body, with a timeout for each pause. A body that keeps moving
/// at [`SLOWEST_UPLOAD`] or faster may take any time. The stream ends after its first error.
pub(crate) fn chunks(
    shared: &Shared,
    body: Body,
    max: u64,
    over: impl Fn() -> Problem + Send + 'static,
) -> impl Stream<Item = Result<Bytes, Problem>> + Send + 'static {
    let (pause, whole) = (shared.config.body_pause_max, shared.config.body_time_max);
    let start = Instant::now();
    stream::unfold(Some((body, 0_u64)), move |state| {
        let refuse = over();
        async move {
            let (mut body, seen) = state?;
            let whole = whole.saturating_add(upload_time_max(seen));
            match next(&mut body, pause, whole, start).await {
                Ok(None) => None,
                Err(problem) => Some((Err(problem), None)),
                Ok(Some(chunk)) => {
                    let seen = seen.saturating_add(chunk.len() as u64);
                    if seen > max {
                        return Some((Err(refuse), None));
                    }
                    Some((Ok(chunk), Some((body, seen))))
                }
            }
        }
    })
}

async fn next(
    body: &mut Body,
    pause: Duration,
    whole: Duration,
    start: Instant,
) -> Result<Option<Bytes>, Problem> {
    loop {
        let left = whole.saturating_sub(start.elapsed());
        let frame = timeout(pause.min(left), body.frame()).await.map_err(|_| {
            let detail = if left <= pause {
                format!(
                    "the body took longer than {} s, at under {SLOWEST_UPLOAD} bytes a second",
                    whole.as_secs()
                )
            } else {
                format!("the body paused for longer than {} s", pause.as_secs_f32())
            };
            Problem::new(request::TIMEOUT, detail)
        })?;
        match frame {
            None => return Ok(None),
            Some(Err(error)) => {
                tracing::debug!(%error, "a body ended early");
                // In a gRPC upload, the cause may be the problem of a malformed message.
                let error: &(dyn Error + 'static) = &error;
                let causes = iter::successors(Some(error), |&error| error.source());
                let mut problems = causes.filter_map(|error| error.downcast_ref::<Problem>());
                let early = || Problem::new(request::BODY, "the body ended early");
                return Err(problems.next().cloned().unwrap_or_else(early));
            }
            Some(Ok(frame)) => {
                // Trailers carry nothing that we read.
                if let Ok(data) = frame.into_data() {
                    return Ok(Some(data));
                }
            }
        }
    }
}

/// hyper has checked that the header is one number.
fn declared_length(headers: &HeaderMap) -> Option<u64> {
    headers
        .get(header::CONTENT_LENGTH)?
        .to_str()
        .ok()?
        .parse()
        .ok()
}

/// Refuses compressed bodies, and media types that the route does not accept.
fn check_media_type(headers: &HeaderMap, accepted: &[&str]) -> Result<(), Problem> {
    if lone(headers, &header::CONTENT_ENCODING)?
        .is_some_and(|encoding| !encoding.eq_ignore_ascii_case("identity"))
    {
        let detail = "the body has a Content-Encoding; send it uncompressed";
        return Err(Problem::new(request::CONTENT_ENCODING, detail));
    }
    // Each header must work when it is pasted.
    let wanted = accepted.join("' or -H 'content-type: ");
    let refuse = |what: &str| {
        let detail = format!("{what}; this route takes -H 'content-type: {wanted}'");
        Err(Problem::new(request::CONTENT_TYPE, detail))
    };
    let Some(given) = lone(headers, &header::CONTENT_TYPE)? else {
        return refuse("the content type is missing");
    };
    let mut parts = given.split(';').map(str::trim);
    let essence = parts.next().unwrap_or_default();
    if !accepted
        .iter()
        .any(|accepted| essence.eq_ignore_ascii_case(accepted))
    {
        return refuse("the content type is not supported");
    }
    let utf8 = |part: &str| match part.split_once('=') {
        Some((key, value)) if key.trim().eq_ignore_ascii_case("charset") => {
            value.trim().trim_matches('"').eq_ignore_ascii_case("utf-8")
        }
        _ => true,
    };
    if !parts.all(utf8) {
        return refuse("the charset is not utf-8");
    }
    Ok(())
}

/// The text of a header that may be given only once.
fn lone<'a>(headers: &'a HeaderMap, name: &HeaderName) -> Result<Option<&'a str>, Problem> {
    let mut values = headers.get_all(name).iter();
    let first = values.next();
    if values.next().is_some() {
        let detail = format!("the header {name} is given twice");
        return Err(Problem::new(request::CONTENT_TYPE, detail));
    }
    first
        .map(|value| {
            value.to_str().map_err(|_| {
                Problem::new(
                    request::CONTENT_TYPE,
                    format!("the header {name} is not ASCII"),
                )
            })
        })
        .transpose()
}
