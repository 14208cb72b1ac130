//! Sends HTTP requests, limits their answers, and recognises errors.

use std::time::Duration;

use aureole_api::{MEDIA_TYPE, Problem, upload::upload_time_max};
use bytes::{Bytes, BytesMut};
use reqwest::{Method, Request, RequestBuilder, Response, StatusCode, Url, header};
use serde::{
    Serialize,
    de::{DeserializeOwned, IgnoredAny},
};
use tokio::time::timeout;

use crate::{
    Error,
    plain_http::{host_and_port, is_loopback, may_carry_credentials},
    retry::{Idempotency, Retries, RetryState},
    trust,
};

/// Bytes of one answer. The largest are circuits, and a plugin may return no more than this.
pub(crate) const ANSWER_MAX: u64 = 2 * 1024 * 1024 * 1024;

/// The time for establishing a connection.
const CONNECT_MAX: Duration = Duration::from_secs(5);

/// How long an unused connection is kept. Load balancers close theirs after 50 or 60 s and a node after 75 s, and a request
/// that meets such a close gets no answer.
const IDLE_MAX: Duration = Duration::from_secs(45);

/// The default time that a node may be silent, in addition to any wait.
const PATIENCE: Duration = Duration::from_secs(30);

/// An HTTP client for one node.
#[derive(Clone)]
pub(crate) struct Http {
    inner: reqwest::Client,
    base: Url,
    patience: Duration,
    key: Option<String>,
    /// Whether the connection has TLS, or needs none.
    may_send_key: bool,
    retries: Retries,
    start_wait: Duration,
}

/// A successful answer.
#[derive(Debug)]
pub(crate) struct Answer {
    pub(crate) status: StatusCode,
    pub(crate) bytes: Bytes,
    /// The document's ETag.
    tag: Option<String>,
    url: String,
}

// === impl Http ===

impl Http {
    pub(crate) fn new(base: &str, authorities: Option<&[u8]>) -> Result<Self, Error> {
        let refuse = |reason| Error::Address {
            url: base.to_owned(),
            reason,
        };
        let mut url =
            Url::parse(base).map_err(|_| refuse("expected a form such as http://host:8080"))?;
        if !matches!(url.scheme(), "http" | "https") {
            return Err(refuse("this client supports http and https"));
        }
        if url.host_str().is_none_or(str::is_empty) {
            return Err(refuse("it has no host"));
        }
        if !url.username().is_empty() || url.password().is_some() {
            return Err(Error::Address {
                // Without them: errors end up in logs.
                url: url.origin().ascii_serialization(),
                reason: "remove the user name and password: nodes use API keys",
            });
        }
        if url.query().is_some() || url.fragment().is_some() {
            return Err(refuse("remove the part from ? or # on"));
        }
        // A proxy may offer the node below a path.
        let prefix = format!("{}/", url.path().trim_end_matches('/'));
        if prefix.ends_with("/api/v1/") {
            return Err(refuse("remove /api/v1, which the client adds"));
        }
        url.set_path(&prefix);
        let builder = reqwest::Client::builder()
            .connect_timeout(CONNECT_MAX)
            .pool_idle_timeout(IDLE_MAX)
            .tls_backend_preconfigured(trust::for_node(url.scheme() == "https", authorities)?)
            .redirect(reqwest::redirect::Policy::none())
            .user_agent(concat!("aureole-client/", env!("CARGO_PKG_VERSION")));
        // The system ends a connection whose peer has taken no byte for this long.
        #[cfg(target_os = "linux")]
        let builder = builder.tcp_user_timeout(PATIENCE);
        // A proxy would look for the node on its own machine, and read the key.
        let builder = match is_loopback(base) {
            true => builder.no_proxy(),
            false => builder,
        };
        let inner = builder.build().map_err(|source| Error::Connect {
            url: base.to_owned(),
            source,
        })?;
        Ok(Self {
            inner,
            may_send_key: may_carry_credentials(&url),
            base: url,
            patience: PATIENCE,
            key: None,
            retries: Retries::NONE,
            start_wait: Duration::ZERO,
        })
    }

    /// Sets how long an answer may take beyond its wait.
    pub(crate) fn set_patience(&mut self, patience: Duration) {
        self.patience = patience;
    }

    /// Sets the key that goes with every request.
    pub(crate) fn set_key(&mut self, key: &str) {
        self.key = crate::other_secret(key).is_none().then(|| key.to_owned());
    }

    /// Lets the key go to the node without TLS.
    pub(crate) fn allow_plain_http(&mut self) {
        self.may_send_key = true;
    }

    /// Fails if a request would show the key to the network.
    pub(crate) fn check_key_is_protected(&self) -> Result<(), Error> {
        if self.key.is_some() && !self.may_send_key {
            let host = host_and_port(&self.base);
            return Err(Error::PlainHttp { host });
        }
        Ok(())
    }

    /// Sets how often calls are made again.
    pub(crate) fn set_retries(&mut self, retries: Retries, start_wait: Duration) {
        (self.retries, self.start_wait) = (retries, start_wait);
    }

    /// How long an answer may take beyond its wait.
    pub(crate) const fn patience(&self) -> Duration {
        self.patience
    }

    /// Whether calls that may be made twice are.
    pub(crate) fn retries(&self) -> bool {
        self.retries.most > 0
    }

    /// The node's address.
    pub(crate) fn base(&self) -> &Url {
        &self.base
    }

    /// A request to a path of the API, given in segments: each is escaped.
    pub(crate) fn request(&self, method: Method, segments: &[&str]) -> RequestBuilder {
        let mut url = self.base.clone();
        if let Ok(mut path) = url.path_segments_mut() {
            path.pop_if_empty().extend(segments);
        }
        let request = self.inner.request(method, url);
        match &self.key {
            Some(key) => request.bearer_auth(key),
            None => request,
        }
    }

    /// Sends, and reads the whole answer; again where that may be. `wait` is how long the node was
    /// asked to wait.
    pub(crate) async fn send(
        &self,
        request: RequestBuilder,
        wait: Duration,
        idempotency: Idempotency,
    ) -> Result<Answer, Error> {
        let mut tries =
            RetryState::new(self.retries, idempotency).waiting_for_start(self.start_wait);
        let mut request = request;
        loop {
            // A body that is a stream is sent once.
            let next = request.try_clone();
            let error = match self.send_once(request, wait).await {
                Ok(answer) => return Ok(answer),
                Err(error) => error,
            };
            let (Some(next), Some(pause)) = (next, tries.after(&error)) else {
                return Err(error);
            };
            tokio::time::sleep(pause).await;
            request = next;
        }
    }

    /// Sends once, and reads the whole answer.
    ///
    /// Socket buffers and proxies take megabytes at once, so a body may still be moving long after
    /// its last byte was written. The answer therefore gets the time that the body needs on the
    /// slowest line. A connection that stalls meanwhile is ended by the system or by the node.
    pub(crate) async fn send_once(
        &self,
        request: RequestBuilder,
        wait: Duration,
    ) -> Result<Answer, Error> {
        self.check_key_is_protected()?;
        let request = request.build().map_err(|error| self.lost(error))?;
        let limit = wait
            .saturating_add(self.patience)
            .saturating_add(upload_time_max(body_bytes(&request)));
        let response = self.within(limit, self.inner.execute(request)).await?;
        self.read(response).await
    }

    /// Waits for the next step of an exchange.
    async fn within<T>(
        &self,
        limit: Duration,
        step: impl Future<Output = reqwest::Result<T>>,
    ) -> Result<T, Error> {
        let done = timeout(limit, step).await;
        let done = done.map_err(|_| self.silent(limit))?;
        done.map_err(|error| self.lost(error))
    }

    /// Opens a streaming answer. Its headers must arrive within the timeout; its body may take any
    /// time. `None` means that there is no content.
    pub(crate) async fn open(
        &self,
        request: RequestBuilder,
        kind: &str,
    ) -> Result<Option<Response>, Error> {
        self.check_key_is_protected()?;
        let response = self.within(self.patience, request.send()).await?;
        let is_kind = response
            .headers()
            .get(header::CONTENT_TYPE)
            .is_some_and(|found| found.as_bytes().starts_with(kind.as_bytes()));
        if response.status() == StatusCode::OK && is_kind {
            return Ok(Some(response));
        }
        let answer = self.read(response).await?;
        match answer.status {
            StatusCode::NO_CONTENT => Ok(None),
            _ => Err(answer.foreign(format!("expected {kind}"))),
        }
    }

    /// Reads an answer's body, for as long as its bytes keep arriving.
    async fn read(&self, mut response: Response) -> Result<Answer, Error> {
        let status = response.status();
        let refusal = response
            .headers()
            .get(header::CONTENT_TYPE)
            .is_some_and(|kind| kind.as_bytes().starts_with(MEDIA_TYPE.as_bytes()));
        if response
            .content_length()
            .is_some_and(|bytes| bytes > ANSWER_MAX)
        {
            return Err(Error::TooLarge { max: ANSWER_MAX });
        }
        let retry_after = retry_after(response.headers());
        let tag = text(response.headers(), &header::ETAG);
        let mut bytes = BytesMut::new();
        while let Some(chunk) = self.within(self.patience, response.chunk()).await? {
            if bytes.len().saturating_add(chunk.len()) as u64 > ANSWER_MAX {
                return Err(Error::TooLarge { max: ANSWER_MAX });
            }
            bytes.extend_from_slice(&chunk);
        }
        let answer = Answer {
            status,
            bytes: bytes.freeze(),
            tag,
            url: self.base.to_string(),
        };
        if refusal {
            let problem = answer.json::<Problem>()?;
            return Err(Error::Problem {
                problem,
                retry_after,
            });
        }
        let is_proxys = match status.as_u16() {
            502 | 504 => true,
            // A node that takes no work answers so, with a document, when it is asked for its health.
            503 => answer.json::<IgnoredAny>().is_err(),
            _ => false,
        };
        if is_proxys {
            return Err(answer.foreign("a proxy answered instead of the node"));
        }
        Ok(answer)
    }

    fn lost(&self, source: reqwest::Error) -> Error {
        if source.is_timeout() && !source.is_connect() {
            return self.silent(PATIENCE);
        }
        let url = self.base.to_string();
        Error::Connect { url, source }
    }

    fn silent(&self, limit: Duration) -> Error {
        Error::Timeout {
            url: self.base.to_string(),
            seconds: limit.as_secs(),
        }
    }

    /// Asks for a document.
    pub(crate) async fn get<T: DeserializeOwned>(
        &self,
        segments: &[&str],
        query: &[(&str, String)],
        wait: Duration,
    ) -> Result<T, Error> {
        let request = self.request(Method::GET, segments).query(query);
        self.send(request, wait, Idempotency::Idempotent)
            .await?
            .document()
    }

    /// Sends a document.
    pub(crate) async fn post<T: Serialize + Sync + ?Sized>(
        &self,
        segments: &[&str],
        query: &[(&str, String)],
        body: &T,
        wait: Duration,
        idempotency: Idempotency,
    ) -> Result<Answer, Error> {
        let request = self.request(Method::POST, segments).query(query).json(body);
        self.send(request, wait, idempotency).await
    }
}

/// The length of a request's body. A stream has it in a header.
fn body_bytes(request: &Request) -> u64 {
    let whole = request.body().and_then(reqwest::Body::as_bytes);
    let declared = || {
        text(request.headers(), &header::CONTENT_LENGTH)?
            .parse()
            .ok()
    };
    let bytes = whole.map(|bytes| bytes.len() as u64).or_else(declared);
    bytes.unwrap_or(0)
}

/// The seconds of a `Retry-After`; its other form, a date, is nothing that a node sends.
fn retry_after(fields: &header::HeaderMap) -> Option<Duration> {
    let text = text(fields, &header::RETRY_AFTER)?;
    text.parse().ok().map(Duration::from_secs)
}

fn text(fields: &header::HeaderMap, name: &header::HeaderName) -> Option<String> {
    fields.get(name)?.to_str().ok().map(str::to_owned)
}

/// Leaves the key out.
impl std::fmt::Debug for Http {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("Http")
            .field("base", &self.base.as_str())
            .field("patience", &self.patience)
            .finish_non_exhaustive()
    }
}

// === impl Answer ===

impl Answer {
    /// Refuses what is no success, and reads the document.
    pub(crate) fn document<T: DeserializeOwned>(self) -> Result<T, Error> {
        self.success()?.json()
    }

    /// Reads the document with its validator.
    pub(crate) fn tagged<T: DeserializeOwned>(self) -> Result<(T, String), Error> {
        let answer = self.success()?;
        match &answer.tag {
            Some(tag) => Ok((answer.json()?, tag.clone())),
            None => Err(answer.foreign("the document has no ETag")),
        }
    }

    /// The bytes of a success.
    pub(crate) fn raw(self) -> Result<Bytes, Error> {
        Ok(self.success()?.bytes)
    }

    fn success(self) -> Result<Self, Error> {
        if self.status.is_success() {
            return Ok(self);
        }
        Err(self.foreign(match self.status.as_u16() {
            413 => "a proxy refused the body as too large: raise its limit, such as nginx's client_max_body_size",
            _ => "neither a success nor a problem document",
        }))
    }

    pub(crate) fn json<T: DeserializeOwned>(&self) -> Result<T, Error> {
        serde_json::from_slice(&self.bytes).map_err(|error| self.foreign(error.to_string()))
    }

    fn foreign(&self, reason: impl Into<String>) -> Error {
        Error::Foreign {
            url: self.url.clone(),
            status: self.status.as_u16(),
            reason: reason.into(),
        }
    }
}

#[cfg(test)]
mod tests {
    //! Tests of which requests bypass a proxy, and which hosts may receive the key from a node's
    //! folder.

    use super::is_loopback;

    #[test]
    fn the_loopback_interface_is_this_machine_however_it_is_written() {
        for url in [
            "http://localhost:8080",
            "https://LOCALHOST./",
            "http://node.localhost",
            "http://127.0.0.1:8080",
            "http://127.9",
            "http://[::1]:8080",
            "http://[::ffff:127.0.0.1]",
        ] {
            assert!(is_loopback(url), "{url}");
        }
        for url in [
            "http://localhost:8080@evil.example",
            "http://localhost:8080@evil.example:8080",
            "http://127.0.0.1:x@10.0.0.1",
            "http://[::1]:8080@evil.example",
            "http://evil.example/?localhost:8080",
            "http://localhost.example",
            "http://mylocalhost",
            "http://127.0.0.1.example",
            "http://10.0.0.1:8080",
            "http://[2001:db8::1]",
            "localhost:8080",
            "",
        ] {
            assert!(!is_loopback(url), "{url}");
        }
    }
}
