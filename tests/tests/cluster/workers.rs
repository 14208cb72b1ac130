//! Workers that vanish: one in the middle of a proof, five with the same task, all at once, and
//! one that pauses until its lease or its task's time runs out.

use std::cell::RefCell;
use std::time::{Duration, Instant, SystemTime};

use anyhow::Context as _;
use aureole_client::codes;
use aureole_client::rest::{Stage, Task, TaskState, Timestamp};
use aureole_tests::cluster::{Cluster, Layout};
use aureole_tests::{PATIENCE, eventually, fixture};
use serde_json::{Value, json};

use crate::story::{calm, clients, ends_well, rounds};

/// Seconds on one thread.
const SLOW_K: u32 = 13;

/// A second or more.
const SHORTER_K: u32 = 12;

/// How often its usual time a task has: after twice of it an attempt is a straggler, and a second one
/// begins while three times of it are left.
const TIMES_GIVEN: u32 = 5;

/// A shorter lease than the default, so that stories are short.
const LEASE: Duration = Duration::from_secs(3);

fn layout() -> Layout {
    Layout {
        lease_ms: 3_000,
        slow_prover: true,
        ..Layout::default()
    }
}

/// What a requeue may take beyond the lease, as promised.
const SLACK: Duration = Duration::from_secs(1);

/// What a round that is told beside others may take beyond the lease: a busy machine of two cores
/// holds up the planner's tick and this test's own look for seconds. A requeue that waits for
/// anything but the lease, such as the longest attempt or a new leader, takes far longer.
const BUSY_SLACK: Duration = Duration::from_secs(5);

/// Rounds from which on the promise is held to its number: that many are run to time it, on a machine
/// that does nothing else.
const TIMED: usize = 30;

/// Workers that a task may lose before it gets no more.
const LOSSES: usize = aureole_ledger::limits::LOSSES_DEFAULT as usize;

/// What a worker's log says of the end of an attempt whose result does not count.
const ENDS_WITHOUT_RESULT: [&str; 4] = [
    "attempt stopped",
    "attempt failed",
    "the coordinators refused the result",
    "the result could not be delivered to the coordinators",
];

/// Uploads what proves as long as it is told to, and returns the circuit's id.
async fn workload(cluster: &Cluster, k: u32) -> anyhow::Result<String> {
    cluster.upload(fixture("workload")?).await?;
    let request = serde_json::from_value(json!({"plugin": "workload", "params": {"k": k}}))?;
    let client = cluster.client("c1")?;
    let (circuit, _) = client
        .put_circuit(&request, Duration::from_secs(60))
        .await?;
    Ok(circuit.id)
}

/// Submits a proof that takes seconds and waits until a worker is making it.
pub(crate) async fn slow_proof(cluster: &Cluster) -> anyhow::Result<Task> {
    let circuit = workload(cluster, SLOW_K).await?;
    under_way(cluster, json!({"circuit": circuit, "input": {"start": 3}})).await
}

/// Submits a task and waits until it is being proved.
async fn under_way(cluster: &Cluster, request: Value) -> anyhow::Result<Task> {
    let client = cluster.client("c1")?;
    let submitted = client.submit(&serde_json::from_value(request)?).await?;
    being_proved(cluster, &submitted.id).await
}

/// Waits until a task is being proved.
pub(crate) async fn being_proved(cluster: &Cluster, id: &str) -> anyhow::Result<Task> {
    let client = cluster.client("c1")?;
    eventually("the slow proof's beginning", || async {
        let task = client.task(id, Duration::ZERO).await?;
        anyhow::ensure!(
            !task.state.is_final(),
            "it ended before it was seen: {task:?}"
        );
        Ok((task.stage == Some(Stage::Prove)).then_some(task))
    })
    .await
}

/// Who makes it.
pub(crate) fn holder(task: &Task) -> anyhow::Result<String> {
    let attempt = task.attempts.last().context("nobody has it")?;
    Ok(attempt.worker.clone())
}

/// Waits until a task is leased once more.
pub(crate) async fn leased_again(cluster: &Cluster, task: &Task) -> anyhow::Result<Task> {
    let client = cluster.client("c1")?;
    eventually("the task to be leased again", || async {
        let now = client.task(&task.id, Duration::ZERO).await?;
        Ok((now.attempts.len() > task.attempts.len()).then_some(now))
    })
    .await
}

pub(crate) async fn done(cluster: &Cluster, task: &Task) -> anyhow::Result<Task> {
    let task = cluster
        .client("c1")?
        .wait_task(&task.id, PATIENCE, |_| {})
        .await?;
    assert_eq!(task.state, TaskState::Done, "{task:?}");
    let accepted = task
        .attempts
        .iter()
        .filter(|attempt| attempt.problem.is_none());
    assert_eq!(accepted.count(), 1, "{:?}", task.attempts);
    Ok(task)
}

#[tokio::test]
async fn a_worker_killed_in_the_middle_of_a_proof_is_replaced_within_its_lease()
-> anyhow::Result<()> {
    let layout = Layout {
        alone: true,
        ..layout()
    };
    let waits = RefCell::new(Vec::new());
    rounds(layout, async |cluster, random| {
        let task = slow_proof(cluster).await?;
        let worker = holder(&task)?;
        tokio::time::sleep(Duration::from_millis(random.below(500))).await;
        let killed = Instant::now();
        cluster.server_mut(&worker)?.kill()?;
        let again = leased_again(cluster, &task).await?;
        let waited = killed.elapsed();
        assert_ne!(holder(&again)?, worker, "a dead worker has the task");
        eprintln!("{worker} was killed; the task was leased again after {waited:?}");
        waits.borrow_mut().push(waited);
        done(cluster, &task).await?;
        let recorded = clients(cluster, calm(10), random).finish()?;
        ends_well(cluster, &recorded).await
    })
    .await?;
    let mut waits = waits.into_inner();
    waits.sort_unstable();
    let longest = waits.last().context("nobody was killed")?;
    eprintln!("of {} kills the longest wait was {longest:?}", waits.len());
    let slack = if waits.len() < TIMED {
        BUSY_SLACK
    } else {
        SLACK
    };
    assert!(*longest <= LEASE + slack, "leased again after {longest:?}");
    Ok(())
}

/// Waits until an attempt has ended without a result.
async fn lost(cluster: &Cluster, task: &Task, attempt: u32) -> anyhow::Result<()> {
    let client = cluster.client("c1")?;
    eventually("a silent attempt to be lost", || async {
        let now = client.task(&task.id, Duration::ZERO).await?;
        let mut attempts = now.attempts.iter();
        let lost = attempts.any(|one| one.attempt == attempt && one.problem.is_some());
        Ok(lost.then_some(()))
    })
    .await
}

/// Waits until a worker's log says how an attempt of it has ended, and looks that its result did not
/// count.
async fn ends_without_result(
    cluster: &Cluster,
    worker: &str,
    task: &Task,
    attempt: u32,
) -> anyhow::Result<()> {
    let named = format!("task={} attempt={attempt} ", task.id);
    let said = eventually("a worker to give a stale attempt up", || async {
        let log = cluster.server(worker)?.log()?;
        let mut lines = log
            .lines()
            .filter(|line| format!("{line} ").contains(&named));
        anyhow::ensure!(
            !lines.clone().any(|line| line.contains("attempt done")),
            "a stale result was taken"
        );
        let ends = |line: &&str| ENDS_WITHOUT_RESULT.iter().any(|end| line.contains(end));
        Ok(lines.find(ends).map(str::to_owned))
    })
    .await?;
    eprintln!("{worker}: {said}");
    Ok(())
}

/// Has both workers prove once, at the same time, and returns what the slower took.
async fn usual_time(cluster: &Cluster, circuit: &str) -> anyhow::Result<Duration> {
    let client = cluster.client("c1")?;
    let mut tasks = Vec::new();
    for start in 1..=2 {
        let request = json!({"circuit": circuit, "input": {"start": start}});
        tasks.push(client.submit(&serde_json::from_value(request)?).await?);
    }
    let mut longest = Duration::ZERO;
    for task in &tasks {
        let took = done(cluster, task).await?.timings_ms;
        let took = took.context("a done task without times")?;
        let parts = [took.keygen, took.witness, took.check, took.prove];
        let took = Duration::from_secs_f64(parts.iter().flatten().sum::<f64>() / 1000.0);
        longest = longest.max(took);
    }
    Ok(longest)
}

mod suite_cluster {
    use super::*;

    #[tokio::test]
    async fn a_task_that_lost_too_many_workers_is_parked_and_the_others_go_on() -> anyhow::Result<()>
    {
        rounds(layout(), async |cluster, random| {
            let client = cluster.client("c1")?;
            let mut task = slow_proof(cluster).await?;
            for loss in 1..=LOSSES {
                let worker = holder(&task)?;
                cluster.server_mut(&worker)?.kill()?;
                cluster.start_server(&worker)?;
                task = eventually("the next attempt, or the end", || async {
                    let now = client.task(&task.id, Duration::ZERO).await?;
                    let goes_on = now.state.is_final() || now.attempts.len() > loss;
                    Ok(goes_on.then_some(now))
                })
                .await?;
            }
            assert_eq!(task.state, TaskState::Failed, "{task:?}");
            let why = task.error.context("nobody says why it failed")?;
            assert!(why.is(codes::task::ATTEMPTS_EXHAUSTED), "{why:?}");
            let seen = task.attempts.iter().filter(|one| one.problem.is_some());
            assert_eq!(seen.count(), LOSSES, "{:?}", task.attempts);
            let recorded = clients(cluster, calm(10), random).finish()?;
            ends_well(cluster, &recorded).await
        })
        .await
    }

    #[tokio::test]
    async fn all_workers_may_be_down_while_tasks_are_accepted_and_later_finished()
    -> anyhow::Result<()> {
        rounds(layout(), async |cluster, random| {
            let traffic = clients(cluster, calm(u64::MAX), random);
            traffic.goes_on(5).await?;
            for worker in cluster.workers() {
                cluster.server_mut(&worker)?.kill()?;
            }
            traffic.goes_on(15).await?;
            let recorded = traffic.stop()?;
            ends_well(cluster, &recorded).await
        })
        .await
    }

    #[tokio::test]
    async fn a_worker_that_stood_still_past_its_lease_is_refused_and_changes_nothing()
    -> anyhow::Result<()> {
        let (stale, finished) = (codes::task::STALE_ATTEMPT.code, codes::task::FINISHED.code);
        rounds(layout(), async |cluster, random| {
            let task = slow_proof(cluster).await?;
            let worker = holder(&task)?;
            let attempt = task.attempts.last().context("nobody has it")?.attempt;
            cluster.server(&worker)?.pause()?;
            let children = cluster.server(&worker)?.children()?;
            assert!(cluster.server(&worker)?.is_paused()?);
            leased_again(cluster, &task).await?;
            lost(cluster, &task, attempt).await?;
            // A worker that wakes up mostly hears that its lease is lost before it has its result to
            // offer. Offered all the same, while another proves and after that, it is refused.
            let refused = cluster.offer(&worker, &task.id, attempt).await?;
            let refused = refused.context("a stale result was taken")?;
            assert!([stale, finished].contains(&refused.as_str()), "{refused}");
            let before = done(cluster, &task).await?;
            let refused = cluster.offer(&worker, &task.id, attempt).await?;
            assert_eq!(refused.as_deref(), Some(finished));
            cluster.server(&worker)?.resume()?;
            assert!(!children.is_empty(), "nothing proved");
            ends_without_result(cluster, &worker, &task, attempt).await?;
            let recorded = clients(cluster, calm(10), random).finish()?;
            let after = done(cluster, &task).await?;
            assert_eq!(before.proof, after.proof, "a stale completion was accepted");
            ends_well(cluster, &recorded).await
        })
        .await
    }

    #[tokio::test]
    async fn a_straggler_near_its_deadline_gets_a_second_attempt_and_one_result_counts()
    -> anyhow::Result<()> {
        let layout = Layout {
            // The straggler keeps its lease: only the deadline calls for another attempt.
            lease_ms: 600_000,
            // What another cluster takes from the second attempt could be the time that it has.
            alone: true,
            slow_prover: true,
            ..Layout::default()
        };
        rounds(layout, async |cluster, random| {
            let circuit = workload(cluster, SHORTER_K).await?;
            let usual = usual_time(cluster, &circuit).await?;
            for wakes_in_time in [false, true] {
                let deadline = SystemTime::UNIX_EPOCH.elapsed()? + usual * TIMES_GIVEN;
                let deadline = Timestamp::from_millis(u64::try_from(deadline.as_millis())?);
                let request =
                    json!({"circuit": circuit, "input": {"start": 3}, "deadline": deadline});
                let task = under_way(cluster, request).await?;
                let straggler = holder(&task)?;
                // Its prover goes on: it has the result as soon as it wakes up.
                cluster.server(&straggler)?.pause()?;
                let doubled = leased_again(cluster, &task).await?;
                let mut attempts = doubled.attempts.iter();
                assert!(attempts.all(|one| one.ended_at.is_none()), "{doubled:?}");
                assert_ne!(holder(&doubled)?, straggler, "it is its own second");
                if wakes_in_time {
                    cluster.server(&straggler)?.resume()?;
                }
                let first = done(cluster, &task).await?;
                let lost = first.attempts.iter().find(|one| one.problem.is_some());
                let lost = lost.context("nobody lost")?;
                eprintln!(
                    "usually {usual:?}; {straggler} stood still, {} lost",
                    lost.worker
                );
                assert!(wakes_in_time || lost.worker == straggler, "{lost:?}");
                cluster.server(&straggler)?.resume()?;
                ends_without_result(cluster, &lost.worker, &task, lost.attempt).await?;
                let refused = cluster.offer(&lost.worker, &task.id, lost.attempt).await?;
                assert_eq!(refused.as_deref(), Some(codes::task::FINISHED.code));
                assert_eq!(done(cluster, &task).await?.proof, first.proof);
            }
            let recorded = clients(cluster, calm(10), random).finish()?;
            ends_well(cluster, &recorded).await
        })
        .await
    }
}
