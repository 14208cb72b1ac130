//! The one trait the gateway sees: a node that performs verbs, in types that cannot be wrong.
//!
//! The gateway parses ids, references, durations and bounds at its edge; behind this trait no text of a request is
//! parsed again. The gateway knows nothing of consensus, storage, sandboxes or provers.

use std::net::IpAddr;

use async_trait::async_trait;
use aureole_api::{Problem, rest::Health};
use aureole_verbs::{Caller, KeyHash, PerformAll};

/// What a node does for the gateway: every verb, by the obligations of [`Perform`](aureole_verbs::Perform), and
/// what comes before there is a caller.
#[async_trait]
pub trait Platform: PerformAll {
    /// The caller that holds a key; `None` when the key is unknown, has another secret, or was revoked. A problem
    /// only when that cannot be found out, or when too many invalid keys came from the client's address.
    async fn authenticate(&self, key: &KeyHash, client: IpAddr) -> Result<Option<Caller>, Problem>;

    /// The caller that bears a token of an identity provider; `None` when the token is invalid. A problem only
    /// when that cannot be found out.
    async fn authenticate_token(&self, token: &str) -> Result<Option<Caller>, Problem>;

    /// Whether the node takes work: answers within a few seconds, whatever is cut.
    async fn health(&self) -> Health;
}
