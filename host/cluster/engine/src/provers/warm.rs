//! Verifies without waiting for a key, for callers that hold a turn which other circuits need.

use aureole_store::Digest;

use super::{Provers, VERIFICATION, Verdicts};
use crate::error::Error;

impl Provers {
    /// As [`Provers::verify_batch`], but returns `None` while a verifier makes the key. [`Provers::verifying_key`] waits
    /// for that.
    ///
    /// # Errors
    /// As [`Provers::verify_batch`].
    pub async fn verify_if_warm(
        &self,
        circuit: &Digest,
        proofs: &[[&[u8]; 2]],
    ) -> Result<Option<Verdicts>, Error> {
        let mut session = self.open(circuit).await?;
        match session.verify(proofs.as_flattened()).await {
            Err(Error::KeyPending) => Ok(None),
            Ok(found) if found.verdicts.len() != proofs.len() => {
                Err(session.unexpected(VERIFICATION))
            }
            found => found.map(Some),
        }
    }
}
