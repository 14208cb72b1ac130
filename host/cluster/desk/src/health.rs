//! Health checks: one for each thing that the process depends on, with a reason if it fails.
//!
//! A process is ready if a leader has answered it recently. The other checks are reported but do
//! not affect readiness. Without a worker, tasks are accepted and wait. With a full disk or buffer,
//! submissions are refused with their own code, but reads still work. Replicas tend to fill up
//! together: if that made them unready, the load balancer would drop them all and reads would fail
//! too.

pub mod certificates;

use std::error::Error;
use std::time::Duration;

use aureole_api::Problem;
use aureole_api::rest::{Check, Health};
use aureole_coordinator::blobs::{StorageFault, Upkeep};
use aureole_coordinator::{Coordinator, LeaderVerdict, MemberStatus, SlowPart, WorkerStatus};
use aureole_store::{ArchiveError, Depot, Inodes, Space};
use aureole_verbs::{Gateway, GetChecks};
use tokio::sync::watch;

use crate::history::{History, UnusableArchive, recognise, wait_for_copy};
use crate::{Desk, Handle};

/// A leader commits commands.
const LEDGER: &str = "ledger";
/// Every coordinator answers the leader. With one down, the next failure may cost the majority.
const MEMBERS: &str = "members";
/// The disk, the vault and the object store take new data.
const DEPOT: &str = "depot";
/// Everything that the ledger or the archive refers to is stored.
const BLOBS: &str = "blobs";
/// The log of proofs is complete.
const RECEIPTS: &str = "receipts";
/// The coordinator can start a process that verifies proofs. Reported only when it fails.
const VERIFIER: &str = "verifier";
/// No disk, link, object store or name server is slow. Reported only when it fails.
const SPEED: &str = "speed";
/// The leader's work goes well. Reported only when it does not, and for a while after a hand-over.
const LEADER: &str = "leader";
/// At least one worker takes tasks.
pub const WORKERS: &str = "workers";
/// This worker has joined a leader.
const JOINED: &str = "joined";
/// The archive accepts finished tasks.
const ARCHIVE: &str = "archive";
/// The configured archive is the one that the ledger knows. Reported only when it fails.
const ARCHIVE_KNOWN: &str = "archive_known";
/// The ledger has room for finished tasks until they are archived.
const ARCHIVE_BUFFER: &str = "archive_buffer";
/// No plugin is stopped for want of a trusted signer. Reported only when it fails.
const SIGNERS: &str = "signers";
/// No restore holds the older credentials. Reported only when it fails.
const RESTORE: &str = "restore";
/// The shared cache answers.
const CACHE: &str = "cache";

/// How long the archive may take to answer: a health probe waits two seconds.
const ARCHIVE_TIMEOUT: Duration = Duration::from_millis(500);

/// How long the leader's last answer counts. Requests wait through one election, so that should not
/// take a gateway out of service. A second election after it should.
const AGE_MAX: Duration = Duration::from_secs(5);

/// The leader's last answer and its age.
#[derive(Clone, Debug)]
pub struct LeaderReport {
    /// The answer's age. `None` if no leader has answered yet.
    pub age: Option<Duration>,
    /// The leader's health checks in that answer.
    pub checks: Vec<Check>,
}

// === impl LeaderReport ===

impl LeaderReport {
    /// Whether a leader answered recently.
    pub fn is_recent(&self) -> bool {
        self.age.is_some_and(|age| age <= AGE_MAX)
    }
}

/// The health of a process that serves the API. A gateway without a coordinator reports the disk
/// checks of the leader. `local` is this process's desk and its id as a member.
pub async fn of(
    local: Option<(&Desk, u64)>,
    heard: &LeaderReport,
    cache: Option<Result<(), String>>,
) -> Health {
    let led = ledger(local.map(|(desk, _)| &desk.coordinator), heard);
    // The last answer of a leader that is gone says nothing about the cluster now.
    let mut of_leader = match led.ok {
        true => heard.checks.clone(),
        false => Vec::new(),
    };
    let mut checks = vec![led];
    if let Some((desk, _)) = local {
        of_leader.retain(|check| {
            ![DEPOT, BLOBS, RECEIPTS, VERIFIER, SPEED].contains(&check.name.as_str())
        });
        checks.extend(of_disk(&desk.disk, &desk.upkeep, &desk.coordinator).await);
        // Only the leader knows of its own trouble.
        if of_leader.iter().any(|check| check.name == LEADER) {
            checks.retain(|check| check.name != LEADER);
        }
        // If the leader's archive fails too, its check says so.
        if let Some(leaders) = of_leader.iter_mut().find(|it| it.name == ARCHIVE && it.ok)
            && let Some(own) = of_follower(&desk.history, &desk.coordinator).await
        {
            *leaders = own;
        }
    }
    checks.extend(of_leader);
    checks.extend(cache.map(|state| match state {
        Ok(()) => check(CACHE, true, "answers".to_owned()),
        Err(why) => check(
            CACHE,
            false,
            format!("{why}; the node continues without the cache"),
        ),
    }));
    let mut decisive = checks.iter().filter(|check| check.name == LEDGER);
    Health {
        ready: decisive.all(|check| check.ok),
        version: env!("CARGO_PKG_VERSION").to_owned(),
        node: local.map(|(_, member)| member.to_string()),
        checks,
    }
}

/// Whether a coordinator without a gateway knows a leader, which may be itself.
pub fn member(coordinator: &Coordinator) -> Check {
    match coordinator.leader().now() {
        Some(_) => check(LEDGER, true, "has a leader".to_owned()),
        None => leaderless(coordinator),
    }
}

fn leaderless(coordinator: &Coordinator) -> Check {
    let detail = match coordinator.is_stalled() {
        true => "has no leader: its Raft log waits for the disk",
        false => "has no leader",
    };
    check(LEDGER, false, detail.to_owned())
}

/// The failed check of a worker that cannot work.
pub fn unfit_worker(trouble: &str) -> Check {
    check(JOINED, false, format!("takes no tasks: {trouble}"))
}

/// Whether a worker has a leader that gives it tasks.
pub fn worker(joined: bool, set_aside: Option<String>) -> Check {
    match (joined, set_aside) {
        (true, None) => check(JOINED, true, "takes tasks from the leader".to_owned()),
        (true, Some(code)) => check(
            JOINED,
            false,
            format!(
                "set aside after repeated failures, the last with {code}: see the worker's log"
            ),
        ),
        (false, _) => check(
            JOINED,
            false,
            "no leader has accepted this worker".to_owned(),
        ),
    }
}

impl Handle<GetChecks, Gateway> for Desk {
    async fn handle(&self, _: &Gateway, _: GetChecks) -> Result<Vec<Check>, Problem> {
        let mut checks = of_disk(&self.disk, &self.upkeep, &self.coordinator).await;
        checks.extend(members(&self.coordinator.standing().members));
        checks.push(workers(self));
        checks.extend(signers(self));
        checks.extend(restore(self));
        checks.extend(archive(self).await);
        let of_peers = self
            .credentials
            .get()
            .and_then(|it| certificates::of_peers(it));
        certificates::add(&mut checks, of_peers);
        Ok(checks)
    }
}

/// The checks of a coordinator's own disk and verifier, with or without a gateway.
pub async fn of_disk(
    disk: &Depot,
    upkeep: &watch::Receiver<Upkeep>,
    coordinator: &Coordinator,
) -> Vec<Check> {
    let fault = upkeep.borrow().fault;
    let depot = match fault {
        _ if coordinator.disk_hangs() => check(DEPOT, false, "the disk hangs".to_owned()),
        None | Some(StorageFault::DiskFull) => depot(disk).await,
        Some(fault) => check(DEPOT, false, format!("{fault}: see the coordinator's log")),
    };
    let mut checks = vec![depot, blobs(upkeep), receipts(coordinator)];
    if coordinator.lacks_verifier() {
        let detail = "cannot be started: see the coordinator's log";
        checks.push(check(VERIFIER, false, detail.to_owned()));
    }
    checks.extend(speed(&coordinator.slow_parts()));
    checks.extend(coordinator.leader_verdict().map(|verdict| {
        let is_past = matches!(verdict, LeaderVerdict::HandedOver { .. });
        check(LEADER, is_past, verdict.to_string())
    }));
    checks
}

/// The failed check that names slow parts, if there are any.
pub fn speed(slow: &[SlowPart]) -> Option<Check> {
    let slow = Vec::from_iter(slow.iter().map(ToString::to_string));
    (!slow.is_empty()).then(|| check(SPEED, false, slow.join("; ")))
}

/// The failed archive check of a follower that could not use the archive if it became the leader.
pub async fn of_follower(history: &History, coordinator: &Coordinator) -> Option<Check> {
    if coordinator.is_leading() {
        return None;
    }
    let archive = history.archive();
    let asked = async {
        archive.ping().await?;
        if !wait_for_copy(coordinator, archive).await? {
            recognise(coordinator, archive).await?;
        }
        Ok::<(), UnusableArchive>(())
    };
    let why = match tokio::time::timeout(ARCHIVE_TIMEOUT, asked).await {
        Ok(Ok(())) => return None,
        Ok(Err(UnusableArchive::Archive(ArchiveError::ReadOnly))) => "is read-only for",
        Ok(Err(UnusableArchive::Archive(ArchiveError::Damaged))) => "is damaged on",
        Err(_) if !history.is_shared() => {
            "is not copied or mended yet, or archive.url is missing, on"
        }
        Ok(Err(UnusableArchive::Archive(_) | UnusableArchive::Claim(_))) | Err(_) => {
            "does not answer"
        }
        Ok(Err(_)) => "is not the cluster's archive on",
    };
    let told =
        format!("{why} this coordinator: finished tasks will wait in the ledger if it leads");
    Some(check(ARCHIVE, false, told))
}

fn restore(desk: &Desk) -> Option<Check> {
    let at = *desk.restored_at.get()?;
    let is_finished = desk
        .coordinator
        .read(|state| state.has_finished_restore(at));
    (!is_finished).then(|| check(RESTORE, false, crate::admin::HELD.to_owned()))
}

/// Counts the stopped plugins. It names none, because every tenant can read health.
fn signers(desk: &Desk) -> Option<Check> {
    let stopped = desk
        .coordinator
        .read(|state| state.plugins().filter(|it| desk.signers.stops(it)).count());
    let detail = format!(
        "plugins without a trusted signer: {stopped}; `aureole plugin list` shows them as rejected"
    );
    (stopped > 0).then(|| check(SIGNERS, false, detail))
}

/// Which coordinators answer. `None` in a group of one, and on a follower.
fn members(members: &[MemberStatus]) -> Option<Check> {
    let silent = members
        .iter()
        .filter(|member| member.answers == Some(false));
    let silent: Vec<String> = silent
        .map(|member| format!("{} at {}", member.id, member.address))
        .collect();
    let (all, answering) = (members.len(), members.len() - silent.len());
    let told = format!("{answering} of {all} members answer");
    let is_known = all > 1 && members.iter().all(|member| member.answers.is_some());
    is_known.then(|| match silent.is_empty() {
        true => check(MEMBERS, true, told),
        false => check(
            MEMBERS,
            false,
            format!("{told}; silent: {}", silent.join(", ")),
        ),
    })
}

/// Whether the archive works, and whether the ledger has room for more finished tasks.
async fn archive(desk: &Desk) -> Vec<Check> {
    let finished = desk.coordinator.read(|state| state.finished_count());
    let buffer = buffer(finished, desk.history.buffer_tasks());
    let archive = desk.history.archive();
    let asked = async {
        archive.ping().await?;
        recognise(&desk.coordinator, archive).await
    };
    let asked = tokio::time::timeout(ARCHIVE_TIMEOUT, asked).await;
    let (state, known) = match asked {
        Ok(Err(UnusableArchive::Archive(ArchiveError::ReadOnly))) => {
            (check(ARCHIVE, false, READ_ONLY.to_owned()), None)
        }
        Ok(Err(UnusableArchive::Archive(ArchiveError::Damaged))) => {
            (check(ARCHIVE, false, DAMAGED.to_owned()), None)
        }
        Ok(Ok(_)) if desk.history.writes_fail() => {
            (check(ARCHIVE, false, WRITES_FAIL.to_owned()), None)
        }
        Ok(Ok(_)) => (
            check(ARCHIVE, true, "takes finished tasks".to_owned()),
            None,
        ),
        Ok(Err(UnusableArchive::Archive(error))) => {
            let error: &dyn Error = &error;
            tracing::debug!(error, "the archive does not answer");
            (check(ARCHIVE, false, WAITING.to_owned()), None)
        }
        Ok(Err(UnusableArchive::Claim(_))) | Err(_) => {
            (check(ARCHIVE, false, WAITING.to_owned()), None)
        }
        Ok(Err(unknown)) => (
            check(ARCHIVE, false, UNUSED.to_owned()),
            Some(check(ARCHIVE_KNOWN, false, unknown.to_string())),
        ),
    };
    [state, buffer].into_iter().chain(known).collect()
}

/// The archive answers, but is not the cluster's.
const UNUSED: &str = "is not the cluster's archive: finished tasks wait in the ledger";

/// SQLite has found the file malformed.
const DAMAGED: &str =
    "is damaged: it is fetched again if another coordinator has it; otherwise restore a backup";

/// The address leads to a standby.
const READ_ONLY: &str = "is read-only: finished tasks wait in the ledger";

/// The archive answers reads. The cause is logged.
const WRITES_FAIL: &str = "does not take writes: finished tasks wait in the ledger";

/// The archive is unreachable. The cause is logged.
const WAITING: &str = "does not answer: finished tasks wait in the ledger";

/// Fails from 90% of the room.
fn buffer(finished: u64, room: u64) -> Check {
    let figures = format!("{finished} finished tasks in the ledger, room for {room}");
    check(ARCHIVE_BUFFER, finished < room - room / 10, figures)
}

fn ledger(member: Option<&Coordinator>, heard: &LeaderReport) -> Check {
    if let Some(member) = member.filter(|member| member.leader().now().is_none()) {
        return leaderless(member);
    }
    match heard.age {
        Some(_) if heard.is_recent() => check(LEDGER, true, "takes commands".to_owned()),
        Some(age) => {
            let ill = format!("no leader has answered for {} s", age.as_secs());
            check(LEDGER, false, ill)
        }
        None => check(LEDGER, false, "no leader has answered yet".to_owned()),
    }
}

/// Whether this process's disk has free space beyond the reserve.
async fn depot(disk: &Depot) -> Check {
    match disk.space().await {
        Ok(space) => room(space),
        Err(error) => {
            tracing::error!(
                error = &error as &dyn Error,
                "cannot read the free space of the depot's disk"
            );
            check(DEPOT, false, "the disk does not answer".to_owned())
        }
    }
}

/// Whether this process's disk has every blob that it should. While some are missing, losing
/// another coordinator could lose data.
fn blobs(upkeep: &watch::Receiver<Upkeep>) -> Check {
    stored(*upkeep.borrow())
}

fn stored(upkeep: Upkeep) -> Check {
    let lost = upkeep.lost().unwrap_or(0);
    match upkeep.lacks() {
        None if upkeep.rounds > 0 => {
            let told = "those of archived tasks are not checked yet";
            check(BLOBS, false, told.to_owned())
        }
        None => check(BLOBS, false, "not checked yet".to_owned()),
        Some(missing) if lost > 0 => check(
            BLOBS,
            false,
            format!(
                "{lost} of {missing} missing ones are lost: no coordinator has an intact copy; \
                 restore them from a backup"
            ),
        ),
        Some(0) => check(BLOBS, true, "none are missing".to_owned()),
        Some(missing) => check(
            BLOBS,
            false,
            format!(
                "{missing} are not here yet: do not stop or remove another coordinator until they arrive"
            ),
        ),
    }
}

/// Whether the log of proofs on this process's disk is complete and readable.
fn receipts(coordinator: &Coordinator) -> Check {
    let log = coordinator.log();
    match log.trouble() {
        None => check(RECEIPTS, true, format!("{} leaves on disk", log.size())),
        Some(trouble) => check(RECEIPTS, false, trouble),
    }
}

fn room(space: Space) -> Check {
    let Space { free, reserve, .. } = space;
    let bytes = format!("{} MiB free, {} MiB reserved", free >> 20, reserve >> 20);
    let figures = match space.inodes {
        Some(Inodes { free, reserve, .. }) => {
            format!("{bytes}; {free} inodes free, {reserve} reserved")
        }
        None => bytes,
    };
    match space.admits(0) {
        true => check(DEPOT, true, figures),
        false => check(DEPOT, false, format!("{figures}: new blobs are refused")),
    }
}

/// Workers join the leader, so a follower sees no workers.
fn workers(desk: &Desk) -> Check {
    let coordinator = &desk.coordinator;
    let tasks = coordinator.read(|state| (state.queued_count(), state.running_count()));
    let lost = coordinator.lost_workers().len();
    workforce(&coordinator.workers(), lost, tasks)
}

/// Counts the workers that get tasks: not those that are draining, set aside or in quarantine.
fn workforce(workers: &[WorkerStatus], lost: usize, (queued, running): (u64, u64)) -> Check {
    let banned = |worker: &&WorkerStatus| worker.distrust.is_quarantined();
    let willing = workers.iter().filter(|worker| worker.takes_tasks()).count();
    let mut told = match willing {
        0 => "no worker takes tasks: submissions are accepted and wait".to_owned(),
        _ => format!("{willing} joined, {running} tasks running, {queued} queued"),
    };
    let banned = workers.iter().filter(banned).count();
    if banned > 0 {
        told.push_str(&format!("; {banned} in quarantine"));
    }
    let set_aside = workers.iter().filter(|it| it.set_aside.is_some()).count();
    if set_aside > 0 {
        told.push_str(&format!("; {set_aside} set aside"));
    }
    if lost > 0 {
        told.push_str(&format!("; {lost} lost in the last hour"));
    }
    check(WORKERS, willing > 0, told)
}

fn check(name: &str, ok: bool, detail: String) -> Check {
    Check {
        name: name.to_owned(),
        ok,
        detail: Some(detail),
    }
}

#[cfg(test)]
mod tests;
