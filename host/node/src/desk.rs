//! The desk: what the gateway asks of a node, answered from the ledger, the depot and the archive.
//!
//! It checks what can be checked without running a plugin, makes bytes durable, proposes commands
//! and shows what came of them. It decides nothing that the ledger decides.

pub(crate) mod admin;
mod change;
pub(crate) mod check;
mod circuits;
mod contracts;
mod explain;
mod idempotency;
mod intake;
mod named_key;
mod overview;
mod places;
mod plugins;
mod proofs;
mod receipts;
mod target;
mod tasks;
pub(crate) mod verdicts;
mod verifying_keys;
mod view;
mod watch;
mod webhooks;
mod workers;

pub(crate) use plugins::COMPONENT_BYTES_MAX;

use std::collections::BTreeMap;
use std::error::Error;
use std::fmt;
use std::ops::Deref;
use std::sync::{Arc, Mutex, OnceLock, PoisonError, Weak};

use async_trait::async_trait;
use aureole_api::{Problem, codes};
use aureole_coordinator::blobs::{KeyRing, KeysError, Upkeep};
use aureole_coordinator::receipts::Notary;
use aureole_coordinator::{Coordinator, ProposeError};
use aureole_ledger::{Command, Digest, Outcome, Refusal, TaskId};
use aureole_store::{ArchiveError, Depot, DepotError, SharedBlobs};
use aureole_verbs::{Asker, Caller, Perform, Verb};
use aureole_webhooks::Courier;

use crate::documents::Documents;
use crate::history::{History, Unknown};
use crate::schema::Schema;
use crate::secret::Secret;
use crate::signers::Signers;

/// Compiled schemas kept; a hundred plugins with a parameter and an input schema each.
const SCHEMAS_KEPT_MAX: usize = 200;

/// Performs the gateway's verbs; one per node. Clones are the same desk.
#[derive(Clone)]
pub(crate) struct Desk(Arc<Parts>);

/// What the desk does for a verb. [`Perform`] calls it, and returns the boxed future that trait objects need.
///
/// With `async_trait` here, rustc would prove for every function anew that the whole desk is `Send`.
pub(crate) trait Handle<V: Verb<By>, By: Asker = Caller> {
    fn handle(&self, by: &By, verb: V) -> impl Future<Output = Result<V::Answer, Problem>> + Send;
}

/// Everything that a desk works with.
pub(crate) struct Parts {
    pub(crate) depot: SharedBlobs,
    pub(crate) keys: KeyRing,
    pub(crate) history: History,
    pub(crate) coordinator: Coordinator,
    verifications: verdicts::Verifications,
    notary: Notary,
    /// This member's own disk.
    pub(crate) disk: Depot,
    /// What its upkeep has found there.
    pub(crate) upkeep: tokio::sync::watch::Receiver<Upkeep>,
    secret: Secret,
    signers: Signers,
    checker: check::Checker,
    documents: Documents,
    intake: Arc<intake::Intake>,
    /// Sends events; not set where webhooks are off.
    courier: OnceLock<Courier>,
    /// Submissions that are being made, by the id their task will have.
    submitting: Mutex<BTreeMap<TaskId, Arc<tokio::sync::Mutex<()>>>>,
    /// Held by each change of a document while it is made; see `change`.
    changes: tokio::sync::RwLock<()>,
    /// Compiled schemas by the digest of the description they stand in and their name there.
    schemas: Mutex<BTreeMap<(Digest, &'static str), Schema>>,
}

/// What a desk reads from and writes to.
pub(crate) struct Stores {
    pub(crate) depot: SharedBlobs,
    pub(crate) disk: Depot,
    pub(crate) upkeep: tokio::sync::watch::Receiver<Upkeep>,
    pub(crate) keys: KeyRing,
    pub(crate) history: History,
}

#[async_trait]
impl<V: Verb<By>, By: Asker> Perform<V, By> for Desk
where
    Desk: Handle<V, By>,
{
    async fn perform(&self, by: &By, verb: V) -> Result<V::Answer, Problem> {
        self.handle(by, verb).await
    }
}

// === impl Desk ===

impl Desk {
    pub(crate) fn new(
        stores: Stores,
        coordinator: Coordinator,
        verifications: verdicts::Verifications,
        notary: Notary,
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
        let schemas = Mutex::new(BTreeMap::new());
        Self(Arc::new(Parts {
            depot,
            keys,
            history,
            coordinator,
            verifications,
            notary,
            disk,
            upkeep,
            secret,
            signers,
            checker,
            documents,
            intake: Arc::default(),
            courier: OnceLock::new(),
            submitting: Mutex::default(),
            changes: tokio::sync::RwLock::default(),
            schemas,
        }))
    }

    /// A reference that does not keep the desk alive, for parts that the desk itself holds.
    pub(crate) fn downgrade(&self) -> Weak<Parts> {
        Arc::downgrade(&self.0)
    }

    /// The desk again, unless it is closed.
    pub(crate) fn upgrade(desk: &Weak<Parts>) -> Option<Self> {
        desk.upgrade().map(Self)
    }

    /// Proposes a command and turns a refusal into the problem a caller sees.
    async fn propose(&self, command: impl Into<Command>) -> Result<Outcome, Problem> {
        match self.coordinator.propose(command).await {
            Ok(Outcome::Refused(refusal)) => Err(refused(&refusal)),
            Ok(outcome) => Ok(outcome),
            Err(error) => {
                tracing::warn!(error = &error as &dyn Error, "a command was not committed");
                Err(not_committed(&error))
            }
        }
    }

    /// A failure to store what was sent. A leader with a full disk hands leadership to another member,
    /// which gets the next request.
    fn not_stored(&self, error: &(dyn Error + 'static), what: &str) -> Problem {
        let problem = storage(error, what);
        if problem.code() == codes::node::DISK_FULL.code {
            let coordinator = self.coordinator.clone();
            tokio::spawn(async move { coordinator.step_aside().await });
        }
        problem
    }

    /// A schema of a plugin's description, compiled once.
    async fn schema(&self, description: &Digest, name: &'static str) -> Result<Schema, Problem> {
        let key = (*description, name);
        let kept = || self.schemas.lock().unwrap_or_else(PoisonError::into_inner);
        if let Some(schema) = kept().get(&key) {
            return Ok(schema.clone());
        }
        let document = self.documents.get(description).await?;
        let schema = document.get(name).cloned().unwrap_or_default();
        let schema = blocking(move || Schema::compile(&schema))
            .await?
            .map_err(|reason| {
                Problem::new(
                    codes::plugin::DESCRIPTION,
                    format!("the plugin's {name}: {reason}"),
                )
            })?;
        let mut schemas = kept();
        if schemas.len() >= SCHEMAS_KEPT_MAX {
            schemas.clear();
        }
        schemas.insert(key, schema.clone());
        Ok(schema)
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

/// Runs what would hold up an async thread on one of its own.
async fn blocking<T: Send + 'static>(
    work: impl FnOnce() -> T + Send + 'static,
) -> Result<T, Problem> {
    tokio::task::spawn_blocking(work).await.map_err(|error| {
        tracing::error!(%error, "a blocking task ended without a result");
        Problem::new(codes::node::INTERNAL, "the request could not be worked on")
    })
}

/// A command without an outcome as a caller sees it.
fn not_committed(error: &ProposeError) -> Problem {
    match error {
        ProposeError::Level { .. } => Problem::new(codes::node::UPGRADING, error.to_string()),
        _ => Problem::new(codes::node::NO_LEADER, "the ledger takes no commands now"),
    }
}

/// A refusal of the ledger as a caller sees it.
fn refused(refusal: &Refusal) -> Problem {
    match refusal {
        Refusal::PluginRejected { problem, .. } | Refusal::CircuitRejected { problem, .. } => {
            domain(problem)
        }
        Refusal::Quota { retry_ms, .. } => {
            let seconds = u32::try_from(retry_ms.div_ceil(1000)).unwrap_or(u32::MAX);
            Problem::named(refusal.code(), refusal.to_string()).retry_after(seconds.max(1))
        }
        _ => Problem::named(refusal.code(), refusal.to_string()),
    }
}

/// A problem of the ledger as a caller sees it.
fn domain(problem: &aureole_ledger::Problem) -> Problem {
    let shown = Problem::named(&problem.code, &problem.detail);
    match &problem.path {
        Some(path) => shown.at(path),
        None => shown,
    }
}

/// A failure of the depot or the archive: named for the operator in the log, for the caller as a
/// class only: a full disk, no majority, an archive that is away, or else.
fn storage(error: &(dyn Error + 'static), what: &str) -> Problem {
    tracing::error!(error, "{what}");
    let of_depot = error.downcast_ref().map(DepotError::code);
    let of_archive = error
        .downcast_ref()
        .filter(|error| ArchiveError::is_outage(error));
    let of_archive = of_archive.map(|_| codes::node::ARCHIVE.code);
    let of_keys = || error.downcast_ref().map(KeysError::code);
    match of_depot.or(of_archive).or_else(of_keys) {
        Some(code) => Problem::named(code, what),
        None => Problem::new(codes::node::STORAGE, what),
    }
}

/// Why history cannot tell of a task, as a caller sees it: another archive in the place of the cluster's is
/// one that is away.
fn no_history(unknown: &Unknown) -> Problem {
    match unknown {
        Unknown::Archive(error) => storage(error, "the archive cannot be read"),
        // The archivist has logged it once, and health tells it.
        other => {
            tracing::debug!(why = %other, "history was not asked");
            let detail = "the archive that history is in is not at hand";
            Problem::new(codes::node::ARCHIVE, detail)
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn what_waits_for_an_upgrade_is_told_apart_from_a_cluster_without_a_leader() {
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
