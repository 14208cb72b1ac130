//! `aureole admin finish-restore`: both the command's side and the coordinator's.
//!
//! The two talk through files in the coordinator's folder. Any key or certificate may be one that was revoked after the
//! backup, so only access to that folder shows who the operator is.

use std::collections::BTreeSet;
use std::io;
use std::path::{Path, PathBuf};
use std::time::{Duration, SystemTime};

use aureole_coordinator::Coordinator;
use aureole_desk::Desk;
use aureole_ledger::{AuditAction, RESTORE_LEVEL, State};
use serde::{Deserialize, Serialize};

use super::hold::{Hold, millis};
use super::repeat::{ACTOR, Repeater};
use super::{LOOK_EVERY, RevokedId, Withdrawal};
use aureole_authority::write_public;

const REQUEST: &str = "restore.request";
const ANSWER: &str = "restore.answer";

/// How long the command waits. The coordinators may have been started just now.
const PATIENCE: Duration = Duration::from_secs(120);

/// How much longer it waits for each line of the lists.
const PATIENCE_PER_LINE: Duration = Duration::from_millis(50);

/// What the operator asks for.
#[derive(Debug, Serialize, Deserialize)]
pub struct FinishRequest {
    /// Ids that the operator has typed. An unknown one stops the command, because a typo would release a stolen key.
    pub typed: BTreeSet<RevokedId>,
    /// The lines of the lists that have survived. Those about something newer than the backup are skipped.
    pub listed: BTreeSet<Withdrawal>,
    /// Without this, the coordinator only lists what it holds.
    pub release: bool,
}

/// The coordinator's answer.
#[derive(Debug, Serialize, Deserialize)]
pub struct RestoreReport {
    /// Whether the coordinator held credentials when it was asked.
    pub was_held: bool,
    /// What was withdrawn again.
    pub revoked: Vec<String>,
    /// What the ledger knows and has not revoked. It lacks join tokens, and certificates other than the workers'.
    pub valid: Vec<HeldCredential>,
}

/// An API key, a tenant or a certificate of a restored cluster.
#[derive(Debug, Serialize, Deserialize)]
pub struct HeldCredential {
    /// The id with which to revoke it.
    pub id: String,
    /// Whose it is.
    pub holder: String,
}

/// Why a restore was not finished.
#[derive(Debug, thiserror::Error)]
#[non_exhaustive]
pub enum FinishError {
    /// A file cannot be read or written.
    #[error("{} cannot be used", path.display())]
    File {
        /// The file.
        path: PathBuf,
        /// The cause.
        #[source]
        source: io::Error,
    },
    /// The request is wrong, or was not carried out in full.
    #[error("{0}")]
    Refused(String),
}

// === impl FinishError ===

impl FinishError {
    pub(super) fn at(path: &Path) -> impl FnOnce(io::Error) -> Self {
        let path = path.to_owned();
        |source| Self::File { path, source }
    }
}

/// Hands a request to the coordinator that runs in a folder, and waits for its answer.
///
/// # Errors
/// [`FinishError`]. The command can be repeated.
pub async fn finish_restore(
    folder: &Path,
    request: &FinishRequest,
) -> Result<RestoreReport, FinishError> {
    let (asked, answered, shown) = (folder.join(REQUEST), folder.join(ANSWER), folder.display());
    if !folder.join("raft").is_dir() {
        return Err(FinishError::Refused(format!(
            "{shown} is not a coordinator's folder, or belongs to another user: give its --config or --data-dir, on \
             its own machine"
        )));
    }
    let _stale = tokio::fs::remove_file(&answered).await;
    write(&asked, request).map_err(FinishError::at(&asked))?;
    let waiting = async {
        while !answered.exists() {
            tokio::time::sleep(LOOK_EVERY / 5).await;
        }
    };
    let lines = u32::try_from(request.listed.len()).unwrap_or(u32::MAX);
    let patience = PATIENCE + PATIENCE_PER_LINE * lines;
    if tokio::time::timeout(patience, waiting).await.is_err() {
        let _withdrawn = tokio::fs::remove_file(&asked).await;
        return Err(FinishError::Refused(format!(
            "the coordinator in {shown} did not answer in {} s: start all coordinators, and repeat the command",
            patience.as_secs()
        )));
    }
    let answer: Result<_, String> = take(&answered).await.map_err(FinishError::at(&answered))?;
    answer.map_err(FinishError::Refused)
}

/// Answers the operator's request, if there is one and the cluster can record it.
pub(super) async fn answer(coordinator: &Coordinator, desk: &Desk, folder: &Path, hold: &Hold) {
    let (asked, answered) = (folder.join(REQUEST), folder.join(ANSWER));
    if !tokio::fs::try_exists(&asked).await.unwrap_or(false)
        || coordinator.caught_up().await.is_err()
        || coordinator.permits(RESTORE_LEVEL).is_err()
    {
        return;
    }
    let answer = match take(&asked).await {
        Ok(request) => carry_out(coordinator, desk, hold, request).await,
        Err(error) => Err(format!("the coordinator cannot read {REQUEST}: {error}")),
    };
    if let Ok(Err(error)) = tokio::task::spawn_blocking(move || write(&answered, &answer)).await {
        tracing::error!(%error, "cannot answer `aureole admin finish-restore`");
    }
}

async fn carry_out(
    coordinator: &Coordinator,
    desk: &Desk,
    hold: &Hold,
    request: FinishRequest,
) -> Result<RestoreReport, String> {
    let act_of = |id: &RevokedId| coordinator.read(|state| id.act(state));
    if let Some(id) = request.typed.iter().find(|id| act_of(id).is_none()) {
        return Err(format!(
            "the backup has no {id}, so nothing was changed: correct the id, or leave it out if it is newer than the backup"
        ));
    }
    let failed = |why| format!("the restore is not finished, so repeat the command: {why}");
    let mut all = request.listed;
    all.extend(request.typed.into_iter().map(Withdrawal::Revoked));
    let (repeater, mut revoked) = (Repeater::new(coordinator, desk, &all)?, Vec::new());
    // Suspensions come last, because the ledger refuses to configure a suspended tenant's plugin.
    let mut all = Vec::from_iter(&all);
    all.sort_by_key(|it| matches!(it, Withdrawal::Revoked(RevokedId::Tenant(_))));
    for withdrawal in all {
        let repeated = repeater.repeat(withdrawal).await;
        if repeated.map_err(|why| failed(format!("{withdrawal}: {why}")))? {
            revoked.push(withdrawal.to_string());
        }
    }
    let since = hold.since();
    if request.release {
        // Other machines may have been restored after this one.
        let through = millis(SystemTime::now()).max(since.unwrap_or(0));
        let finished = coordinator.enact(AuditAction::RestoreFinished { through }, ACTOR);
        finished.await.map_err(failed)?;
        let _stale = coordinator.caught_up().await;
        hold.end_if_finished(coordinator).await;
    }
    Ok(RestoreReport {
        was_held: since.is_some(),
        revoked,
        valid: coordinator.read(valid),
    })
}

fn valid(state: &State) -> Vec<HeldCredential> {
    let keys = state.keys().filter(|key| key.is_alive(state.time()));
    let keys = keys.map(|key| {
        let holder = format!("{} of {} {}", key.role, key.tenant, key.label);
        (key.id.to_string(), holder)
    });
    let tenants = state.tenants().filter(|(_, tenant)| !tenant.suspended);
    let tenants = tenants.map(|(id, _)| (RevokedId::Tenant(id.clone()).to_string(), String::new()));
    let workers = state
        .worker_certificates()
        .filter(|(_, it)| state.revocation_list().covering(it).is_none())
        .map(|(worker, it)| (it.id.to_string(), format!("worker {worker}")));
    let all = keys.chain(tenants).chain(workers);
    all.map(|(id, holder)| HeldCredential { id, holder })
        .collect()
}

/// The file is public, because root may ask a coordinator that runs as another user.
fn write(path: &Path, message: &impl Serialize) -> io::Result<()> {
    write_public(path, &serde_json::to_vec(message)?).map_err(io::Error::other)
}

async fn take<T: serde::de::DeserializeOwned>(path: &Path) -> io::Result<T> {
    let bytes = tokio::fs::read(path).await;
    tokio::fs::remove_file(path).await?;
    Ok(serde_json::from_slice(&bytes?)?)
}
