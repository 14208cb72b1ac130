//! A group of one coordinator, for tests. The tests of `node` and `operator` include this file too.
#![allow(clippy::unwrap_used, reason = "a test that cannot go on fails")]

use std::sync::Arc;

use aureole_coordinator::blobs::{KeyRing, Links};
use aureole_coordinator::{Coordinator, Founding, NoDialer, SystemClock};
use aureole_store::{Depot, InputVault, SharedBlobs};
use aureole_worker_engine::{ChildCommand, Provers, ProversConfig};
use tempfile::TempDir;

use crate::verifier::ChildVerifier;

/// A single coordinator and its folder.
pub(crate) struct SingleCoordinator {
    pub(crate) coordinator: Coordinator,
    _folder: TempDir,
}

impl SingleCoordinator {
    pub(crate) async fn new() -> Self {
        Self::founded_by(Founding::Alone).await
    }

    pub(crate) async fn founded_by(founding: Founding) -> Self {
        let folder = tempfile::tempdir().unwrap();
        let place = |name: &str| folder.path().join(name);
        let depot: SharedBlobs = Depot::open(&place("depot")).unwrap().into();
        let vault = InputVault::open(&place("vault")).unwrap();
        let links = Arc::new(Links::new(Arc::new(NoDialer)));
        // No child is started before there is a proof to verify.
        let children = ProversConfig::new(ChildCommand::current().unwrap(), place("params"), 1);
        let mut config = aureole_coordinator::Config::new(1, place("raft"));
        if matches!(founding, Founding::Join) {
            // A member that joins must name an address. `NoDialer` never uses it.
            config.consensus.address = "127.0.0.1:1".to_owned();
        }
        config.consensus.founding = founding;
        let coordinator = Coordinator::start(
            config,
            depot.clone(),
            Arc::new(ChildVerifier::new(Provers::new(children, depot))),
            Arc::new(KeyRing::new(vault, links)),
            Arc::new(SystemClock::default()),
            Arc::new(NoDialer),
        );
        Self {
            coordinator: coordinator.await.unwrap(),
            _folder: folder,
        }
    }
}
