//! The settings of the proof server for Midnight.

use std::net::SocketAddr;
use std::path::PathBuf;

use aureole_ledger::TenantId;
use serde::{Deserialize, Serialize};

use super::{Config, ConfigError, NodeRole};

/// The proof server for Midnight.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
#[non_exhaustive]
pub struct Midnight {
    /// Whether the API has Midnight's routes below `/midnight`. `listen` turns them on too.
    pub enabled: bool,
    /// The address that serves these routes without API keys. Default: none.
    pub listen: Option<SocketAddr>,
    /// The tenant of all requests at that address.
    pub tenant: TenantId,
    /// The folder of the built-in circuits. Default: [`Self::CIRCUITS`] below `params_dir`.
    pub circuits_dir: Option<PathBuf>,
    /// Whether proofs and public inputs are kept, which links tenants to their transactions.
    pub keep_proofs: bool,
    /// The origins whose web pages may call, such as `https://app.example`. `SCHEME://*` allows all of a
    /// scheme, and `*`, the default, allows all.
    pub origins: Vec<String>,
}

impl Default for Midnight {
    fn default() -> Self {
        Self {
            enabled: false,
            listen: None,
            tenant: TenantId::default(),
            circuits_dir: None,
            keep_proofs: false,
            origins: vec!["*".to_owned()],
        }
    }
}

impl Midnight {
    /// The name of the default folder of the built-in circuits.
    pub const CIRCUITS: &str = "midnight-circuits";

    pub(crate) const fn is_on(&self) -> bool {
        self.enabled || self.listen.is_some()
    }
}

pub(super) fn validate(config: &Config) -> Result<(), ConfigError> {
    super::origins::validate("midnight.origins", &config.midnight.origins)?;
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
