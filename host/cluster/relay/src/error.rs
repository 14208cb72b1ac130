//! Why one try of a verb failed, and what the relay does about it.

use std::error::Error as _;

use aureole_api::{Problem, codes};
use aureole_authority::explain;
use aureole_channels::is_connection_failure;
use aureole_protocol::leader::Redirect;
use tonic::{Code, Status};

use super::remote::MESSAGE_BYTES_MAX;

/// Why one try failed.
#[derive(Debug, thiserror::Error)]
pub(crate) enum RelayError {
    /// The leader refused the request, as any other leader would.
    #[error("{}", .0.detail())]
    Refused(Problem),
    /// The request or its answer does not fit into a message, so no other try can succeed.
    #[error("the message is too large")]
    TooLarge,
    /// The member does not lead, or no leader is known.
    #[error("{0}")]
    NotLeader(String),
    /// The request's own time ran out. A costly request causes that at a healthy leader too.
    #[error("no answer in time")]
    TimedOut,
    /// The member answered, but did not finish this call.
    #[error("{address}: {reason}")]
    Interrupted { address: String, reason: String },
    /// A connection or a ping failed. No request can cause that, so only this is a complaint about the leader.
    #[error("{address}: {reason}")]
    Unreachable { address: String, reason: String },
}

impl RelayError {
    /// Classifies the status of a call to `address`.
    pub(super) fn of(address: &str, status: &Status) -> Self {
        let address = address.to_owned();
        let reason = explain(status).unwrap_or_else(|| status.message().to_owned());
        // A status that the peer sent has no source.
        let has_failed_connection = status.source().is_some_and(is_connection_failure);
        match status.code() {
            _ if Redirect::of(status).is_some() => Self::NotLeader(format!("{address}: {reason}")),
            _ if has_failed_connection => Self::Unreachable { address, reason },
            // A leader answers a bad request with a problem. This code says that it could not even read the call.
            Code::InvalidArgument => {
                let detail = "the leader runs an earlier version, which lacks this operation";
                Self::Refused(Problem::new(codes::node::UPGRADING, detail))
            }
            Code::OutOfRange => Self::TooLarge,
            Code::DeadlineExceeded => Self::TimedOut,
            _ => Self::Interrupted { address, reason },
        }
    }

    /// Returns the caller's answer, unless another try may get a better one.
    pub(super) fn final_answer(&self) -> Option<Problem> {
        match self {
            Self::Refused(problem) if problem.is(codes::node::NO_LEADER) => None,
            Self::Refused(problem) => Some(problem.clone()),
            Self::TooLarge => {
                let detail = format!(
                    "the request or its answer exceeds the {MESSAGE_BYTES_MAX} bytes of a message between a gateway \
                     and the leader; send less, or ask for fewer items"
                );
                Some(Problem::new(codes::request::TOO_LARGE, detail))
            }
            Self::NotLeader(_)
            | Self::TimedOut
            | Self::Interrupted { .. }
            | Self::Unreachable { .. } => None,
        }
    }
}

#[cfg(test)]
mod tests {
    use std::io;

    use super::*;

    #[test]
    fn only_a_failed_connection_makes_a_leader_unreachable() {
        let local = |error: Box<dyn std::error::Error + Send + Sync>| Status::from_error(error);
        let refused = io::Error::from(io::ErrorKind::ConnectionRefused);
        for (status, variant, final_status) in [
            (local(refused.into()), "Unreachable", None),
            (local(tonic::TimeoutExpired(()).into()), "Interrupted", None),
            (Status::deadline_exceeded("late"), "TimedOut", None),
            (Redirect::default().into_status(), "NotLeader", None),
            (
                Status::unavailable("the desk is closing"),
                "Interrupted",
                None,
            ),
            (Status::out_of_range("too long"), "TooLarge", Some(413)),
            (Status::invalid_argument("any words"), "Refused", Some(503)),
        ] {
            let error = RelayError::of("member:1", &status);
            assert!(
                format!("{error:?}").starts_with(variant),
                "{status}: {error:?}"
            );
            assert_eq!(
                error.final_answer().map(|problem| problem.status()),
                final_status
            );
        }
    }
}
