//! The client: one method for each route of the REST API.

use std::time::Duration;

use aureole_api::rest::{
    CheckReport, CheckRequest, Circuit, CircuitRequest, Contract, Drawing, Explanation, Health,
    Plugin, PluginList, Task, TaskRequest, Verdict, VerifyRequest,
};
use bytes::Bytes;
use reqwest::{Method, StatusCode};
use serde::{Serialize, de::DeserializeOwned};

use crate::{Builder, Error, Retries, http::Http, retry::Idempotency};

/// The prefix of every route except the health checks.
const API: [&str; 2] = ["api", "v1"];

/// The header that makes a submission safe to repeat.
pub(crate) const IDEMPOTENCY_KEY: &str = "idempotency-key";

/// The longest wait of one request: proxies close connections after a minute. Longer waits take
/// several.
pub(crate) const WAIT_MAX: Duration = Duration::from_secs(45);

/// The longest time that a node takes for a check. After it, the node answers `node.busy`.
const CHECK_WAIT: Duration = Duration::from_secs(60);

/// A client of one node. Cheap to clone; clones share their connections.
#[derive(Clone, Debug)]
pub struct Client {
    pub(crate) http: Http,
}

// === impl Client ===

impl Client {
    /// Creates a client of the node at an address such as `http://localhost:8080`, without a key
    /// and without retries. [`Client::builder`] has more settings.
    ///
    /// # Errors
    /// [`Error::Address`] when the text is not the address of a node.
    pub fn new(base: &str) -> Result<Self, Error> {
        Self::builder(base).retries(Retries::NONE).build()
    }

    /// Returns the settings of a client for this address. By default the client retries calls that
    /// are safe to repeat.
    pub fn builder(base: &str) -> Builder {
        Builder::new(base)
    }

    /// Returns the client with an API key, which it sends with every request. Another kind of secret is never sent, so
    /// the node refuses each call; [`Builder::build`] reports that mistake at once.
    #[must_use]
    pub fn with_key(mut self, key: &str) -> Self {
        self.http.set_key(key);
        self
    }

    /// Returns the client with another timeout: how long a node may be silent, in addition to any
    /// wait. The default is 30 s. Slow uploads and downloads do not count against it.
    #[must_use]
    pub fn with_patience(mut self, patience: Duration) -> Self {
        self.http.set_patience(patience);
        self
    }

    /// The node's address. It ends with a slash.
    pub fn base(&self) -> &str {
        self.http.base().as_str()
    }

    /// Lists all plugins.
    ///
    /// # Errors
    /// See [`Error`]; the same applies to every call.
    pub async fn plugins(&self) -> Result<PluginList, Error> {
        self.http
            .get(&path(&["plugins"]), &[], Duration::ZERO)
            .await
    }

    /// Lists all versions of a plugin, the newest first.
    pub async fn versions(&self, plugin: &str) -> Result<PluginList, Error> {
        let path = path(&["plugins", plugin, "versions"]);
        self.http.get(&path, &[], Duration::ZERO).await
    }

    /// Returns a plugin by name, name@version or digest. While it is being inspected, the node
    /// waits before it answers.
    pub async fn plugin(&self, plugin: &str, wait: Duration) -> Result<Plugin, Error> {
        self.settled(&plugin_path(plugin), wait, Plugin::is_settled)
            .await
    }

    /// Reads a document, and waits until its state is final or the time is over.
    async fn settled<T: DeserializeOwned>(
        &self,
        segments: &[&str],
        mut wait: Duration,
        is_settled: impl Fn(&T) -> bool,
    ) -> Result<T, Error> {
        loop {
            let part = wait.min(WAIT_MAX);
            wait = wait.saturating_sub(part);
            let (path, query) = (path(segments), wait_query(part));
            let found = self.http.get(&path, &query, part).await?;
            if wait.is_zero() || is_settled(&found) {
                return Ok(found);
            }
        }
    }

    /// Retires a plugin, given as name@version or digest.
    pub async fn retire_plugin(&self, plugin: &str) -> Result<Plugin, Error> {
        let request = self
            .http
            .request(Method::DELETE, &path(&plugin_path(plugin)));
        self.http
            .send(request, Duration::ZERO, Idempotency::Idempotent)
            .await?
            .document()
    }

    /// Registers a plugin's circuit and waits for its keys. The returned `bool` is true if the
    /// circuit is new.
    pub async fn put_circuit(
        &self,
        request: &CircuitRequest,
        wait: Duration,
    ) -> Result<(Circuit, bool), Error> {
        let (mut wait, mut new) = (wait, None);
        loop {
            let part = wait.min(WAIT_MAX);
            wait = wait.saturating_sub(part);
            let (path, query) = (path(&["circuits"]), wait_query(part));
            let answer = self
                .http
                .post(&path, &query, request, part, Idempotency::Idempotent);
            let answer = answer.await?;
            let new = *new.get_or_insert(answer.status != StatusCode::OK);
            let circuit: Circuit = answer.document()?;
            if wait.is_zero() || circuit.is_settled() {
                return Ok((circuit, new));
            }
        }
    }

    /// Returns a circuit. While it is being prepared, the node waits before it answers.
    pub async fn circuit(&self, id: &str, wait: Duration) -> Result<Circuit, Error> {
        self.settled(&["circuits", id], wait, Circuit::is_settled)
            .await
    }

    /// Returns a circuit's canonical bytes without checking their digest; [`Client::bundle`] checks
    /// it.
    pub async fn circuit_ir(&self, id: &str) -> Result<Bytes, Error> {
        self.file(&["circuits", id, "ir"], Duration::ZERO).await
    }

    /// Returns a ready plugin's component. Its SHA-256 is the plugin's digest.
    pub async fn component(&self, plugin: &str) -> Result<Bytes, Error> {
        self.file(&["plugins", plugin, "component"], Duration::ZERO)
            .await
    }

    /// Returns the file of a circuit's public parameters, for a prover on another device.
    pub async fn circuit_setup(&self, id: &str) -> Result<Bytes, Error> {
        self.file(&["circuits", id, "setup"], CHECK_WAIT).await
    }

    async fn file(&self, segments: &[&str], wait: Duration) -> Result<Bytes, Error> {
        let request = self.http.request(Method::GET, &path(segments));
        self.http
            .send(request, wait, Idempotency::Idempotent)
            .await?
            .raw()
    }

    /// Returns a picture of a circuit's layout, and its constraints as formulas.
    pub async fn drawing(&self, id: &str) -> Result<Drawing, Error> {
        let path = path(&["circuits", id, "drawing"]);
        self.http.get(&path, &[], CHECK_WAIT).await
    }

    /// Returns the contract that verifies a circuit's proofs on Ethereum.
    pub async fn contract(&self, id: &str) -> Result<Contract, Error> {
        let path = path(&["circuits", id, "contract"]);
        self.http.get(&path, &[], Duration::ZERO).await
    }

    /// Checks whether an input satisfies a circuit, without creating a task.
    pub async fn check(&self, id: &str, request: &CheckRequest) -> Result<CheckReport, Error> {
        self.http
            .post(
                &path(&["circuits", id, "check"]),
                &[],
                request,
                CHECK_WAIT,
                Idempotency::Idempotent,
            )
            .await?
            .document()
    }

    /// Submits a task without waiting for its proof. A client with retries adds an idempotency key,
    /// so that the node creates it once.
    pub async fn submit(&self, request: &TaskRequest) -> Result<Task, Error> {
        let key = self.fresh_key()?;
        self.submitted(&["tasks"], request, key.as_deref()).await
    }

    /// Submits a task with the caller's own idempotency key, 1 to 128 visible characters. Repeating
    /// the request with the same key returns the same task, even after the caller has restarted.
    pub async fn submit_once(&self, key: &str, request: &TaskRequest) -> Result<Task, Error> {
        self.submitted(&["tasks"], request, Some(key)).await
    }

    /// Submits an input for a plugin's default circuit, without waiting for the proof.
    pub async fn submit_to<T: Serialize + Sync + ?Sized>(
        &self,
        plugin: &str,
        input: &T,
    ) -> Result<Task, Error> {
        let key = self.fresh_key()?;
        self.submitted(&["tasks", plugin], input, key.as_deref())
            .await
    }

    pub(crate) async fn submitted<T: Serialize + Sync + ?Sized>(
        &self,
        segments: &[&str],
        body: &T,
        key: Option<&str>,
    ) -> Result<Task, Error> {
        let mut request = self
            .http
            .request(Method::POST, &path(segments))
            .query(&wait_query(Duration::ZERO))
            .json(body);
        let idempotency = match key {
            Some(key) => {
                request = request.header(IDEMPOTENCY_KEY, key);
                Idempotency::Idempotent
            }
            None => Idempotency::NotIdempotent,
        };
        self.http
            .send(request, Duration::ZERO, idempotency)
            .await?
            .document()
    }

    /// Returns a random idempotency key if the client retries calls.
    pub(crate) fn fresh_key(&self) -> Result<Option<String>, Error> {
        if !self.http.retries() {
            return Ok(None);
        }
        let mut bytes = [0; 16];
        getrandom::fill(&mut bytes).map_err(|_| Error::Randomness)?;
        Ok(Some(hex::encode(bytes)))
    }

    /// Returns a task. While it is unfinished, the node waits before it answers.
    pub async fn task(&self, id: &str, wait: Duration) -> Result<Task, Error> {
        let is_final = |task: &Task| task.state.is_final();
        self.settled(&["tasks", id], wait, is_final).await
    }

    /// Returns a task without retries, for callers that ask repeatedly anyway.
    pub(crate) async fn task_once(&self, id: &str, wait: Duration) -> Result<Task, Error> {
        let request = self.http.request(Method::GET, &path(&["tasks", id]));
        let request = request.query(&wait_query(wait));
        self.http.send_once(request, wait).await?.document()
    }

    /// Explains why a task waits, with an estimate of the time.
    pub async fn explain(&self, id: &str) -> Result<Explanation, Error> {
        self.http
            .get(&path(&["tasks", id, "explain"]), &[], Duration::ZERO)
            .await
    }

    /// Cancels a task.
    pub async fn cancel(&self, id: &str) -> Result<Task, Error> {
        let request = self.http.request(Method::DELETE, &path(&["tasks", id]));
        self.http
            .send(request, Duration::ZERO, Idempotency::Idempotent)
            .await?
            .document()
    }

    /// Erases the proof, public inputs and labels of a finished task for good. Returns what remains.
    pub async fn erase(&self, id: &str) -> Result<Task, Error> {
        let request = self
            .http
            .request(Method::POST, &path(&["tasks", id, "erase"]));
        self.http
            .send(request, Duration::ZERO, Idempotency::Idempotent)
            .await?
            .document()
    }

    /// Returns the bytes of a task's proof without checking their digest; [`Client::bundle`] checks
    /// it.
    pub async fn proof(&self, id: &str) -> Result<Bytes, Error> {
        let request = self
            .http
            .request(Method::GET, &path(&["tasks", id, "proof"]));
        self.http
            .send(request, Duration::ZERO, Idempotency::Idempotent)
            .await?
            .raw()
    }

    /// Verifies a proof on the node.
    pub async fn verify(&self, request: &VerifyRequest) -> Result<Verdict, Error> {
        self.http
            .post(
                &path(&["proofs", "verify"]),
                &[],
                request,
                Duration::ZERO,
                Idempotency::Idempotent,
            )
            .await?
            .document()
    }

    /// Returns whether the node's process answers.
    pub async fn live(&self) -> Result<(), Error> {
        let request = self.http.request(Method::GET, &["health", "live"]);
        self.http
            .send(request, Duration::ZERO, Idempotency::Idempotent)
            .await?
            .raw()
            .map(drop)
    }

    /// Returns the node's health. A node that is not ready is a result, not an error.
    pub async fn ready(&self) -> Result<Health, Error> {
        let request = self.http.request(Method::GET, &["health", "ready"]);
        self.http
            .send(request, Duration::ZERO, Idempotency::Idempotent)
            .await?
            .json()
    }
}

/// A path under the API's prefix.
pub(crate) fn path<'a>(segments: &[&'a str]) -> Vec<&'a str> {
    API.into_iter().chain(segments.iter().copied()).collect()
}

/// `name@version` is `/plugins/{name}/{version}` on the wire.
pub(crate) fn plugin_path(plugin: &str) -> Vec<&str> {
    match plugin.split_once('@') {
        Some((name, version)) => vec!["plugins", name, version],
        None => vec!["plugins", plugin],
    }
}

/// The query that asks for a wait.
pub(crate) fn wait_query(wait: Duration) -> [(&'static str, String); 1] {
    [("wait", format!("{}ms", wait.as_millis()))]
}
