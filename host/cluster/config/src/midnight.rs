//! The settings of the proof server for Midnight.

use std::net::SocketAddr;
use std::path::PathBuf;

use aureole_client::{PLAIN_HTTP, is_loopback, may_carry_credentials};
use aureole_ledger::TenantId;
use serde::{Deserialize, Serialize};
use url::Url;

use super::{Config, ConfigError, NodeRole, ServiceUrl};

/// The proof server for Midnight.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
#[non_exhaustive]
pub struct Midnight {
    /// Whether the API has Midnight's routes below `/midnight`. `listen` turns them on too.
    pub enabled: bool,
    /// The address that serves these routes without API keys. Default: none.
    pub listen: Option<SocketAddr>,
    /// Whether that address serves HTTPS, with the API's certificate.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub tls: bool,
    /// The tenant of all requests at that address.
    pub tenant: TenantId,
    /// The folder of the built-in circuits. Default: [`Self::CIRCUITS`] below `params_dir`.
    pub circuits_dir: Option<PathBuf>,
    /// Whether proofs and public inputs are kept, which links tenants to their transactions.
    pub keep_proofs: bool,
    /// The origins whose web pages may call, such as `https://app.example`. `SCHEME://*` allows all of a
    /// scheme, and `*`, the default, allows all.
    pub origins: Vec<String>,
    /// Whether a gateway downloads missing built-in circuits, and a coordinator missing parameters. Default: only
    /// in the single node of `aureole dev`.
    pub fetch: Option<bool>,
    /// Where they are downloaded from. A URL or a folder. Default: the environment's mirror, or Midnight's server.
    pub mirror: Option<ServiceUrl>,
    /// One of Midnight's own proof servers. It gets the requests that this one cannot answer, with their secrets.
    pub fallback: Option<ServiceUrl>,
    /// How long a stopping node waits for the running requests, in milliseconds.
    pub drain_ms: u64,
}

impl Default for Midnight {
    fn default() -> Self {
        Self {
            enabled: false,
            listen: None,
            tls: false,
            tenant: TenantId::default(),
            circuits_dir: None,
            keep_proofs: false,
            origins: vec!["*".to_owned()],
            fetch: None,
            mirror: None,
            fallback: None,
            drain_ms: 30_000,
        }
    }
}

impl Midnight {
    /// The name of the default folder of the built-in circuits.
    pub const CIRCUITS: &str = "midnight-circuits";

    /// Says whether the node serves Midnight's routes.
    pub const fn is_on(&self) -> bool {
        self.enabled || self.listen.is_some()
    }
}

pub(super) fn validate(config: &Config) -> Result<(), ConfigError> {
    super::origins::validate("midnight.origins", &config.midnight.origins)?;
    if config
        .midnight
        .fallback
        .as_ref()
        .is_some_and(|url| !is_server(&url.0))
    {
        return Err(ConfigError::Service {
            key: "midnight.fallback",
            reason: "write the server's URL without a query, such as http://127.0.0.1:6301"
                .to_owned(),
        });
    }
    if let (Some(url), Some(own)) = (&config.midnight.fallback, config.midnight.listen)
        && is_listener(&url.0, own)
    {
        return Err(ConfigError::Service {
            key: "midnight.fallback",
            reason: "this is Aureole's own address; give Midnight's server another port".to_owned(),
        });
    }
    if let Some(Ok(url)) = config
        .midnight
        .fallback
        .as_ref()
        .map(|it| Url::parse(&it.0))
        && !may_carry_credentials(&url)
    {
        return Err(ConfigError::Service {
            key: "midnight.fallback",
            reason: format!(
                "requests hold spending keys, and this server is on another machine without TLS: use https://, or list \
                 its HOST:PORT in {PLAIN_HTTP}"
            ),
        });
    }
    let reason = match config.midnight.is_on() {
        true if !cfg!(feature = "midnight") => {
            "this program was built without the cargo feature `midnight`; use a released package \
             or image, or build it with `cargo build --release -p aureole-cli`"
        }
        true if !config.is(NodeRole::Gateway) => {
            "only a process with the role gateway serves these routes"
        }
        _ => return Ok(()),
    };
    Err(ConfigError::Service {
        key: "midnight",
        reason: reason.to_owned(),
    })
}

fn is_server(text: &str) -> bool {
    Url::parse(text).is_ok_and(|url| matches!(url.scheme(), "http" | "https"))
        && !text.contains(['?', '#'])
}

/// Both servers have the same port by default, and a request would then be passed on without end.
fn is_listener(text: &str, own: SocketAddr) -> bool {
    let is_local = own.ip().is_loopback() || own.ip().is_unspecified();
    Url::parse(text).is_ok_and(|url| {
        url.authority() == own.to_string()
            || is_local && is_loopback(text) && url.port() == Some(own.port())
    })
}
