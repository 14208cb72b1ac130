//! A cheap, read-only snapshot of the cluster for administrators.

use std::cmp::Reverse;
use std::collections::BTreeMap;

use aureole_api::{Problem, rest};
use aureole_coordinator::ClusterStatus;
use aureole_ledger::{State, TenantId};
use aureole_verbs::{Caller, GetOverview, ListWorkers, Perform};

use super::{Desk, Handle};

// === impl Desk ===

impl Handle<GetOverview> for Desk {
    async fn handle(&self, caller: &Caller, _: GetOverview) -> Result<rest::Overview, Problem> {
        let workers = self.perform(caller, ListWorkers).await?.workers;
        let at = rest::Timestamp::from_millis(self.coordinator.now());
        let cluster = cluster(self.coordinator.standing());
        Ok(self.coordinator.read(|state| rest::Overview {
            at,
            cluster,
            tasks: rest::TaskCounts {
                queued: state.queued_count(),
                waiting: state.waiting_count(),
                running: state.running_count(),
            },
            tenants: busiest(state),
            tenant_count: state.tenant_count(),
            workers,
        }))
    }
}

fn cluster(standing: ClusterStatus) -> rest::ClusterStanding {
    let members = standing.members.into_iter();
    rest::ClusterStanding {
        name: standing.cluster,
        term: standing.term,
        leader: standing.leader,
        applied: standing.applied,
        members: members
            .map(|member| rest::ClusterMember {
                id: member.id,
                leader: member.leader,
                voter: member.voter,
                // The disk of a silent member may be lost, so its last answer says nothing about it now.
                lag: member.lag.filter(|_| member.answers == Some(true)),
            })
            .collect(),
    }
}

/// Returns the tenants with the most unfinished tasks. Idle ones fill the list, by name.
fn busiest(state: &State) -> Vec<rest::TenantLoad> {
    let shown = rest::OVERVIEW_TENANTS_MAX as usize;
    let default = TenantId::default();
    let first = state.tenants().take(shown).map(|(id, _)| id);
    let mut live: BTreeMap<&TenantId, u64> = state.busy_tenants().collect();
    for id in first.chain([&default]) {
        live.entry(id).or_insert(0);
    }
    let mut ranked = Vec::from_iter(live);
    // The sort is stable, so equal tenants stay in the order of their names.
    ranked.sort_by_key(|(_, live)| Reverse(*live));
    let existing = ranked.into_iter().filter(|(id, _)| state.has_tenant(id));
    let loads = existing.take(shown).map(|(id, live)| {
        let usage = state.usage(id);
        rest::TenantLoad {
            tenant: id.to_string(),
            live,
            running: state.running_of(id),
            proofs: usage.proofs,
            failed: usage.failed,
        }
    });
    loads.collect()
}
