//! Authenticates callers by an identity provider's tokens, and says why a token is refused.

mod grants;

use std::fmt::Display;
use std::time::Duration;

use aureole_api::{Problem, codes};
use aureole_oidc::{CheckError, Issuer, Refusal};
use aureole_verbs::Caller;

pub use grants::{Grants, TenantRule};

/// Retry-After, in seconds, when a token could not be checked.
const ASK_AGAIN: u32 = 10;

/// Checks tokens against their issuer.
#[derive(Debug)]
pub struct Tokens {
    issuer: Issuer,
    grants: Grants,
}

// === impl Tokens ===

impl Tokens {
    /// Accepts the tokens of `issuer`, and maps them to callers by `grants`.
    #[must_use]
    pub const fn new(issuer: Issuer, grants: Grants) -> Self {
        Self { issuer, grants }
    }

    /// Returns a token's caller, and how much longer the token is valid. `None` if the text is not
    /// a token: it may be a mistyped API key, and those all get the same answer.
    pub(super) async fn bearer(&self, token: &str) -> Result<Option<(Caller, Duration)>, Problem> {
        match self.issuer.check(token).await {
            Ok(bearer) => {
                let caller = self.grants.caller(&bearer).map_err(refused)?;
                Ok(Some((caller, bearer.valid_for)))
            }
            Err(CheckError::Refused(Refusal::Malformed)) => Ok(None),
            Err(CheckError::Refused(refusal)) => Err(refused(refusal)),
            Err(error) => {
                tracing::debug!(%error, "a token cannot be checked");
                let detail = "cannot fetch the token issuer's signing keys; try again";
                Err(Problem::new(codes::access::ISSUER_AWAY, detail).retry_after(ASK_AGAIN))
            }
        }
    }
}

/// The reason repeats nothing of the token.
fn refused(reason: impl Display) -> Problem {
    let detail = format!("the token is refused: {reason}");
    Problem::new(codes::access::UNAUTHENTICATED, detail)
}
