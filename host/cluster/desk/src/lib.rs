//! The desk: carries out the API's operations, using the ledger, the depot and the archive.
//!
//! It checks what it can without running a plugin, stores bytes durably, proposes commands and
//! returns their results. It leaves the ledger's decisions to the ledger.

pub mod admin;
pub mod archivist;
mod bill;
mod ceremonies;
mod change;
pub mod check;
mod circuits;
mod contracts;
mod documents;
mod downloads;
mod erase;
mod explain;
pub mod health;
pub mod history;
mod idempotency;
mod ids;
mod intake;
mod level;
mod named_key;
mod overview;
mod plugins;
pub mod post;
mod proof_file;
mod proofs;
pub mod questions;
mod queue;
mod receipts;
mod rollout;
mod schemas;
mod sealed;
pub mod secret;
pub mod signers;
#[cfg(test)]
mod single;
mod spares;
mod statements;
mod target;
mod task_list;
mod tasks;
mod together;
pub mod verdicts;
pub mod verifier;
mod verifying_keys;
mod view;
mod watch;
mod webhooks;
mod workers;

pub use aureole_schema::{Mismatch, Schema};
pub use aureole_verbs::canonical_params;
pub use erase::Erasable;
pub use plugins::COMPONENT_BYTES_MAX;
pub use rollout::ledger_naming;

use std::collections::{BTreeMap, BTreeSet};
use std::error::Error;
use std::fmt;
use std::ops::Deref;
use std::sync::{Arc, OnceLock, Weak};

use async_trait::async_trait;
use aureole_api::{Problem, codes, rest};
use aureole_coordinator::blobs::{KeyRing, KeysError, Upkeep};
use aureole_coordinator::receipts::CheckpointSigner;
use aureole_coordinator::{Coordinator, ProposeError};
use aureole_ledger::{CircuitId, Command, Outcome, Refusal, TaskId};
use aureole_store::{ArchiveError, Depot, DepotError, SharedBlobs};
use aureole_verbs::{Caller, Perform, Principal, Verb};
use aureole_webhooks::Dispatcher;
use parking_lot::Mutex;

use crate::documents::Documents;
use crate::history::{History, UnusableArchive};
use crate::secret::Secret;
use crate::signers::Signers;

/// Carries out the gateway's verbs. A node has one desk, and clones share it.
#[derive(Clone)]
pub struct Desk(Arc<Parts>);

/// The desk's handler for one verb. [`Perform`] calls it and boxes the future, as trait objects
/// require.
///
/// With `async_trait` here, rustc would prove again for every function that the whole desk is
/// `Send`.
pub trait Handle<V: Verb<By>, By: Principal = Caller> {
    /// Carries out the verb.
    fn handle(&self, by: &By, verb: V) -> impl Future<Output = Result<V::Answer, Problem>> + Send;
}

/// The state that all clones of a desk share.
#[expect(
    missing_debug_implementations,
    reason = "it is only seen through `Desk`"
)]
pub struct Parts {
    pub(crate) depot: SharedBlobs,
    pub(crate) keys: KeyRing,
    /// The archive of finished tasks.
    pub history: History,
    /// This member's coordinator.
    pub coordinator: Coordinator,
    /// Verifies callers' proofs.
    pub verifications: verdicts::Verifications,
    checkpoint_signer: CheckpointSigner,
    /// The depot on this member's own disk.
    pub disk: Depot,
    /// What upkeep has found on that disk.
    pub upkeep: tokio::sync::watch::Receiver<Upkeep>,
    secret: Secret,
    signers: Signers,
    checker: check::Checker,
    documents: Documents,
    circuit_parts: proof_file::CircuitParts,
    setups: downloads::Setups,
    statements: statements::Statements,
    intake: Arc<intake::Intake>,
    lists: Arc<queue::Queues>,
    /// Sends webhook events. Unset if webhooks are off.
    dispatcher: OnceLock<Dispatcher>,
    /// Has the certificates of the leader's peers, for its health. Unset without TLS.
    credentials: OnceLock<Arc<aureole_authority::Credentials>>,
    /// When this member's folder was restored. Unset if no restore was unfinished at the start.
    restored_at: OnceLock<aureole_ledger::Millis>,
    /// Unset in a build without Midnight.
    midnight_params: OnceLock<ceremonies::ParamsSource>,
    /// A lock for each submission in progress, by the id that its task will have.
    submitting: Mutex<BTreeMap<TaskId, Arc<tokio::sync::Mutex<()>>>>,
    /// The circuits whose use is being recorded.
    uses: Mutex<BTreeSet<CircuitId>>,
    /// Held while a resource is being changed; see `change`.
    changes: tokio::sync::RwLock<()>,
}

/// The stores that a desk reads and writes.
#[derive(Debug)]
pub struct Stores {
    /// The cluster's blobs.
    pub depot: SharedBlobs,
    /// The depot on this member's own disk.
    pub disk: Depot,
    /// What upkeep has found on that disk.
    pub upkeep: tokio::sync::watch::Receiver<Upkeep>,
    /// The keys of sealed inputs.
    pub keys: KeyRing,
    /// The archive of finished tasks.
    pub history: History,
}

#[async_trait]
impl<V: Verb<By>, By: Principal> Perform<V, By> for Desk
where
    Desk: Handle<V, By>,
{
    async fn perform(&self, by: &By, verb: V) -> Result<V::Answer, Problem> {
        let has_caller = by.caller().is_some();
        // A gateway's checks of health must pass at any level, or an upgrade would wait for them for ever.
        if has_caller {
            level::wait_for_level(&self.coordinator, level::LEVEL_WAIT).await?;
        }
        let answer = self.handle(by, verb).await;
        // A gateway's own calls say nothing about the clients' requests.
        if has_caller
            && !answer
                .as_ref()
                .is_err_and(|problem| problem.status() >= 500)
        {
            self.coordinator.note_request_served();
        }
        answer
    }
}

// === impl Desk ===

impl Desk {
    /// Makes a desk of its parts.
    pub fn new(
        stores: Stores,
        coordinator: Coordinator,
        verifications: verdicts::Verifications,
        checkpoint_signer: CheckpointSigner,
        secret: Secret,
        signers: Signers,
        checker: check::Checker,
    ) -> Self {
        let Stores {
            depot,
            disk,
            upkeep,
            keys,
            history,
        } = stores;
        let documents = Documents::new(depot.clone());
        Self(Arc::new(Parts {
            depot,
            keys,
            history,
            coordinator,
            verifications,
            checkpoint_signer,
            disk,
            upkeep,
            secret,
            signers,
            checker,
            documents,
            circuit_parts: proof_file::CircuitParts::default(),
            setups: downloads::Setups::default(),
            statements: statements::Statements::default(),
            intake: Arc::default(),
            lists: queue::Queues::new("lists", aureole_store::LISTS_AT_ONCE),
            dispatcher: OnceLock::new(),
            credentials: OnceLock::new(),
            restored_at: OnceLock::new(),
            midnight_params: OnceLock::new(),
            submitting: Mutex::default(),
            uses: Mutex::default(),
            changes: tokio::sync::RwLock::default(),
        }))
    }

    /// A reference that does not keep the desk alive, for parts that the desk itself holds.
    pub(crate) fn downgrade(&self) -> Weak<Parts> {
        Arc::downgrade(&self.0)
    }

    /// Returns the desk, unless it has been dropped.
    pub(crate) fn upgrade(desk: &Weak<Parts>) -> Option<Self> {
        desk.upgrade().map(Self)
    }

    /// Proposes a command and turns a refusal into the problem a caller sees.
    async fn propose(&self, command: impl Into<Command>) -> Result<Outcome, Problem> {
        let command = command.into();
        self.coordinator
            .read(|state| history::admit_act(state, &command))?;
        match self.coordinator.propose(command).await {
            Ok(Outcome::Refused(refusal)) => Err(refused(&refusal)),
            Ok(outcome) => Ok(outcome),
            Err(error) => {
                tracing::warn!(error = &error as &dyn Error, "a command was not committed");
                Err(not_committed(&error))
            }
        }
    }

    /// Converts a failed write into a problem. If the disk is full, it also tells the coordinator.
    fn not_stored(&self, error: &(dyn Error + 'static), what: &str) -> Problem {
        let problem = storage(error, what);
        if problem.is(codes::node::DISK_FULL) {
            self.coordinator.note_disk_full();
        }
        problem
    }
}

impl Deref for Desk {
    type Target = Parts;

    fn deref(&self) -> &Parts {
        &self.0
    }
}

impl fmt::Debug for Desk {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Desk").finish_non_exhaustive()
    }
}

/// Runs blocking work off the async threads.
async fn blocking<T: Send + 'static>(
    work: impl FnOnce() -> T + Send + 'static,
) -> Result<T, Problem> {
    tokio::task::spawn_blocking(work).await.map_err(|error| {
        tracing::error!(%error, "a blocking task ended without a result");
        Problem::new(
            codes::node::INTERNAL,
            "the request failed with an internal error",
        )
    })
}

/// Converts a failed proposal into a problem for the caller.
fn not_committed(error: &ProposeError) -> Problem {
    match error {
        ProposeError::Level { .. } => Problem::new(codes::node::UPGRADING, error.to_string()),
        _ => Problem::new(
            codes::node::NO_LEADER,
            "the cluster cannot accept changes at the moment",
        ),
    }
}

/// Converts a refusal by the ledger into a problem for the caller.
fn refused(refusal: &Refusal) -> Problem {
    match refusal {
        Refusal::PluginRejected { problem, .. } | Refusal::CircuitRejected { problem, .. } => {
            api_problem(problem)
        }
        Refusal::Quota { retry_ms, .. } => {
            let seconds = u32::try_from(retry_ms.div_ceil(1000)).unwrap_or(u32::MAX);
            Problem::new(refusal.code(), refusal.to_string()).retry_after(seconds.max(1))
        }
        _ => Problem::new(refusal.code(), refusal.to_string()),
    }
}

/// Converts a problem stored in the ledger into the API's form.
fn api_problem(problem: &aureole_ledger::Problem) -> Problem {
    let dated = with_date(problem);
    let shown = Problem::named(&problem.code, dated.as_ref().unwrap_or(&problem.detail));
    match &problem.path {
        Some(path) => shown.at(path),
        None => shown,
    }
}

/// The detail of a missed deadline with a date in place of milliseconds. The ledger's text cannot
/// change, because members of different versions must store the same state.
fn with_date(problem: &aureole_ledger::Problem) -> Option<String> {
    if problem.code != codes::task::DEADLINE {
        return None;
    }
    let (text, millis) = problem.detail.strip_suffix(" ms")?.rsplit_once(' ')?;
    let date = rest::Timestamp::from_millis(millis.parse().ok()?);
    Some(format!("{text} {date}"))
}

/// Logs a failure of the depot or the archive in full. The caller learns only its class: lost data,
/// full disk, no majority, archive down, or another storage error.
fn storage(error: &(dyn Error + 'static), what: &str) -> Problem {
    tracing::error!(error, "{what}");
    if error.downcast_ref().is_some_and(DepotError::is_lost) {
        let detail = format!("{what}: no coordinator has an intact copy");
        return Problem::new(codes::node::DATA_LOST, detail);
    }
    if let Some(DepotError::ObjectStore { .. }) = error.downcast_ref() {
        let detail = format!("{what}: the object store is unavailable or full; try again");
        return Problem::new(codes::node::STORAGE, detail);
    }
    let of_depot = error.downcast_ref().map(DepotError::code);
    let of_archive = error
        .downcast_ref()
        .filter(|error| ArchiveError::is_outage(error));
    let of_archive = of_archive.map(|_| codes::node::ARCHIVE);
    let of_keys = || error.downcast_ref().map(KeysError::code);
    match of_depot.or(of_archive).or_else(of_keys) {
        Some(code) => Problem::new(code, what),
        None => Problem::new(codes::node::STORAGE, what),
    }
}

/// Converts a failed history lookup into a problem. To the caller, a wrong archive looks like an
/// archive that is down.
fn no_history(unknown: &UnusableArchive) -> Problem {
    match unknown {
        UnusableArchive::Archive(error) => storage(error, "the archive cannot be read"),
        // The archiver has logged this once, and the health check reports it.
        other => {
            tracing::debug!(why = %other, "skipped the lookup in the archive");
            let detail = "the archive with this cluster's history is unavailable";
            Problem::new(codes::node::ARCHIVE, detail)
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_missed_deadline_is_shown_as_a_date() {
        let detail = "the task was still queued when its deadline passed at 1769860800000 ms";
        let shown = |code| api_problem(&aureole_ledger::Problem::new(code, detail));
        assert_eq!(
            shown(codes::task::DEADLINE).detail(),
            "the task was still queued when its deadline passed at 2026-01-31T12:00:00.000Z"
        );
        assert_eq!(shown(codes::plugin::TRAP).detail(), detail);
    }

    #[test]
    fn a_vault_without_room_is_a_full_disk_to_the_caller() {
        use std::io::ErrorKind;
        for (kind, code) in [
            (ErrorKind::StorageFull, codes::node::DISK_FULL),
            (ErrorKind::QuotaExceeded, codes::node::DISK_FULL),
            (ErrorKind::PermissionDenied, codes::node::STORAGE),
        ] {
            let error = KeysError::Vault(aureole_store::VaultError::Io {
                action: "write",
                path: "vault/tmp".into(),
                source: kind.into(),
            });
            let problem = storage(&error, "the input cannot be sealed");
            assert!(problem.is(code), "{problem}");
        }
    }

    #[test]
    fn a_pending_upgrade_and_a_missing_leader_have_different_error_codes() {
        let problem = not_committed(&ProposeError::Level {
            needed: 2,
            level: 1,
            why: "member 3 runs a build of level 1".to_owned(),
        });
        assert!(problem.is(codes::node::UPGRADING), "{problem}");
        assert!(problem.to_string().contains("member 3"), "{problem}");
        let problem = not_committed(&ProposeError::NotLeader { leader: None });
        assert!(problem.is(codes::node::NO_LEADER), "{problem}");
    }
}
