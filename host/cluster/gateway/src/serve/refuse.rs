//! Sends 503 to a connection over the limit, and closes it.

use std::{sync::Arc, time::Duration};

use aureole_api::{MEDIA_TYPE, Problem, codes};
use bytes::Bytes;
use tokio::{io::AsyncWriteExt as _, net::TcpStream, sync::Semaphore, time::timeout};

use super::linger::linger;

/// Concurrent 503 responses. Further connections are closed without a response.
const REFUSALS_MAX: usize = 64;

/// How long writing the response may take.
const WRITE_TIMEOUT: Duration = Duration::from_secs(1);

/// Sends 503 to connections that get no slot.
#[derive(Debug)]
pub(super) struct BusyResponder {
    permits: Arc<Semaphore>,
    answer: Bytes,
}

// === impl BusyResponder ===

impl BusyResponder {
    pub(super) fn new() -> Self {
        let problem = Problem::new(
            codes::node::BUSY,
            "this node has reached its connection limit, in total or for your address",
        );
        let body = serde_json::to_string(&problem).unwrap_or_default();
        let answer = format!(
            "HTTP/1.1 503 Service Unavailable\r\ncontent-type: {MEDIA_TYPE}\r\nretry-after: 1\r\n\
             connection: close\r\ncontent-length: {}\r\n\r\n{body}",
            body.len()
        );
        Self {
            permits: Arc::new(Semaphore::new(REFUSALS_MAX)),
            answer: answer.into(),
        }
    }

    pub(super) fn run(&self, stream: TcpStream) -> impl Future<Output = ()> + Send + 'static {
        let permit = Arc::clone(&self.permits).try_acquire_owned();
        let answer = self.answer.clone();
        async move {
            // Without a permit the stream is dropped here, which closes it.
            let Ok(_permit) = permit else { return };
            let mut stream = stream;
            if let Ok(Ok(())) = timeout(WRITE_TIMEOUT, stream.write_all(&answer)).await {
                linger(stream).await;
            }
        }
    }
}
