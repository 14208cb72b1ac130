//! What placing tasks needs beyond the ledger and the workers: each plugin's backend, and whether a
//! ceremony's parameters are being distributed. Kept only in memory.
//!
//! A plugin's description names its backend. The planner reads it before the plugin's first lease.

use std::collections::BTreeMap;
use std::sync::Arc;

use aureole_ledger::limits::{CEREMONY_WAIT_MS, PLUGINS_MAX};
use aureole_ledger::{CeremonyParams, Command, Digest, Millis, PluginBackends, State};
use futures::future::join_all;
use parking_lot::Mutex;
use serde::Deserialize;
use tokio::time::timeout;

use crate::inner::Inner;
use crate::limits::{
    BACKEND_BYTES_MAX, DESCRIPTION_BYTES_MAX, DESCRIPTION_RETRY_MS, DESCRIPTION_TIMEOUT,
};

/// The backends of plugins, and the state of a ceremony's parameters.
#[derive(Debug, Default)]
pub(crate) struct Placement(Mutex<PlacementState>);

#[derive(Debug, Default)]
struct PlacementState {
    backends: Arc<PluginBackends>,
    /// When a plugin's description could not be read.
    unreadable: BTreeMap<Digest, Millis>,
    /// The ledger's parameters at the last plan.
    params: Vec<CeremonyParams>,
    /// Until when new parameters count as being on their way to workers.
    params_move_until: Option<Millis>,
}

/// The part of a plugin's description that matters here.
#[derive(Deserialize)]
struct Description {
    backend: String,
}

// === impl Placement ===

impl Placement {
    pub(crate) fn backends(&self) -> Arc<PluginBackends> {
        Arc::clone(&self.0.lock().backends)
    }

    /// Notes that this member is storing imported parameters. It repeats this until it is done.
    pub(crate) fn expect_params(&self, now: Millis) {
        self.0.lock().params_move_until = Some(now.saturating_add(CEREMONY_WAIT_MS));
    }

    /// Notes the ledger's parameters.
    pub(crate) fn see_params(&self, state: &State, now: Millis) {
        let params: Vec<_> = state.ceremonies().map(|(_, params)| params).collect();
        let mut parts = self.0.lock();
        if parts.params != params {
            parts.params = params;
            parts.params_move_until = parts.params_move_until.max(Some(now));
        }
    }

    /// Says whether a lease from that time may have missed new parameters.
    pub(crate) fn params_moved_since(&self, time: Millis) -> bool {
        self.0.lock().params_move_until >= Some(time)
    }

    /// Returns the descriptions to read for the leases of a plan, by plugin.
    fn unread(&self, state: &State, plan: &[Command], now: Millis) -> BTreeMap<Digest, Digest> {
        let mut parts = self.0.lock();
        let is_recent = |at: &Millis| now.saturating_sub(*at) < DESCRIPTION_RETRY_MS;
        parts.unreadable.retain(|_, at| is_recent(at));
        if parts.backends.len() as u64 > PLUGINS_MAX {
            Arc::make_mut(&mut parts.backends).retain(|plugin, _| state.plugin(plugin).is_some());
        }
        let unread = plan.iter().filter_map(|command| {
            let Command::LeaseTask(lease) = command else {
                return None;
            };
            let plugin = state.plugin_of(&state.task(&lease.task)?.kind)?;
            if parts.backends.contains_key(&plugin) || parts.unreadable.contains_key(&plugin) {
                return None;
            }
            Some((plugin, state.plugin(&plugin)?.facts.as_ref()?.description))
        });
        unread.collect()
    }
}

// === impl Inner ===

impl Inner {
    /// Reads the unknown backends of the plugins in a plan. Returns true if there were any: the plan
    /// must then be made again.
    pub(crate) async fn read_backends(&self, plan: &[Command], now: Millis) -> bool {
        let unread = self
            .consensus
            .read(|state| self.placement.unread(state, plan, now));
        if unread.is_empty() {
            return false;
        }
        let reads = unread.values().map(|digest| self.read_backend(digest));
        let backends = join_all(reads).await;
        let mut parts = self.placement.0.lock();
        for (plugin, backend) in unread.into_keys().zip(backends) {
            if let Some(backend) = backend {
                Arc::make_mut(&mut parts.backends).insert(plugin, backend);
            } else {
                // A worker that lacks the backend returns the task, so only time is lost.
                tracing::warn!(%plugin, "a plugin's description cannot be read; its tasks may go \
                    to workers without its backend");
                parts.unreadable.insert(plugin, now);
            }
        }
        true
    }

    async fn read_backend(&self, description: &Digest) -> Option<String> {
        let read = self.depot.get(description, DESCRIPTION_BYTES_MAX);
        let bytes = timeout(DESCRIPTION_TIMEOUT, read).await.ok()?.ok()?;
        let Description { backend } = serde_json::from_slice(&bytes).ok()?;
        (backend.len() <= BACKEND_BYTES_MAX).then_some(backend)
    }
}
