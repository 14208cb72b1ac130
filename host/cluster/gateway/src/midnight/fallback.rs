//! Passes the requests that this server cannot answer to one of Midnight's own servers.

use std::{fmt::Debug, io, path::PathBuf, sync::Arc};

use async_trait::async_trait;
use aureole_api::{Problem, codes};
use axum::{http::StatusCode, response::IntoResponse as _};
use bytes::Bytes;
use futures::stream::BoxStream;
use tokio::time::timeout;

use crate::{
    answer::Answer,
    budget::Budget,
    limits::{FALLBACK_DISK_MAX, FALLBACK_STATUS_WAIT, MIDNIGHT_TASK_MAX},
};

/// The body of a request on its way to the fallback server.
pub type FallbackBody = BoxStream<'static, io::Result<Bytes>>;

/// The connection to the fallback server.
#[async_trait]
pub trait FallbackServer: Debug + Send + Sync {
    /// Sends a POST with the body to a route such as `prove`, or a GET without one.
    async fn send(
        &self,
        route: &str,
        body: Option<FallbackBody>,
    ) -> io::Result<(StatusCode, Bytes)>;
}

/// The fallback server, and the disk space for the requests that may go to it.
#[derive(Clone, Debug)]
pub struct Fallback {
    server: Arc<dyn FallbackServer>,
    pub(super) folder: PathBuf,
    pub(super) disk: Budget,
}

impl Fallback {
    /// The proving keys of running requests are kept in `folder`.
    #[must_use]
    pub fn new(server: Arc<dyn FallbackServer>, folder: PathBuf) -> Self {
        let disk = Budget::new(FALLBACK_DISK_MAX);
        Self {
            server,
            folder,
            disk,
        }
    }

    /// Returns the server's status and body. Its errors may quote secrets, so they are not logged.
    pub(super) async fn pass(&self, route: &str, body: FallbackBody) -> Answer {
        let sent = timeout(MIDNIGHT_TASK_MAX, self.server.send(route, Some(body))).await;
        let answer = sent.unwrap_or_else(|late| Err(late.into())).map_err(|error| {
            tracing::warn!(%error, "the server in midnight.fallback did not answer");
            let detail = "this request needs the fallback server, which did not answer; the operator must check \
                          midnight.fallback";
            Problem::new(codes::node::NO_WORKER, detail)
        })?;
        Ok(answer.into_response())
    }

    /// The server's list of proof versions, if it answers.
    pub(super) async fn proof_versions(&self) -> Option<String> {
        let sent = timeout(
            FALLBACK_STATUS_WAIT,
            self.server.send("proof-versions", None),
        )
        .await;
        let (status, body) = sent.ok()?.ok()?;
        (status == StatusCode::OK).then(|| String::from_utf8_lossy(&body).into_owned())
    }
}

/// Whether another server may succeed. A wrong preimage fails everywhere, a quota must hold, and clients retry 503.
pub(super) fn may_help(problem: &Problem) -> bool {
    let family = problem.code().split('.').next();
    matches!(problem.status(), 400 | 413 | 422 | 500)
        && !matches!(family, Some("input" | "witness"))
}
