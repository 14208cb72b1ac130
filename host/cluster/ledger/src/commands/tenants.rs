//! Tenants and API keys. Each change is recorded as an administrative act.

use minicbor::{Decode, Encode};

use super::{Step, has_room, within};
use crate::level::CHANGES_LEVEL;
use crate::limits::{
    ACTOR_BYTES_MAX, KEY_KEPT_MS, KEYS_MAX, LABEL_BYTES_MAX, QUOTAS_DEFAULT, TENANTS_MAX,
    WEIGHT_MAX,
};
use crate::{
    AuditAction, KeyId, KeyRecord, Millis, Outcome, Quotas, ROOM_LEVEL, Refusal, State, TenantId,
    TenantRecord,
};

/// Creates or changes a tenant. Absent fields keep the value that they have when the command is
/// applied, so concurrent changes do not undo each other. A new tenant gets the default values.
#[derive(Clone, Debug, PartialEq, Eq, Encode, Decode)]
#[cbor(map)]
pub struct PutTenant {
    /// The tenant.
    #[n(0)]
    pub tenant: TenantId,
    /// The tenant's share of the cluster when several tenants have queued tasks: 1 to `WEIGHT_MAX`.
    #[n(1)]
    pub weight: Option<u32>,
    /// The tenant's quotas.
    #[n(2)]
    pub quotas: Option<Quotas>,
    /// Whether the tenant is suspended.
    #[n(3)]
    pub suspended: Option<bool>,
    /// The caller to record in the audit log.
    #[n(4)]
    pub actor: String,
    /// When the command was proposed.
    #[n(5)]
    pub now: Millis,
}

/// Creates an API key. Only its creator knows the secret. At the limit, it replaces the key that ended first.
#[derive(Clone, Debug, PartialEq, Eq, Encode, Decode)]
#[cbor(map)]
pub struct CreateKey {
    /// The key. Its `created_at` is also the time of the proposal.
    #[n(0)]
    pub key: KeyRecord,
    /// The caller to record in the audit log.
    #[n(1)]
    pub actor: String,
}

/// Revokes an API key.
#[derive(Clone, Debug, PartialEq, Eq, Encode, Decode)]
#[cbor(map)]
pub struct RevokeKey {
    /// The key to revoke.
    #[n(0)]
    pub key: KeyId,
    /// The caller to record in the audit log.
    #[n(1)]
    pub actor: String,
    /// When the command was proposed.
    #[n(2)]
    pub now: Millis,
}

// === impl PutTenant ===

impl PutTenant {
    pub(super) fn apply(&self, state: &mut State) -> Step {
        let id = &self.tenant;
        let before = match state.has_tenant(id) {
            true => state.tenant(id),
            false => TenantRecord {
                quotas: QUOTAS_DEFAULT,
                ..TenantRecord::default()
            },
        };
        let weight = self.weight.unwrap_or(before.weight);
        let quotas = self.quotas.unwrap_or(before.quotas);
        let suspended = self.suspended.unwrap_or(before.suspended);
        check_actor(&self.actor)?;
        check_weight(weight)?;
        if suspended && *id == TenantId::default() {
            return Err(Refusal::DefaultTenant);
        }
        let known = state.facts().tenants.records.get(id);
        let created_at = known.map_or(self.now, |record| record.created_at);
        if known.is_none() {
            let count = state.facts().tenants.records.len() as u64;
            let advice =
                "a tenant cannot be deleted, so use an existing one or start a second cluster";
            has_room("tenants", count, TENANTS_MAX, advice)?;
        }
        let record = TenantRecord {
            weight,
            quotas,
            suspended,
            created_at,
        };
        if known == Some(&record) {
            return Ok(Outcome::TenantPut { created: false });
        }
        let created = known.is_none();
        state.rescale_share(id, weight);
        let act = match state.has_tenant(id) && state.level() >= CHANGES_LEVEL {
            true => AuditAction::TenantChanged {
                before,
                after: record,
            },
            false => AuditAction::TenantPut {
                weight,
                quotas,
                suspended,
            },
        };
        let facts = state.facts_mut();
        facts.tenants.records.insert(id.clone(), record);
        facts.audit_log.add(self.now, &self.actor, id.clone(), act);
        Ok(Outcome::TenantPut { created })
    }
}

// === impl CreateKey ===

impl CreateKey {
    pub(super) fn apply(&self, state: &mut State) -> Step {
        let key = &self.key;
        check_actor(&self.actor)?;
        let bytes = key.label.len() as u64;
        within("bytes of a key's label", bytes, LABEL_BYTES_MAX as u64)?;
        if let Some(known) = state.key(&key.id) {
            return match known == key {
                true => Ok(Outcome::KeyCreated),
                false => Err(Refusal::KeyExists(key.id)),
            };
        }
        if !state.has_tenant(&key.tenant) {
            return Err(Refusal::UnknownTenant(key.tenant.clone()));
        }
        let now = key.created_at;
        let kept = |known: &KeyRecord| {
            let ended = known.ended_at(now);
            ended.is_none_or(|ended| now.saturating_sub(ended) < KEY_KEPT_MS)
        };
        let count = state.keys().filter(|known| kept(known)).count() as u64;
        let mut replaced = None;
        if count >= KEYS_MAX && state.level() >= ROOM_LEVEL {
            let ended = state
                .keys()
                .filter_map(|known| Some((known.ended_at(now)?, known.id)));
            replaced = ended.min().map(|(_, id)| id);
        }
        let count = count - u64::from(replaced.is_some());
        let advice = "revoke a key that is no longer used";
        has_room("API keys", count, KEYS_MAX, advice)?;
        let facts = state.facts_mut();
        facts
            .tenants
            .api_keys
            .retain(|id, known| kept(known) && Some(*id) != replaced);
        facts.tenants.api_keys.insert(key.id, key.clone());
        let act = AuditAction::KeyCreated {
            key: key.id,
            role: key.role,
            expires_at: key.expires_at,
        };
        facts
            .audit_log
            .add(now, &self.actor, key.tenant.clone(), act);
        Ok(Outcome::KeyCreated)
    }
}

// === impl RevokeKey ===

impl RevokeKey {
    pub(super) fn apply(&self, state: &mut State) -> Step {
        check_actor(&self.actor)?;
        let id = self.key;
        let facts = state.facts_mut();
        let key = facts
            .tenants
            .api_keys
            .get_mut(&id)
            .ok_or(Refusal::UnknownKey(id))?;
        if key.revoked_at.is_none() {
            key.revoked_at = Some(self.now);
            let (concerned, act) = (key.tenant.clone(), AuditAction::KeyRevoked { key: id });
            facts.audit_log.add(self.now, &self.actor, concerned, act);
        }
        Ok(Outcome::KeyRevoked)
    }
}

// === impl State ===

impl State {
    /// Refuses a suspended tenant.
    pub(super) fn check_active(&self, tenant: &TenantId) -> Result<(), Refusal> {
        if self.tenant(tenant).suspended {
            return Err(Refusal::TenantSuspended(tenant.clone()));
        }
        Ok(())
    }
}

/// Refuses a weight that would block this tenant or all others.
pub(super) fn check_weight(weight: u32) -> Result<(), Refusal> {
    within("a tenant's weight", weight.into(), WEIGHT_MAX.into())?;
    if weight == 0 {
        return Err(Refusal::Limit {
            item: "a tenant's weight, at least 1,".to_owned(),
            value: 0,
            max: WEIGHT_MAX.into(),
        });
    }
    Ok(())
}

pub(super) fn check_actor(actor: &str) -> Result<(), Refusal> {
    within(
        "bytes of an actor's name",
        actor.len() as u64,
        ACTOR_BYTES_MAX as u64,
    )
}
