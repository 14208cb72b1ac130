//! Names the code that verifies a circuit's proofs, for their receipts.

use aureole_api::ceremony::is_fingerprint;
use aureole_ir::Circuit;
use aureole_prover::Setup;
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
            Circuit::decode(crate::together::split(&bytes).1)
                .map(|circuit| (circuit.backend, circuit.ceremony))
        };
        let malformed =
            |error: &dyn std::fmt::Display| Error::Refused(clean_problem("ir.malformed", error));
        let decoded = tokio::task::spawn_blocking(decode).await;
        let (backend, ceremony) = decoded
            .map_err(|error| malformed(&error))?
            .map_err(|error| malformed(&error))?;
        let setup = self.inner.config.setup;
        let crates = aureole_prover::crates(&backend, setup);
        Ok(match ceremony.filter(|_| setup == Setup::Ceremony) {
            // A receipt has room for half of the fingerprint.
            Some(name) if is_fingerprint(&name) => {
                format!("{crates}, operator-trusted ceremony {name:.32}")
            }
            Some(name) => format!("{crates}, ceremony {name}"),
            None => crates,
        })
    }
}
