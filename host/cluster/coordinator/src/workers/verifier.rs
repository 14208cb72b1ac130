//! Finds the cause when the verifier gives no answer: the storage, this machine, or the result itself.

use aureole_ledger::codes;
use aureole_ledger::{Digest, Problem};

use super::complete::missing;
use crate::inner::Inner;
use crate::verify::VerifyError;

/// No verifier can be started. Neither workers nor clients see this code.
pub(super) const NO_VERIFIER: codes::Code = codes::Code {
    code: "no verifier",
    ..codes::node::VERIFIER_FAILED
};

impl Inner {
    /// Calls the verifier, and once more after a failure, because its process may have been killed or have hung. Only a
    /// second failure costs the task an attempt: a result that crashes every verifier must not come back for ever.
    pub(super) async fn ask_verifier<T, F>(
        &self,
        blobs: &[Digest],
        ask: impl Fn() -> F,
    ) -> Result<T, Problem>
    where
        F: Future<Output = Result<T, VerifyError>>,
    {
        let mut is_first = true;
        loop {
            let error = match ask().await {
                Ok(answer) => return Ok(answer),
                Err(error) => error.to_string(),
            };
            if !self.parts.verifier_starts().await {
                let detail = "the leader cannot start its verifier; see its log";
                return Err(Problem::new(NO_VERIFIER, detail));
            }
            for digest in blobs {
                if let Err(error) = self.depot.file(digest).await
                    && error.is_outage()
                {
                    return Err(missing("circuit", &error));
                }
            }
            if !std::mem::take(&mut is_first) {
                return Err(Problem::new(codes::node::VERIFIER_FAILED, error));
            }
            tracing::warn!(error, "asking the verifier again");
        }
    }
}
