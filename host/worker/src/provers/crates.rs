//! Names the code that verifies a circuit's proofs, for their receipts.

use aureole_ir::Circuit;
use aureole_store::{BLOB_BYTES_MAX, Digest};

use super::Provers;
use crate::error::Error;
use crate::problem::clean_problem;

// === impl Provers ===

impl Provers {
    /// Names the crates of a circuit's proof system with their versions, and says if its proofs can be
    /// forged. This reads the whole circuit, so the caller keeps the answer.
    ///
    /// # Errors
    /// [`Error::Depot`] if the circuit's bytes are not there, [`Error::Refused`] if they are no circuit.
    pub async fn crates(&self, circuit: &Digest) -> Result<String, Error> {
        let bytes = self.inner.depot.get(circuit, BLOB_BYTES_MAX).await?;
        let decode = move || {
            Circuit::decode(crate::together::split(&bytes).1).map(|circuit| circuit.backend)
        };
        let malformed =
            |error: &dyn std::fmt::Display| Error::Refused(clean_problem("ir.malformed", error));
        let decoded = tokio::task::spawn_blocking(decode).await;
        let backend = decoded
            .map_err(|error| malformed(&error))?
            .map_err(|error| malformed(&error))?;
        Ok(aureole_prover::crates(&backend, self.inner.config.setup))
    }
}
