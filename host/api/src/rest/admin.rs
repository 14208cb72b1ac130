//! Tenants, keys, quotas, usage and administrative acts on the wire.

use serde::{Deserialize, Deserializer, Serialize, de::Error as _};

use super::Timestamp;
#[cfg(feature = "schema")]
use super::form;

/// The role of an API key.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[serde(rename_all = "snake_case")]
pub enum Role {
    /// Manages the cluster.
    Admin,
    /// Publishes plugins, and uses them.
    Author,
    /// Uses plugins.
    Submitter,
    /// Reads everything of its tenant.
    Auditor,
}

/// A tenant's quotas. A missing quota means that only the cluster's limits apply.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[serde(deny_unknown_fields)]
pub struct Quotas {
    /// The number of unfinished tasks.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub live_tasks: Option<u64>,
    /// The total bytes of their inputs.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub queued_bytes: Option<u64>,
    /// Core-seconds in each hour.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub core_seconds: Option<u64>,
    /// The total bytes of the tenant's plugins, without retired ones.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub stored_bytes: Option<u64>,
}

/// A tenant.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
pub struct Tenant {
    /// Its name.
    pub id: String,
    /// Its share of the workers when several tenants have queued tasks. The default is 100.
    pub weight: u32,
    /// Its quotas.
    pub quotas: Quotas,
    /// Whether the tenant is suspended.
    pub suspended: bool,
    /// When it was created. Missing for the default tenant until it is changed.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub created_at: Option<Timestamp>,
}

/// All tenants.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
pub struct TenantList {
    /// The tenants by name.
    pub tenants: Vec<Tenant>,
}

/// Creates or changes a tenant. Missing fields keep their value, or get the default for a new
/// tenant.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[serde(deny_unknown_fields)]
pub struct TenantRequest {
    /// 1 to 10,000.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[cfg_attr(feature = "schema", schemars(range(min = 1, max = 10_000)))]
    pub weight: Option<u32>,
    /// Replaces all quotas: a missing one is removed.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub quotas: Option<Quotas>,
    /// Whether the tenant is suspended.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub suspended: Option<bool>,
}

/// An API key without its secret.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
pub struct Key {
    /// Its public part.
    pub id: String,
    /// The tenant that owns it.
    pub tenant: String,
    /// Its role.
    pub role: Role,
    /// A note about its purpose.
    pub label: String,
    /// When it was created.
    pub created_at: Timestamp,
    /// When it expires.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub expires_at: Option<Timestamp>,
    /// When it was revoked.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub revoked_at: Option<Timestamp>,
}

/// API keys.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
pub struct KeyList {
    /// The keys by their public parts.
    pub keys: Vec<Key>,
}

/// A request to create an API key.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[serde(deny_unknown_fields)]
pub struct KeyRequest {
    /// The tenant. It must exist.
    #[cfg_attr(feature = "schema", schemars(regex(pattern = form::TENANT)))]
    pub tenant: String,
    /// Its role.
    pub role: Role,
    /// A note about its purpose: at most 128 bytes of plain text.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[cfg_attr(feature = "schema", schemars(length(max = 128), regex(pattern = form::PLAIN)))]
    pub label: Option<String>,
    /// When it expires. Default: never.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub expires_at: Option<Timestamp>,
}

/// A new API key. Its `Debug` form leaves the secret out.
#[derive(Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
pub struct NewKey {
    /// The key's record.
    pub key: Key,
    /// The key itself. Only this answer has it, and repetitions of the request with the same
    /// Idempotency-Key.
    pub secret: String,
}

/// A tenant's usage and quotas.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
pub struct Usage {
    /// The tenant.
    pub tenant: String,
    /// All accepted tasks.
    pub tasks: u64,
    /// All finished proofs.
    pub proofs: u64,
    /// All failed tasks.
    pub failed: u64,
    /// All used core-seconds.
    pub core_seconds: u64,
    /// The total bytes of all inputs.
    pub input_bytes: u64,
    /// Core-seconds used in this hour.
    pub core_seconds_this_hour: u64,
    /// The number of unfinished tasks.
    pub live_tasks: u64,
    /// The total bytes of their inputs.
    pub queued_bytes: u64,
    /// The number of running attempts.
    pub running: u64,
    /// The number of its plugins.
    pub plugins: u64,
    /// The total bytes of its plugins.
    pub stored_bytes: u64,
    /// Its quotas.
    pub quotas: Quotas,
}

/// The identity of the caller.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
pub struct Me {
    /// The tenant.
    pub tenant: String,
    /// The caller's role.
    pub role: Role,
    /// The public part of the key, or the subject of the token.
    pub credential: String,
    /// The tenant's usage.
    pub usage: Usage,
}

/// Which other tenants may use a plugin.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize)]
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[cfg_attr(feature = "schema", schemars(transform = form::sharing))]
#[serde(rename_all = "snake_case", tag = "visibility", deny_unknown_fields)]
pub enum Sharing {
    /// None.
    #[default]
    Private,
    /// The listed tenants, at most 32.
    Shared {
        /// Their names.
        #[cfg_attr(feature = "schema", schemars(length(min = 1, max = 32), inner(regex(pattern = form::TENANT))))]
        with: Vec<String>,
    },
    /// All tenants.
    Public,
}

/// One administrative act.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
pub struct AuditEntry {
    /// Its number.
    pub number: u64,
    /// When it happened.
    pub at: Timestamp,
    /// The actor: the public part of a key, the subject of a token, or the name in a certificate.
    pub actor: String,
    /// The affected tenant.
    pub tenant: String,
    /// The kind of act: `tenant_put`, `key_created`, `key_revoked`, `plugin_shared`,
    /// `plugin_retired`, `verifying_key_revoked`, `worker_trusted`, `member_added`,
    /// `member_removed`, `leader_moved`, `certificate_signed`, `blobs_collected`,
    /// `archive_accepted`, `plugin_configured`, `restore_finished`, `certificate_revoked`,
    /// `task_erased`, `webhook_created`, `webhook_changed` or `webhook_deleted`.
    pub act: String,
    /// The changed object: an API key's public part, the digest of a plugin or a verifying key, a
    /// worker's name, the id of a task, a webhook or a coordinator, the name in a certificate, or an archive.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub subject: Option<String>,
    /// Details as text.
    pub detail: String,
}

/// A page of administrative acts.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
pub struct AuditTrail {
    /// The acts, newest first.
    pub acts: Vec<AuditEntry>,
    /// The value for `before` to get the next page; missing on the last page.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub next: Option<u64>,
}

/// [`Sharing`] as received. By default, serde accepts additional fields beside a variant without
/// fields.
#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct Shared {
    visibility: Visibility,
    #[serde(default)]
    with: Option<Vec<String>>,
}

/// The variants of [`Sharing`].
#[derive(Clone, Copy, Deserialize)]
#[serde(rename_all = "snake_case")]
enum Visibility {
    Private,
    Shared,
    Public,
}

// === impl Sharing ===

impl<'de> Deserialize<'de> for Sharing {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        let read = Shared::deserialize(deserializer)?;
        match (read.visibility, read.with) {
            (Visibility::Private, None) => Ok(Self::Private),
            (Visibility::Public, None) => Ok(Self::Public),
            (Visibility::Shared, Some(with)) => Ok(Self::Shared { with }),
            (Visibility::Shared, None) => Err(D::Error::missing_field("with")),
            (_, Some(_)) => Err(D::Error::unknown_field("with", &["visibility"])),
        }
    }
}

// === impl Role ===

impl Role {
    /// The role's name.
    pub const fn name(self) -> &'static str {
        match self {
            Self::Admin => "admin",
            Self::Author => "author",
            Self::Submitter => "submitter",
            Self::Auditor => "auditor",
        }
    }
}

// === impl NewKey ===

impl std::fmt::Debug for NewKey {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("NewKey")
            .field("key", &self.key)
            .finish_non_exhaustive()
    }
}
