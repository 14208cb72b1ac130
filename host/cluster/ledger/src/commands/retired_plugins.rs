//! The way back from the limits of plugins and circuits: a retired plugin stops counting once its tasks have expired.
//!
//! The ledger does not know what the archive still has, so the leader looks there and proposes the release. A released
//! plugin stays, and verifies proofs, until a new one needs its place.

use std::collections::BTreeSet;

use minicbor::{Decode, Encode};

use super::Step;
use crate::limits::RELEASE_MAX;
use crate::state::Evictable;
use crate::{
    CircuitId, CircuitRecord, Digest, Outcome, PluginRecord, PluginState, ROOM_LEVEL, State,
    TaskKind, TenantId,
};

/// Records that the archive has no task of some circuits of retired plugins.
#[derive(Clone, Debug, PartialEq, Eq, Encode, Decode)]
#[cbor(map)]
pub struct ReleaseCircuits {
    /// The circuits, as [`State::release_candidates`] returned them before the archive was asked.
    #[n(0)]
    pub circuits: Vec<ReleaseCandidate>,
}

/// A circuit of a retired plugin that had proofs, and has no task in the ledger.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Encode, Decode)]
#[cbor(map)]
pub struct ReleaseCandidate {
    /// The circuit.
    #[n(0)]
    pub circuit: CircuitId,
    /// Its count of proofs. If that has changed, the archive may have got a proof after it was asked.
    #[n(1)]
    pub proofs: u32,
}

/// One step of a pass through the circuits of retired plugins.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ReleasePage {
    /// At most `RELEASE_MAX` circuits to look for in the archive.
    pub candidates: Vec<ReleaseCandidate>,
    /// Where the next step begins; `None` at the end of the pass.
    pub next: Option<(Digest, CircuitId)>,
}

// === impl ReleaseCircuits ===

impl ReleaseCircuits {
    pub(super) fn apply(&self, state: &mut State) -> Step {
        let published = state.published_circuits();
        for ReleaseCandidate { circuit, proofs } in &self.circuits {
            let is_unchanged = state.circuit(circuit).is_some_and(|record| {
                let plugin = state.plugin(&record.plugin);
                record.measured.proofs == *proofs && plugin.is_some_and(PluginRecord::is_retired)
            });
            if is_unchanged {
                state.release(circuit, &published);
            }
        }
        Ok(Outcome::CircuitsReleased)
    }
}

// === impl State ===

impl State {
    /// Returns the next circuits whose proofs may all have expired. A pass begins without `after`.
    pub fn release_candidates(&self, after: Option<(Digest, CircuitId)>) -> ReleasePage {
        let first = after.map(|(plugin, _)| plugin);
        let proved: Vec<&CircuitRecord> = self
            .plugins()
            .filter(|plugin| plugin.is_retired() && Some(plugin.component) >= first)
            .flat_map(|plugin| self.circuits_of_plugin(&plugin.component))
            .filter_map(|id| self.circuit(&id))
            .filter(|record| Some((record.plugin, record.id)) > after)
            .filter(|record| record.measured.proofs > 0)
            .take(RELEASE_MAX)
            .collect();
        let mut idle: BTreeSet<CircuitId> = proved.iter().map(|record| record.id).collect();
        for task in self.finished_tasks() {
            if idle.is_empty() {
                break;
            }
            if let TaskKind::Prove { circuit, .. } = &task.kind {
                idle.remove(circuit);
            }
        }
        let candidates = proved
            .iter()
            .filter(|record| idle.contains(&record.id) && !self.has_unfinished_tasks(&record.id))
            .map(|record| ReleaseCandidate {
                circuit: record.id,
                proofs: record.measured.proofs,
            });
        let last = proved.get(RELEASE_MAX - 1);
        ReleasePage {
            candidates: candidates.collect(),
            next: last.map(|record| (record.plugin, record.id)),
        }
    }

    /// Makes a circuit count as one that never had a proof. A default circuit goes only with its plugin.
    fn release(&mut self, id: &CircuitId, published: &BTreeSet<CircuitId>) {
        if let Some(record) = self.circuit_mut(id) {
            record.measured.proofs = 0;
        }
        let Some(record) = self.circuit(id) else {
            return;
        };
        if record.task.is_some()
            && self.evictable(id).is_none()
            && self.is_unused(record, published)
        {
            let evictable = Evictable {
                is_usable: true,
                used_at: record.registered_at,
                params_bytes: 0,
                prepared_bytes: 0,
            };
            self.set_evictable(id, Some(evictable));
        }
    }

    /// Chooses `count` of these plugins that nothing needs, or all such plugins if there are fewer. Rejected ones come
    /// first, then those that were retired longest.
    pub(super) fn idle_plugins<'a>(
        &'a self,
        plugins: impl Iterator<Item = &'a PluginRecord>,
        count: u64,
    ) -> Vec<Digest> {
        let mut ended: Vec<_> = plugins
            .filter_map(|plugin| match plugin.state {
                PluginState::Rejected(_) => Some((None, plugin.component)),
                PluginState::Retired { at } => Some((Some(at), plugin.component)),
                PluginState::Inspecting | PluginState::Ready => None,
            })
            .collect();
        ended.sort_unstable();
        let published = self.published_circuits();
        ended
            .into_iter()
            .filter(|(retired_at, component)| {
                retired_at.is_none() || !self.has_needed_circuits(component, &published)
            })
            .map(|(_, component)| component)
            .take(usize::try_from(count).unwrap_or(usize::MAX))
            .collect()
    }

    /// Returns the plugin of any tenant that makes room in a full cluster.
    pub(super) fn plugin_to_forget(&self) -> Option<Digest> {
        let has_way_back = self.level() >= ROOM_LEVEL;
        has_way_back.then(|| self.idle_plugins(self.plugins(), 1).pop())?
    }

    /// Removes a plugin with its circuits, for all its owners.
    pub(super) fn forget_plugin(&mut self, component: Digest) {
        let plugin = self.plugin(&component).into_iter();
        let owners: Vec<TenantId> = plugin
            .flat_map(|plugin| plugin.owners.keys().cloned())
            .collect();
        for owner in &owners {
            self.leave_plugins(&[component], owner);
        }
    }
}
