//! The gRPC service from which every process gets a coordinator's list of refused certificates.

use std::sync::Arc;
use std::time::Duration;

use async_trait::async_trait;
use aureole_coordinator::Coordinator;
use aureole_ledger::State;
use aureole_protocol::internal::v1::denylists_server::{Denylists, DenylistsServer};
use aureole_protocol::internal::v1::{DenylistReply, DenylistRequest};
use tokio::time::timeout;
use tokio_util::sync::CancellationToken;
use tonic::{Request, Response, Status};

use aureole_authority::{Credentials, Transport};

/// How long a question stays open while the list does not change.
pub(super) const WATCH_MAX: Duration = Duration::from_secs(20);

/// The `Denylists` service.
#[derive(Debug)]
pub struct DenylistService {
    coordinator: Coordinator,
    credentials: Arc<Credentials>,
    stop: CancellationToken,
}

// === impl DenylistService ===

impl DenylistService {
    /// `None` without TLS.
    pub fn server(
        coordinator: &Coordinator,
        transport: &Transport,
        stop: &CancellationToken,
    ) -> Option<DenylistsServer<Self>> {
        Some(DenylistsServer::new(Self {
            coordinator: coordinator.clone(),
            credentials: Arc::clone(transport.credentials()?),
            stop: stop.clone(),
        }))
    }
}

#[async_trait]
impl Denylists for DenylistService {
    async fn watch(
        &self,
        request: Request<DenylistRequest>,
    ) -> Result<Response<DenylistReply>, Status> {
        let known = request.into_inner().known;
        if known.is_empty() {
            // An operator's command asks right after its own change.
            self.credentials
                .follow(&self.coordinator.read(State::denylist));
        }
        let changed = timeout(WATCH_MAX, self.credentials.ledgers_list_after(&known));
        let changed = self.stop.run_until_cancelled(changed).await;
        let changed = changed.ok_or_else(|| Status::unavailable("this coordinator is stopping"))?;
        Ok(Response::new(DenylistReply {
            list: changed.ok().flatten(),
            coordinators: self.coordinator.redirect().coordinators,
        }))
    }
}
