//! Reads each value of the metrics page from its source, without holding up other work.

use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::{SystemTime, UNIX_EPOCH};

use aureole_api::rest::Health;
use aureole_coordinator::blobs::Upkeep;
use aureole_coordinator::{Coordinator, SlowPart, Speeds};
use aureole_gateway::Platform;
use aureole_ledger::{Millis, State};
use aureole_store::{Bucket, Depot};
use aureole_telemetry::{MeterError, Meters};
use aureole_worker::{Provers, RemoteBlobs, WorkerMonitor};
use tokio::sync::watch;

use super::facts::{ArchiveFacts, Facts, JoinedWorker, LeaderFacts, MemberFacts, WorkerFacts};
use super::sheet;
use aureole_desk::archivist;
use aureole_desk::health;
use aureole_desk::history::History;
use aureole_operator::certificates::OwnCertificates;

/// Most files of compiled code that are measured: a hundred plugins in ten versions each. Further
/// files are not counted.
const CODE_FILES_MAX: usize = 1000;

/// The sources of the metrics. Parts that this process does not run are `None`.
pub(crate) struct Sources {
    meters: Meters,
    started_at: u64,
    roles: String,
    pub(crate) certificates: Arc<OwnCertificates>,
    /// Set while the disk hangs. The page then shows no sizes of files.
    pub(crate) disk_hangs: Arc<AtomicBool>,
    pub(crate) member: Option<MemberSource>,
    pub(crate) worker: Option<WorkerSource>,
    /// The times of a worker whose process has no coordinator.
    pub(crate) worker_speeds: Option<Speeds>,
    pub(crate) platform: Option<Arc<dyn Platform>>,
}

/// A coordinator.
pub(crate) struct MemberSource {
    pub(crate) coordinator: Coordinator,
    pub(crate) history: History,
    pub(crate) disk: Depot,
    pub(crate) bucket: Option<Bucket>,
    pub(crate) upkeep: watch::Receiver<Upkeep>,
}

/// A worker.
pub(crate) struct WorkerSource {
    pub(crate) monitor: WorkerMonitor,
    pub(crate) provers: Provers,
    pub(crate) blobs: Option<Arc<RemoteBlobs>>,
    pub(crate) code_dir: PathBuf,
}

// === impl Sources ===

impl Sources {
    /// Starts with the counters only. The caller adds the other sources.
    pub(crate) fn new(meters: Meters, roles: String) -> Self {
        let started = SystemTime::now().duration_since(UNIX_EPOCH);
        Self {
            meters,
            // A clock before 1970 counts as unset, and gives 0.
            started_at: started.map_or(0, |since| since.as_secs()),
            roles,
            certificates: Arc::default(),
            disk_hangs: Arc::default(),
            member: None,
            worker: None,
            worker_speeds: None,
            platform: None,
        }
    }

    /// Looks everything up and writes the page.
    ///
    /// # Errors
    /// [`MeterError`]: a metric is invalid for Prometheus, or there are too many.
    pub(super) async fn page(&self) -> Result<String, MeterError> {
        let facts = self.facts().await;
        self.meters.page(sheet::of(&facts)?)
    }

    /// The health of the process. A gateway reports the same as on its API's `/health/ready`. Any
    /// other process is ready if it has a leader. A coordinator adds its disk checks, which do not
    /// affect readiness.
    pub(super) async fn health(&self) -> Health {
        if let Some(platform) = &self.platform {
            return platform.health().await;
        }
        let member = self.member.as_ref();
        let member = member.map(|member| health::member(&member.coordinator));
        let worker = self.worker.as_ref();
        let worker = worker.map(|WorkerSource { monitor, .. }| match monitor.trouble() {
            Some(trouble) => health::unfit_worker(trouble),
            None => health::worker(monitor.is_joined(), monitor.set_aside()),
        });
        let mut checks: Vec<_> = member.into_iter().chain(worker).collect();
        let ready = checks.iter().all(|check| check.ok);
        if let Some(member) = &self.member {
            let (disk, upkeep) = (&member.disk, &member.upkeep);
            checks.extend(health::of_disk(disk, upkeep, &member.coordinator).await);
            checks.extend(health::of_follower(&member.history, &member.coordinator).await);
        } else {
            checks.extend(health::speed(&self.slow_parts()));
        }
        self.certificates.warn(&mut checks);
        Health {
            ready,
            version: env!("CARGO_PKG_VERSION").to_owned(),
            node: None,
            checks,
        }
    }

    fn slow_parts(&self) -> Vec<SlowPart> {
        match &self.member {
            Some(member) => member.coordinator.slow_parts(),
            None => self
                .worker_speeds
                .iter()
                .flat_map(|it| it.slow_parts(None))
                .collect(),
        }
    }

    async fn facts(&self) -> Facts {
        let has_disk = !self.disk_hangs.load(Ordering::Relaxed);
        let worker = self.worker.as_ref();
        let is_unfit = worker.is_some_and(|worker| worker.monitor.trouble().is_some());
        // A process that is only a worker has one check, which has its own metric. Only a fault of its machine must
        // raise the alert for a process that is not ready.
        let health = match self.platform.is_some() || self.member.is_some() || is_unfit {
            true => Some(self.health().await),
            false => None,
        };
        Facts {
            started_at: self.started_at,
            roles: self.roles.clone(),
            certificate_ends: self.certificates.first_end(),
            slow: self.slow_parts(),
            member: match &self.member {
                Some(member) => Some(member.look(has_disk).await),
                None => None,
            },
            worker: match &self.worker {
                Some(worker) => Some(worker.look(has_disk).await),
                None => None,
            },
            ready: health.as_ref().map(|health| health.ready),
            checks: health
                .into_iter()
                .flat_map(|health| health.checks)
                .map(|check| (check.name, check.ok))
                .collect(),
        }
    }
}

// === impl MemberSource ===

impl MemberSource {
    async fn look(&self, has_disk: bool) -> MemberFacts {
        let coordinator = self.coordinator.clone();
        let (mut disk_use, mut space) = (None, None);
        if has_disk {
            let sizes = tokio::task::spawn_blocking(move || coordinator.disk_use());
            (disk_use, space) = (sizes.await.ok(), self.disk.space().await.ok());
        }
        MemberFacts {
            standing: self.coordinator.standing(),
            clock_off_ms: self.coordinator.now().abs_diff(wall_ms()),
            // If either of these two lookups fails, the health checks report it with the reason.
            disk_use: disk_use.unwrap_or_default(),
            space,
            leaves: self.coordinator.log().size(),
            upkeep: *self.upkeep.borrow(),
            store: self.bucket.iter().flat_map(Bucket::requests).collect(),
            leader: self.coordinator.is_leading().then(|| self.leader()),
        }
    }

    fn leader(&self) -> LeaderFacts {
        let coordinator = &self.coordinator;
        let now = coordinator.now();
        let waiting_max = self.history.buffer_tasks();
        let workers = coordinator.workers();
        let threads = workers
            .first()
            .map_or(1, |worker| (worker.cores / worker.slots.max(1)).max(1));
        let leases_of = |state: &State| {
            let leases = workers
                .iter()
                .map(|worker| state.leases_of(&worker.id).count());
            leases.sum::<usize>() as u64
        };
        let busy_workers = |state: &State| {
            let busy = workers
                .iter()
                .filter(|worker| state.leases_of(&worker.id).next().is_some());
            busy.count() as u64
        };
        let mut facts = coordinator.read(|state| {
            let oldest = state
                .finished_tasks()
                .next()
                .and_then(|task| task.finished_at);
            LeaderFacts {
                now,
                backlog: state.backlog(threads),
                waiting: state.waiting_count(),
                running: state.running_count(),
                unfinished: state.queued_count() + state.running_count() + state.waiting_count(),
                leases: leases_of(state),
                busy_workers: busy_workers(state),
                archive: ArchiveFacts {
                    waiting: state.finished_count(),
                    waiting_max,
                    lag_ms: archivist::lag_ms(now, oldest),
                },
                receipts: state.log().size(),
                workers: Vec::new(),
                tenants: state.settled_usage(),
            }
        });
        let joined = workers.into_iter().map(|worker| JoinedWorker {
            name: worker.id.to_string(),
            slots: worker.slots,
            available: worker.takes_tasks(),
            draining: worker.draining,
            set_aside: worker.set_aside.is_some(),
            quarantined: worker.distrust.quarantined_at.is_some(),
        });
        facts.workers = joined.collect();
        facts
    }
}

// === impl WorkerSource ===

impl WorkerSource {
    async fn look(&self, has_disk: bool) -> WorkerFacts {
        let dir = self.code_dir.clone();
        let code_bytes = match has_disk {
            true => tokio::task::spawn_blocking(move || bytes_in(&dir)).await,
            false => Ok(0),
        };
        WorkerFacts {
            joined: self.monitor.is_joined(),
            slots: self.monitor.slots(),
            running: self.monitor.running() as u64,
            warm_keys: self.provers.warm().len() as u64,
            key_bytes: self.provers.warm_bytes(),
            code_bytes: code_bytes.unwrap_or_default(),
            blob_bytes: self.blobs.as_ref().map(|blobs| blobs.cached_bytes()),
        }
    }
}

/// This machine's wall clock.
fn wall_ms() -> Millis {
    let since = SystemTime::now().duration_since(UNIX_EPOCH);
    // A clock before 1970 counts as unset, and gives 0.
    let since = since.map_or(0, |since| since.as_millis());
    Millis::try_from(since).unwrap_or(Millis::MAX)
}

/// Total size of the files in a folder, or 0 if the folder cannot be read.
fn bytes_in(dir: &Path) -> u64 {
    let files = std::fs::read_dir(dir).into_iter().flatten();
    let files = files.take(CODE_FILES_MAX).filter_map(Result::ok);
    let sizes = files.filter_map(|file| file.metadata().ok());
    sizes
        .filter(|file| file.is_file())
        .map(|file| file.len())
        .sum()
}
