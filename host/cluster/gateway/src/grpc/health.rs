//! `grpc.health.v1`: the health of `/health/ready`, for load balancers that use gRPC.

use std::pin::Pin;

use async_trait::async_trait;
use aureole_api::{Problem, codes::request};
use futures::{Stream, stream};
use tokio::time::{Instant, sleep, sleep_until};
use tonic::{Request, Response, Status};
use tonic_health::pb::{
    HealthCheckRequest, HealthCheckResponse, health_check_response::ServingStatus,
    health_server::Health,
};

use super::{HealthService, convert, status};
use crate::{limits, serve::Streaming};

type HealthStream = Pin<Box<dyn Stream<Item = Result<HealthCheckResponse, Status>> + Send>>;

#[async_trait]
impl Health for HealthService {
    async fn check(
        &self,
        request: Request<HealthCheckRequest>,
    ) -> Result<Response<HealthCheckResponse>, Status> {
        known(request.get_ref()).map_err(|problem| status::of(&problem))?;
        Ok(Response::new(self.serving().await))
    }

    type WatchStream = HealthStream;

    async fn watch(
        &self,
        request: Request<HealthCheckRequest>,
    ) -> Result<Response<HealthStream>, Status> {
        // The protocol has a status for an unknown service, and the stream continues: a later release may have it.
        let known = known(request.get_ref()).is_ok();
        let slot = self.0.hub.slots.take_for_health();
        let slot = slot.map_err(|problem| status::of(&problem))?;
        let first: Option<i32> = None;
        let ends = Instant::now() + limits::HEALTH_WATCH_MAX;
        let answers = stream::unfold(
            (self.clone(), first),
            move |(service, last_sent)| async move {
                loop {
                    let now = match known {
                        true => service.serving().await,
                        false => HealthCheckResponse {
                            status: ServingStatus::ServiceUnknown.into(),
                        },
                    };
                    if last_sent != Some(now.status) {
                        let last_sent = Some(now.status);
                        return Some((Ok(now), (service, last_sent)));
                    }
                    tokio::select! {
                        () = service.0.stopping.cancelled() => return None,
                        () = sleep_until(ends) => return None,
                        () = sleep(limits::ESTIMATE_EVERY) => {}
                    }
                }
            },
        );
        let answers: HealthStream = Box::pin(answers);
        let mut response = Response::new(answers);
        response.extensions_mut().insert(Streaming::new(slot));
        Ok(response)
    }
}

// === impl HealthService ===

impl HealthService {
    async fn serving(&self) -> HealthCheckResponse {
        let status = if self.0.platform.health().await.ready {
            ServingStatus::Serving
        } else {
            ServingStatus::NotServing
        };
        HealthCheckResponse {
            status: status.into(),
        }
    }
}

fn known(asked: &HealthCheckRequest) -> Result<(), Problem> {
    if asked.service.is_empty() || convert::has_service(&asked.service) {
        return Ok(());
    }
    let detail = "no such service; use an empty name to check the node";
    Err(Problem::new(request::SERVICE, detail))
}
