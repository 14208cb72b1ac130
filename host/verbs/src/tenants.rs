//! Tenants, their API keys, and the trail of administrative acts.

use aureole_api::rest::{
    AuditTrail, Key, KeyList, Me, NewKey, Overview, Role, Tenant, TenantList, TenantRequest, Usage,
};
use aureole_ledger::{KeyId, Millis, TenantId};
use serde::{Deserialize, Serialize};

use crate::{
    Condition, KeyHash, Roles, Verb,
    caller::{ADMINS, AUDITORS, READERS},
};

/// Who the caller is, and what its tenant has.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct GetMe;

/// Every tenant.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct ListTenants;

/// One tenant.
#[derive(Clone, Debug, Serialize, Deserialize)]
#[serde(transparent)]
pub struct GetTenant {
    /// Which.
    pub tenant: TenantId,
}

/// Makes or changes a tenant.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct PutTenant {
    /// Which.
    pub tenant: TenantId,
    /// How.
    pub change: TenantRequest,
    /// The state that the change is meant for.
    #[serde(default, skip_serializing_if = "Condition::is_any")]
    pub only_if: Condition,
}

/// What a tenant has used and has.
#[derive(Clone, Debug, Serialize, Deserialize)]
#[serde(transparent)]
pub struct GetUsage {
    /// Which.
    pub tenant: TenantId,
}

/// API keys, without their secrets.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct ListApiKeys {
    /// Of one tenant, or all.
    pub tenant: Option<TenantId>,
}

/// Makes an API key. The same key made again answers as before.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct CreateApiKey {
    /// What is kept of it.
    pub key: KeyHash,
    /// Whose it is.
    pub tenant: TenantId,
    /// What it lets its holder do.
    pub role: Role,
    /// What it is for.
    pub label: String,
    /// From when on it opens nothing.
    pub expires_at: Option<Millis>,
    /// The caller's key. With it the desk makes the API key in place of the one above, and answers the same request
    /// with the same [`CreatedKey::NewKey`] for a day, another one with `request.idempotency_conflict`.
    #[serde(default)]
    pub idempotency_key: Option<String>,
}

/// What came of a new API key.
#[derive(Clone, Debug, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum CreatedKey {
    /// The key that the gateway made; the gateway has its secret.
    Key(Key),
    /// The key that the desk made, with its secret.
    NewKey(NewKey),
}

/// Shows an API key, without its secret.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct GetApiKey {
    /// The key's public part.
    pub key: KeyId,
}

/// Revokes an API key.
#[derive(Clone, Debug, Serialize, Deserialize)]
#[serde(transparent)]
pub struct RevokeApiKey {
    /// Which.
    pub key: KeyId,
}

/// Acts, newest first: of every tenant to an administrator, else of the caller's.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct ListActs {
    /// Only those before this number.
    pub before: Option<u64>,
    /// How many at most.
    pub limit: u32,
}

/// What waits, who works and who leads.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct GetOverview;

impl Verb for GetMe {
    type Answer = Me;
    const NAME: &'static str = "me";
    const ROLES: Roles = READERS;
}

impl Verb for ListTenants {
    type Answer = TenantList;
    const NAME: &'static str = "administer.tenants";
    const ROLES: Roles = ADMINS;
    const ANSWER: &'static str = "tenants";
}

impl Verb for GetTenant {
    type Answer = Tenant;
    const NAME: &'static str = "administer.tenant";
    const ROLES: Roles = ADMINS;
    const ANSWER: &'static str = "tenant";
}

impl Verb for PutTenant {
    type Answer = Tenant;
    const NAME: &'static str = "administer.put_tenant";
    const ROLES: Roles = ADMINS;
    const ANSWER: &'static str = "tenant";
}

impl Verb for GetUsage {
    type Answer = Usage;
    const NAME: &'static str = "administer.usage";
    const ROLES: Roles = ADMINS;
    const ANSWER: &'static str = "usage";
}

impl Verb for ListApiKeys {
    type Answer = KeyList;
    const NAME: &'static str = "administer.keys";
    const ROLES: Roles = ADMINS;
    const ANSWER: &'static str = "keys";
}

impl Verb for CreateApiKey {
    type Answer = CreatedKey;
    const NAME: &'static str = "administer.create_key";
    const ROLES: Roles = ADMINS;
}

impl Verb for GetApiKey {
    type Answer = Key;
    const NAME: &'static str = "api_key";
    const ROLES: Roles = ADMINS;
}

impl Verb for RevokeApiKey {
    type Answer = Key;
    const NAME: &'static str = "administer.revoke_key";
    const ROLES: Roles = ADMINS;
    const ANSWER: &'static str = "key";
}

impl Verb for ListActs {
    type Answer = AuditTrail;
    const NAME: &'static str = "administer.audit";
    const ROLES: Roles = AUDITORS;
    const ANSWER: &'static str = "audit";
}

impl Verb for GetOverview {
    type Answer = Overview;
    const NAME: &'static str = "administer.overview";
    const ROLES: Roles = ADMINS;
    const ANSWER: &'static str = "overview";
}
