//! Proposes commands. Concurrent ones share a log entry, and so an fsync.
//!
//! One task collects the waiting commands and writes them as one entry. Commands that arrive
//! meanwhile form the next entry, because an entry costs about the same regardless of its size. If
//! many are waiting, the next entry is written concurrently. A single command is not delayed.

use std::sync::Arc;
use std::time::Duration;

use aureole_leadership::Trouble;
use aureole_ledger::{Command, CommandError, Outcome, State};
use futures::FutureExt as _;
use futures::future::{self, BoxFuture};
use openraft::errors::{ChangeMembershipError, ClientWriteError, Fatal, ForwardReason};
use openraft::impls::ProgressResponder;
use openraft::raft::ClientWriteResult;
use openraft::rt::WatchReceiver as _;
use thiserror::Error;
use tokio::sync::{Mutex, Notify, mpsc, oneshot};
use tokio::time::{Instant, sleep, timeout_at};

use crate::group::{Group, confirm};
use crate::limits::{
    BATCH_MAX, BESIDE_MIN, PROPOSALS_QUEUED_MAX, PROPOSE_PATIENCE, READ_PAUSE, REGROUP_YIELDS,
};
use crate::raft::{Batch, Raft, Types};

/// Why a proposed command has no outcome.
#[derive(Clone, Debug, Error)]
#[non_exhaustive]
pub enum ProposeError {
    /// The command breaks a limit and was not proposed.
    #[error("the command is invalid")]
    Invalid(#[from] CommandError),
    /// This member does not lead the group; nothing was changed.
    #[error(
        "this member is not the leader; the leader is {}",
        leader.map_or_else(|| "unknown".to_owned(), |id| format!("member {id}"))
    )]
    NotLeader {
        /// The leader, if known.
        leader: Option<u64>,
    },
    /// Not every member's build knows the command yet; nothing was changed.
    #[error("this needs level {needed}, and the cluster has level {level}: {why}")]
    Level {
        /// The command's level.
        needed: u32,
        /// The cluster's level.
        level: u32,
        /// Which member keeps the cluster at that level.
        why: String,
    },
    /// No majority decided in time. The command may or may not be committed.
    #[error("no majority decided within {} s", waited.as_secs())]
    Undecided {
        /// The timeout.
        waited: Duration,
    },
    /// The member stopped. The command may or may not have been committed.
    #[error("the coordinator has stopped: {reason}")]
    Stopped {
        /// The reason why the member stopped.
        reason: String,
    },
}

type Answer = Result<Outcome, ProposeError>;

struct Proposal {
    command: Command,
    encoded: Vec<u8>,
    answer: oneshot::Sender<Answer>,
}

/// The queue for proposed commands. Cheap to clone.
#[derive(Clone, Debug)]
pub(crate) struct Proposer {
    queue: mpsc::Sender<Proposal>,
    /// Notified when enough proposals wait for a second concurrent entry.
    full: Arc<Notify>,
    group: Arc<Group>,
}

// === impl Proposer ===

impl Proposer {
    /// Starts the task that writes; it ends when the last clone is dropped.
    pub(crate) fn start(group: Arc<Group>) -> Self {
        let (queue, waiting) = mpsc::channel(PROPOSALS_QUEUED_MAX);
        let full = Arc::new(Notify::new());
        tokio::spawn(write_batches(
            Arc::clone(&group),
            waiting,
            Arc::clone(&full),
        ));
        Self { queue, full, group }
    }

    /// Proposes a command that every member's build knows, and waits until it is committed, on disk and
    /// applied. It loses what [the cluster's level cannot store](Command::for_level).
    ///
    /// # Cancel safety
    /// A proposal whose future is dropped may or may not be committed.
    pub(crate) async fn propose(&self, command: Command) -> Answer {
        let command = command.for_level(self.group.facts.read(State::level));
        let needed = command.level();
        if self.group.permits(needed).is_err() {
            // A previous leader may have raised the level in an entry that is not applied here yet.
            confirm(&self.group).await?;
            self.group.permits(needed)?;
        }
        self.write(command).await
    }

    /// Proposes a command without checking the members' levels: the caller has done that.
    pub(crate) async fn write(&self, command: Command) -> Answer {
        // The level never falls, so every member can read this encoding by the time that it is committed.
        let encoded = command.encode(self.group.facts.read(State::level))?;
        self.group.may_propose()?;
        let (answer, answered) = oneshot::channel();
        let stopped = || ProposeError::Stopped {
            reason: "it is shutting down".to_owned(),
        };
        self.queue
            .send(Proposal {
                command,
                encoded,
                answer,
            })
            .await
            .map_err(|_| stopped())?;
        if self.queue.max_capacity() - self.queue.capacity() >= BESIDE_MIN {
            self.full.notify_one();
        }
        answered.await.map_err(|_| stopped())?
    }
}

async fn write_batches(
    group: Arc<Group>,
    mut waiting: mpsc::Receiver<Proposal>,
    full: Arc<Notify>,
) {
    // One lock for the first entry in flight, and one for the second.
    let (alone, beside) = (Arc::new(Mutex::new(())), Arc::new(Mutex::new(())));
    let mut batch = Vec::with_capacity(BATCH_MAX);
    loop {
        let way = tokio::select! {
            biased;
            way = Arc::clone(&alone).lock_owned() => way,
            way = async {
                // The proposals may have been taken since the notification.
                while waiting.len() < BESIDE_MIN {
                    full.notified().await;
                }
                Arc::clone(&beside).lock_owned().await
            } => way,
        };
        if waiting.recv_many(&mut batch, BATCH_MAX).await == 0 {
            return;
        }
        let mut answers = Vec::with_capacity(batch.len());
        let mut commands = Vec::with_capacity(batch.len());
        let mut encoded = Vec::with_capacity(batch.len());
        for proposal in batch.drain(..) {
            answers.push(proposal.answer);
            commands.push(proposal.command);
            encoded.push(proposal.encoded);
        }
        // A transfer of leadership waits for entries in flight, and blocks new ones.
        let writing = Arc::clone(&group.writing).read_owned().await;
        let work = group.fitness.begin_work(Trouble::Commits, 0);
        // Awaited here, so that entries reach the log in the order of their proposals.
        let begun = begin(&group, Batch::of(commands, &encoded)).await;
        let raft = group.raft.clone();
        tokio::spawn(async move {
            let written = match begun {
                Ok(pending) => decided(&raft, pending).await,
                Err(error) => Err(error),
            };
            // An entry fails only by a timeout, which is late, or when this member no longer leads.
            drop((writing, work));
            answer(answers, written);
            for _ in 0..REGROUP_YIELDS {
                tokio::task::yield_now().await;
            }
            drop(way);
        });
    }
}

/// Answers every caller of a batch. Callers that no longer wait are ignored.
fn answer(answers: Vec<oneshot::Sender<Answer>>, written: Result<Vec<Outcome>, ProposeError>) {
    match written {
        Ok(outcomes) => {
            for (answer, outcome) in answers.into_iter().zip(outcomes) {
                let _ = answer.send(Ok(outcome));
            }
        }
        Err(error) => {
            for answer in answers {
                let _ = answer.send(Err(error.clone()));
            }
        }
    }
}

/// Writes one entry without commands, and waits until it is applied.
pub(crate) async fn write_nothing(group: &Group) -> Result<(), ProposeError> {
    let pending = begin(group, Batch::default()).await?;
    decided(&group.raft, pending).await.map(|_| ())
}

/// Writes one entry with this command, and waits until it is applied. The caller has checked the cluster's level.
pub(crate) async fn write_one(group: &Group, command: Command) -> Result<(), ProposeError> {
    let encoded = command.encode(group.facts.read(State::level))?;
    let pending = begin(group, Batch::of(vec![command], &[encoded])).await?;
    decided(&group.raft, pending).await.map(|_| ())
}

/// An entry that Raft has taken or refused.
struct PendingWrite {
    began: Instant,
    result: BoxFuture<'static, Result<ClientWriteResult<Types>, oneshot::error::RecvError>>,
}

/// Whether a leader has refused a write only because it lacks a recent answer from a majority. Slow disks delay those.
pub(crate) fn is_early(error: &ClientWriteError<Types>) -> bool {
    match error {
        ClientWriteError::ForwardToLeader(forward) => forward.reason == ForwardReason::LeaseExpired,
        ClientWriteError::ChangeMembershipError(refused) => {
            matches!(refused, ChangeMembershipError::UncommittedLeaderLog(_))
        }
        _ => false,
    }
}

/// Asks the members for that answer now, and gives them a moment.
pub(crate) async fn ask_for_lease(group: &Group) {
    // If Raft has stopped, the next try says so.
    let _ = group.raft.trigger().heartbeat().await;
    sleep(READ_PAUSE).await;
}

/// Hands an entry to Raft, again and again while that is [too early](is_early).
async fn begin(group: &Group, batch: Batch) -> Result<PendingWrite, ProposeError> {
    let (raft, began) = (&group.raft, Instant::now());
    let deadline = began + PROPOSE_PATIENCE;
    loop {
        let (responder, mut pending) = ProgressResponder::complete_only();
        let handed = async {
            raft.client_write_ff(batch.clone(), Some(responder)).await?;
            // Raft reads its messages in order, so after this one it has taken or refused the entry.
            raft.with_raft_state(|_| ()).await
        };
        let handed = timeout_at(deadline, handed).await;
        handed
            .map_err(|_| undecided(began))?
            .map_err(|fatal| stopped(&fatal))?;
        let result = match (&mut pending).now_or_never() {
            Some(Ok(Err(error)))
                if is_early(&error) && group.leads() && Instant::now() + READ_PAUSE < deadline =>
            {
                ask_for_lease(group).await;
                continue;
            }
            Some(result) => future::ready(result).boxed(),
            None => pending.boxed(),
        };
        return Ok(PendingWrite { began, result });
    }
}

fn undecided(began: Instant) -> ProposeError {
    ProposeError::Undecided {
        waited: began.elapsed(),
    }
}

/// Waits until an entry is applied.
async fn decided(raft: &Raft, pending: PendingWrite) -> Result<Vec<Outcome>, ProposeError> {
    let PendingWrite { began, result } = pending;
    let decided = timeout_at(began + PROPOSE_PATIENCE, result).await;
    match decided.map_err(|_| undecided(began))? {
        Ok(Ok(response)) => Ok(response.data.0),
        Ok(Err(ClientWriteError::ForwardToLeader(forward))) => Err(ProposeError::NotLeader {
            leader: forward.leader_id,
        }),
        // This member has dropped the entry, but another may still commit its copy.
        Ok(Err(ClientWriteError::LogEntryDiscarded(_))) => Err(undecided(began)),
        Ok(Err(other)) => Err(ProposeError::Stopped {
            reason: other.to_string(),
        }),
        // Raft dropped the sender, so it has stopped. Its metrics have the reason.
        Err(_) => Err(match &raft.metrics().borrow_watched().running_state {
            Err(fatal) => stopped(fatal),
            Ok(()) => stopped(&Fatal::Stopped),
        }),
    }
}

fn stopped(fatal: &Fatal<Types>) -> ProposeError {
    ProposeError::Stopped {
        reason: fatal.to_string(),
    }
}
