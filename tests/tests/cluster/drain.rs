//! Draining workers exit cleanly and in time, and return their leases.

use std::time::{Duration, Instant};

use anyhow::Context as _;
use aureole_client::rest::TaskState;
use aureole_client::{TaskQuery, codes};
use aureole_tests::cluster::{Cluster, Layout};
use aureole_tests::eventually;

use crate::story::{calm, clients, ends_well, rounds};
use crate::workers::{being_proved, done, holder, leased_again, slow_proof};

/// What a process may take to end well.
const END: Duration = Duration::from_secs(30);

/// Drains in one round. Ten rounds are two hundred.
const DRAINS: usize = 20;

/// Longer than anything here is waited for: a lease that is not handed back is missed.
const LEASE_MS: u64 = 600_000;

/// Enough to tell the leader of the stop, and much less than a slow proof takes.
const SHORT_DRAIN_MS: u64 = 1_000;

/// Waits until nothing is leased to a worker that has ended. To be asked before it is started again: one
/// that comes back without its attempts loses their leases at once, whether it had handed them back or not.
async fn holds_nothing(cluster: &Cluster, worker: &str) -> anyhow::Result<()> {
    let client = cluster.client("c1")?;
    let running = TaskQuery {
        state: Some(TaskState::Running),
        ..TaskQuery::default()
    };
    eventually("a worker that has ended to hold nothing", || async {
        let tasks = client.tasks(&running).await?.tasks;
        let mut attempts = tasks.iter().flat_map(|task| &task.attempts);
        let held = attempts.any(|one| one.worker == worker && one.ended_at.is_none());
        Ok((!held).then_some(()))
    })
    .await
}

#[tokio::test]
async fn twenty_drains_end_well_and_no_lease_runs_out() -> anyhow::Result<()> {
    let layout = Layout {
        lease_ms: LEASE_MS,
        ..Layout::default()
    };
    rounds(layout, async |cluster, random| {
        let traffic = clients(cluster, calm(u64::MAX), random);
        let workers = cluster.workers();
        let mut longest = Duration::ZERO;
        for drain in 0..DRAINS {
            let name = workers[drain % workers.len()].clone();
            tokio::time::sleep(Duration::from_millis(random.below(200))).await;
            longest = longest.max(cluster.server_mut(&name)?.stop(END)?);
            holds_nothing(cluster, &name).await?;
            cluster.start_server(&name)?;
        }
        eprintln!("{DRAINS} drains ended well, the longest in {longest:?}");
        let recorded = traffic.stop()?;
        ends_well(cluster, &recorded).await
    })
    .await
}

#[tokio::test]
async fn a_proof_that_outlasts_a_drain_is_handed_back_and_made_by_another() -> anyhow::Result<()> {
    let layout = Layout {
        lease_ms: LEASE_MS,
        drain_ms: SHORT_DRAIN_MS,
        slow_prover: true,
        ..Layout::default()
    };
    rounds(layout, async |cluster, random| {
        let mut task = slow_proof(cluster).await?;
        for _ in cluster.workers() {
            let worker = holder(&task)?;
            let attempt = task.attempts.last().context("nobody has it")?.attempt;
            let took = cluster.server_mut(&worker)?.stop(END)?;
            let again = leased_again(cluster, &task).await?;
            let mut attempts = again.attempts.iter();
            let ended = attempts.find(|one| one.attempt == attempt);
            let why = ended.and_then(|one| one.problem.as_ref());
            let handed_back = why.is_some_and(|why| why.is(codes::task::HANDED_BACK));
            assert!(handed_back, "{again:?}");
            assert_ne!(holder(&again)?, worker, "one that has ended has the task");
            eprintln!("{worker} ended in {took:?} and handed its proof back");
            cluster.start_server(&worker)?;
            task = being_proved(cluster, &task.id).await?;
        }
        done(cluster, &task).await?;
        let recorded = clients(cluster, calm(10), random).finish()?;
        ends_well(cluster, &recorded).await
    })
    .await
}

#[tokio::test]
async fn a_coordinator_that_ended_leaves_its_ports_and_its_leadership() -> anyhow::Result<()> {
    rounds(Layout::default(), async |cluster, random| {
        let traffic = clients(cluster, calm(u64::MAX), random);
        traffic.goes_on(5).await?;
        let leader = cluster.leader().await?;
        let stopped = Instant::now();
        cluster.server_mut(&leader)?.stop(END)?;
        eventually("another leader", || async {
            Ok((cluster.leader().await? != leader).then_some(()))
        })
        .await?;
        traffic.goes_on(1).await?;
        eprintln!(
            "{leader} ended; tasks were accepted {:?} after it was asked to",
            stopped.elapsed()
        );
        cluster.start_server(&leader)?;
        cluster.ready().await?;
        let recorded = traffic.stop()?;
        ends_well(cluster, &recorded).await
    })
    .await
}
