//! The gRPC client that sends verbs to another coordinator's desk.

use std::sync::Arc;
use std::time::Duration;

use aureole_api::Problem;
use aureole_authority::Transport;
use aureole_channels::{Channel, Channels};
use aureole_ledger::Digest;
use aureole_protocol::internal::v1::desk_client::DeskClient;
use aureole_protocol::internal::v1::{self, blob_part, upload_part, verb_reply};
use aureole_protocol::leader::{LeaderSearch, Redirect};
use aureole_telemetry::TRACEPARENT;
use aureole_verbs::{Answer as _, Blob, Principal, PutPlugin, Verb, WireAnswer};
use bytes::Bytes;
use tonic::{Response, Status};

use super::error::RelayError;

/// Largest message: a task with its proof, or a call with an input of 8 MiB in which every byte may
/// be escaped.
pub(super) const MESSAGE_BYTES_MAX: usize = 64 << 20;

/// Largest request. The rest of a message is left for the verb's name and its caller.
const REQUEST_BYTES_MAX: usize = MESSAGE_BYTES_MAX - (64 << 10);

/// Bytes in one part of a stream; gRPC carries it in frames of 16 KiB.
pub(super) const PART_BYTES: usize = 64 << 10;

/// Largest blob that a verb answers with. It bounds the memory that a faulty leader can fill.
const BLOB_BYTES_MAX: usize = 512 << 20;

/// The ping interval on a silent connection to a desk, and the ping's timeout. Within their sum the
/// relay detects a dead leader, and tries another if time remains. Even a member whose provers use
/// every core answers in a fraction of that.
const KEEPALIVE: Duration = Duration::from_secs(1);
const KEEPALIVE_TIMEOUT: Duration = Duration::from_secs(2);

/// A request above this size has a second connection. It would delay the first one's pings beyond their timeout on a
/// line of 1 Mbit/s, and all small requests with them.
const BULK_BYTES: usize = 256 << 10;

/// The header that announces the size of such a request, so that the leader can tell whether it arrives late.
pub const BYTES_HEADER: &str = "aureole-bytes";

/// Calls coordinators' desks.
pub(super) struct Remote {
    search: LeaderSearch,
    small: Channels,
    /// For requests above [`BULK_BYTES`].
    bulk: Channels,
}

// === impl Remote ===

impl Remote {
    pub(super) fn new(transport: Transport, search: LeaderSearch) -> Self {
        let bulk = Transport::Bulk(Box::new(transport.clone()));
        let small = Transport::Pinged(Box::new(transport), KEEPALIVE, KEEPALIVE_TIMEOUT);
        Self {
            search,
            small: Channels::for_requests(Arc::new(small)),
            bulk: Channels::for_requests(Arc::new(bulk)),
        }
    }

    pub(super) fn search(&self) -> &LeaderSearch {
        &self.search
    }

    /// Sends a verb to the coordinator at `address`.
    pub(super) async fn perform<V: Verb<By>, By: Principal>(
        &self,
        address: &str,
        by: &By,
        verb: &V,
        left: Duration,
    ) -> Result<V::Answer, RelayError> {
        let caller = by.caller().map(serde_json::to_vec).transpose();
        let caller = caller.map_err(|error| unreadable(&error))?;
        let answer = if let Some(upload) = verb.upload() {
            self.upload(address, caller, upload, left).await?
        } else {
            let call = v1::VerbCall {
                // The part before the dot is enough: the receiver only uses it in messages.
                verb: V::NAME.split('.').next().unwrap_or_default().to_owned(),
                arguments: aureole_verbs::write(verb).map_err(|error| unreadable(&error))?,
                caller,
            };
            match V::Answer::IS_BLOB {
                true => self.fetch(address, call, left).await?,
                false => self.call(address, call, left).await?,
            }
        };
        V::Answer::unpack(answer, V::ANSWER).map_err(|error| unreadable(&error))
    }

    /// Makes a call that returns a document.
    async fn call(
        &self,
        address: &str,
        call: v1::VerbCall,
        left: Duration,
    ) -> Result<WireAnswer, RelayError> {
        let bytes = call.arguments.len();
        let mut client = self.desk(address, bytes)?;
        let mut call = with_deadline(call, left);
        if bytes > BULK_BYTES {
            call.metadata_mut().insert(BYTES_HEADER, bytes.into());
        }
        let reply = async { client.call(call).await.map(Response::into_inner) };
        answer(self.within(address, left, reply).await?)
    }

    /// Uploads a component. It is held whole in memory, so that a retry can send it again.
    async fn upload(
        &self,
        address: &str,
        caller: Option<Vec<u8>>,
        upload: &PutPlugin,
        left: Duration,
    ) -> Result<WireAnswer, RelayError> {
        let part = |part| v1::UploadPart { part: Some(part) };
        let caller = caller.map(upload_part::Part::Caller);
        let signature = upload.signature.as_ref().map(ToString::to_string);
        let signature = signature.map(|text| upload_part::Part::Signature(text.into_bytes()));
        let component = upload.component.clone();
        let chunks = (0..component.len().div_ceil(PART_BYTES)).map(move |index| {
            let from = index * PART_BYTES;
            let to = component.len().min(from + PART_BYTES);
            upload_part::Part::Bytes(component.slice(from..to).to_vec())
        });
        let parts = caller.into_iter().chain(signature).chain(chunks).map(part);
        let parts = with_deadline(futures::stream::iter(parts), left);
        let mut client = self.desk(address, upload.component.len())?;
        let reply = async { client.upload(parts).await.map(Response::into_inner) };
        answer(self.within(address, left, reply).await?)
    }

    /// Makes a call that returns a blob, streamed in parts.
    async fn fetch(
        &self,
        address: &str,
        call: v1::VerbCall,
        left: Duration,
    ) -> Result<WireAnswer, RelayError> {
        let mut client = self.desk(address, call.arguments.len())?;
        let call = with_deadline(call, left);
        let fetched = async {
            let mut parts = client.fetch(call).await?.into_inner();
            let mut digest = None;
            let mut bytes = Vec::new();
            while let Some(part) = parts.message().await? {
                match part.part {
                    Some(blob_part::Part::Digest(head)) => {
                        let head = <[u8; 32]>::try_from(head.as_slice());
                        digest = head.ok().map(Digest::from_bytes);
                    }
                    Some(blob_part::Part::Bytes(more)) => bytes.extend_from_slice(&more),
                    Some(blob_part::Part::Problem(problem)) => {
                        return Ok(Err(read_problem(&problem)));
                    }
                    None => {}
                }
                if bytes.len() > BLOB_BYTES_MAX {
                    return Err(Status::out_of_range("the blob exceeds the size limit"));
                }
            }
            let digest =
                digest.ok_or_else(|| Status::data_loss("the blob came without a digest"))?;
            let bytes = Bytes::from(bytes);
            if Digest::of(&bytes) != digest {
                return Err(Status::data_loss("the blob does not match its digest"));
            }
            Ok(Ok(WireAnswer::Blob(Blob { digest, bytes })))
        };
        self.within(address, left, fetched).await?
    }

    /// Waits for an answer until the timeout, and updates the search for the leader.
    async fn within<T>(
        &self,
        address: &str,
        left: Duration,
        answer: impl Future<Output = Result<T, Status>>,
    ) -> Result<T, RelayError> {
        let late = |_| Status::deadline_exceeded("no answer in time");
        let answer = tokio::time::timeout(left, answer).await.map_err(late);
        match answer.and_then(|answer| answer) {
            Ok(answer) => {
                self.search.follow(address);
                Ok(answer)
            }
            Err(status) => {
                let error = RelayError::of(address, &status);
                if error.final_answer().is_none() {
                    self.search.doubt(address, Redirect::of(&status));
                }
                Err(error)
            }
        }
    }

    /// Returns a client for a request of so many bytes.
    fn desk(&self, address: &str, bytes: usize) -> Result<DeskClient<Channel>, RelayError> {
        if bytes > REQUEST_BYTES_MAX {
            return Err(RelayError::TooLarge);
        }
        let channels = match bytes > BULK_BYTES {
            true => &self.bulk,
            false => &self.small,
        };
        let channel = channels.to(address).map_err(|error| {
            self.search.doubt(address, None);
            RelayError::Unreachable {
                address: address.to_owned(),
                reason: error.reason,
            }
        })?;
        Ok(DeskClient::new(channel)
            .max_decoding_message_size(MESSAGE_BYTES_MAX)
            .max_encoding_message_size(MESSAGE_BYTES_MAX))
    }
}

/// Builds a request with its trace context and its deadline, after which the server drops the work.
fn with_deadline<T>(message: T, left: Duration) -> tonic::Request<T> {
    let mut request = tonic::Request::new(message);
    request.set_timeout(left);
    let parent = aureole_telemetry::traceparent(&tracing::Span::current());
    if let Some(parent) = parent.and_then(|parent| parent.parse().ok()) {
        request.metadata_mut().insert(TRACEPARENT, parent);
    }
    request
}

fn answer(reply: v1::VerbReply) -> Result<WireAnswer, RelayError> {
    match reply.reply {
        Some(verb_reply::Reply::Answer(answer)) => Ok(WireAnswer::Document(answer)),
        Some(verb_reply::Reply::Problem(problem)) => Err(read_problem(&problem)),
        None => Err(RelayError::NotLeader("an empty reply".to_owned())),
    }
}

fn read_problem(problem: &[u8]) -> RelayError {
    match serde_json::from_slice::<Problem>(problem) {
        Ok(problem) => RelayError::Refused(problem),
        Err(error) => unreadable(&error),
    }
}

/// Reports that gateway and leader disagree on a document's format. A retry would not help.
fn unreadable(error: &serde_json::Error) -> RelayError {
    tracing::error!(%error, "cannot encode or decode a relayed document; do gateway and leader run the same version?");
    RelayError::Refused(Problem::new(
        aureole_api::codes::node::INTERNAL,
        "the gateway and the leader use incompatible formats; their versions may differ",
    ))
}
