//! The coordinator role of a process: ledger, depot, vault, and the desk that gateways call.

mod callers;

use std::collections::BTreeMap;
use std::net::SocketAddr;
use std::sync::Arc;
use std::sync::atomic::AtomicBool;
use std::time::Duration;

use aureole_channels::Addressee;
use aureole_coordinator::blobs::{
    BlobMaintainer, BlobMaintainerConfig, BlobsService, Collector, DirectService, KeyRing, Links,
    ReplicasService, Replicated, Roots, UploadsService,
};
use aureole_coordinator::receipts::{
    CheckpointSigner, CopyCheck, LogMaintainer, LogMaintainerConfig, LogService,
};
use aureole_coordinator::{Coordinator, Speeds, SystemClock};
use aureole_receipts::SignerKey;
use aureole_relay::{DeskService, Local};
use aureole_store::{Cache, Depot, DepotConfig, InputVault, SharedBlobs};
use aureole_telemetry::Meters;
use aureole_webhooks::{Dispatcher, Sender, SystemResolver};
use aureole_worker_engine::{Provers, ProversConfig, Sandboxes};
use parking_lot::Mutex;
use tokio::net::TcpListener;
use tokio::task::JoinHandle;
use tokio_util::sync::CancellationToken;
use tonic::service::interceptor::{InterceptedService, InterceptorLayer};
use tower::util::MapRequestLayer;

use self::callers::{GatewayGuard, WorkerGuard};
use super::acceptor;
use super::disk::DiskGuard;
use super::runtimes::{self, OnRuntime};
use super::{StartError, bind, cores, provers_config, sandboxes_config};
use crate::descriptors;
use crate::link::Link;
use crate::metrics::MemberSource;
use crate::open_history::open_history;
use aureole_authority::{Guard, Role, Transport};
use aureole_config::{Config, Founding};
use aureole_desk::archivist::{self, Copies, HistoryService};
use aureole_desk::check::Checker;
use aureole_desk::history::{ArchiveRoots, History};
use aureole_desk::post::{self, LedgerOutbox};
use aureole_desk::secret::Secret;
use aureole_desk::verdicts::Verifications;
use aureole_desk::verifier::{ChildVerifier, Repeater};
use aureole_desk::{Desk, Stores};
use aureole_operator::certificates::OwnCertificates;
use aureole_operator::certificates::service::CertificatesService;
use aureole_operator::denylist::service::DenylistService;
use aureole_operator::enrol::{EnrolService, Signer};
use aureole_operator::log_key;
use aureole_operator::restore::{self, Hold, HoldGuard};
use aureole_operator::upkeep::UpkeepService;

/// The default id of a single coordinator.
const SINGLE_ID: u64 = 1;

/// A running coordinator.
#[derive(Debug)]
pub(super) struct Member {
    coordinator: Coordinator,
    blobs: SharedBlobs,
    replicated: Replicated,
    keys: KeyRing,
    collector: Collector,
    maintainer: BlobMaintainer,
    history: History,
    copies: Option<Copies>,
    links: Arc<Links>,
    checkpoint_signer: CheckpointSigner,
    log_maintainer: LogMaintainer,
    verifications: Verifications,
    hold: Arc<Hold>,
    listener: Mutex<Option<(SocketAddr, TcpListener)>>,
    link: Link,
    /// Set by a worker in this process, so that checks reuse its children.
    checker: Option<Checker>,
    background: Mutex<Vec<JoinHandle<()>>>,
}

// === impl Member ===

impl Member {
    /// Opens the folder and starts the member and its upkeep.
    pub(super) async fn start(
        config: &Config,
        transport: &Transport,
        cache: Option<Cache>,
        meters: &Meters,
        disk_hangs: &Arc<AtomicBool>,
        speeds: Speeds,
        stop: &CancellationToken,
    ) -> Result<Self, StartError> {
        let listener = match config.cluster.listens()? {
            Some(address) => Some((address, bind(address).await?)),
            None => None,
        };
        let data = |name: &str| config.data_dir.join(name);
        let log_key = log_key(config)?;
        let dial = Arc::new(transport.clone());
        let bulk = Transport::Bulk(Box::new(transport.clone()));
        let links = Arc::new(Links::new(Arc::new(bulk)));
        let depot = DepotConfig {
            reserve_bytes: config.depot.reserve_bytes,
            ..DepotConfig::default()
        };
        let depot = Depot::open_with(&data("depot"), depot)?;
        let hold = Hold::open(&config.data_dir, transport).map_err(|source| StartError::File {
            path: config.data_dir.clone(),
            source,
        })?;
        let bucket = super::bucket::open(config, log_key.verifier().to_string(), &depot).await?;
        let replicated = Replicated::new(depot, links.clone()).with_bucket(bucket.clone());
        let blobs: SharedBlobs = Arc::new(replicated.clone());
        let keys = KeyRing::new(InputVault::open(&data("vault"))?, links.clone());
        let history = open_history(config, cache).await?;
        let verifier_config = ProversConfig {
            size: 1,
            threads: cores(),
            ..provers_config(config)?.for_verifying()
        };
        // API callers and task completions have separate verifiers, so neither waits for the other.
        let verifications = super::verifying::verifications(config, &blobs, meters.verify())?;
        let provers = || Provers::new(verifier_config.clone(), blobs.clone());
        let mut sandboxes = sandboxes_config(config, &verifier_config);
        sandboxes.size = 2;
        sandboxes.shares_disk_with = Some(replicated.local().clone());
        let sandboxes = Sandboxes::new(sandboxes, blobs.clone())?;
        let repeater = Repeater::new(sandboxes, verifier_config.clone(), blobs.clone());
        let verifier = ChildVerifier::new(provers()).with_large(provers());
        let verifier = Arc::new(verifier.with_repeater(repeater));
        let mut member = member_config(config, transport)?;
        member.meters = meters.leader();
        member.consensus.disk_hangs = Arc::clone(disk_hangs);
        member.consensus.speeds = speeds;
        member.consensus.settings =
            super::settings::shared(config, log_key.verifier(), &secret(config)?);
        let coordinator = Coordinator::start(
            member,
            blobs.clone(),
            verifier,
            Arc::new(keys.clone()),
            Arc::new(SystemClock::default()),
            dial,
        )
        .await?;
        coordinator.attach(&links, &keys);
        if config.cluster.founding == Founding::Alone {
            // No submission is in flight yet, so a key without a task is an orphan.
            keys.sweep_orphans(Duration::ZERO).await?;
        }
        // Before the upkeep, which must know whether the folder is a copy.
        let checkpoint_signer = CheckpointSigner::new(
            coordinator.clone(),
            log_key,
            CopyCheck::open(data("log.birth")),
        );
        let copies = history.file().map(|file| {
            let (is_archive, disk) = (!history.is_shared(), replicated.local().clone());
            Copies::new(
                file.clone(),
                is_archive,
                coordinator.clone(),
                links.clone(),
                disk,
            )
        });
        // In this order: a task is in the archive before the ledger forgets it.
        let archived = ArchiveRoots::with_copies(&coordinator, history.archive(), copies.as_ref());
        let roots: Vec<Arc<dyn Roots>> = vec![Arc::new(coordinator.clone()), archived.clone()];
        let collector =
            Collector::new(replicated.local().clone(), roots).of_member(&coordinator, bucket);
        let maintainer = BlobMaintainer::start(
            BlobMaintainerConfig::default(),
            coordinator.clone(),
            replicated.clone(),
            keys.clone(),
            collector.clone(),
            Some(archived),
        );
        let log_maintainer = LogMaintainer::start(
            LogMaintainerConfig::default(),
            coordinator.clone(),
            links.clone(),
            checkpoint_signer.clone(),
        );
        let router =
            tonic::transport::Server::builder().add_service(coordinator.local_workers_service());
        let (link, served) = Link::serve(router, stop.clone());
        Ok(Self {
            coordinator,
            blobs,
            replicated,
            keys,
            collector,
            maintainer,
            history,
            copies,
            links,
            checkpoint_signer,
            log_maintainer,
            verifications,
            hold: Arc::new(hold),
            listener: Mutex::new(listener),
            link,
            checker: None,
            background: Mutex::new(vec![served]),
        })
    }

    /// Starts the desk and, if there is an internal address, the internal services.
    pub(super) async fn open(
        &self,
        config: &Config,
        transport: &Transport,
        certificates: &OwnCertificates,
        stop: &CancellationToken,
    ) -> Result<Local, StartError> {
        let checker = match &self.checker {
            Some(checker) => checker.clone(),
            None => checker(config, &self.blobs, self.depot())?,
        };
        let stores = Stores {
            depot: self.blobs.clone(),
            disk: self.replicated.local().clone(),
            upkeep: self.maintainer.upkeep(),
            keys: self.keys.clone(),
            history: self.history.clone(),
        };
        let desk = Desk::new(
            stores,
            self.coordinator.clone(),
            self.verifications.clone(),
            self.checkpoint_signer.clone(),
            secret(config)?,
            config.plugins.signers()?,
            checker,
        );
        #[cfg(feature = "midnight")]
        desk.set_midnight_params(super::midnight::params_source(config));
        if let Some(credentials) = transport.credentials() {
            desk.watch_certificates(Arc::clone(credentials));
        }
        if let Some(restored_at) = self.hold.since() {
            desk.hold_credentials(restored_at);
        }
        let mut background = vec![tokio::spawn(restore::run(
            self.coordinator.clone(),
            desk.clone(),
            config.data_dir.clone(),
            Arc::clone(&self.hold),
            stop.clone(),
        ))];
        background.extend(self.post(config, &desk, stop)?);
        let local = Local {
            desk: desk.clone(),
            coordinator: self.coordinator.clone(),
            member: self.coordinator.id(),
        };
        let archivist = tokio::spawn(archivist::run(
            desk,
            self.copies.clone(),
            self.links.clone(),
            stop.clone(),
        ));
        let listener = self.listener.lock().take();
        background.push(archivist);
        if let Some(listener) = listener {
            let signer = certificates.authority.clone().map(|authority| Signer {
                authority,
                guard: transport.guard(&[Role::Coordinator, Role::Gateway, Role::Worker]),
                coordinator: self.coordinator.clone(),
            });
            background.push(self.serve(
                config,
                listener,
                transport,
                local.clone(),
                signer,
                stop,
            )?);
        }
        self.background.lock().extend(background);
        Ok(local)
    }

    /// Starts webhook delivery, if it is enabled.
    fn post(
        &self,
        config: &Config,
        desk: &Desk,
        stop: &CancellationToken,
    ) -> Result<Option<JoinHandle<()>>, StartError> {
        let webhooks = &config.webhooks;
        if !webhooks.enabled {
            return Ok(None);
        }
        let sender = Sender::new(
            webhooks.rules(),
            Arc::new(SystemResolver::default()),
            webhooks.authorities.as_deref(),
        )?;
        let office = Arc::new(LedgerOutbox::new(self.coordinator.clone(), desk));
        let dispatcher = Dispatcher::new(office, sender, webhooks.schedule());
        desk.deliver_by(dispatcher.clone());
        let delivering = post::run(self.coordinator.clone(), dispatcher, stop.clone());
        let (hold, stop) = (Arc::clone(&self.hold), stop.clone());
        Ok(Some(tokio::spawn(async move {
            // A restored webhook may have been deleted since, and a restored event's task erased.
            if stop.run_until_cancelled(hold.ended()).await.is_some() {
                delivering.await;
            }
        })))
    }

    /// Serves the internal gRPC services, each restricted to the roles that may call it.
    fn serve(
        &self,
        config: &Config,
        (address, listener): (SocketAddr, TcpListener),
        transport: &Transport,
        local: Local,
        signer: Option<Signer>,
        stop: &CancellationToken,
    ) -> Result<JoinHandle<()>, StartError> {
        let members = transport.guard(&[Role::Coordinator]);
        let operators = transport.guard(&[Role::Coordinator, Role::Admin]);
        let workers = transport.guard(&[Role::Coordinator, Role::Worker]);
        let gateways = transport.guard(&[Role::Coordinator, Role::Gateway]);
        let direct = config.depot.s3.iter().find(|s3| s3.direct).map(|_| {
            let service = DirectService::server(self.replicated.clone(), config.params_dir());
            guarded(service, workers.clone())
        });
        let replicas = ReplicasService::server(
            self.replicated.clone(),
            self.keys.clone(),
            self.collector.clone(),
        );
        let coordinator = &self.coordinator;
        let upkeep = UpkeepService::server(
            self.replicated.clone(),
            self.collector.clone(),
            coordinator.clone(),
            Arc::clone(self.history.archive()),
            self.copies.clone(),
        );
        let history = guarded(
            HistoryService::server(self.history.clone()),
            members.clone(),
        );
        let certificates = CertificatesService::server(coordinator.clone(), transport);
        let everyone =
            transport.guard(&[Role::Coordinator, Role::Admin, Role::Worker, Role::Gateway]);
        let denylists = DenylistService::server(coordinator, transport, stop);
        let router = Transport::server()
            .layer(MapRequestLayer::new(
                Guard::mark_greeting::<tonic::body::Body>,
            ))
            .layer(InterceptorLayer::new(Addressee(coordinator.id())))
            .layer(InterceptorLayer::new(HoldGuard::Certificates(
                self.hold.clone(),
            )))
            .add_service(InterceptedService::new(
                coordinator.raft_service(),
                members.clone(),
            ))
            .add_service(guarded(
                replicas,
                DiskGuard(members.clone(), coordinator.clone()),
            ))
            .add_service(guarded(
                UploadsService::for_members(self.replicated.clone()),
                DiskGuard(members.clone(), coordinator.clone()),
            ))
            .add_service(guarded(
                LogService::server(coordinator.log().clone(), self.checkpoint_signer.clone()),
                members,
            ))
            .add_service(guarded(coordinator.members_service(), operators.clone()))
            .add_service(guarded(certificates, operators.clone()))
            .add_optional_service(denylists.map(|service| guarded(service, everyone)))
            .add_service(guarded(upkeep, operators))
            // No role is needed: a process that joins with a token has no certificate yet.
            .add_service(guarded(
                EnrolService::server(signer.clone()),
                HoldGuard::Tokens(self.hold.clone()),
            ))
            .add_service(OnRuntime::here(EnrolService::renewal_server(signer)))
            .add_service(guarded(
                coordinator.workers_service(),
                WorkerGuard(workers.clone(), coordinator.clone()),
            ))
            .add_service(guarded(
                UploadsService::for_workers(self.replicated.clone()),
                DiskGuard(workers.clone(), coordinator.clone()),
            ))
            .add_service(guarded(
                BlobsService::server(self.replicated.clone()),
                DiskGuard(workers, coordinator.clone()),
            ))
            .add_optional_service(direct)
            .add_service(history)
            .add_service(guarded(
                DeskService::server(local),
                GatewayGuard(gateways, coordinator.clone()),
            ));
        let runtime = coordinator.raft_runtime();
        let listener = runtimes::move_listener(listener, &runtime)
            .map_err(|source| StartError::Listen { address, source })?;
        let most = descriptors::connections("internal", descriptors::INTERNAL_MAX);
        let (stop, transport) = (stop.clone(), transport.clone());
        Ok(runtime.spawn(async move {
            let incoming = transport.accept(acceptor::incoming(listener, most));
            let served =
                router.serve_with_incoming_shutdown(incoming, stop.clone().cancelled_owned());
            // Streams of workers and members never end by themselves, so the wait is limited.
            tokio::select! {
                result = served => if let Err(error) = result {
                    tracing::error!(%error, "the internal gRPC server failed");
                },
                () = async { stop.cancelled().await; tokio::time::sleep(CLOSE_TIMEOUT).await } => {}
            }
        }))
    }

    /// The source of this coordinator's metrics.
    pub(super) fn source(&self) -> MemberSource {
        MemberSource {
            coordinator: self.coordinator.clone(),
            history: self.history.clone(),
            bucket: self.replicated.bucket().cloned(),
            disk: self.replicated.local().clone(),
            upkeep: self.maintainer.upkeep(),
        }
    }

    pub(super) fn coordinator(&self) -> &Coordinator {
        &self.coordinator
    }

    pub(super) fn blobs(&self) -> &SharedBlobs {
        &self.blobs
    }

    /// The depot on this member's own disk.
    pub(super) fn depot(&self) -> &Depot {
        self.replicated.local()
    }

    pub(super) fn link(&self) -> Link {
        self.link.clone()
    }

    /// Lends a worker's children to the desk's checks.
    pub(super) fn lend(&mut self, checker: Checker) {
        self.checker = Some(checker);
    }

    /// Stops granting leases and transfers leadership, so that the cluster need not wait for an
    /// election.
    pub(super) async fn quiesce(&self) {
        self.coordinator.quiesce();
        self.coordinator.step_aside().await;
    }

    /// Waits until the member stops by itself, and returns the reason.
    pub(super) async fn halted(&self) -> String {
        self.coordinator.stopped().await
    }

    /// Shuts down. The node's cancellation token must already be cancelled.
    pub(super) async fn stop(self) {
        let background = self.background.into_inner();
        for task in background {
            if let Err(error) = task.await {
                tracing::error!(%error, "a background task did not shut down cleanly");
            }
        }
        self.maintainer.stop().await;
        self.log_maintainer.stop().await;
        self.coordinator.shutdown().await;
        self.history.close().await;
    }
}

/// Restricts a service to some roles, and runs its calls on the process's runtime.
fn guarded<S, G>(service: S, guard: G) -> InterceptedService<OnRuntime<S>, G> {
    InterceptedService::new(OnRuntime::here(service), guard)
}

/// How long requests from other processes may continue after a stop was requested.
const CLOSE_TIMEOUT: Duration = Duration::from_secs(2);

fn member_config(
    config: &Config,
    transport: &Transport,
) -> Result<aureole_coordinator::Config, StartError> {
    let id = config.cluster.id.unwrap_or(SINGLE_ID);
    let mut member = aureole_coordinator::Config::new(id, config.raft_dir());
    member.lease = Duration::from_millis(config.worker.lease_ms);
    if let Some(entries) = config.cluster.snapshot_entries {
        member.consensus.snapshot_every = entries.get().into();
    }
    if let Some(ms) = config.cluster.heartbeat_ms {
        member.consensus.heartbeat = Duration::from_millis(ms);
    }
    member.consensus.tls = transport.member_tls();
    member.consensus.hang_timeout = config.limits.hang_timeout();
    member.losses_max = config.worker.losses_max;
    member.ceilings.clone_from(&config.limits.tenants);
    member.consensus.receipts_dir = config.data_dir.join("receipts");
    member.consensus.address = config.cluster.advertised()?.unwrap_or_default();
    if let Some(credentials) = transport.credentials() {
        member
            .consensus
            .cluster
            .clone_from(&credentials.identity().name().cluster);
    }
    let members: BTreeMap<u64, String> = config.cluster.members()?;
    member.consensus.founding = match config.cluster.founding {
        Founding::Alone => aureole_coordinator::Founding::Alone,
        Founding::Founders => aureole_coordinator::Founding::Founders(members),
        Founding::Join => aureole_coordinator::Founding::Join,
    };
    Ok(member)
}

/// The secret for hashing idempotency keys. A single node creates its own. Members of a group must
/// share one, or the next leader would not recognise a repeated key.
fn secret(config: &Config) -> Result<Secret, StartError> {
    let path = config.secret_file();
    let opened = match config.cluster.founding {
        Founding::Alone => Secret::open(&path),
        Founding::Founders | Founding::Join => Secret::read(&path),
    };
    opened.map_err(|source| StartError::File { path, source })
}

/// The log key. A single node creates its own. Members of a group must share one, or each leader
/// would sign a different log.
fn log_key(config: &Config) -> Result<SignerKey, StartError> {
    let path = config.log_key_file();
    let origin = config.receipts.origin.as_deref();
    let key = match config.cluster.founding {
        Founding::Alone => log_key::open(&path, origin),
        Founding::Founders | Founding::Join => log_key::read(&path, origin),
    };
    Ok(key?)
}

/// Child processes for checks, in a process that has no worker.
fn checker(config: &Config, blobs: &SharedBlobs, disk: &Depot) -> Result<Checker, StartError> {
    let mut provers = provers_config(config)?;
    provers.size = 1;
    let mut sandboxes = sandboxes_config(config, &provers);
    sandboxes.size = 1;
    sandboxes.shares_disk_with = Some(disk.clone());
    let sandboxes = Sandboxes::new(sandboxes, blobs.clone())?;
    Ok(Checker::new(
        sandboxes,
        Provers::new(provers, blobs.clone()),
    ))
}
