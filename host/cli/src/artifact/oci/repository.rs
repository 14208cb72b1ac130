//! The calls of the OCI distribution API for one repository, with logins, retries and limits.
//!
//! The crate `oci-client` cannot limit a manifest's size, log in after a refusal, or use an identity token.

use std::time::Duration;
use std::{env, fmt, io};

use anyhow::{Context as _, anyhow, bail, ensure};
use aureole_client::download::{follow, http_client};
use aureole_client::{PLAIN_HTTP, is_loopback, may_carry_credentials};
use docker_credential::DockerCredential::{self, IdentityToken, UsernamePassword};
use http_auth::ChallengeRef;
use reqwest::header::{
    ACCEPT, CONTENT_LENGTH, CONTENT_TYPE, LOCATION, RETRY_AFTER, WWW_AUTHENTICATE,
};
use reqwest::{Client, Method, RequestBuilder, Response, StatusCode};
use serde_json::Value;
use url::{Url, form_urlencoded};

use super::address::{Address, DOCKER_HUB};
use super::{credentials, digest_of};

pub(super) const MANIFEST_TYPE: &str = "application/vnd.oci.image.manifest.v1+json";

const ACCEPTED: [&str; 4] = [
    MANIFEST_TYPE,
    "application/vnd.oci.image.index.v1+json",
    "application/vnd.docker.distribution.manifest.v2+json",
    "application/vnd.docker.distribution.manifest.list.v2+json",
];

/// How long a registry may send nothing. The largest component takes that long to push at 70 KB/s.
const SILENCE_MAX: Duration = Duration::from_secs(120);

/// Bytes of a manifest, a token or an error. The specification lets clients refuse larger manifests.
const DOCUMENT_BYTES_MAX: u64 = 4 << 20;

/// The pauses before a busy server is asked again, unless it names its own.
const RETRY_PAUSES_MS: [u64; 5] = [250, 500, 1000, 2000, 4000];

/// A longer `Retry-After` means an exhausted quota, which the user should hear of.
const RETRY_AFTER_MAX: Duration = Duration::from_secs(60);

/// A connection to a repository. It logs in when the registry asks for that.
pub(super) struct Repository<'a> {
    address: &'a Address,
    /// The rights that a token needs, such as `pull,push`.
    actions: &'static str,
    http: Client,
    url: Url,
    login: Option<Login>,
}

enum Login {
    Basic(String, String),
    Bearer(String),
}

/// The registry's answer to a call that failed.
#[derive(Debug)]
pub(super) struct Refusal {
    pub(super) status: StatusCode,
    messages: Vec<String>,
}

// === impl Repository ===

impl<'a> Repository<'a> {
    pub(super) fn new(address: &'a Address, actions: &'static str) -> anyhow::Result<Self> {
        let host = match address.registry.as_str() {
            DOCKER_HUB => "registry-1.docker.io",
            other => other,
        };
        // If the variable is unset, the registries without TLS are those on this machine.
        let is_listed = |list: String| list.split(',').any(|it| it.trim() == host);
        let is_plain =
            env::var(PLAIN_HTTP).map_or(is_loopback(&format!("http://{host}")), is_listed);
        let scheme = if is_plain { "http" } else { "https" };
        let url = format!("{scheme}://{host}/v2/{}", address.repository);
        Ok(Self {
            address,
            actions,
            http: http_client(&url, SILENCE_MAX)?,
            url: url.parse().context("the registry's name is malformed")?,
            login: None,
        })
    }

    /// Reads a manifest by its tag or its digest.
    pub(super) async fn manifest(&mut self, reference: &str) -> anyhow::Result<Vec<u8>> {
        let url = self.url(&["manifests", reference]);
        let answer = self.call(Method::GET, url, |it| {
            it.header(ACCEPT, ACCEPTED.join(", "))
        });
        let bytes = body(answer.await?, "the manifest", DOCUMENT_BYTES_MAX).await?;
        ensure!(
            !reference.contains(':') || digest_of(&bytes) == reference,
            "the manifest does not match its SHA-256 digest: push the plugin again"
        );
        Ok(bytes)
    }

    pub(super) async fn blob(&mut self, digest: &str, size: u64) -> anyhow::Result<Vec<u8>> {
        let answer = self.call(Method::GET, self.url(&["blobs", digest]), |it| it);
        let bytes = body(answer.await?, "the layer", size).await?;
        ensure!(
            digest_of(&bytes) == digest,
            "the layer does not match its SHA-256 digest: push the plugin again"
        );
        Ok(bytes)
    }

    /// Uploads a blob in one piece, because not every registry takes chunks.
    pub(super) async fn put_blob(&mut self, bytes: &[u8]) -> anyhow::Result<()> {
        let url = self.url(&["blobs", "uploads", ""]);
        let begun = self
            .call(Method::POST, url, |it| it.header(CONTENT_LENGTH, 0))
            .await?;
        let url = begun.headers().get(LOCATION);
        let url = url.and_then(|it| begun.url().join(it.to_str().ok()?).ok());
        let mut url = url.context("the registry named no address for the upload")?;
        url.query_pairs_mut()
            .append_pair("digest", &digest_of(bytes));
        self.put(url, "application/octet-stream", bytes).await
    }

    pub(super) async fn put_manifest(&mut self, tag: &str, text: &str) -> anyhow::Result<()> {
        self.put(
            self.url(&["manifests", tag]),
            MANIFEST_TYPE,
            text.as_bytes(),
        )
        .await
    }

    async fn put(&mut self, url: Url, kind: &str, bytes: &[u8]) -> anyhow::Result<()> {
        let fill = |it: RequestBuilder| it.header(CONTENT_TYPE, kind).body(bytes.to_vec());
        self.call(Method::PUT, url, fill).await.map(drop)
    }

    fn url(&self, segments: &[&str]) -> Url {
        let mut url = self.url.clone();
        if let Ok(mut path) = url.path_segments_mut() {
            path.extend(segments);
        }
        url
    }

    /// Makes a call, and once more after a login if the registry asks for one. Other hosts get no credentials.
    async fn call(
        &mut self,
        method: Method,
        url: Url,
        fill: impl Fn(RequestBuilder) -> RequestBuilder,
    ) -> anyhow::Result<Response> {
        let registry = self.url.origin();
        let request = |this: &Self| {
            let request = fill(this.http.request(method.clone(), url.clone()));
            match this.login.as_ref().filter(|_| url.origin() == registry) {
                Some(Login::Basic(user, password)) => request.basic_auth(user, Some(password)),
                Some(Login::Bearer(token)) => request.bearer_auth(token),
                None => request,
            }
        };
        let mut answer = send(|| request(self)).await?;
        if answer.status() == StatusCode::UNAUTHORIZED && answer.url().origin() == registry {
            // A public repository gives tokens to all, so broken credentials matter only if access is denied.
            let found = credentials::find(self.address);
            let usable = found.as_ref().ok().and_then(Option::as_ref);
            self.login = self.log_in(&answer, usable).await?;
            if self.login.is_some() {
                answer = send(|| request(self)).await?;
            }
            if is_denied(answer.status()) {
                found.context("the registry needs a login")?;
            }
        }
        match answer.status().is_success() {
            true => Ok(answer),
            false => Err(Refusal::read(answer).await.into()),
        }
    }

    /// Answers the challenge of a refused call.
    async fn log_in(
        &self,
        refused: &Response,
        found: Option<&DockerCredential>,
    ) -> anyhow::Result<Option<Login>> {
        let headers = refused.headers().get_all(WWW_AUTHENTICATE).iter();
        let challenges =
            headers.filter_map(|it| http_auth::parse_challenges(it.to_str().ok()?).ok());
        let bearer = challenges
            .flatten()
            .find(|it| it.scheme.eq_ignore_ascii_case("bearer"));
        Ok(match (bearer, found) {
            (Some(challenge), _) => self.token(&challenge, found).await?.map(Login::Bearer),
            (None, Some(UsernamePassword(user, password))) => {
                Some(Login::Basic(user.clone(), password.clone()))
            }
            (None, _) => None,
        })
    }

    /// Gets a token from the service that a challenge names. Returns `None` if that service denies access.
    async fn token(
        &self,
        challenge: &ChallengeRef<'_>,
        found: Option<&DockerCredential>,
    ) -> anyhow::Result<Option<String>> {
        let parameter = |name: &str| {
            let found = challenge
                .params
                .iter()
                .find(|it| it.0.eq_ignore_ascii_case(name));
            found.map(|(_, value)| value.to_unescaped())
        };
        let realm = parameter("realm").and_then(|it| self.url.join(&it).ok());
        let realm =
            realm.context("the registry asks for a token, and names no service that gives one")?;
        ensure!(
            found.is_none() || may_carry_credentials(&realm),
            "the registry's token service has no TLS, so your credentials were not sent: tell the registry's operator, or list it in {PLAIN_HTTP}"
        );
        let scope = format!("repository:{}:{}", self.address.repository, self.actions);
        let mut fields = vec![("scope", scope)];
        fields.extend(parameter("service").map(|it| ("service", it)));
        let get = || self.http.get(realm.clone()).query(&fields);
        let request = || match found {
            None => get(),
            Some(UsernamePassword(user, password)) => get().basic_auth(user, Some(password)),
            Some(IdentityToken(token)) => {
                let form = form_urlencoded::Serializer::new(String::new())
                    .extend_pairs(&fields)
                    .append_pair("client_id", "aureole")
                    .append_pair("grant_type", "refresh_token")
                    .append_pair("refresh_token", token)
                    .finish();
                let post = self.http.post(realm.clone()).body(form);
                post.header(CONTENT_TYPE, "application/x-www-form-urlencoded")
            }
        };
        let answer = send(request).await?;
        match answer.status() {
            status if status.is_success() => {}
            // OAuth answers an expired identity token with 400.
            status if is_denied(status) || status == StatusCode::BAD_REQUEST => return Ok(None),
            status => bail!("the registry's token service answered {status}: try again later"),
        }
        let answer = document(answer).await;
        let token = answer["token"].as_str().or(answer["access_token"].as_str());
        Ok(Some(
            token
                .context("the registry's token service sent no token")?
                .to_owned(),
        ))
    }
}

/// Sends a request, and again while the server says that it is busy.
async fn send(request: impl Fn() -> RequestBuilder) -> anyhow::Result<Response> {
    let mut pauses = RETRY_PAUSES_MS.map(Duration::from_millis).into_iter();
    loop {
        let answer = follow(request())
            .await
            .map_err(|error| match error.kind() {
                io::ErrorKind::InvalidData => anyhow!(error),
                _ => connection_failed(anyhow!(error)),
            })?;
        let asked = answer.headers().get(RETRY_AFTER);
        let asked = asked.and_then(|it| it.to_str().ok()?.parse().ok());
        let pause = pauses
            .next()
            .map(|own| asked.map_or(own, Duration::from_secs));
        match pause.filter(|pause| is_busy(answer.status()) && *pause <= RETRY_AFTER_MAX) {
            Some(pause) => tokio::time::sleep(pause).await,
            None => return Ok(answer),
        }
    }
}

async fn body(mut answer: Response, name: &str, max: u64) -> anyhow::Result<Vec<u8>> {
    let mut bytes = Vec::new();
    // A redirect's URL may contain a token.
    let failed = |error: reqwest::Error| connection_failed(anyhow!(error.without_url()));
    while let Some(chunk) = answer.chunk().await.map_err(failed)? {
        bytes.extend_from_slice(&chunk);
        ensure!(
            bytes.len() as u64 <= max,
            "{name} is larger than its limit of {max} bytes: check the address"
        );
    }
    Ok(bytes)
}

/// An answer's JSON, or null.
async fn document(answer: Response) -> Value {
    let bytes = body(answer, "the answer", DOCUMENT_BYTES_MAX).await;
    serde_json::from_slice(&bytes.unwrap_or_default()).unwrap_or_default()
}

fn connection_failed(error: anyhow::Error) -> anyhow::Error {
    error.context(format!(
        "the connection failed (list a registry without TLS in {PLAIN_HTTP}, and name a private CA in SSL_CERT_FILE)"
    ))
}

fn is_denied(status: StatusCode) -> bool {
    matches!(status.as_u16(), 401 | 403)
}

fn is_busy(status: StatusCode) -> bool {
    matches!(status.as_u16(), 408 | 429 | 500 | 502..=504)
}

// === impl Refusal ===

impl Refusal {
    async fn read(answer: Response) -> Self {
        let (status, document) = (answer.status(), document(answer).await);
        let errors = document["errors"].as_array().into_iter().flatten();
        let messages = errors.filter_map(|error| error["message"].as_str());
        Self {
            status,
            messages: messages.map(str::to_owned).collect(),
        }
    }
}

impl fmt::Display for Refusal {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "the registry answered {}", self.status)?;
        if !self.messages.is_empty() {
            write!(f, " {:?}", self.messages)?;
        }
        f.write_str(if is_denied(self.status) {
            ": check the repository's name, and run `docker login` or `oras login`"
        } else if is_busy(self.status) {
            ": try again later"
        } else {
            ": check the repository, the tag and your rights"
        })
    }
}

impl std::error::Error for Refusal {}
