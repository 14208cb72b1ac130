//! The gRPC service through which other processes' gateways reach this desk. A follower refuses and
//! names the leader.

use std::pin::Pin;
use std::sync::Arc;

use async_trait::async_trait;
use aureole_api::rest::ComponentSignature;
use aureole_api::{Problem, codes};
use aureole_coordinator::Work;
use aureole_desk::COMPONENT_BYTES_MAX;
use aureole_protocol::internal::v1::desk_server::{self, DeskServer};
use aureole_protocol::internal::v1::{self, blob_part, upload_part, verb_reply};
use aureole_telemetry::{TRACEPARENT, adopt, is_on};
use aureole_verbs::{Caller, PutPlugin, WireAnswer, name_of, perform_sent};
use futures::stream::Empty;
use futures::{Stream, StreamExt as _};
use tonic::{Request, Response, Status, Streaming};
use tracing::{Instrument as _, Span};

use super::Local;
use super::remote::{MESSAGE_BYTES_MAX, PART_BYTES};

/// Most uploads held in memory at once, at up to 8 MiB each. Further uploads wait.
const UPLOADS_MAX: usize = 8;

/// Serves the desk of this member.
#[derive(Clone, Debug)]
pub struct DeskService {
    local: Local,
    uploads: Arc<tokio::sync::Semaphore>,
}

type BlobPartStream = Pin<Box<dyn Stream<Item = Result<v1::BlobPart, Status>> + Send>>;

// === impl DeskService ===

impl DeskService {
    /// Creates the service with its limits on message size.
    pub fn server(local: Local) -> DeskServer<Self> {
        let uploads = Arc::new(tokio::sync::Semaphore::new(UPLOADS_MAX));
        DeskServer::new(Self { local, uploads })
            .max_decoding_message_size(MESSAGE_BYTES_MAX)
            .max_encoding_message_size(MESSAGE_BYTES_MAX)
    }

    /// Runs work while this member is the leader. If it loses leadership, the gateway is
    /// redirected.
    async fn leading<T>(&self, work: impl Future<Output = T>) -> Result<T, Status> {
        let mut leader = self.local.coordinator.leader();
        if self.local.confirm().await.is_err() {
            return Err(self.refusal());
        }
        let member = self.local.member;
        let lost = async {
            drop(
                leader
                    .until(|now| now.as_ref().map(|now| now.id) != Some(member))
                    .await,
            );
        };
        tokio::select! {
            biased;
            done = work => Ok(done),
            () = lost => Err(self.refusal()),
        }
    }

    /// Performs a verb that a gateway sent.
    async fn perform(
        &self,
        request: Request<v1::VerbCall>,
    ) -> Result<Result<WireAnswer, Problem>, Status> {
        let parent = parent_of(&request);
        if let Some(arrival) = request.extensions().get::<Arc<Work>>() {
            arrival.note_arrived();
        }
        let v1::VerbCall {
            verb,
            arguments,
            caller,
        } = request.into_inner();
        let name = name_of(&arguments).ok_or_else(|| unknown(&verb))?;
        let span = desk_span(name, parent.as_deref());
        let desk = &self.local.desk;
        let work = async {
            let caller = caller.as_deref().map(serde_json::from_slice::<Caller>);
            let caller = caller.transpose()?;
            if let Some(Err(problem)) = caller.as_ref().map(|caller| desk.recheck_caller(caller)) {
                return Ok(Err(problem));
            }
            perform_sent(desk, caller.as_ref(), &arguments).await
        };
        let done: serde_json::Result<_> = self.leading(work).instrument(span).await?;
        // The parser's error may quote the private input, so drop it.
        done.map_err(|_| unknown(&verb))
    }

    fn refusal(&self) -> Status {
        self.local.coordinator.redirect().into_status()
    }
}

#[async_trait]
impl desk_server::Desk for DeskService {
    async fn call(
        &self,
        request: Request<v1::VerbCall>,
    ) -> Result<Response<v1::VerbReply>, Status> {
        let verb = request.get_ref().verb.clone();
        match self.perform(request).await? {
            Ok(WireAnswer::Document(document)) => Ok(Response::new(reply(Ok(document))?)),
            Ok(WireAnswer::Blob(_)) => Err(unknown(&verb)),
            Err(problem) => Ok(Response::new(reply(Err(problem))?)),
        }
    }

    type CallsStream = Empty<Result<v1::Answers, Status>>;

    /// Gateways of release 646502ce try this stream first, and fall back to single calls after this
    /// answer.
    async fn calls(
        &self,
        _: Request<Streaming<v1::Ask>>,
    ) -> Result<Response<Self::CallsStream>, Status> {
        Err(Status::unimplemented(
            "streams are not supported; make a separate call for each request",
        ))
    }

    async fn upload(
        &self,
        request: Request<Streaming<v1::UploadPart>>,
    ) -> Result<Response<v1::VerbReply>, Status> {
        let span = desk_span("upload", parent_of(&request).as_deref());
        let closed = |_| Status::unavailable("the desk is closing");
        let _permit = self.uploads.acquire().await.map_err(closed)?;
        let work = async {
            let (caller, upload) = receive(request.into_inner()).await?;
            let desk = &self.local.desk;
            let done = match desk.recheck_caller(&caller) {
                Ok(()) => aureole_verbs::perform(desk, &caller, upload).await,
                Err(problem) => Err(problem),
            };
            Ok::<_, Status>(done.and_then(|done| written(&done)))
        };
        let done = self.leading(work).instrument(span).await??;
        Ok(Response::new(reply(done)?))
    }

    type FetchStream = BlobPartStream;

    async fn fetch(
        &self,
        request: Request<v1::VerbCall>,
    ) -> Result<Response<BlobPartStream>, Status> {
        let verb = request.get_ref().verb.clone();
        let done = match self.perform(request).await? {
            Ok(WireAnswer::Blob(blob)) => Ok(blob),
            Ok(WireAnswer::Document(_)) => return Err(unknown(&verb)),
            Err(problem) => Err(problem),
        };
        let part = |part| v1::BlobPart { part: Some(part) };
        let parts: Vec<_> = match done {
            Ok(blob) => {
                let head = part(blob_part::Part::Digest(blob.digest.as_bytes().to_vec()));
                let count = blob.bytes.len().div_ceil(PART_BYTES);
                let chunk = move |index: usize| {
                    let from = index * PART_BYTES;
                    let to = blob.bytes.len().min(from + PART_BYTES);
                    part(blob_part::Part::Bytes(blob.bytes.slice(from..to).to_vec()))
                };
                let chunks = futures::stream::iter((0..count).map(chunk));
                let parts = futures::stream::iter([head]).chain(chunks).map(Ok);
                return Ok(Response::new(Box::pin(parts)));
            }
            Err(problem) => vec![Ok(part(blob_part::Part::Problem(encoded(&problem)?)))],
        };
        Ok(Response::new(Box::pin(futures::stream::iter(parts))))
    }
}

/// The traceparent that a gateway sent along.
fn parent_of<T>(request: &Request<T>) -> Option<String> {
    let parent = request.metadata().get(TRACEPARENT)?;
    parent.to_str().ok().map(str::to_owned)
}

/// Creates a verb's span in its request's trace. The gateway's own calls, such as health probes,
/// have no trace.
fn desk_span(verb: &'static str, parent: Option<&str>) -> Span {
    if parent.is_none() || !is_on() {
        return Span::none();
    }
    let span = tracing::info_span!(
        "desk",
        otel.name = %format_args!("desk {verb}"),
        otel.kind = "server",
        verb,
        trace_id = tracing::field::Empty
    );
    adopt(&span, parent);
    span
}

/// A gateway of 0.2.0 looks for these words.
const UNKNOWN_VERB: &str = "is unknown or has unexpected arguments";

fn unknown(verb: &str) -> Status {
    Status::invalid_argument(format!(
        "the verb {verb:?} {UNKNOWN_VERB}; do gateway and leader run the same version?"
    ))
}

/// Reads a whole upload into memory.
async fn receive(mut parts: Streaming<v1::UploadPart>) -> Result<(Caller, PutPlugin), Status> {
    let mut caller = None;
    let mut signature = None;
    let mut bytes = Vec::new();
    while let Some(part) = parts.message().await? {
        match part.part {
            Some(upload_part::Part::Caller(json)) => caller = serde_json::from_slice(&json).ok(),
            Some(upload_part::Part::Signature(text)) => {
                let text = std::str::from_utf8(&text).ok();
                let read = text.and_then(|text| text.parse::<ComponentSignature>().ok());
                let read =
                    read.ok_or_else(|| Status::invalid_argument("the signature is malformed"))?;
                signature = Some(read);
            }
            Some(upload_part::Part::Bytes(more)) => bytes.extend_from_slice(&more),
            None => {}
        }
        // Allow slightly more than the limit, so that the desk can refuse it with the proper error
        // code.
        if bytes.len() as u64 > COMPONENT_BYTES_MAX + PART_BYTES as u64 {
            return Err(Status::out_of_range("the component is too large"));
        }
    }
    let caller =
        caller.ok_or_else(|| Status::invalid_argument("the upload does not name its caller"))?;
    let component = bytes.into();
    let upload = PutPlugin {
        component,
        signature,
    };
    Ok((caller, upload))
}

fn reply(done: Result<Vec<u8>, Problem>) -> Result<v1::VerbReply, Status> {
    let reply = match done {
        Ok(answer) => verb_reply::Reply::Answer(answer),
        Err(problem) => verb_reply::Reply::Problem(encoded(&problem)?),
    };
    Ok(v1::VerbReply { reply: Some(reply) })
}

fn encoded(problem: &Problem) -> Result<Vec<u8>, Status> {
    serde_json::to_vec(problem).map_err(|_| Status::internal("cannot serialize the problem"))
}

fn written(answer: &impl serde::Serialize) -> Result<Vec<u8>, Problem> {
    serde_json::to_vec(answer)
        .map_err(|_| Problem::new(codes::node::INTERNAL, "cannot serialize the answer"))
}

#[cfg(test)]
mod tests {
    #[test]
    fn an_unknown_verb_is_refused_and_recognised_by_the_words_of_released_programs() {
        let released = "is unknown or has unexpected arguments";
        assert_eq!(super::UNKNOWN_VERB, released);
        assert!(super::unknown("NewVerb").message().contains(released));
    }
}
