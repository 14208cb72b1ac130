//! Names the code that verifies a circuit's proofs, for their receipts.

use aureole_api::ceremony::is_fingerprint;
use aureole_prover::Setup;
use aureole_store::Digest;

use super::{Provers, to_its_end};
use crate::error::Error;

// === impl Provers ===

impl Provers {
    /// Names the crates of a circuit's proof system with their versions, and says if its proofs can be
    /// forged. This waits for a process, so the caller keeps the answer.
    ///
    /// # Errors
    /// [`Error::Depot`] if the circuit's bytes are not there, [`Error::Refused`] if they are no circuit.
    pub async fn crates(&self, circuit: &Digest) -> Result<String, Error> {
        let mut session = self.open(circuit).await?;
        let (crates, ceremony) = to_its_end(async move { session.crates().await }).await?;
        let setup = self.inner.config.setup;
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
