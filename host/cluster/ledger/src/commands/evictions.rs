//! Forgets evictable circuits to make room for new ones, so that junk can neither use up a tenant's
//! circuits nor fill the disks.
//!
//! A circuit is evictable until it has a stored proof, its key is published or revoked, or a tenant asks
//! to keep it. Evictable circuits are forgotten only at a limit: rejected ones first, then those that
//! were idle longest. Registering such a circuit again gives it the same id.
//!
//! The blobs of a forgotten circuit stay until the next collection. So a tenant may forget bytes
//! only at a fixed rate, and a new circuit that needs more room waits for that.

use std::collections::BTreeSet;

use minicbor::{Decode, Encode};

use super::quotas::quota;
use super::{Step, within};
use crate::limits::{
    CIRCUITS_MAX, CIRCUITS_OF_TENANT_MAX, EVICTABLE_BYTES_MAX, EVICTABLE_PARAMS_BYTES_MAX,
    FORGET_AHEAD_MS, FORGET_BYTES_MIN, FORGET_BYTES_PER_SECOND, USE_INTERVAL_MS,
};
use crate::state::{Evictable, TenantEvictables};
use crate::{
    CircuitId, CircuitRecord, CircuitState, Digest, Millis, Outcome, PendingUploads, QuotaItem,
    Refusal, State, TenantId,
};

/// Records the size of the blobs that a circuit's preparation stored, and makes room for them.
#[derive(Clone, Debug, PartialEq, Eq, Encode, Decode)]
#[cbor(map)]
pub struct RecordCircuitSize {
    /// The circuit.
    #[n(0)]
    pub circuit: CircuitId,
    /// The size of its canonical bytes and its report.
    #[n(1)]
    pub bytes: u64,
    /// When the command was proposed.
    #[n(2)]
    pub now: Millis,
}

/// Records a use of a ready circuit that makes no task, such as a verification.
#[derive(Clone, Debug, PartialEq, Eq, Encode, Decode)]
#[cbor(map)]
pub struct UseCircuit {
    /// The circuit.
    #[n(0)]
    pub circuit: CircuitId,
    /// Whether to keep the circuit for as long as its plugin.
    #[n(1)]
    pub keep: bool,
    /// When the command was proposed.
    #[n(2)]
    pub now: Millis,
}

/// What a tenant's circuits take of each limit.
#[derive(Clone, Copy, Default)]
struct Load {
    circuits: u64,
    params_bytes: u64,
    bytes: u64,
}

// === impl RecordCircuitSize ===

impl RecordCircuitSize {
    /// The level that introduced evictable circuits.
    pub const LEVEL: u32 = 9;

    pub(super) fn apply(&self, state: &mut State) -> Step {
        let id = &self.circuit;
        let record = state.circuit(id).ok_or(Refusal::UnknownCircuit(*id))?;
        let tenant = record.tenant.clone();
        state.update_evictable(id, |evictable| evictable.prepared_bytes = self.bytes);
        let (forgotten, _) = state.to_forget(&tenant, Load::default());
        state.forget_circuits(&tenant, &forgotten, self.now);
        Ok(Outcome::CircuitSizeRecorded)
    }
}

// === impl UseCircuit ===

impl UseCircuit {
    /// Says whether the command is worth a write to the log.
    pub fn is_needed(&self, state: &State) -> bool {
        let id = &self.circuit;
        let Some((evictable, (record, _))) = state.evictable(id).zip(state.ready_circuit(id))
        else {
            return false;
        };
        let last = state
            .evictables_of(&record.tenant)
            .and_then(|it| it.order.last());
        let goes_last = last.is_some_and(|(_, last)| last == id);
        self.keep || (!goes_last && self.now.saturating_sub(evictable.used_at) >= USE_INTERVAL_MS)
    }

    pub(super) fn apply(&self, state: &mut State) -> Step {
        let id = &self.circuit;
        state
            .ready_circuit(id)
            .ok_or(Refusal::UnknownCircuit(*id))?;
        match self.keep {
            true => state.set_evictable(id, None),
            false => state.update_evictable(id, |evictable| evictable.used_at = self.now),
        }
        Ok(Outcome::CircuitUsed)
    }
}

// === impl State ===

impl State {
    /// Refuses a new circuit that its tenant or the cluster has no room for. Returns the circuits to
    /// forget to make room.
    pub(super) fn check_circuit_share(
        &self,
        tenant: &TenantId,
        params_bytes: u64,
        pending: &PendingUploads,
        now: Millis,
    ) -> Result<Vec<CircuitId>, Refusal> {
        let bytes = pending.params_bytes.saturating_add(params_bytes);
        let more = Load {
            circuits: pending.circuits.saturating_add(1),
            params_bytes: bytes,
            bytes,
        };
        let (mut forgotten, left) = self.to_forget(tenant, more);
        let check = |load: Load, retry_ms| {
            let limits = [
                (
                    QuotaItem::Circuits,
                    CIRCUITS_OF_TENANT_MAX,
                    load.circuits,
                    1,
                ),
                (
                    QuotaItem::EvictableParams,
                    EVICTABLE_PARAMS_BYTES_MAX,
                    load.params_bytes,
                    params_bytes,
                ),
                (
                    QuotaItem::EvictableBytes,
                    EVICTABLE_BYTES_MAX,
                    load.bytes,
                    params_bytes,
                ),
            ];
            let count = if self.has_evictables() {
                limits.len()
            } else {
                1
            };
            limits
                .into_iter()
                .take(count)
                .try_for_each(|(item, limit, total, asked)| {
                    quota(
                        tenant,
                        item,
                        Some(limit),
                        total.saturating_sub(asked),
                        asked,
                        retry_ms,
                    )
                })
        };
        check(left, 0)?;
        // Other requests have passed this check, and will add to the debt.
        let promised = forgetting_ms(pending.params_bytes);
        let debt_ms = self.debt_ms(tenant, now).saturating_add(promised);
        if debt_ms > FORGET_AHEAD_MS {
            check(self.load(tenant, more), debt_ms - FORGET_AHEAD_MS)?;
        }
        if forgotten.is_empty() && self.circuit_count() >= CIRCUITS_MAX {
            // The cluster is full, so the tenant with the most evictable circuits makes room.
            let all = self
                .evictables_by_tenant()
                .map(|(_, evictables)| evictables);
            let most = all.max_by_key(|evictables| evictables.order.len());
            forgotten.extend(self.idle(most).next().map(|(_, id)| id));
        }
        let count = self.circuit_count().saturating_sub(forgotten.len() as u64);
        within("circuits", count + 1, CIRCUITS_MAX)?;
        Ok(forgotten)
    }

    /// Refuses to start a preparation while its tenant's evictable circuits take twice their limit.
    /// A circuit's size is unknown when it is registered, so a queue of preparations can get there.
    ///
    /// # Errors
    /// The quota, with its current use.
    pub fn check_preparation_room(&self, tenant: &TenantId, now: Millis) -> Result<(), Refusal> {
        let forgotten = (self.debt_ms(tenant, now) / 1000).saturating_mul(FORGET_BYTES_PER_SECOND);
        let used = self
            .load(tenant, Load::default())
            .bytes
            .saturating_add(forgotten);
        quota(
            tenant,
            QuotaItem::EvictableBytes,
            Some(2 * EVICTABLE_BYTES_MAX),
            used,
            1,
            0,
        )
    }

    /// Drops circuits, and adds their bytes to the debt of the tenant that needs the room.
    pub(super) fn forget_circuits(&mut self, tenant: &TenantId, ids: &[CircuitId], now: Millis) {
        for id in ids {
            let bytes = self.evictable(id).map_or(0, |evictable| evictable.bytes());
            let took = forgetting_ms(bytes.max(FORGET_BYTES_MIN));
            let paid_at = &mut self.facts_mut().circuits.evictions_paid_at;
            let paid_at = paid_at.entry(tenant.clone()).or_default();
            *paid_at = now.max(*paid_at).saturating_add(took);
            self.remove_circuit(id);
        }
    }

    /// Makes the circuits evictable that nothing has used, when the cluster reaches the level for it.
    /// Their sizes are unknown. Default circuits go only with their plugins.
    pub(super) fn find_evictables(&mut self) {
        let published = self.published_circuits();
        let unused = self
            .circuits()
            .filter(|record| record.task.is_some() && self.is_unused(record, &published));
        let evictable = |record: &CircuitRecord| Evictable {
            is_usable: !matches!(record.state, CircuitState::Rejected(_)),
            used_at: record.registered_at,
            params_bytes: 0,
            prepared_bytes: 0,
        };
        let found: Vec<_> = unused
            .map(|record| (record.id, evictable(record)))
            .collect();
        for (id, evictable) in found {
            self.set_evictable(&id, Some(evictable));
        }
    }

    /// Says whether a plugin has a circuit that must be kept.
    pub(super) fn has_needed_circuits(
        &self,
        plugin: &Digest,
        published: &BTreeSet<CircuitId>,
    ) -> bool {
        let may_go = |record: &CircuitRecord| {
            self.has_evictables()
                && !self.has_unfinished_tasks(&record.id)
                && (self.evictable(&record.id).is_some() || self.is_unused(record, published))
        };
        let ids = self.circuits_of_plugin(plugin);
        !ids.filter_map(|id| self.circuit(&id)).all(may_go)
    }

    pub(super) fn published_circuits(&self) -> BTreeSet<CircuitId> {
        let versions = self.verifying_keys().flat_map(|name| &name.versions);
        versions.map(|version| version.circuit).collect()
    }

    pub(super) const fn has_evictables(&self) -> bool {
        self.level() >= RecordCircuitSize::LEVEL
    }

    /// Says whether a circuit has no stored proof, and its key is neither published nor revoked.
    pub(super) fn is_unused(
        &self,
        record: &CircuitRecord,
        published: &BTreeSet<CircuitId>,
    ) -> bool {
        let is_revoked = matches!(&record.state,
            CircuitState::Ready(facts) if self.revocation(&facts.key_digest).is_some());
        record.measured.proofs == 0 && !is_revoked && !published.contains(&record.id)
    }

    /// Chooses the circuits to forget so that `more` fits. Also returns the load after both changes,
    /// which exceeds a limit if too few circuits can go.
    fn to_forget(&self, tenant: &TenantId, more: Load) -> (Vec<CircuitId>, Load) {
        let (mut forgotten, mut load) = (Vec::new(), self.load(tenant, more));
        for (evictable, id) in self.idle(self.evictables_of(tenant)) {
            let too_many = load.circuits > CIRCUITS_OF_TENANT_MAX;
            let params_too_large = load.params_bytes > EVICTABLE_PARAMS_BYTES_MAX;
            let too_large = load.bytes > EVICTABLE_BYTES_MAX;
            if !(too_many || params_too_large || too_large) {
                break;
            }
            if too_many
                || (params_too_large && evictable.params_bytes > 0)
                || (too_large && evictable.bytes() > 0)
            {
                load.circuits = load.circuits.saturating_sub(1);
                load.params_bytes = load.params_bytes.saturating_sub(evictable.params_bytes);
                load.bytes = load.bytes.saturating_sub(evictable.bytes());
                forgotten.push(id);
            }
        }
        (forgotten, load)
    }

    /// Returns the evictable circuits without unfinished tasks, in the order in which they are forgotten.
    fn idle(
        &self,
        evictables: Option<&TenantEvictables>,
    ) -> impl Iterator<Item = (Evictable, CircuitId)> {
        let all = evictables
            .into_iter()
            .flat_map(|evictables| &evictables.order);
        all.copied()
            .filter(|(_, id)| !self.has_unfinished_tasks(id))
    }

    fn load(&self, tenant: &TenantId, more: Load) -> Load {
        let evictables = self.evictables_of(tenant);
        let (params_bytes, bytes) = evictables.map_or((0, 0), |it| (it.params_bytes, it.bytes));
        Load {
            circuits: self.circuits_of(tenant).saturating_add(more.circuits),
            params_bytes: params_bytes.saturating_add(more.params_bytes),
            bytes: bytes.saturating_add(more.bytes),
        }
    }

    /// Returns how long a tenant needs to pay off the bytes of its forgotten circuits.
    fn debt_ms(&self, tenant: &TenantId, now: Millis) -> Millis {
        let paid_at = self.facts().circuits.evictions_paid_at.get(tenant);
        paid_at.map_or(0, |paid_at| paid_at.saturating_sub(now))
    }
}

const fn forgetting_ms(bytes: u64) -> Millis {
    bytes.saturating_mul(1000).div_ceil(FORGET_BYTES_PER_SECOND)
}
