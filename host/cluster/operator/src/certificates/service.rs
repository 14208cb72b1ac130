//! The server side of `aureole cluster certificates` and `revoke`.
//!
//! Each coordinator knows the certificates on its own connections, so the called one asks the others. The ledger adds
//! the workers, which may have left long ago.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use async_trait::async_trait;
use aureole_channels::Channels;
use aureole_coordinator::{Coordinator, MemberStatus, Requester};
use aureole_ledger::{
    AuditAction, CertificateFacts, CertificateId, IdError, REVOCATION_LEVEL, Revoked, State,
};
use aureole_protocol::internal::v1::certificates_client::CertificatesClient;
use aureole_protocol::internal::v1::certificates_server::{self, CertificatesServer};
use aureole_protocol::internal::v1::revoke_request::Target;
use aureole_protocol::internal::v1::{
    CertificateList, CertificateUse, ListCertificatesRequest, RevokeRequest,
};
use tokio::time::timeout;
use tonic::{Request, Response, Status};

use aureole_authority::{Credentials, Name, Role, Transport, now};

/// How long another member may take for its list.
const LIST_TIMEOUT: Duration = Duration::from_secs(3);

/// The `Certificates` gRPC service for operators.
#[derive(Debug)]
pub struct CertificatesService {
    coordinator: Coordinator,
    credentials: Option<Arc<Credentials>>,
    channels: Channels,
}

// === impl CertificatesService ===

impl CertificatesService {
    /// Makes the gRPC service.
    pub fn server(coordinator: Coordinator, transport: &Transport) -> CertificatesServer<Self> {
        CertificatesServer::new(Self {
            coordinator,
            credentials: transport.credentials().cloned(),
            channels: Channels::new(Arc::new(transport.clone())),
        })
    }

    fn credentials(&self) -> Result<&Credentials, Status> {
        let why = "this cluster has no certificates: tls.enabled is false";
        self.credentials
            .as_deref()
            .ok_or_else(|| Status::failed_precondition(why))
    }

    /// This member's own certificate, and those on its connections.
    fn seen_here(&self) -> Result<Vec<CertificateUse>, Status> {
        let credentials = self.credentials()?;
        let (own, sightings) = (credentials.identity(), credentials.sightings().all());
        Ok(self.coordinator.read(|state| {
            let own = CertificateUse {
                members: vec![self.coordinator.id()],
                connected: true,
                replaces: texts(&own.certificate().replaces()),
                ..entry(state, own.facts())
            };
            let seen = sightings.iter().map(|it| CertificateUse {
                addresses: it.addresses.iter().map(ToString::to_string).collect(),
                connected: it.is_connected(),
                replaces: texts(&it.replaces),
                ..entry(state, &it.facts)
            });
            seen.chain([own]).collect()
        }))
    }

    /// What all members have seen, and the ledger's workers.
    async fn seen_anywhere(&self) -> Result<CertificateList, Status> {
        let (mut all, mut silent_members) = (self.seen_here()?, Vec::new());
        let mut others = self.coordinator.standing().members;
        others.retain(|member| member.id != self.coordinator.id());
        let lists = futures::future::join_all(others.iter().map(|member| self.ask(member))).await;
        for (member, list) in others.iter().zip(lists) {
            match list {
                Some(list) => all.extend(list.certificates),
                None => silent_members.push(member.id),
            }
        }
        let revoked = self.coordinator.read(|state| {
            all.extend(
                state
                    .worker_certificates()
                    .map(|(worker, it)| CertificateUse {
                        workers: vec![worker.to_string()],
                        ..entry(state, it)
                    }),
            );
            state
                .revocation_list()
                .all()
                .map(|it| it.to_string())
                .collect()
        });
        // The certificates of a dropped authority are of no use to their holders.
        let own = self.credentials()?.identity();
        let trusted = Vec::from_iter(own.authorities().iter().map(|it| it.id().to_string()));
        all.retain(|it| it.connected || trusted.contains(&it.authority));
        Ok(CertificateList {
            certificates: merged(all),
            silent_members,
            revoked,
        })
    }

    async fn ask(&self, member: &MemberStatus) -> Option<CertificateList> {
        let channel = self
            .channels
            .separate()
            .to_member(member.id, &member.address);
        let mut client = CertificatesClient::new(channel.ok()?);
        let list = client.list(ListCertificatesRequest { forwarded: true });
        Some(timeout(LIST_TIMEOUT, list).await.ok()?.ok()?.into_inner())
    }

    /// Adds the certificates that the targets have replaced: their copies are the same holder's.
    fn with_replaced(
        &self,
        mut targets: Vec<Revoked>,
        request: &RevokeRequest,
        known: &[CertificateUse],
    ) -> Result<Vec<Revoked>, Status> {
        let mut replaced = request.replaces.clone();
        for &target in &targets {
            if let Revoked::Certificate(id) = target {
                let seen = known.iter().filter(|it| covers(target, it));
                replaced.extend(seen.flat_map(|it| it.replaces.clone()));
                replaced.extend(self.coordinator.read(|state| texts(state.replaced_by(id))));
            }
        }
        for id in replaced {
            let earlier = Revoked::Certificate(id.parse().map_err(malformed)?);
            if !targets.contains(&earlier) {
                targets.push(earlier);
            }
        }
        Ok(targets)
    }

    /// Refuses to revoke the certificates of so many voters that the rest is no majority.
    fn keep_quorum(
        &self,
        covered: &[CertificateUse],
        others: &[CertificateUse],
    ) -> Result<(), Status> {
        if covered.iter().all(|it| it.members.is_empty()) {
            return Ok(());
        }
        let mut voters = self.coordinator.standing().members;
        voters.retain(|member| member.voter);
        let stays = |id| {
            others
                .iter()
                .any(|it| !it.revoked && it.members.contains(id))
        };
        let left = voters.iter().filter(|voter| stays(&voter.id)).count();
        if left > voters.len() / 2 {
            return Ok(());
        }
        Err(Status::failed_precondition(format!(
            "this would break the quorum: only {left} of {} voters would answer with a valid certificate. First give \
             the coordinator a new certificate with `aureole cluster certificate`, or replace it",
            voters.len()
        )))
    }
}

#[async_trait]
impl certificates_server::Certificates for CertificatesService {
    async fn list(
        &self,
        request: Request<ListCertificatesRequest>,
    ) -> Result<Response<CertificateList>, Status> {
        Ok(Response::new(match request.into_inner().forwarded {
            true => CertificateList {
                certificates: self.seen_here()?,
                ..CertificateList::default()
            },
            false => self.seen_anywhere().await?,
        }))
    }

    async fn revoke(
        &self,
        request: Request<RevokeRequest>,
    ) -> Result<Response<CertificateList>, Status> {
        let actor = Requester::of(&request).name;
        let caller = request.extensions().get::<CertificateFacts>().cloned();
        let request = request.into_inner();
        // A member that is behind may know neither the cluster's level nor the worker.
        let caught_up = self.coordinator.caught_up().await;
        caught_up.map_err(|behind| Status::unavailable(behind.to_string()))?;
        let permitted = self.coordinator.permits(REVOCATION_LEVEL);
        permitted.map_err(|why| Status::failed_precondition(why.to_string()))?;
        let list = self.seen_anywhere().await?;
        if let Ok(name) = request.name.parse::<Name>()
            && name.cluster != self.credentials()?.identity().name().cluster
        {
            let why = format!(
                "the certificate belongs to another cluster, {}",
                name.cluster
            );
            return Err(Status::invalid_argument(why));
        }
        let targets = targets(&request, &list.certificates)?;
        let targets = self.with_replaced(targets, &request, &list.certificates)?;
        if caller.is_some_and(|caller| targets.contains(&Revoked::Certificate(caller.id))) {
            return Err(Status::failed_precondition(
                "this is the certificate that you are using, so you would lock yourself out. Make another with \
                 `aureole cluster certificate --role admin`, and run this command with that one",
            ));
        }
        let is_covered = |it: &CertificateUse| targets.iter().any(|target| covers(*target, it));
        let (mut covered, others): (Vec<_>, Vec<_>) =
            list.certificates.into_iter().partition(is_covered);
        self.keep_quorum(&covered, &others)?;
        for &what in &targets {
            let known = covered.iter().find(|it| it.id == what.to_string());
            let name = known.map_or(&request.name, |it| &it.name).clone();
            let enacted = self
                .coordinator
                .enact(AuditAction::CertificateRevoked { what, name }, &actor);
            enacted.await.map_err(|why| {
                Status::unavailable(format!(
                    "the revocation was not confirmed, so repeat the command: {why}"
                ))
            })?;
        }
        for certificate in &mut covered {
            certificate.revoked = true;
        }
        Ok(Response::new(CertificateList {
            certificates: covered,
            silent_members: list.silent_members,
            revoked: targets.iter().map(ToString::to_string).collect(),
        }))
    }
}

/// What a request revokes.
fn targets(request: &RevokeRequest, known: &[CertificateUse]) -> Result<Vec<Revoked>, Status> {
    let certificate = |id: &str| id.parse().map(Revoked::Certificate).map_err(malformed);
    match &request.target {
        Some(Target::Token(id)) => Ok(vec![Revoked::Token(id.parse().map_err(malformed)?)]),
        Some(Target::Certificate(id)) => match certificate(id)? {
            what if request.unseen || known.iter().any(|it| it.id == *id) => Ok(vec![what]),
            _ => Err(Status::not_found(format!(
                "no coordinator has seen the certificate {id}; check the id with `aureole cluster certificates`, or \
                 add --unseen"
            ))),
        },
        Some(Target::Worker(worker)) => {
            let is_named = |name: Name| name.role == Role::Worker && name.process == *worker;
            let used = known
                .iter()
                .filter(|it| it.workers.contains(worker) || it.name.parse().is_ok_and(is_named));
            match used
                .map(|it| certificate(&it.id))
                .collect::<Result<Vec<_>, _>>()?
            {
                none if none.is_empty() => Err(Status::not_found(format!(
                    "no worker named `{}` has joined with a certificate; see `aureole cluster certificates`, or \
                     give the certificate's file with --certificate",
                    worker.escape_debug()
                ))),
                all => Ok(all),
            }
        }
        None => Err(Status::invalid_argument(
            "the request names nothing to revoke",
        )),
    }
}

#[allow(clippy::needless_pass_by_value, reason = "it is passed to `map_err`")]
fn malformed(error: IdError) -> Status {
    Status::invalid_argument(format!("the id is malformed: {error}"))
}

fn texts(ids: &[CertificateId]) -> Vec<String> {
    ids.iter().map(ToString::to_string).collect()
}

fn covers(what: Revoked, certificate: &CertificateUse) -> bool {
    match what {
        Revoked::Certificate(id) => certificate.id == id.to_string(),
        Revoked::Token(id) => certificate.token == Some(id.to_string()),
    }
}

fn entry(state: &State, certificate: &CertificateFacts) -> CertificateUse {
    let revocations = state.revocation_list();
    CertificateUse {
        id: certificate.id.to_string(),
        name: certificate.name.clone(),
        authority: certificate.authority.to_string(),
        token: revocations.token_of(certificate).map(|it| it.to_string()),
        expires_at: certificate.expires_at,
        revoked: revocations.covering(certificate).is_some(),
        removed: state.is_removed(certificate.id),
        ..CertificateUse::default()
    }
}

/// One entry for each certificate that has not expired, in the order of their names.
fn merged(entries: Vec<CertificateUse>) -> Vec<CertificateUse> {
    fn join<T: Ord>(all: &mut Vec<T>, more: Vec<T>) {
        all.extend(more);
        all.sort();
        all.dedup();
    }
    let mut merged = BTreeMap::<_, CertificateUse>::new();
    for more in entries {
        let key = (more.name.clone(), more.id.clone(), more.authority.clone());
        let entry = merged.entry(key).or_insert_with(|| more.clone());
        entry.expires_at = entry.expires_at.max(more.expires_at);
        entry.revoked |= more.revoked;
        entry.removed |= more.removed;
        entry.connected |= more.connected;
        join(&mut entry.members, more.members);
        join(&mut entry.replaces, more.replaces);
        join(&mut entry.workers, more.workers);
        join(&mut entry.addresses, more.addresses);
    }
    let valid = merged
        .into_values()
        .filter(|it| it.expires_at / 1_000 > now());
    valid.collect()
}
