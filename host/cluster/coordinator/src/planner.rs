//! The scheduler: on the leader, it plans, proposes the changes, sends tasks to workers, and sleeps
//! until something changes.
//!
//! It does not poll. An applied command, a new worker and a returned lease each wake it. Otherwise
//! it sleeps until the next deadline, at most `Config::tick`, in case the clock jumped.
//!
//! The data for a lease may have to be fetched from other members. This happens concurrently, while
//! planning continues: see `Deliveries`.
//!
//! # When leadership changes
//! A new leader knows no workers, so it grants no leases before they join. The workers of the
//! previous leader's leases have had no time to reconnect. So before the first plan, ordinary
//! commands renew each lease for a whole period from the election. A live worker therefore never
//! loses its lease, and one that died with the leader is noticed up to one lease later.
//!
//! If a worker joins without an inherited lease, it may never have received it. Such a lease ends
//! as `Expiry::NodeRestarted` and does not count against the task.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;

use aureole_consensus::Founding;
use aureole_ledger::commands::{ExpireLease, LeaseTask, RenewLeases};
use aureole_ledger::limits::RENEWALS_MAX;
use aureole_ledger::{
    AttemptRef, Command, Millis, Outcome, PlanOptions, SERVING_LEVEL, State, WorkerId,
    plan_with_parked,
};
use futures::future::join_all;
use futures::stream::{FuturesUnordered, StreamExt as _};
use tokio::task::{JoinHandle, JoinSet};
use tokio_util::sync::CancellationToken;

use crate::inner::Inner;
use crate::limits::{LEVEL_LOOK_EVERY, TICK_MIN};
use crate::stalls::Round;

/// Leases that are being sent to their workers. The number of leases in the ledger bounds them.
/// They are aborted when leadership ends, and the next leader finds that no worker has them.
#[derive(Debug, Default)]
struct Deliveries(JoinSet<()>);

// === impl Deliveries ===

impl Deliveries {
    fn begin(&mut self, inner: &Arc<Inner>, (attempt, worker): (AttemptRef, WorkerId)) {
        // Clean up finished deliveries.
        while let Some(ended) = self.0.try_join_next() {
            if let Err(error) = ended {
                tracing::error!(%error, "sending a task to its worker failed");
            }
        }
        let inner = Arc::clone(inner);
        self.0
            .spawn(async move { inner.deliver(attempt, worker).await });
    }
}

/// Starts the planner. An `async fn` is compiled where it is awaited, so spawning it here compiles
/// it once, not in every program.
pub(crate) fn start(inner: Arc<Inner>, stop: CancellationToken) -> JoinHandle<()> {
    // A group of one has applied its whole log by now, and there were no new proposals.
    let has_plugins = inner
        .consensus
        .read(|state| state.plugins().next().is_some());
    let is_first = inner.config.consensus.founding == Founding::Alone && !has_plugins;
    tokio::spawn(run(inner, stop, is_first))
}

/// Runs until it is stopped. In the first term of a new group no worker had any work, so the
/// planner waits for none to return.
async fn run(inner: Arc<Inner>, stop: CancellationToken, mut is_first: bool) {
    let mut deliveries = Deliveries::default();
    let mut leader = inner.consensus.leader().clone();
    let mut leader_term = None;
    let mut since = 0;
    while !stop.is_cancelled() {
        let now = inner.leader_term();
        if leader_term != now {
            if leader_term.take().is_some() {
                deliveries.0.shutdown().await;
                inner.hub.stop_leading(&inner.redirect().into_status());
            }
            if now.is_some() {
                if inner.take_over().await {
                    leader_term = now;
                    since = match std::mem::take(&mut is_first) {
                        true => 0,
                        false => inner.consensus.now(),
                    };
                } else {
                    // The hub may already be open, and would admit workers right after the next
                    // election.
                    inner.hub.stop_leading(&inner.redirect().into_status());
                }
            }
            continue;
        }
        if leader_term.is_some() && inner.plan_once(&mut deliveries, since).await {
            continue;
        }
        // Only the leader handles deadlines.
        let pause = match leader_term {
            Some(_) => inner.pause(),
            None => inner.config.tick,
        };
        let changed = async {
            // Without a sender the member has stopped, and nothing changes any more.
            if leader.next().await.is_err() {
                std::future::pending::<()>().await;
            }
        };
        tokio::select! {
            () = stop.cancelled() => break,
            () = inner.consensus.changes().notified() => {}
            () = changed => {}
            () = tokio::time::sleep(pause) => {}
        }
    }
    deliveries.0.shutdown().await;
}

// === impl Inner ===

impl Inner {
    /// The term in which this member leads; `None` while it does not.
    fn leader_term(&self) -> Option<u64> {
        let leads = self.is_leader();
        leads.then(|| self.consensus.term())
    }

    /// Returns whether an attempt could succeed. If not, leases would only use up their tasks' attempts.
    fn may_lease(&self) -> bool {
        !self.consensus.health().disk_hangs() && self.parts.verifier_down().is_none()
    }

    /// Takes over the previous leader's leases. Returns false if that is not possible now.
    async fn take_over(self: &Arc<Self>) -> bool {
        // So no code for workers needs to know a lower level, and a new cluster does all its work at its first one.
        if self.consensus.permits(SERVING_LEVEL).is_err() {
            tokio::time::sleep(LEVEL_LOOK_EVERY).await;
            return false;
        }
        // Earlier commits must be applied before the leases are read.
        if let Err(error) = self.consensus.linearizable().await {
            tracing::warn!(%error, "a majority has not confirmed this leader yet; trying again");
            tokio::time::sleep(TICK_MIN).await;
            return false;
        }
        let leases = self.consensus.read(leases);
        let inherited: BTreeSet<AttemptRef> = leases.values().flatten().copied().collect();
        tracing::info!(leases = inherited.len(), "this member is now the leader");
        self.stalls.clear();
        self.hub.start_leading(inherited);
        let now = self.consensus.now();
        let expires_at = now.saturating_add(self.config.lease_ms());
        let renewals = leases.iter().flat_map(|(worker, leases)| {
            let parts = leases.chunks(RENEWALS_MAX);
            parts.map(|leases| {
                Command::from(RenewLeases {
                    worker: worker.clone(),
                    leases: leases.to_vec(),
                    expires_at,
                    now,
                })
            })
        });
        for renewed in join_all(renewals.map(|command| self.propose(command))).await {
            if let Err(error) = renewed {
                tracing::warn!(%error, "the leases from the previous leader could not be renewed");
                return self.is_leader();
            }
        }
        true
    }

    /// Makes and carries out one plan. Returns false if there was nothing to do, or nothing
    /// succeeded.
    async fn plan_once(self: &Arc<Self>, deliveries: &mut Deliveries, leads_since: Millis) -> bool {
        let now = self.consensus.now();
        let options = PlanOptions {
            lease_ms: self.config.lease_ms(),
            leads_since,
        };
        let workers = match self.may_lease() {
            true => self.hub.views(now),
            false => Vec::new(),
        };
        let backends = self.placement.backends();
        let parked = self.hub.parked();
        let commands = self.consensus.read(|state| {
            self.placement.see_params(state, now);
            // First, because a long queue would take every free slot.
            let rescue = self.stalls.plan(&Round {
                config: &self.config,
                state,
                now,
                workers: &workers,
                backends: &backends,
                parked: &parked,
            });
            match rescue {
                Some(command) => vec![command],
                None => plan_with_parked(state, now, &options, &workers, &backends, &parked),
            }
        });
        if self.read_backends(&commands, now).await {
            return true;
        }
        if commands.is_empty() {
            self.consensus.read(|state| {
                let running = |id: &_| state.task(id).is_some_and(|task| task.lease().is_some());
                self.hub.retain_stages(running);
            });
            return false;
        }
        let steps = commands.into_iter().map(|command| async move {
            let lease = granted(&command);
            if let Some((attempt, _)) = &lease {
                self.hub.expect(*attempt);
            }
            (self.carry_out(command).await, lease)
        });
        let mut steps: FuturesUnordered<_> = steps.collect();
        let mut changed = false;
        while let Some((done, lease)) = steps.next().await {
            changed |= done;
            match lease {
                Some(lease) if done => deliveries.begin(self, lease),
                Some((attempt, _)) => self.hub.forget(&attempt),
                None => {}
            }
        }
        changed
    }

    /// Proposes a command of the plan. True when it changed something.
    async fn carry_out(&self, command: Command) -> bool {
        let command = match command {
            Command::ExpireLease(expired) => Command::from(ExpireLease {
                losses_max: Some(self.config.losses_max),
                ..expired
            }),
            other => other,
        };
        match self.propose(command).await {
            Ok(Outcome::Refused(refusal)) => {
                tracing::debug!(code = refusal.code().code, %refusal, "a planned command came too late");
                false
            }
            Ok(_) => true,
            Err(error) => {
                tracing::warn!(%error, "a change by the scheduler could not be stored");
                false
            }
        }
    }

    /// Returns how long to sleep when nothing happens.
    fn pause(&self) -> Duration {
        let now = self.consensus.now();
        let deadline = self.consensus.read(|state| state.next_deadline(now));
        let until = deadline.map(|at| Duration::from_millis(at.saturating_sub(now)));
        let tick = self.config.tick.max(TICK_MIN);
        until.map_or(tick, |until| until.clamp(TICK_MIN, tick))
    }
}

/// Returns every lease, by worker.
fn leases(state: &State) -> BTreeMap<WorkerId, Vec<AttemptRef>> {
    let mut leases = BTreeMap::<_, Vec<_>>::new();
    for task in state.tasks() {
        for lease in task.leases() {
            let attempt = AttemptRef {
                task: task.id,
                attempt: lease.attempt,
            };
            leases
                .entry(lease.worker.clone())
                .or_default()
                .push(attempt);
        }
    }
    leases
}

fn granted(command: &Command) -> Option<(AttemptRef, WorkerId)> {
    match command {
        Command::LeaseTask(LeaseTask {
            task,
            attempt,
            worker,
            ..
        }) => Some((
            AttemptRef {
                task: *task,
                attempt: *attempt,
            },
            worker.clone(),
        )),
        _ => None,
    }
}
