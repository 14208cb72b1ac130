//! The mark of an unfinished restore in a coordinator's folder, and the refusal of the certificates that it holds.

use std::fs::{self, File};
use std::io;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::{SystemTime, UNIX_EPOCH};

use aureole_coordinator::Coordinator;
use aureole_desk::admin::HELD;
use aureole_ledger::{CertificateId, Millis, State};
use tonic::service::Interceptor;
use tonic::{Request, Status};

use aureole_authority::{
    Caller, Certificate, Credentials, Peer, Role, Transport, read_certificates,
};

/// Exists from a restore until its end. It was changed last at the restore, and has the certificates that are not held.
const FILE: &str = "restore.hold";

/// Whether this coordinator holds credentials, and which.
#[derive(Debug, Default)]
pub struct Hold {
    file: PathBuf,
    restored_at: Millis,
    /// The certificates of the administrator and of the restored coordinators, as far as `restore.sh` found them.
    exempt: Vec<CertificateId>,
    /// Whether `exempt` has the coordinators. Otherwise all coordinators are admitted, because they must elect a leader.
    knows_members: bool,
    /// Spares Raft's calls the ledger's lock.
    is_on: AtomicBool,
    /// What refuses revoked certificates on the connections. `None` without TLS.
    credentials: Option<Arc<Credentials>>,
}

/// Refuses the callers that a restore holds.
#[derive(Clone, Debug)]
pub enum HoldGuard {
    /// For every internal service.
    Certificates(Arc<Hold>),
    /// For the service that takes join tokens. A token does not say how old it is, so all are held.
    Tokens(Arc<Hold>),
}

// === impl Hold ===

impl Hold {
    /// Reads the mark. It must run before the log of proofs gets its new key, which rewrites `log.birth`.
    pub fn open(folder: &Path, transport: &Transport) -> io::Result<Self> {
        let (file, birth) = (folder.join(FILE), folder.join("log.birth"));
        // An operator who restores a snapshot of the disk writes only this word.
        if fs::read(&birth).is_ok_and(|text| text.trim_ascii() == b"restored") {
            let mark = File::options().append(true).create(true).open(&file)?;
            mark.set_modified(fs::metadata(&birth)?.modified()?)?;
            mark.sync_all()?;
            File::open(folder)?.sync_all()?;
        }
        if !file.try_exists()? {
            return Ok(Self::default());
        }
        let exempt = read_certificates(&file).unwrap_or_default();
        let exempt = Vec::from_iter(exempt.iter().map(Certificate::id));
        let own = transport.credentials().map(|it| it.identity().facts().id);
        tracing::warn!("API keys, certificates and join tokens are refused: {HELD}");
        Ok(Self {
            restored_at: millis(fs::metadata(&file)?.modified()?),
            knows_members: own.is_some_and(|own| exempt.contains(&own)),
            is_on: AtomicBool::new(true),
            credentials: transport.credentials().cloned(),
            exempt,
            file,
        })
    }

    /// Returns the time of the restore, until it is finished.
    pub fn since(&self) -> Option<Millis> {
        let is_on = self.is_on.load(Ordering::SeqCst);
        is_on.then_some(self.restored_at)
    }

    /// Waits until no restore is unfinished.
    pub async fn ended(&self) {
        while self.since().is_some() {
            tokio::time::sleep(super::LOOK_EVERY).await;
        }
    }

    /// Removes the mark, once the ledger says that the restore is finished.
    pub(super) async fn end_if_finished(&self, coordinator: &Coordinator) {
        let is_finished = |at| coordinator.read(|state| state.has_finished_restore(at));
        if self.since().is_some_and(is_finished) {
            // The connections' copy of the revocations lags behind the ledger, and must not when the hold ends.
            if let Some(credentials) = &self.credentials {
                credentials.follow(&coordinator.read(State::denylist));
            }
            self.is_on.store(false, Ordering::SeqCst);
            // If the file stays, the next start finds the restore finished too.
            let _removed = tokio::fs::remove_file(&self.file).await;
            tracing::info!("the restore is finished, and the held credentials are released");
        }
    }

    fn holds(&self, peer: &Peer) -> bool {
        self.since().is_some_and(|at| peer.facts.signed_at <= at)
            && !self.exempt.contains(&peer.facts.id)
            && (self.knows_members || peer.name.role != Role::Coordinator)
    }
}

// === impl HoldGuard ===

impl Interceptor for HoldGuard {
    fn call(&mut self, request: Request<()>) -> Result<Request<()>, Status> {
        let caller = request.extensions().get::<Caller>();
        let held = match (&*self, caller.and_then(|it| it.peer.as_deref())) {
            (Self::Certificates(hold), Some(peer)) if hold.holds(peer) => {
                format!("the certificate {} of {}", peer.facts.id, peer.name)
            }
            (Self::Tokens(hold), _) if hold.since().is_some() => "the join token".to_owned(),
            _ => return Ok(request),
        };
        Err(Status::unauthenticated(format!("{held} is held: {HELD}")))
    }
}

pub(super) fn millis(time: SystemTime) -> Millis {
    let since = time.duration_since(UNIX_EPOCH).unwrap_or_default();
    Millis::try_from(since.as_millis()).unwrap_or(Millis::MAX)
}
