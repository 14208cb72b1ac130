//! Authorises internal calls by the role in the caller's certificate, before a service sees them.

use std::sync::Arc;

use aureole_coordinator::Requester;
use tonic::service::Interceptor;
use tonic::{Request, Status};

use super::{Name, Role};

/// Allows calls from some roles. It adds the caller's [`Name`] to the request's extensions, and an
/// [`Requester`] that identifies the caller in the trail.
#[derive(Clone, Debug)]
pub struct Guard {
    /// `None` without TLS: then every user of this machine may call.
    cluster: Option<Arc<str>>,
    allowed: &'static [Role],
}

// === impl Guard ===

impl Guard {
    /// Allows every call. For connections within a process, and plain loopback connections.
    pub(crate) fn open() -> Self {
        Self {
            cluster: None,
            allowed: &[],
        }
    }

    /// Allows calls from the given roles of a cluster.
    pub(crate) fn of(cluster: &str, allowed: &'static [Role]) -> Self {
        Self {
            cluster: Some(cluster.into()),
            allowed,
        }
    }

    /// Returns the caller's name if the call is allowed.
    fn admit(&self, caller: Option<Name>, cluster: &str) -> Result<Name, Status> {
        let Some(caller) = caller else {
            return Err(Status::unauthenticated(format!(
                "no certificate of cluster {cluster} was shown; `aureole cluster certificate` makes one"
            )));
        };
        if caller.cluster != cluster {
            return Err(Status::unauthenticated(format!(
                "the certificate belongs to cluster {}, but this is cluster {cluster}",
                caller.cluster
            )));
        }
        if !self.allowed.contains(&caller.role) {
            let allowed: Vec<_> = self.allowed.iter().map(|role| role.name()).collect();
            return Err(Status::permission_denied(format!(
                "a {} may not call this; allowed roles: {}",
                caller.role,
                allowed.join(", ")
            )));
        }
        Ok(caller)
    }
}

impl Interceptor for Guard {
    fn call(&mut self, mut request: Request<()>) -> Result<Request<()>, Status> {
        if let Some(cluster) = &self.cluster {
            let certificates = request.peer_certs();
            let caller = certificates
                .as_ref()
                .and_then(|chain| Name::of_certificate(chain.first()?));
            let caller = self.admit(caller, cluster)?;
            let asker = Requester {
                name: caller.to_string(),
                is_member: caller.role == Role::Coordinator,
            };
            request.extensions_mut().insert(asker);
            request.extensions_mut().insert(caller);
        }
        Ok(request)
    }
}

#[cfg(test)]
mod tests {
    //! Each reason for refusing a call.
    #![allow(clippy::unwrap_used, reason = "a test that cannot go on fails")]

    use super::Guard;
    use crate::{Name, Role};
    use tonic::Code;

    fn verdict(caller: Option<Name>) -> Result<Name, Code> {
        Guard::of("c1", &[Role::Coordinator, Role::Worker])
            .admit(caller, "c1")
            .map_err(|status| status.code())
    }

    #[test]
    fn only_the_roles_that_are_named_come_through() {
        let worker = Name::new("c1", Role::Worker, "w").unwrap();
        assert_eq!(verdict(Some(worker.clone())), Ok(worker));
        let gateway = Name::new("c1", Role::Gateway, "g");
        assert_eq!(verdict(gateway), Err(Code::PermissionDenied));
    }

    #[test]
    fn a_stranger_and_a_member_of_another_cluster_are_refused() {
        assert_eq!(verdict(None), Err(Code::Unauthenticated));
        let foreign = Name::new("c2", Role::Worker, "w");
        assert_eq!(verdict(foreign), Err(Code::Unauthenticated));
    }
}
