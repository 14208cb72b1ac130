//! Keeps one connection for each address, and replaces it when its calls get no answer from their addressee.

use std::collections::BTreeMap;
use std::fmt;
use std::sync::Arc;
use std::task::{Context, Poll};
use std::time::Duration;

use aureole_protocol::leader::{COORDINATORS_MAX, Redirect};
use futures::future::BoxFuture;
use parking_lot::Mutex;
use tokio::runtime::Handle;
use tokio::time::Instant;
use tonic::body::Body;
use tonic::codegen::http::{HeaderMap, Request, Response};
use tonic::metadata::MetadataMap;
use tonic::{Code, Status};
use tower::{BoxError, Service, ServiceExt as _};

use crate::addressee;
use crate::dial::{Dial, DialError};
use crate::failure::is_connection_failure;

/// A connection is replaced when a call fails and no call has been answered for this long. After a partition, the
/// old one would wait a minute or more for the kernel's retransmission. A new one needs three round trips.
const SILENCE_MAX: Duration = Duration::from_millis(1500);

/// The header in which a worker or a gateway lists the addresses that do not answer it.
const UNREACHABLE: &str = "aureole-unreachable";

/// How long an address is listed there after a failed call. A caller that looks for the leader tries it again sooner.
const UNREACHABLE_FOR: Duration = Duration::from_secs(10);

/// How often it is logged that coordinators refuse this process's certificate.
const COMPLAIN_EVERY: Duration = Duration::from_secs(60);

/// The connections of one purpose, such as Raft's messages or blobs. Cheap to clone; all clones share them.
#[derive(Clone)]
pub struct Channels {
    dial: Arc<dyn Dial>,
    /// A connection works only while the runtime that created it has time for it.
    runtime: Handle,
    open: Arc<Mutex<BTreeMap<String, Arc<Connection>>>>,
    /// When a refusal of this process's certificate was last logged.
    complained: Arc<Mutex<Option<Instant>>>,
    /// When a call to an address last failed, unless one was answered since.
    failed: Arc<Mutex<BTreeMap<Arc<str>, Instant>>>,
    silence: Silence,
}

/// What it means when a call is dropped without an answer.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Silence {
    /// The address does not answer.
    IsFailure,
    /// Nothing: a tenant's request may wait or work for long, and its client may hang up.
    IsUsual,
}

struct Connection {
    channel: tonic::transport::Channel,
    /// The dial's generation when it was made.
    generation: u64,
    /// When the first call since the last answer began.
    waiting_since: Mutex<Option<Instant>>,
}

/// What a gRPC client calls. Each call takes the cache's current connection, so a client may be kept for ever.
#[derive(Clone, Debug)]
pub struct Channel {
    channels: Channels,
    address: Arc<str>,
    member: Option<u64>,
}

/// A call that waits for its answer. Callers have timeouts of their own, so silence shows as a dropped call.
struct Call {
    channel: Channel,
    connection: Arc<Connection>,
}

/// Returns the addresses that the sender of a call cannot reach, by its own word.
pub fn unreachable(metadata: &MetadataMap) -> impl Iterator<Item = &str> {
    let listed = metadata.get_all(UNREACHABLE).into_iter();
    listed
        .take(COORDINATORS_MAX)
        .filter_map(|address| address.to_str().ok())
}

// === impl Channels ===

impl Channels {
    /// Creates a cache whose connections run on the current runtime.
    pub fn new(dial: Arc<dyn Dial>) -> Self {
        Self {
            dial,
            runtime: Handle::current(),
            complained: Arc::default(),
            open: Arc::default(),
            failed: Arc::default(),
            silence: Silence::IsFailure,
        }
    }

    /// As [`Channels::new`], for calls that carry tenants' requests. Only a failed connection or ping makes their
    /// address count as unreachable.
    pub fn for_requests(dial: Arc<dyn Dial>) -> Self {
        Self {
            silence: Silence::IsUsual,
            ..Self::new(dial)
        }
    }

    /// A channel to whichever coordinator has this address.
    ///
    /// # Errors
    /// The address is unusable.
    pub fn to(&self, address: &str) -> Result<Channel, DialError> {
        self.connection(address)?;
        Ok(Channel {
            channels: self.clone(),
            address: address.into(),
            member: None,
        })
    }

    /// A channel to one member. Any other member at this address refuses its calls.
    ///
    /// # Errors
    /// The address is unusable.
    pub fn to_member(&self, member: u64, address: &str) -> Result<Channel, DialError> {
        Ok(Channel {
            member: Some(member),
            ..self.to(address)?
        })
    }

    /// An empty cache for calls that must not share a connection with these.
    #[must_use]
    pub fn separate(&self) -> Self {
        Self {
            open: Arc::default(),
            ..self.clone()
        }
    }

    /// Has the next call to an address make a new connection. Behind a load balancer, that reaches another member.
    pub fn hang_up(&self, address: &str) {
        self.open.lock().remove(address);
    }

    /// Waits until the host's IP address is known.
    pub async fn resolve(&self, address: &str) {
        self.dial.resolve(address).await;
    }

    fn connection(&self, address: &str) -> Result<Arc<Connection>, DialError> {
        let mut open = self.open.lock();
        let generation = self.dial.generation();
        if let Some(connection) = open.get(address).filter(|it| it.generation == generation) {
            return Ok(Arc::clone(connection));
        }
        let _entered = self.runtime.enter();
        let connection = Arc::new(Connection {
            channel: self.dial.channel(address)?,
            generation,
            waiting_since: Mutex::default(),
        });
        // Drop the connections to former members. Current members are reconnected on demand.
        if open.len() >= 2 * COORDINATORS_MAX {
            open.clear();
        }
        open.insert(address.to_owned(), Arc::clone(&connection));
        Ok(connection)
    }
}

impl fmt::Debug for Channels {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Channels").finish_non_exhaustive()
    }
}

// === impl Channel ===

impl Channel {
    fn note_failure(&self) {
        // Members judge each other through Raft.
        if self.member.is_none() {
            self.channels
                .failed
                .lock()
                .insert(Arc::clone(&self.address), Instant::now());
        }
    }

    /// Logs a refusal of this process's certificate. Callers just try the next coordinator.
    fn note_refusal(&self, headers: &HeaderMap) {
        let status = Status::from_header_map(headers);
        let Some(status) = status.filter(|it| it.code() == Code::Unauthenticated) else {
            return;
        };
        let mut complained = self.channels.complained.lock();
        if complained.is_none_or(|at| at.elapsed() >= COMPLAIN_EVERY) {
            *complained = Some(Instant::now());
            let (coordinator, reason) = (&*self.address, status.message());
            tracing::error!(coordinator, reason, "a coordinator refuses this process");
        }
    }

    /// Whether a refusal shows that the connection leads to another member than the address stands for now.
    fn is_misdirected(&self, headers: &HeaderMap) -> bool {
        Status::from_header_map(headers).is_some_and(|status| match self.member {
            // Raft's service of earlier releases refuses with the same code.
            Some(_) => status.code() == Code::FailedPrecondition,
            // A follower says that the leader is at the very address that was called.
            None => Redirect::of(&status)
                .is_some_and(|redirect| redirect.leader.as_deref() == Some(&*self.address)),
        })
    }
}

impl Service<Request<Body>> for Channel {
    type Response = Response<Body>;
    type Error = BoxError;
    type Future = BoxFuture<'static, Result<Self::Response, BoxError>>;

    fn poll_ready(&mut self, _: &mut Context<'_>) -> Poll<Result<(), BoxError>> {
        Poll::Ready(Ok(()))
    }

    fn call(&mut self, mut request: Request<Body>) -> Self::Future {
        let headers = request.headers_mut();
        if let Some(member) = self.member {
            headers.insert(addressee::HEADER, member.into());
        }
        // A follower passes this on, so that a leader which its callers cannot reach hands over.
        self.channels.failed.lock().retain(|address, at| {
            let is_recent = at.elapsed() < UNREACHABLE_FOR;
            if is_recent && let Ok(address) = address.parse() {
                headers.append(UNREACHABLE, address);
            }
            is_recent
        });
        let channel = self.clone();
        Box::pin(async move {
            let connection = channel.channels.connection(&channel.address)?;
            connection
                .waiting_since
                .lock()
                .get_or_insert_with(Instant::now);
            let call = Call {
                channel,
                connection,
            };
            let response = call.connection.channel.clone().oneshot(request).await;
            let response = response.inspect_err(|error| {
                if is_connection_failure(error) {
                    call.channel.note_failure();
                }
            })?;
            call.channel.note_refusal(response.headers());
            if !call.channel.is_misdirected(response.headers()) {
                *call.connection.waiting_since.lock() = None;
                call.channel
                    .channels
                    .failed
                    .lock()
                    .remove(&call.channel.address);
            }
            Ok(response)
        })
    }
}

// === impl Call ===

impl Drop for Call {
    fn drop(&mut self) {
        let waiting_since = *self.connection.waiting_since.lock();
        if waiting_since.is_none_or(|since| since.elapsed() < SILENCE_MAX) {
            return;
        }
        if self.channel.channels.silence == Silence::IsFailure {
            self.channel.note_failure();
        }
        let (mut open, address) = (self.channel.channels.open.lock(), &*self.channel.address);
        // Another call may have replaced it already. Calls that still use it keep it open until they end.
        if open
            .get(address)
            .is_some_and(|current| Arc::ptr_eq(current, &self.connection))
        {
            open.remove(address);
        }
    }
}

#[cfg(test)]
mod tests;
