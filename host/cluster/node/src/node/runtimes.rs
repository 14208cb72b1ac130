//! The two runtimes behind the internal port.
//!
//! Raft's own runtime serves the connections and the Raft calls. Its threads have priority, so
//! heartbeats are answered however busy the gateway is. All other calls on this port run on the
//! process's runtime, so that Raft's threads never do long work.

use std::convert::Infallible;
use std::io;
use std::task::{Context, Poll};

use futures::future::BoxFuture;
use tokio::net::TcpListener;
use tokio::runtime::Handle;
use tokio_util::task::AbortOnDropHandle;
use tonic::Status;
use tonic::body::Body;
use tonic::server::NamedService;
use tower::Service;

type Reply = tonic::codegen::http::Response<Body>;

/// A service whose calls run on another runtime than the one that serves its connections.
#[derive(Clone, Debug)]
pub(super) struct OnRuntime<S> {
    service: S,
    runtime: Handle,
}

/// Moves a bound listener to another runtime.
pub(super) fn move_listener(listener: TcpListener, runtime: &Handle) -> io::Result<TcpListener> {
    let listener = listener.into_std()?;
    let _entered = runtime.enter();
    TcpListener::from_std(listener)
}

// === impl OnRuntime ===

impl<S> OnRuntime<S> {
    /// Runs the service's calls on the current runtime.
    pub(super) fn here(service: S) -> Self {
        let runtime = Handle::current();
        Self { service, runtime }
    }
}

impl<S: NamedService> NamedService for OnRuntime<S> {
    const NAME: &'static str = S::NAME;
}

impl<S, R> Service<R> for OnRuntime<S>
where
    S: Service<R, Response = Reply, Error = Infallible>,
    S::Future: Send + 'static,
{
    type Response = Reply;
    type Error = Infallible;
    type Future = BoxFuture<'static, Result<Reply, Infallible>>;

    fn poll_ready(&mut self, context: &mut Context<'_>) -> Poll<Result<(), Infallible>> {
        self.service.poll_ready(context)
    }

    fn call(&mut self, request: R) -> Self::Future {
        // Aborted when the caller goes away, as it would be on the connection's own runtime.
        let work = AbortOnDropHandle::new(self.runtime.spawn(self.service.call(request)));
        Box::pin(async move {
            work.await.unwrap_or_else(|error| {
                tracing::error!(%error, "a call ended without an answer");
                Ok(Status::internal("the call ended without an answer").into_http())
            })
        })
    }
}
