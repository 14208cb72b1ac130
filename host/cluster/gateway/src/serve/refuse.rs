//! Sends 503 to a connection over the limit, and closes it.

use std::{io, sync::Arc, time::Duration};

use aureole_api::{MEDIA_TYPE, Problem, codes};
use bytes::Bytes;
use tokio::{io::AsyncWriteExt as _, net::TcpStream, sync::Semaphore, time::timeout};
use tokio_rustls::TlsAcceptor;

use super::{linger::linger, tls};
use crate::Config;

/// Concurrent 503 responses. Further connections are closed without a response.
const REFUSALS_MAX: usize = 64;

/// How long the TLS handshake and writing the response may take.
const WRITE_TIMEOUT: Duration = Duration::from_secs(1);

/// Sends 503 to connections that get no slot.
pub(super) struct BusyResponder {
    permits: Arc<Semaphore>,
    answer: Bytes,
    tls: Option<TlsAcceptor>,
}

// === impl BusyResponder ===

impl BusyResponder {
    pub(super) fn new(config: &Config) -> Self {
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
            // With no protocol agreed, clients speak HTTP/1.1, as the answer does.
            tls: config.tls.as_ref().map(|it| tls::acceptor(it, &[])),
        }
    }

    pub(super) fn run(&self, stream: TcpStream) -> impl Future<Output = ()> + Send + 'static {
        let permit = Arc::clone(&self.permits).try_acquire_owned();
        let (answer, tls) = (self.answer.clone(), self.tls.clone());
        async move {
            // Without a permit the stream is dropped here, which closes it.
            let Ok(_permit) = permit else { return };
            if let Ok(Ok(stream)) = timeout(WRITE_TIMEOUT, write(stream, tls, &answer)).await {
                linger(stream).await;
            }
        }
    }
}

async fn write(
    mut stream: TcpStream,
    tls: Option<TlsAcceptor>,
    answer: &[u8],
) -> io::Result<TcpStream> {
    match tls {
        Some(acceptor) if tls::begins_handshake(&stream).await? => {
            let mut secure = acceptor.accept(&mut stream).await?;
            secure.write_all(answer).await?;
            secure.shutdown().await?;
        }
        _ => stream.write_all(answer).await?,
    }
    Ok(stream)
}
