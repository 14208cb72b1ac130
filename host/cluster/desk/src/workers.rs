//! Lists the joined, lost and quarantined workers, and lifts quarantines.

use std::collections::BTreeMap;

use aureole_api::{Problem, codes, rest};
use aureole_ledger::commands;
use aureole_ledger::{TrustRecord, WorkerId};
use aureole_verbs::{Caller, ListWorkers, Perform, TrustWorker};

use super::{Desk, Handle};

// === impl Desk ===

impl Handle<ListWorkers> for Desk {
    async fn handle(&self, _: &Caller, _: ListWorkers) -> Result<rest::WorkerList, Problem> {
        let held: Vec<(WorkerId, TrustRecord)> = self.coordinator.read(|state| {
            let held = state.distrusted();
            held.map(|(worker, distrust)| (worker.clone(), *distrust))
                .collect()
        });
        let away = held.into_iter().map(|(worker, distrust)| {
            let info = info(&worker, distrust);
            (worker, info)
        });
        let mut workers: BTreeMap<WorkerId, rest::WorkerInfo> = away.collect();
        for (worker, lost_at) in self.coordinator.lost_workers() {
            let trusted = info(&worker, TrustRecord::default());
            let listed = workers.entry(worker).or_insert(trusted);
            listed.lost_at = Some(rest::Timestamp::from_millis(lost_at));
        }
        let joined = self.coordinator.workers();
        let leases: Vec<u64> = self.coordinator.read(|state| {
            let leases = joined.iter().map(|worker| state.leases_of(&worker.id));
            leases.map(|held| held.count() as u64).collect()
        });
        let ceremony = self.coordinator.read(|state| state.ceremony());
        for (worker, leases) in joined.into_iter().zip(leases) {
            let ceremony = ceremony.filter(|_| worker.backends.contains("halo2-kzg"));
            let joined = rest::WorkerInfo {
                joined: true,
                slots: Some(worker.slots),
                cores: Some(worker.cores),
                draining: worker.draining,
                // Further leases only wait for their verification.
                leases: leases.min(worker.slots.into()),
                warm: worker.warm.len() as u64,
                backends: worker.backends.into_iter().collect(),
                k_max: Some(worker.k_max).filter(|k| *k > 0),
                ceremony_k: ceremony.map(|params| params.k),
                memory_bytes: Some(worker.memory_bytes).filter(|bytes| *bytes > 0),
                version: Some(worker.version).filter(|version| !version.is_empty()),
                set_aside: worker.set_aside,
                gpus: Vec::from_iter(worker.gpus.into_iter().map(|gpu| rest::Gpu {
                    name: gpu.name,
                    memory_bytes: gpu.memory_bytes,
                })),
                ..info(&worker.id, worker.distrust)
            };
            workers.insert(worker.id, joined);
        }
        Ok(rest::WorkerList {
            workers: workers.into_values().collect(),
        })
    }
}

impl Handle<TrustWorker> for Desk {
    async fn handle(
        &self,
        caller: &Caller,
        TrustWorker { worker }: TrustWorker,
    ) -> Result<rest::WorkerList, Problem> {
        let listed = self.perform(caller, ListWorkers).await?;
        if !listed
            .workers
            .iter()
            .any(|known| known.name == worker.as_str())
        {
            let detail =
                format!("worker {worker} is not connected and has no invalid proofs on record");
            return Err(Problem::new(codes::worker::UNKNOWN, detail));
        }
        let command = commands::TrustWorker {
            worker: worker.clone(),
            actor: caller.actor(),
            now: self.coordinator.now(),
        };
        let _ = self.propose(command).await?;
        self.coordinator.forget_failures(&worker);
        tracing::info!(target: "audit", actor = %caller.credential, %worker, "worker trusted again");
        self.perform(caller, ListWorkers).await
    }
}

fn info(worker: &WorkerId, distrust: TrustRecord) -> rest::WorkerInfo {
    rest::WorkerInfo {
        name: worker.to_string(),
        joined: false,
        slots: None,
        cores: None,
        draining: false,
        leases: 0,
        warm: 0,
        invalid_proofs: distrust.invalid_proofs,
        quarantined_at: distrust.quarantined_at.map(rest::Timestamp::from_millis),
        backends: Vec::new(),
        k_max: None,
        ceremony_k: None,
        memory_bytes: None,
        version: None,
        set_aside: None,
        gpus: Vec::new(),
        lost_at: None,
    }
}
