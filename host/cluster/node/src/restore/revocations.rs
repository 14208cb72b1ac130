//! The list of all that is revoked, as text in each coordinator's folder. It is readable when the ledger no longer is,
//! so that a restore can repeat the revocations.

use std::collections::BTreeSet;
use std::error::Error;
use std::fmt;
use std::path::{Path, PathBuf};
use std::str::FromStr;

use aureole_coordinator::Coordinator;
use aureole_ledger::{Act, Digest, KeyId, Revoked, State, TenantId, TokenId};
use serde::{Deserialize, Serialize};

use super::FinishError;
use crate::tls::write_private;

const FILE: &str = "revocations.txt";
const TENANT: &str = "tenant:";
const VERIFYING_KEY: &str = "verifying-key:";

/// Something that an operator has revoked or suspended.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub enum RevokedId {
    /// An API key.
    Key(KeyId),
    /// A certificate or a join token.
    Certificate(Revoked),
    /// A suspended tenant.
    Tenant(TenantId),
    /// A verifying key.
    VerifyingKey(Digest),
}

/// The file of a running coordinator.
#[derive(Debug)]
pub(super) struct RevocationFile {
    path: PathBuf,
    listed: BTreeSet<RevokedId>,
    is_written: bool,
}

/// Reads the list of a coordinator from before a restore. `path` is its folder, or the file.
///
/// # Errors
/// [`FinishError`] names the file, and the line that is no id.
pub fn surviving_revocations(path: &Path) -> Result<BTreeSet<RevokedId>, FinishError> {
    let path = match path.is_dir() {
        true => path.join(FILE),
        false => path.to_owned(),
    };
    let text = aureole_text::read(&path).map_err(FinishError::at(&path))?;
    let lines = (1..).zip(text.lines().map(str::trim));
    let ids = lines.filter(|(_, line)| !line.is_empty());
    let at = |number: u64| format!("{}, line {number}", path.display());
    ids.map(|(number, line)| {
        let id = line.parse();
        id.map_err(|why| FinishError::Refused(format!("{}: {why}", at(number))))
    })
    .collect()
}

// === impl RevokedId ===

impl RevokedId {
    /// Returns all that a ledger has revoked.
    pub(super) fn all_in(state: &State) -> BTreeSet<Self> {
        let keys = state.keys().filter(|key| key.revoked_at.is_some());
        let tenants = state.tenants().filter(|(_, tenant)| tenant.suspended);
        keys.map(|key| Self::Key(key.id))
            .chain(state.revocation_list().all().map(Self::Certificate))
            .chain(tenants.map(|(id, _)| Self::Tenant(id.clone())))
            .chain(state.revocations().map(|it| Self::VerifyingKey(it.key)))
            .collect()
    }

    /// Returns the act that revokes it again; `None` for an API key or a tenant that the ledger lacks.
    pub(super) fn act(&self, state: &State) -> Option<Act> {
        match self.clone() {
            Self::Key(key) => state.key(&key).map(|_| Act::KeyRevoked { key }),
            Self::Certificate(what) => Some(Act::CertificateRevoked {
                what,
                name: String::new(),
            }),
            Self::Tenant(tenant) => state
                .has_tenant(&tenant)
                .then_some(Act::TenantSuspended { tenant }),
            Self::VerifyingKey(key) => Some(Act::VerifyingKeyRevoked { key }),
        }
    }
}

impl fmt::Display for RevokedId {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Key(id) => write!(f, "{id}"),
            Self::Certificate(id) => write!(f, "{id}"),
            Self::Tenant(id) => write!(f, "{TENANT}{id}"),
            Self::VerifyingKey(key) => write!(f, "{VERIFYING_KEY}{key}"),
        }
    }
}

impl FromStr for RevokedId {
    type Err = &'static str;

    fn from_str(text: &str) -> Result<Self, Self::Err> {
        let after = |prefix| text.strip_prefix(prefix);
        let certificate = text.parse().ok().map(Revoked::Certificate);
        let token = after(TokenId::ACTOR).and_then(|id| id.parse().ok());
        let certificate = certificate.or(token.map(Revoked::Token));
        (text.parse().ok().map(Self::Key))
            .or(certificate.map(Self::Certificate))
            .or_else(|| after(TENANT)?.parse().ok().map(Self::Tenant))
            .or_else(|| after(VERIFYING_KEY)?.parse().ok().map(Self::VerifyingKey))
            .ok_or(
                "expected an API key's public part (aur_ and 16 hex digits), a certificate's id (crt_...), \
                 join-token:ID, tenant:NAME or verifying-key:DIGEST",
            )
    }
}

// === impl RevocationFile ===

impl RevocationFile {
    pub(super) async fn open(folder: &Path) -> Self {
        let path = folder.join(FILE);
        let text = tokio::fs::read_to_string(&path).await.unwrap_or_default();
        Self {
            listed: text.lines().filter_map(|line| line.parse().ok()).collect(),
            is_written: false,
            path,
        }
    }

    /// Writes the file if the ledger has changed.
    pub(super) async fn update(&mut self, coordinator: &Coordinator) {
        let mut all = coordinator.read(RevokedId::all_in);
        // The ledger forgets revoked API keys after a while, and a backup may be older than that.
        let keys = self.listed.iter();
        all.extend(keys.filter(|it| matches!(it, RevokedId::Key(_))).cloned());
        let is_new = all != self.listed;
        if self.is_written && !is_new {
            return;
        }
        let text = String::from_iter(all.iter().map(|id| format!("{id}\n")));
        let path = self.path.clone();
        let written = tokio::task::spawn_blocking(move || write_private(&path, text.as_bytes()));
        let written = written.await;
        (self.listed, self.is_written) = (all, matches!(written, Ok(Ok(()))));
        if let (Ok(Err(error)), true) = (written, is_new) {
            let error = &error as &dyn Error;
            tracing::warn!(error, "the list of revocations is not on disk yet");
        }
    }
}
