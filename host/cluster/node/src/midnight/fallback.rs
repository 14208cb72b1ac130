//! The HTTP client for the server in `midnight.fallback`.

use std::sync::Arc;
use std::time::Duration;
use std::{fmt, io};

use async_trait::async_trait;
use aureole_gateway::{FallbackBody, FallbackServer};
use aureole_telemetry::causes;
use bytes::Bytes;
use reqwest::{Body, Client, StatusCode, header::CONTENT_TYPE, redirect};
use tokio_rustls::rustls::{ClientConfig, RootCertStore, crypto::aws_lc_rs};

/// How long the server may take to accept a connection.
const CONNECT_WAIT: Duration = Duration::from_secs(10);

/// The largest answer. A proof has a few KB, and a whole transaction must fit a block.
const ANSWER_BYTES_MAX: usize = 8 << 20;

pub(crate) struct HttpFallback {
    url: String,
    client: Client,
}

impl HttpFallback {
    pub(crate) fn new(url: &str) -> io::Result<Self> {
        let mut roots = RootCertStore::empty();
        roots.add_parsable_certificates(rustls_native_certs::load_native_certs().certs);
        let tls = ClientConfig::builder_with_provider(Arc::new(aws_lc_rs::default_provider()))
            .with_safe_default_protocol_versions()
            .map_err(io::Error::other)?;
        let client = Client::builder()
            .tls_backend_preconfigured(tls.with_root_certificates(roots).with_no_client_auth())
            .connect_timeout(CONNECT_WAIT)
            // A streamed body cannot be sent again if the server has just closed an idle connection.
            .pool_max_idle_per_host(0)
            // The secrets go only to the server that the operator named.
            .no_proxy()
            .redirect(redirect::Policy::none());
        Ok(Self {
            url: url.trim_end_matches('/').to_owned(),
            client: client.build().map_err(failed)?,
        })
    }
}

#[async_trait]
impl FallbackServer for HttpFallback {
    async fn send(
        &self,
        route: &str,
        body: Option<FallbackBody>,
    ) -> io::Result<(StatusCode, Bytes)> {
        let url = format!("{}/{route}", self.url);
        let request = match body {
            Some(body) => self
                .client
                .post(url)
                .header(CONTENT_TYPE, "application/octet-stream")
                .body(Body::wrap_stream(body)),
            None => self.client.get(url),
        };
        let mut response = request.send().await.map_err(failed)?;
        let mut answer = Vec::new();
        while let Some(chunk) = response.chunk().await.map_err(failed)? {
            answer.extend_from_slice(&chunk);
            if answer.len() > ANSWER_BYTES_MAX {
                return Err(io::Error::other(format!(
                    "its answer has more than {ANSWER_BYTES_MAX} bytes"
                )));
            }
        }
        Ok((response.status(), answer.into()))
    }
}

impl fmt::Debug for HttpFallback {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("HttpFallback").finish_non_exhaustive()
    }
}

/// The URL may contain a password.
fn failed(error: reqwest::Error) -> io::Error {
    io::Error::other(causes(&error.without_url()))
}
