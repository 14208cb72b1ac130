//! The ceremonies' parameters that come with a lease. A worker fetches only the file that its circuit needs.

use aureole_api::ceremony;
use aureole_ir::{Backend, Circuit};
use aureole_ledger::CeremonyParams;
use aureole_ledger::codes;
use aureole_protocol::internal::v1;
use aureole_store::Digest;
use parking_lot::Mutex;

use crate::{Error, Provers, together};

/// The files that the cluster has for one attempt.
#[derive(Debug)]
pub(super) struct Offer {
    files: Vec<v1::CeremonyFile>,
    /// Why a fetch failed. It matters only if this machine has no other file that will do.
    failure: Mutex<Option<Error>>,
}

// === impl Offer ===

impl Offer {
    pub(super) fn of(lease: &v1::Lease) -> Self {
        Self {
            files: lease.ceremony_files.clone(),
            failure: Mutex::default(),
        }
    }

    /// Fetches the file for a circuit that was just recorded with these parameters.
    pub(super) async fn fetch_for(&self, provers: &Provers, params: &[u8], circuit: &[u8]) {
        if let Ok((backend, k)) = Circuit::decode_head(together::split(circuit).1)
            && backend != Backend::Halo2Ipa
        {
            self.fetch(provers, params, k).await;
        }
    }

    /// Fetches the smallest file with at least 2^k rows of the ceremony that the parameters name.
    pub(super) async fn fetch(&self, provers: &Provers, params: &[u8], k: u32) {
        if !aureole_prover::USES_CEREMONY || self.files.is_empty() {
            return;
        }
        let params = serde_json::from_slice(params).unwrap_or_default();
        // The leader offers only the default ceremony of the plugin's proof system, once it knows that.
        let defaults = vec![CeremonyParams::DEFAULT, ceremony::MIDNIGHT];
        for name in ceremony::named(&params).map_or(defaults, |name| vec![name]) {
            let files = self
                .files
                .iter()
                .filter(|file| file.ceremony == name && file.k >= k);
            if let Some(digest) = files
                .min_by_key(|file| file.k)
                .and_then(|file| Digest::from_slice(&file.digest))
            {
                let fetched = provers.fetch_ceremony(name, &digest).await;
                *self.failure.lock() = fetched.err();
            }
        }
    }

    /// Parameters that are missing after a failed fetch are this worker's fault, not the circuit's.
    pub(super) fn blame(&self, error: Error) -> Error {
        let failure = self.failure.lock().take();
        failure.filter(|_| is_missing(&error)).unwrap_or(error)
    }
}

/// Whether work was refused for lack of a ceremony's parameters.
pub(super) fn is_missing(error: &Error) -> bool {
    matches!(error, Error::Refused(problem) if problem.code == codes::circuit::CEREMONY_MISSING)
}
