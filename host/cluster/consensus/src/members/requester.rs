//! The identity of a caller of the members' service, for the record of administrative acts.

use tonic::Request;

use super::forward::Origin;

/// Callers without a certificate are on this machine, because unencrypted connections never leave
/// it.
const UNNAMED: &str = "loopback";

/// The sender of a request. The server adds it to the request's extensions, from the caller's
/// certificate.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Requester {
    /// Its name, as it is recorded on the trail.
    pub name: String,
    /// Whether it is a coordinator. Only coordinators may forward requests in another caller's
    /// name.
    pub is_member: bool,
}

// === impl Requester ===

impl Requester {
    /// Returns the sender of a request. Without certificates, the sender is unknown.
    pub fn of<T>(request: &Request<T>) -> Self {
        let known = request.extensions().get::<Self>();
        known.cloned().unwrap_or_else(|| Self {
            name: UNNAMED.to_owned(),
            is_member: true,
        })
    }

    /// Returns the actor for the request: the sender, or the caller that a coordinator names.
    pub(super) fn into_origin(self, forwarded: bool, named: Option<String>) -> Origin {
        let named = named.filter(|_| self.is_member);
        Origin {
            forwarded,
            actor: Some(named.unwrap_or(self.name)),
        }
    }
}
