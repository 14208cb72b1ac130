//! TLS on the gateway's port, and the answer to a client that comes without it.

use std::{io, sync::Arc};

use aureole_api::{Problem, codes};
use axum::{Router, http::HeaderMap, response::IntoResponse as _};
use tokio::net::TcpStream;
use tokio_rustls::{TlsAcceptor, rustls::ServerConfig};

use crate::{answer, grpc};

/// The first byte of every TLS connection. No HTTP request begins with it.
const HANDSHAKE_RECORD: u8 = 0x16;

/// An acceptor that offers these protocols, the preferred one first.
pub(super) fn acceptor(settings: &ServerConfig, protocols: &[&str]) -> TlsAcceptor {
    let mut settings = settings.clone();
    settings.alpn_protocols = protocols.iter().map(|it| it.as_bytes().to_vec()).collect();
    TlsAcceptor::from(Arc::new(settings))
}

/// Waits for the client's first byte, and leaves it in the stream.
pub(super) async fn begins_handshake(stream: &TcpStream) -> io::Result<bool> {
    let mut first = [0];
    stream.peek(&mut first).await?;
    Ok(first == [HANDSHAKE_RECORD])
}

/// Refuses every request, in a form that REST and gRPC clients show to their users.
pub(super) fn refusing_plain_http() -> Router {
    Router::new().fallback(|headers: HeaderMap| async move {
        let detail = "this port serves only HTTPS: use an address that begins with https://";
        let refusal = answer::Refusal(Problem::new(codes::request::PLAIN_HTTP, detail));
        match grpc::is_grpc(&headers) {
            true => grpc::render(refusal.into_response()).0,
            false => answer::render(refusal.into_response(), &crate::edge::request_id(&headers)).0,
        }
    })
}
