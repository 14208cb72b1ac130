//! The HTTP listener for metrics and health probes: three paths, with limits on connections and
//! time.

use std::convert::Infallible;
use std::sync::Arc;
use std::time::Duration;

use aureole_api::rest::Live;
use aureole_telemetry::TEXT;
use bytes::Bytes;
use http_body_util::Full;
use hyper::body::Incoming;
use hyper::header::{CONTENT_TYPE, HeaderValue};
use hyper::server::conn::http1;
use hyper::service::service_fn;
use hyper::{Method, Request, Response, StatusCode};
use hyper_util::rt::{TokioIo, TokioTimer};
use serde::Serialize;
use tokio::net::{TcpListener, TcpStream};
use tokio::sync::Semaphore;
use tokio_util::sync::CancellationToken;
use tokio_util::task::TaskTracker;

use super::gather::Sources;

/// The metrics page.
const METRICS: &str = "/metrics";
/// Whether the process answers.
const LIVE: &str = "/health/live";
/// Whether the process is ready.
const READY: &str = "/health/ready";

/// Most concurrent connections: two collectors, two probes and an operator fit. Further ones are
/// closed.
const CONNECTIONS_MAX: usize = 8;

/// Timeout for reading the request head, a few hundred bytes from a nearby peer.
const HEAD_TIMEOUT: Duration = Duration::from_secs(5);

/// Timeout for rendering the page. Collectors give up after 10 s, and the health checks take 2 s
/// while no leader answers.
const PAGE_TIMEOUT: Duration = Duration::from_secs(8);

/// Timeout for a whole connection: head, page, and two seconds for the peer to read. Otherwise a
/// peer that never reads would hold a slot forever, and a probe that finds no slot gets the process
/// killed.
const CONNECTION_TIMEOUT: Duration = Duration::from_secs(15);

/// The pause after `accept` failed: file descriptors are freed when connections end.
const PAUSE: Duration = Duration::from_millis(200);

/// Serves requests until `stop` is cancelled.
pub(crate) async fn serve(listener: TcpListener, sources: Sources, stop: CancellationToken) {
    let sources = Arc::new(sources);
    let slots = Arc::new(Semaphore::new(CONNECTIONS_MAX));
    let connections = TaskTracker::new();
    loop {
        let accepted = tokio::select! {
            () = stop.cancelled() => break,
            accepted = listener.accept() => accepted,
        };
        match accepted {
            Ok((stream, _)) => {
                let Ok(slot) = Arc::clone(&slots).try_acquire_owned() else {
                    continue;
                };
                let served = connection(stream, Arc::clone(&sources), stop.clone());
                connections.spawn(async move {
                    served.await;
                    drop(slot);
                });
            }
            Err(error) => {
                tracing::warn!(%error, "cannot accept a connection on the metrics port");
                tokio::select! {
                    () = stop.cancelled() => break,
                    () = tokio::time::sleep(PAUSE) => {}
                }
            }
        }
    }
    connections.close();
    connections.wait().await;
}

async fn connection(stream: TcpStream, sources: Arc<Sources>, stop: CancellationToken) {
    let service = service_fn(move |request| {
        let sources = Arc::clone(&sources);
        async move { Ok::<_, Infallible>(answer(&request, &sources).await) }
    });
    let served = http1::Builder::new()
        .timer(TokioTimer::new())
        .header_read_timeout(HEAD_TIMEOUT)
        // One request per connection, so that a collector holds no slot between scrapes.
        .keep_alive(false)
        .serve_connection(TokioIo::new(stream), service);
    tokio::select! {
        () = stop.cancelled() => {}
        () = tokio::time::sleep(CONNECTION_TIMEOUT) => {}
        // A connection error affects only that peer.
        served = served => drop(served),
    }
}

async fn answer(request: &Request<Incoming>, sources: &Sources) -> Response<Full<Bytes>> {
    let path = request.uri().path();
    if ![METRICS, LIVE, READY].contains(&path) {
        let known = format!("not found: the paths are {METRICS}, {LIVE} and {READY}\n");
        return plain(StatusCode::NOT_FOUND, known);
    }
    if *request.method() != Method::GET {
        return plain(
            StatusCode::METHOD_NOT_ALLOWED,
            "only GET is allowed\n".to_owned(),
        );
    }
    match path {
        LIVE => document(StatusCode::OK, &Live { live: true }),
        READY => {
            let health = sources.health().await;
            let status = match health.ready {
                true => StatusCode::OK,
                false => StatusCode::SERVICE_UNAVAILABLE,
            };
            document(status, &health)
        }
        _ => page(sources).await,
    }
}

async fn page(sources: &Sources) -> Response<Full<Bytes>> {
    match tokio::time::timeout(PAGE_TIMEOUT, sources.page()).await {
        Ok(Ok(page)) => plain(StatusCode::OK, page),
        Ok(Err(error)) => {
            let error: &dyn std::error::Error = &error;
            tracing::error!(error, "cannot render the metrics");
            plain(
                StatusCode::INTERNAL_SERVER_ERROR,
                "see the log\n".to_owned(),
            )
        }
        Err(_) => plain(
            StatusCode::SERVICE_UNAVAILABLE,
            "collecting the metrics timed out\n".to_owned(),
        ),
    }
}

fn plain(status: StatusCode, text: String) -> Response<Full<Bytes>> {
    response(status, TEXT, text.into())
}

fn document(status: StatusCode, document: &impl Serialize) -> Response<Full<Bytes>> {
    match serde_json::to_vec(document) {
        Ok(bytes) => response(status, "application/json", bytes.into()),
        Err(error) => {
            tracing::error!(%error, "cannot serialize the health report");
            plain(
                StatusCode::INTERNAL_SERVER_ERROR,
                "see the log\n".to_owned(),
            )
        }
    }
}

fn response(status: StatusCode, form: &'static str, body: Bytes) -> Response<Full<Bytes>> {
    let mut response = Response::new(Full::new(body));
    *response.status_mut() = status;
    let headers = response.headers_mut();
    headers.insert(CONTENT_TYPE, HeaderValue::from_static(form));
    response
}

#[cfg(test)]
mod tests {
    //! Idle peers hold no connection slot.
    #![allow(clippy::unwrap_used, reason = "a test that cannot go on fails")]

    use aureole_telemetry::Meters;
    use tokio::io::{AsyncReadExt as _, AsyncWriteExt as _};
    use tokio::time::timeout;

    use super::*;

    #[tokio::test]
    async fn idle_collectors_do_not_block_probes() {
        let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
        let address = listener.local_addr().unwrap();
        let stop = CancellationToken::new();
        let sources = Sources::new(Meters::default(), String::new());
        let served = tokio::spawn(serve(listener, sources, stop.clone()));
        let mut staying = Vec::new();
        for _ in 0..=CONNECTIONS_MAX {
            let mut stream = TcpStream::connect(address).await.unwrap();
            let head = b"GET /health/live HTTP/1.1\r\nhost: here\r\n\r\n";
            stream.write_all(head).await.unwrap();
            let mut answer = String::new();
            // Read until the server closes the connection.
            let read = timeout(HEAD_TIMEOUT / 2, stream.read_to_string(&mut answer));
            read.await.unwrap().unwrap();
            assert!(answer.starts_with("HTTP/1.1 200 "), "{answer}");
            staying.push(stream);
        }
        stop.cancel();
        served.await.unwrap();
    }
}
