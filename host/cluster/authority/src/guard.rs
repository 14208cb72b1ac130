//! Authorises internal calls by the role in the caller's certificate, before a service sees them.

use std::sync::Arc;

use aureole_consensus::Requester;
use aureole_ledger::Revoked;
use tonic::codegen::http;
use tonic::service::Interceptor;
use tonic::{Request, Status};

use super::{Caller, Credentials, Name, Peer, Role};

/// Allows calls from some roles. It adds a [`Requester`] to the request's extensions, which identifies the caller in
/// the trail, and the facts of the caller's certificate.
#[derive(Clone, Debug)]
pub struct Guard {
    /// `None` without TLS: then every user of this machine may call.
    credentials: Option<Arc<Credentials>>,
    allowed: &'static [Role],
}

/// Marks a call of Raft's `Hello`, which changes nothing. Its answer tells a removed member that it must stop.
#[derive(Clone, Copy, Debug)]
struct Greeting;

// === impl Guard ===

impl Guard {
    /// Marks the one call that a removed member may still make. A guard cannot see a call's path.
    pub fn mark_greeting<B>(mut request: http::Request<B>) -> http::Request<B> {
        if request.uri().path() == "/aureole.internal.v1.Raft/Hello" {
            request.extensions_mut().insert(Greeting);
        }
        request
    }

    pub(crate) const fn new(
        credentials: Option<Arc<Credentials>>,
        allowed: &'static [Role],
    ) -> Self {
        Self {
            credentials,
            allowed,
        }
    }

    /// Returns the caller, if its call is allowed. Without TLS every call is, and its caller is unknown.
    ///
    /// # Errors
    /// The refusal, with its cause.
    pub fn caller<T>(&self, request: &Request<T>) -> Result<Option<Arc<Peer>>, Status> {
        let Some(credentials) = &self.credentials else {
            return Ok(None);
        };
        let caller = request.extensions().get::<Caller>();
        let peer = caller.and_then(|caller| caller.peer.as_ref());
        self.admit(
            peer.map(|peer| &peer.name),
            &credentials.identity().name().cluster,
        )?;
        let is_greeting = request.extensions().get::<Greeting>().is_some();
        let refusal = peer.and_then(|peer| match is_greeting {
            true => credentials.final_refusal(&peer.facts),
            false => credentials.refusal(&peer.facts),
        });
        match refusal {
            Some(refusal) => Err(Status::unauthenticated(refusal)),
            None => Ok(peer.cloned()),
        }
    }

    /// Says whether this process knows that a certificate or a token is revoked.
    #[must_use]
    pub fn has_revoked(&self, what: Revoked) -> bool {
        let mut lists = self.credentials.iter().map(|it| it.denylist());
        lists.any(|list| list.borrow().revocations().contains(what))
    }

    /// Checks the caller's cluster and role.
    fn admit(&self, caller: Option<&Name>, cluster: &str) -> Result<(), Status> {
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
        Ok(())
    }
}

impl Interceptor for Guard {
    fn call(&mut self, mut request: Request<()>) -> Result<Request<()>, Status> {
        if let Some(caller) = self.caller(&request)? {
            request.extensions_mut().insert(Requester {
                name: caller.facts.name.clone(),
                is_member: caller.name.role == Role::Coordinator,
            });
            request.extensions_mut().insert(caller.facts.clone());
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

    fn verdict(caller: Option<&Name>) -> Result<(), Code> {
        Guard::new(None, &[Role::Coordinator, Role::Worker])
            .admit(caller, "c1")
            .map_err(|status| status.code())
    }

    #[test]
    fn only_the_roles_that_are_named_come_through() {
        let worker = Name::new("c1", Role::Worker, "w").unwrap();
        assert_eq!(verdict(Some(&worker)), Ok(()));
        let gateway = Name::new("c1", Role::Gateway, "g");
        assert_eq!(verdict(gateway.as_ref()), Err(Code::PermissionDenied));
    }

    #[test]
    fn a_stranger_and_a_member_of_another_cluster_are_refused() {
        assert_eq!(verdict(None), Err(Code::Unauthenticated));
        let foreign = Name::new("c2", Role::Worker, "w");
        assert_eq!(verdict(foreign.as_ref()), Err(Code::Unauthenticated));
    }
}
