//! gRPC clients of coordinators by address, separate for each runtime.

use std::collections::BTreeMap;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

use aureole_api::internal::v1::workers_client::WorkersClient;
use aureole_api::leader::COORDINATORS_MAX;
use tonic::transport::Channel;

use crate::connect::{Connect, ConnectError};

/// Keeps a channel for each address. Not shared between runtimes: a channel works in the one that
/// it was made in.
pub(super) struct Caller {
    connect: Arc<dyn Connect>,
    leaders: Mutex<BTreeMap<String, WorkersClient<Channel>>>,
}

// === impl Caller ===

impl Caller {
    pub(super) fn new(connect: Arc<dyn Connect>) -> Self {
        Self {
            connect,
            leaders: Mutex::default(),
        }
    }

    /// A client of the coordinator at an address.
    pub(super) fn client(&self, address: &str) -> Result<WorkersClient<Channel>, ConnectError> {
        let mut leaders = self.lock();
        if let Some(leader) = leaders.get(address) {
            return Ok(leader.clone());
        }
        let leader = WorkersClient::new(self.connect.channel(address)?);
        // Drop the connections to former members. Current members are reconnected on demand.
        if leaders.len() >= 2 * COORDINATORS_MAX {
            leaders.clear();
        }
        leaders.insert(address.to_owned(), leader.clone());
        Ok(leader)
    }

    /// Closes the connection to an address that did not answer: the next call makes a new one.
    pub(super) fn hang_up(&self, address: &str) {
        self.lock().remove(address);
    }

    fn lock(&self) -> MutexGuard<'_, BTreeMap<String, WorkersClient<Channel>>> {
        self.leaders.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

impl std::fmt::Debug for Caller {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("Caller").finish_non_exhaustive()
    }
}
