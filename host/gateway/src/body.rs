//! Reading bodies: media type, encoding, size and time are checked before and while bytes come.

use std::{error::Error, iter, mem, pin::pin, time::Duration};

use aureole_api::{
    Problem,
    codes::{plugin, request},
    rest::{ComponentSignature, SIGNATURE_HEADER},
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
    budget::{Taken, Weight},
    extract::MessageFields,
    json,
    shared::Shared,
};

/// A body as JSON. What it has taken from the budget is held as long as this lives.
#[derive(Debug)]
pub(crate) struct JsonBody {
    pub(crate) value: Value,
    pub(crate) taken: Taken,
}

/// Reads a JSON body. A call of gRPC has its body already.
///
/// # Errors
/// A header that is not taken (415), too many bytes (413), too slow (408), a busy node (503), or
/// what [`json::read_anywhere`] refuses.
pub(crate) async fn read_json(shared: &Shared, mut body: Request) -> Result<JsonBody, Problem> {
    if let Some(fields) = body.extensions_mut().get_mut::<MessageFields>() {
        let value = mem::take(&mut fields.body);
        let taken = taken_by(shared, body.extensions());
        return Ok(JsonBody { value, taken });
    }
    check_media_type(body.headers(), &["application/json"])?;
    let max = shared.config.json_max;
    let over = move || {
        Problem::new(
            request::TOO_LARGE,
            format!("a JSON body has at most {max} bytes"),
        )
    };
    let declared = declared_length(body.headers());
    if declared.is_some_and(|declared| declared > max) {
        return Err(over());
    }
    let taken = taken_by(shared, body.extensions());
    let chunks = chunks(shared, body.into_body(), max, over);
    let bytes = whole(budgeted(taken.clone(), chunks, Weight::of_json)).await?;
    let value = json::read_anywhere(bytes).await?;
    Ok(JsonBody { value, taken })
}

/// What a request has taken from the budget: nothing yet, except for a call of gRPC, whose message has come. It counts
/// for the caller's tenant.
pub(crate) fn taken_by(shared: &Shared, request: &Extensions) -> Taken {
    let of_call = request.get::<Taken>().cloned();
    of_call.unwrap_or_else(|| {
        let caller = request.get::<Caller>();
        shared.bodies.open(caller.map(|caller| &caller.tenant))
    })
}

/// The body of a gRPC call, of at most `max` bytes, its pauses and whole bounded in time, and its weight taken from
/// the budget as it comes. A refusal is an error of the body.
pub(crate) fn bounded<E>(
    shared: &Shared,
    taken: Taken,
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
            format!("a call has at most {max} bytes"),
        )
    };
    // A message holds JSON as text.
    let bounded = budgeted(taken, chunks(shared, body, max, over), Weight::of_json);
    Body::from_stream(bounded.map(move |chunk| chunk.map_err(|problem| refusal(&problem))))
}

/// The same chunks, with what they weigh taken from the budget as they come.
fn budgeted(
    taken: Taken,
    chunks: impl Stream<Item = Result<Bytes, Problem>> + Send + 'static,
    weigh: fn(Weight, &[u8]) -> Weight,
) -> impl Stream<Item = Result<Bytes, Problem>> + Send + 'static {
    let state = (Box::pin(chunks), taken, Weight::default());
    stream::unfold(state, move |(mut chunks, taken, weight)| async move {
        let chunk = chunks.next().await?;
        let weight = match &chunk {
            Ok(chunk) => weigh(weight, chunk),
            Err(_) => weight,
        };
        let chunk = chunk.and_then(|chunk| taken.reach(weight).map(|()| chunk));
        Some((chunk, (chunks, taken, weight)))
    })
}

/// Reads a component. What it has taken from the budget is held as long as the second value lives.
///
/// # Errors
/// A header that is not taken (415), too many bytes (413), too slow (408), a busy node (503), or a signature that
/// does not read (422).
pub(crate) async fn read_component(
    shared: &Shared,
    body: Request,
) -> Result<(PutPlugin, Taken), Problem> {
    check_media_type(
        body.headers(),
        &["application/wasm", "application/octet-stream"],
    )?;
    let max = shared.config.component_max;
    let over = move || {
        Problem::new(
            plugin::TOO_LARGE,
            format!("a component has at most {max} bytes"),
        )
    };
    let declared = declared_length(body.headers());
    if declared.is_some_and(|declared| declared > max) {
        return Err(over());
    }
    let signature = signature(body.headers())?;
    let taken = taken_by(shared, body.extensions());
    let chunks = chunks(shared, body.into_body(), max, over);
    let component = whole(budgeted(taken.clone(), chunks, Weight::of_bytes)).await?;
    let upload = PutPlugin {
        component,
        signature,
    };
    Ok((upload, taken))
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
        return Err(malformed(format!("{SIGNATURE_HEADER} stands twice")));
    }
    let text = value.to_str().unwrap_or_default();
    let read = text
        .parse()
        .map_err(|error| malformed(format!("{SIGNATURE_HEADER}: {error}")))?;
    Ok(Some(read))
}

/// The body's data, at most `max` bytes of it, each pause and the whole bounded in time. The
/// stream ends after its first error.
fn chunks(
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
                format!("the body took longer than {} s", whole.as_secs_f32())
            } else {
                format!("the body paused for longer than {} s", pause.as_secs_f32())
            };
            Problem::new(request::TIMEOUT, detail)
        })?;
        match frame {
            None => return Ok(None),
            Some(Err(error)) => {
                tracing::debug!(%error, "a body ended early");
                // An upload over gRPC ends with the problem of a message.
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

/// Refuses compressed bodies and media types that the route does not take.
fn check_media_type(headers: &HeaderMap, taken: &[&str]) -> Result<(), Problem> {
    if lone(headers, &header::CONTENT_ENCODING)?
        .is_some_and(|encoding| !encoding.eq_ignore_ascii_case("identity"))
    {
        let detail = "the body has a Content-Encoding; send it uncompressed";
        return Err(Problem::new(request::CONTENT_ENCODING, detail));
    }
    let wanted = taken.join(" or ");
    let refuse = |what: &str| {
        let detail = format!("{what}; this route takes -H 'content-type: {wanted}'");
        Err(Problem::new(request::CONTENT_TYPE, detail))
    };
    let Some(given) = lone(headers, &header::CONTENT_TYPE)? else {
        return refuse("the content type is missing");
    };
    let mut parts = given.split(';').map(str::trim);
    let essence = parts.next().unwrap_or_default();
    if !taken
        .iter()
        .any(|taken| essence.eq_ignore_ascii_case(taken))
    {
        return refuse("the content type is another one");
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

/// A header that may be given once, as text.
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
