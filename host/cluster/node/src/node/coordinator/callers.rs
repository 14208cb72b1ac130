//! Tells the coordinator how the calls of workers and gateways fare, so that a leader which they cannot reach hands over.

use std::sync::Arc;

use aureole_coordinator::{Coordinator, Trouble};
use aureole_relay::BYTES_HEADER;
use tonic::service::Interceptor;
use tonic::{Request, Status};

use aureole_authority::Guard;

/// The workers' guard, which also reads what an admitted worker says about its connections.
#[derive(Clone)]
pub(super) struct WorkerGuard(pub(super) Guard, pub(super) Coordinator);

impl Interceptor for WorkerGuard {
    fn call(&mut self, request: Request<()>) -> Result<Request<()>, Status> {
        let request = self.0.call(request)?;
        let unreachable = aureole_channels::unreachable(request.metadata());
        self.1.note_worker_call(unreachable);
        Ok(request)
    }
}

/// The gateways' guard, which does the same, and also times the arrival of large requests.
#[derive(Clone)]
pub(super) struct GatewayGuard(pub(super) Guard, pub(super) Coordinator);

impl Interceptor for GatewayGuard {
    fn call(&mut self, request: Request<()>) -> Result<Request<()>, Status> {
        let mut request = self.0.call(request)?;
        for address in aureole_channels::unreachable(request.metadata()) {
            self.1.note_unreachable(address);
        }
        let announced = request.metadata().get(BYTES_HEADER);
        if let Some(bytes) = announced.and_then(|it| it.to_str().ok()?.parse().ok()) {
            // Only the headers are here yet. The service drops the extensions once it has the whole message.
            let arrival = self.1.begin_work(Trouble::Arrivals, bytes);
            request.extensions_mut().insert(Arc::new(arrival));
        }
        Ok(request)
    }
}
