//! Errors of the client.

use aureole_api::Problem;
use thiserror::Error;

/// Why a call failed.
///
/// # Examples
/// A program tells refusals apart by their stable code:
///
/// ```
/// use aureole_client::{Error, Problem};
///
/// fn advice(error: &Error) -> String {
///     match error.code() {
///         Some("input.schema") => format!("correct {}", error.problem().and_then(Problem::path).unwrap_or("it")),
///         _ if error.is_transient() => "try again".to_owned(),
///         _ => error.to_string(),
///     }
/// }
///
/// let refused = |problem| Error::Problem { problem, retry_after: None };
/// assert_eq!(advice(&refused(Problem::named("input.schema", "too short").at("/leaves/3"))), "correct /leaves/3");
/// assert_eq!(advice(&refused(Problem::named("node.busy", "the queue is full"))), "try again");
/// ```
#[derive(Debug, Error)]
#[non_exhaustive]
pub enum Error {
    /// The given text is not the address of a node.
    #[error("{url:?} is not the address of a node: {reason}")]
    Address {
        /// The given text.
        url: String,
        /// What is wrong with it.
        reason: &'static str,
    },
    /// No connection could be made, or it broke before an answer came.
    #[error("no answer from {url}{}", crate::trust::advice(.source).unwrap_or_default())]
    Connect {
        /// The node's address.
        url: String,
        /// The cause.
        #[source]
        source: reqwest::Error,
    },
    /// The node was reached but did not answer in time.
    #[error("{url} did not answer within {seconds} s")]
    Timeout {
        /// The node's address.
        url: String,
        /// How long the client waited.
        seconds: u64,
    },
    /// The API key has characters that are not allowed in a header, or is another kind of secret.
    #[error(
        "the API key has invalid characters, or is another kind of secret such as a signing key"
    )]
    Key,
    /// The key would cross the network without TLS, so no request was made.
    #[error(
        "the API key was not sent, because http://{host} has no TLS and is not this machine: use https://, or set \
         AUREOLE_PLAIN_HTTP={host} if the network itself is protected"
    )]
    PlainHttp {
        /// The node's host and port.
        host: String,
    },
    /// The given certificate authorities cannot be used.
    #[error("the certificate authorities cannot be used: {reason}")]
    Authorities {
        /// What is wrong with them.
        reason: String,
    },
    /// The system returned no random bytes for an idempotency key.
    #[error("the system returned no random bytes for an idempotency key")]
    Randomness,
    /// The node returned an error with a stable code.
    #[error("{problem}")]
    Problem {
        /// The document.
        problem: Problem,
        /// When to try again.
        retry_after: Option<std::time::Duration>,
    },
    /// The answer does not come from an Aureole node.
    #[error("{url} did not answer like an Aureole node (status {status}): {reason}")]
    Foreign {
        /// The node's address.
        url: String,
        /// The HTTP status.
        status: u16,
        /// What is wrong with it.
        reason: String,
    },
    /// The answer is larger than the limit.
    #[error("the answer has more than {max} bytes")]
    TooLarge {
        /// The limit.
        max: u64,
    },
    /// Downloaded bytes do not have the expected digest.
    #[error("the {what} has the digest {found}, expected {expected}")]
    Digest {
        /// The name of the bytes.
        what: &'static str,
        /// The expected digest.
        expected: String,
        /// The digest of the received bytes.
        found: String,
    },
    /// The task ended without a proof.
    #[error("the task {task} ended as {state} without a proof")]
    NoProof {
        /// The task.
        task: String,
        /// Its state.
        state: aureole_api::rest::TaskState,
        /// Why it failed.
        problem: Option<Problem>,
    },
    /// The time to wait is over, but the task continues.
    #[error("the task {task} is not finished after {seconds} s; it continues")]
    Unfinished {
        /// The task.
        task: String,
        /// How long the client waited.
        seconds: u64,
    },
}

// === impl Error ===

impl Error {
    /// The problem document, where there is one.
    pub fn problem(&self) -> Option<&Problem> {
        match self {
            Self::Problem { problem, .. } => Some(problem),
            Self::NoProof { problem, .. } => problem.as_ref(),
            _ => None,
        }
    }

    /// Whether this is a refusal with this code.
    pub fn is(&self, code: aureole_api::codes::Code) -> bool {
        self.problem().is_some_and(|problem| problem.is(code))
    }

    /// The stable code of a refusal, such as `task.unknown`.
    pub fn code(&self) -> Option<&str> {
        self.problem().map(Problem::code)
    }

    /// When to try again.
    pub const fn retry_after(&self) -> Option<std::time::Duration> {
        match self {
            Self::Problem { retry_after, .. } => *retry_after,
            _ => None,
        }
    }

    /// Returns whether the same call may succeed soon: the node is not reachable or busy, or a
    /// proxy lost the connection to it.
    pub fn is_transient(&self) -> bool {
        match self {
            Self::Connect { source, .. } => crate::trust::advice(source).is_none(),
            Self::Timeout { .. } => true,
            Self::Problem { problem, .. } => matches!(problem.status(), 429 | 503),
            Self::Foreign { status, .. } => matches!(status, 502..=504),
            _ => false,
        }
    }

    /// Returns whether the call certainly had no effect: the node was not reachable, or refused it
    /// because of a rate limit.
    pub fn never_arrived(&self) -> bool {
        match self {
            Self::Connect { source, .. } => source.is_connect(),
            Self::Problem { problem, .. } => problem.status() == 429,
            _ => false,
        }
    }
}
