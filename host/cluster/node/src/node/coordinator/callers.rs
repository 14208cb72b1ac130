//! Tells the coordinator how the calls of workers and gateways fare, so that a leader which they cannot reach hands over.

use std::sync::Arc;

use aureole_coordinator::{Coordinator, Trouble};
use tonic::service::Interceptor;
use tonic::{Request, Status};

use crate::relay::BYTES_HEADER;
use crate::tls::Guard;

/// A guard that also reads what an admitted caller says about its connections.
#[derive(Clone)]
pub(super) struct CallerGuard(pub(super) Guard, pub(super) Coordinator);

impl Interceptor for CallerGuard {
    fn call(&mut self, request: Request<()>) -> Result<Request<()>, Status> {
        let request = self.0.call(request)?;
        for address in aureole_channels::unreachable(request.metadata()) {
            self.1.note_unreachable(address);
        }
        Ok(request)
    }
}

/// A gateway's guard, which also times the arrival of large requests.
#[derive(Clone)]
pub(super) struct GatewayGuard(pub(super) CallerGuard);

impl Interceptor for GatewayGuard {
    fn call(&mut self, request: Request<()>) -> Result<Request<()>, Status> {
        let mut request = self.0.call(request)?;
        let announced = request.metadata().get(BYTES_HEADER);
        if let Some(bytes) = announced.and_then(|it| it.to_str().ok()?.parse().ok()) {
            // Only the headers are here yet. The service drops the extensions once it has the whole message.
            let arrival = self.0.1.begin_work(Trouble::Arrivals, bytes);
            request.extensions_mut().insert(Arc::new(arrival));
        }
        Ok(request)
    }
}
