//! Records which certificate each worker uses, so that a revocation finds the worker and its leases.

use aureole_consensus::ProposeError;
use aureole_ledger::commands::NoteWorker;
use aureole_ledger::{CertificateFacts, WorkerId};

use crate::inner::Inner;

// === impl Inner ===

impl Inner {
    /// Proposes the worker's certificate, unless the ledger has it already.
    pub(super) async fn note_certificate(
        &self,
        worker: &WorkerId,
        certificate: Option<CertificateFacts>,
    ) -> Result<(), ProposeError> {
        let is_news = self
            .consensus
            .read(|state| state.certificate_of(worker) != certificate.as_ref());
        if is_news {
            let (worker, now) = (worker.clone(), self.consensus.now());
            let _noted = self
                .propose(
                    NoteWorker {
                        worker,
                        certificate,
                        now,
                    }
                    .into(),
                )
                .await?;
        }
        Ok(())
    }
}
