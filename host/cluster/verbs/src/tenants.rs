//! Tenants, their API keys, and the audit trail.

use aureole_api::rest::{
    AuditTrail, Bill, Key, KeyList, Me, NewKey, Overview, Role, Tenant, TenantList, TenantRequest,
    Usage,
};
use aureole_ledger::{KeyId, Millis, TenantId};
use serde::{Deserialize, Serialize};

use crate::{
    Condition, KeyHash, Roles, Verb,
    caller::{ADMINS, AUDITORS, READERS},
};

/// Describes the caller and its tenant.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct GetMe;

/// Lists the tenants.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct ListTenants;

/// Returns a tenant.
#[derive(Clone, Debug, Serialize, Deserialize)]
#[serde(transparent)]
pub struct GetTenant {
    /// The tenant.
    pub tenant: TenantId,
}

/// Creates or changes a tenant.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct PutTenant {
    /// The tenant.
    pub tenant: TenantId,
    /// The settings to change.
    pub change: TenantRequest,
    /// The condition for the change.
    #[serde(default, skip_serializing_if = "Condition::is_any")]
    pub only_if: Condition,
}

/// Returns a tenant's usage.
#[derive(Clone, Debug, Serialize, Deserialize)]
#[serde(transparent)]
pub struct GetUsage {
    /// The tenant.
    pub tenant: TenantId,
}

/// Sums the tasks that ended on some days, which are numbered from the Unix epoch.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct GetBill {
    /// The first day; the oldest when absent.
    pub since: Option<u64>,
    /// The day after the last one; no limit when absent.
    pub before: Option<u64>,
    /// Only this tenant; all tenants when absent.
    pub tenant: Option<TenantId>,
}

/// Lists API keys, without their secrets.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct ListApiKeys {
    /// Only keys of this tenant; all keys when absent.
    pub tenant: Option<TenantId>,
}

/// Creates an API key. Creating the same key again gives the same answer.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct CreateApiKey {
    /// The key's hash.
    pub key: KeyHash,
    /// The key's tenant.
    pub tenant: TenantId,
    /// The key's role.
    pub role: Role,
    /// The key's purpose, as free text.
    pub label: String,
    /// The time at which the key expires.
    pub expires_at: Option<Millis>,
    /// The caller's idempotency key. If it is given, the desk makes the API key itself and ignores
    /// `key`. For a day, the same request then gives the same [`CreatedKey::NewKey`], and another
    /// request gives `request.idempotency_conflict`.
    #[serde(default)]
    pub idempotency_key: Option<String>,
}

/// The answer to [`CreateApiKey`].
#[derive(Clone, Debug, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum CreatedKey {
    /// The key that the gateway made; the gateway has its secret.
    Key(Key),
    /// The key that the desk made, with its secret.
    NewKey(NewKey),
}

/// Returns an API key, without its secret.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct GetApiKey {
    /// The key's public part.
    pub key: KeyId,
}

/// Revokes an API key.
#[derive(Clone, Debug, Serialize, Deserialize)]
#[serde(transparent)]
pub struct RevokeApiKey {
    /// The key's public part.
    pub key: KeyId,
}

/// Lists entries of the audit trail, newest first. An administrator sees those of all tenants,
/// other callers those of their own.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct ListActs {
    /// Only entries before this number.
    pub before: Option<u64>,
    /// The most entries to return.
    pub limit: u32,
}

/// Returns an overview of the queue, the workers and the coordinators.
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

impl Verb for GetBill {
    type Answer = Bill;
    const NAME: &'static str = "administer.bill";
    const ROLES: Roles = ADMINS;
    const ANSWER: &'static str = "bill";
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
