//! Enforces the quotas of tenants and the limits of the ledger.
//!
//! Each rule is checked twice: before data is stored, together with the tenant's other running
//! uploads, and again by `apply`, before it changes anything.

use super::{has_room, within};
use crate::limits::{
    COMPONENT_BYTES_MAX, PLUGINS_MAX, PLUGINS_OF_TENANT_MAX, TASKS_MAX,
    VERIFYING_KEY_NAMES_OF_TENANT_MAX,
};
use crate::quota::CORE_WINDOW_MS;
use crate::{
    CircuitId, Digest, Millis, PendingUploads, PluginRecord, QuotaItem, ROOM_LEVEL, Refusal, State,
    TenantId,
};

// === impl State ===

impl State {
    /// Refuses a task that would exceed one of its tenant's quotas or the limit of live tasks.
    pub(super) fn check_task_room(
        &self,
        tenant: &TenantId,
        input_bytes: u64,
        pending: &PendingUploads,
        now: Millis,
    ) -> Result<(), Refusal> {
        within("live tasks", self.task_count() + 1, TASKS_MAX)?;
        let quotas = self.tenant(tenant).quotas;
        let (tasks, bytes) = self.live_of(tenant);
        let tasks = tasks.saturating_add(pending.tasks);
        let bytes = bytes.saturating_add(pending.input_bytes);
        let item =
            |item, limit: Option<u64>, used, asked| quota(tenant, item, limit, used, asked, 0);
        item(QuotaItem::LiveTasks, quotas.live_tasks, tasks, 1)?;
        item(
            QuotaItem::QueuedBytes,
            quotas.queued_bytes,
            bytes,
            input_bytes,
        )?;
        let used = self.usage(tenant).within(now) / 1000;
        let next = CORE_WINDOW_MS - now % CORE_WINDOW_MS;
        let limit = quotas.core_seconds;
        quota(tenant, QuotaItem::CoreSeconds, limit, used, 1, next)
    }

    /// Refuses a component, known or not, that would exceed its tenant's quota of plugins or of
    /// bytes, or whose inspection would exceed the quota of tasks. Returns the plugins to remove to
    /// make room for it.
    ///
    /// # Errors
    /// The quota or limit that would be exceeded, with its current use.
    pub fn check_plugin_room(
        &self,
        tenant: &TenantId,
        component: &Digest,
        bytes: u64,
        pending: &PendingUploads,
        now: Millis,
    ) -> Result<Vec<Digest>, Refusal> {
        let known = self.plugin(component);
        let held = known.is_some_and(|plugin| plugin.owners.contains_key(tenant));
        let idle = match held {
            true => Vec::new(),
            false => self.check_plugin_share(tenant, pending)?,
        };
        // A retired plugin does not count until it is registered again.
        if !held || known.is_some_and(PluginRecord::is_retired) {
            let bytes = known.map_or(bytes, |plugin| plugin.bytes);
            self.check_stored_quota(tenant, bytes, pending)?;
        }
        if known.is_none() {
            let left = self.plugin_count().saturating_sub(idle.len() as u64);
            if left >= PLUGINS_MAX && self.plugin_to_forget().is_none() {
                let advice = "retire unused versions, and let `archive.keep` remove their tasks";
                has_room("plugins", left, PLUGINS_MAX, advice)?;
            }
            within("bytes of a component", bytes, COMPONENT_BYTES_MAX)?;
        }
        if known.is_none_or(PluginRecord::is_inspected_anew) {
            self.check_task_room(tenant, 0, pending, now)?;
        }
        Ok(idle)
    }

    /// Refuses a plugin when its tenant is at the limit. Returns the unused plugins to remove to
    /// make room: rejected ones, and retired ones whose circuits nothing needs.
    ///
    /// # Errors
    /// The quota, with its current use.
    pub fn check_plugin_share(
        &self,
        tenant: &TenantId,
        pending: &PendingUploads,
    ) -> Result<Vec<Digest>, Refusal> {
        let used = self.held(tenant).count() as u64;
        let used = used.saturating_add(pending.plugins);
        if used < PLUGINS_OF_TENANT_MAX {
            return Ok(Vec::new());
        }
        // A retired plugin still verifies proofs, so no more of them go than necessary.
        let needed = match self.level() >= ROOM_LEVEL {
            true => used - PLUGINS_OF_TENANT_MAX + 1,
            false => u64::MAX,
        };
        let idle = self.idle_plugins(self.held(tenant), needed);
        let used = used.saturating_sub(idle.len() as u64);
        let (item, limit) = (QuotaItem::Plugins, Some(PLUGINS_OF_TENANT_MAX));
        quota(tenant, item, limit, used, 1, 0)?;
        Ok(idle)
    }

    /// Refuses a circuit when its tenant has no room for it, or when the preparation would exceed the
    /// quota of tasks. Returns the circuits to forget to make room for it.
    ///
    /// # Errors
    /// The quota or limit that would be exceeded, with its current use.
    pub fn check_circuit_room(
        &self,
        tenant: &TenantId,
        circuit: &CircuitId,
        params_bytes: u64,
        pending: &PendingUploads,
        now: Millis,
    ) -> Result<Vec<CircuitId>, Refusal> {
        let forgotten = match self.circuit(circuit) {
            Some(_) => Vec::new(),
            None => self.check_circuit_share(tenant, params_bytes, pending, now)?,
        };
        self.check_task_room(tenant, 0, pending, now)?;
        Ok(forgotten)
    }

    /// Refuses a new name for verifying keys when the tenant is at the limit.
    pub(super) fn check_key_name_share(&self, tenant: &TenantId) -> Result<(), Refusal> {
        let (item, limit) = (
            QuotaItem::VerifyingKeys,
            Some(VERIFYING_KEY_NAMES_OF_TENANT_MAX),
        );
        let used = self.verifying_key_names_of(tenant);
        quota(tenant, item, limit, used, 1, 0)
    }

    /// Refuses a component that would exceed its tenant's quota of bytes.
    fn check_stored_quota(
        &self,
        tenant: &TenantId,
        bytes: u64,
        pending: &PendingUploads,
    ) -> Result<(), Refusal> {
        let Some(limit) = self.tenant(tenant).quotas.stored_bytes else {
            return Ok(());
        };
        let used = self.stored_bytes_of(tenant);
        let used = used.saturating_add(pending.component_bytes);
        quota(tenant, QuotaItem::StoredBytes, Some(limit), used, bytes, 0)
    }
}

pub(super) fn quota(
    tenant: &TenantId,
    item: QuotaItem,
    limit: Option<u64>,
    used: u64,
    asked: u64,
    retry_ms: Millis,
) -> Result<(), Refusal> {
    match limit {
        Some(limit) if used.saturating_add(asked) > limit => Err(Refusal::Quota {
            tenant: tenant.clone(),
            item,
            used,
            asked,
            limit,
            retry_ms,
        }),
        _ => Ok(()),
    }
}
