//! Verbs over gRPC, at the desk of a coordinator that may lead.

use std::collections::BTreeMap;
use std::sync::{Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use aureole_api::Problem;
use aureole_api::internal::v1::desk_client::DeskClient;
use aureole_api::internal::v1::{self, blob_part, upload_part, verb_reply};
use aureole_api::leader::{COORDINATORS_MAX, LeaderSearch, Redirect};
use aureole_ledger::Digest;
use aureole_telemetry::TRACEPARENT;
use aureole_verbs::{Answer as _, Asker, Blob, Packed, PutPlugin, Verb};
use bytes::Bytes;
use tonic::transport::Channel;
use tonic::{Response, Status};

use super::Lost;
use crate::tls::{Transport, explain};

/// Largest message: a task with its proof, or a call with an input of 8 MiB in which every byte may
/// stand escaped.
pub(super) const MESSAGE_BYTES_MAX: usize = 64 << 20;

/// Bytes in one part of a stream; gRPC carries it in frames of 16 KiB.
pub(super) const PART_BYTES: usize = 64 << 10;

/// Largest blob that a verb answers with: a circuit of the largest k.
const BLOB_BYTES_MAX: usize = 512 << 20;

/// How often a silent connection to a desk is pinged, and how long the answer may take. Within the sum the relay
/// learns that the leader is gone, and goes on to another while there is time. A member whose provers use every
/// core answers in a fraction of it.
const KEEPALIVE: Duration = Duration::from_secs(1);
const KEEPALIVE_TIMEOUT: Duration = Duration::from_secs(2);

/// Calls coordinators' desks.
pub(super) struct Remote {
    transport: Transport,
    search: LeaderSearch,
    desks: Mutex<BTreeMap<String, DeskClient<Channel>>>,
}

// === impl Remote ===

impl Remote {
    pub(super) fn new(transport: Transport, search: LeaderSearch) -> Self {
        Self {
            transport,
            search,
            desks: Mutex::default(),
        }
    }

    pub(super) fn search(&self) -> &LeaderSearch {
        &self.search
    }

    /// Has the coordinator at an address perform a verb.
    pub(super) async fn perform<V: Verb<By>, By: Asker>(
        &self,
        address: &str,
        by: &By,
        verb: &V,
        left: Duration,
    ) -> Result<V::Answer, Lost> {
        let caller = by.caller().map(serde_json::to_vec).transpose();
        let caller = caller.map_err(|error| unreadable(&error))?;
        let answer = if let Some(upload) = verb.upload() {
            self.upload(address, caller, upload, left).await?
        } else {
            let call = v1::VerbCall {
                // The group's name is enough: it is for the other side's logs.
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

    /// A call that is answered with a document.
    async fn call(
        &self,
        address: &str,
        call: v1::VerbCall,
        left: Duration,
    ) -> Result<Packed, Lost> {
        let mut client = self.desk(address)?;
        let call = timely(call, left);
        let reply = async { client.call(call).await.map(Response::into_inner) };
        answer(self.within(address, left, reply).await?)
    }

    /// An upload. The component is whole here, so that it can be sent again.
    async fn upload(
        &self,
        address: &str,
        caller: Option<Vec<u8>>,
        upload: &PutPlugin,
        left: Duration,
    ) -> Result<Packed, Lost> {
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
        let parts = timely(futures::stream::iter(parts), left);
        let mut client = self.desk(address)?;
        let reply = async { client.upload(parts).await.map(Response::into_inner) };
        answer(self.within(address, left, reply).await?)
    }

    /// A call that is answered with bytes, which come in parts.
    async fn fetch(
        &self,
        address: &str,
        call: v1::VerbCall,
        left: Duration,
    ) -> Result<Packed, Lost> {
        let mut client = self.desk(address)?;
        let call = timely(call, left);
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
                    return Err(Status::out_of_range("the blob is longer than any may be"));
                }
            }
            let digest =
                digest.ok_or_else(|| Status::data_loss("the blob came without a digest"))?;
            let bytes = Bytes::from(bytes);
            if Digest::of(&bytes) != digest {
                return Err(Status::data_loss(
                    "the blob came with other bytes than its digest's",
                ));
            }
            Ok(Ok(Packed::Blob(Blob { digest, bytes })))
        };
        self.within(address, left, fetched).await?
    }

    /// Waits for an answer and notes what it says about the leader.
    async fn within<T>(
        &self,
        address: &str,
        left: Duration,
        answer: impl Future<Output = Result<T, Status>>,
    ) -> Result<T, Lost> {
        let late = |_| Status::deadline_exceeded("no answer in time");
        let answer = tokio::time::timeout(left, answer).await.map_err(late);
        match answer.and_then(|answer| answer) {
            Ok(answer) => {
                self.search.follow(address);
                Ok(answer)
            }
            Err(status) => {
                let redirect = Redirect::of(&status);
                if redirect.is_none() {
                    // A connection that failed is made anew.
                    self.lock().remove(address);
                }
                self.search.doubt(address, redirect);
                let why = explain(&status).unwrap_or_else(|| status.message().to_owned());
                Err(Lost::Leader(format!("{address}: {why}")))
            }
        }
    }

    fn desk(&self, address: &str) -> Result<DeskClient<Channel>, Lost> {
        let mut desks = self.lock();
        if let Some(desk) = desks.get(address) {
            return Ok(desk.clone());
        }
        let endpoint = self.transport.endpoint(address).map_err(|error| {
            self.search.doubt(address, None);
            Lost::Leader(error.to_string())
        })?;
        // Members that left are not worth a connection; those that are there come back.
        if desks.len() >= 2 * COORDINATORS_MAX {
            desks.clear();
        }
        let channel = endpoint
            .http2_keep_alive_interval(KEEPALIVE)
            .keep_alive_timeout(KEEPALIVE_TIMEOUT)
            .connect_lazy();
        let desk = DeskClient::new(channel)
            .max_decoding_message_size(MESSAGE_BYTES_MAX)
            .max_encoding_message_size(MESSAGE_BYTES_MAX);
        desks.insert(address.to_owned(), desk.clone());
        Ok(desk)
    }

    fn lock(&self) -> MutexGuard<'_, BTreeMap<String, DeskClient<Channel>>> {
        self.desks.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

/// A request with its deadline, after which the other side drops the work, and with the trace that it belongs to.
fn timely<T>(message: T, left: Duration) -> tonic::Request<T> {
    let mut request = tonic::Request::new(message);
    request.set_timeout(left);
    let parent = aureole_telemetry::traceparent(&tracing::Span::current());
    if let Some(parent) = parent.and_then(|parent| parent.parse().ok()) {
        request.metadata_mut().insert(TRACEPARENT, parent);
    }
    request
}

fn answer(reply: v1::VerbReply) -> Result<Packed, Lost> {
    match reply.reply {
        Some(verb_reply::Reply::Answer(answer)) => Ok(Packed::Document(answer)),
        Some(verb_reply::Reply::Problem(problem)) => Err(read_problem(&problem)),
        None => Err(Lost::Leader("an empty reply".to_owned())),
    }
}

fn read_problem(problem: &[u8]) -> Lost {
    match serde_json::from_slice::<Problem>(problem) {
        Ok(problem) => Lost::Problem(problem),
        Err(error) => unreadable(&error),
    }
}

/// The two ends disagree about a document. Another try would not help.
fn unreadable(error: &serde_json::Error) -> Lost {
    tracing::error!(%error, "a relayed document does not read; are the versions the same?");
    Lost::Problem(Problem::new(
        aureole_api::codes::node::INTERNAL,
        "the gateway and the leader do not understand each other",
    ))
}
