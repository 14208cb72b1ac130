//! How a worker or a gateway gets its certificate with a join token and nothing else, and how
//! a coordinator renews any process's.
//!
//! ```text
//!  joiner: key, request ── TLS pinned to the token's authority ──▸ coordinator with the authority's key
//!          certificate  ◂── sealed by this authority, not expired ──┘
//! ```
//!
//! The private key never leaves the joining process. Only coordinators with `tls.enrol = true`
//! sign, and each certificate is recorded in the trail.

use std::sync::Arc;
use std::time::Duration;

use async_trait::async_trait;
use aureole_coordinator::Coordinator;
use aureole_ledger::{AuditAction, CertificateOrigin, Revoked, SERVING_LEVEL, TokenId};
use aureole_protocol::internal::v1::enrol_client::EnrolClient;
use aureole_protocol::internal::v1::enrol_server::{self, EnrolServer};
use aureole_protocol::internal::v1::renewal_server::{self, RenewalServer};
use aureole_protocol::internal::v1::{RenewRequest, SignReply, SignRequest};
use tokio::sync::watch;
use tonic::{Code, Request, Response, Status};

use aureole_authority::{
    Authority, AuthorityError, Certificate, FileError, Guard, Identity, IdentityError, KeyRequest,
    Role, Token, TokenError, TransportError, enrolment_endpoint, explain, lazy_channel, resolve,
};
use aureole_config::{Config, NodeRole};

/// A token, a name and a request are 2 KiB together.
const MESSAGE_BYTES_MAX: usize = 16 << 10;

/// How long to wait for the coordinator's answer.
const SIGN_TIMEOUT: Duration = Duration::from_secs(10);

/// The part of its life before which no certificate is renewed. Processes ask later, so clocks may differ.
const RENEWABLE_AGE: f64 = 0.5;

/// Why a process did not get a certificate.
#[derive(Debug, thiserror::Error)]
#[non_exhaustive]
pub enum EnrolError {
    /// A coordinator cannot join with a token.
    #[error(
        "a coordinator cannot join with a token: make its certificate with `aureole cluster certificate`"
    )]
    Coordinator,
    /// The token is invalid for this process.
    #[error(transparent)]
    Token(#[from] TokenError),
    /// The address is invalid.
    #[error(transparent)]
    Transport(#[from] TransportError),
    /// The key or the request cannot be made.
    #[error(transparent)]
    Request(#[from] AuthorityError),
    /// The existing certificate cannot be used, and is not replaced.
    #[error("the certificate that is already there cannot be used")]
    Identity(#[from] IdentityError),
    /// The coordinator did not sign.
    #[error("the coordinator at {address}: {reason}")]
    Refused {
        /// The coordinator's address.
        address: String,
        /// Its answer, or why it was not reached.
        reason: String,
    },
    /// The returned certificate does not match the request.
    #[error("the coordinator at {address} sent a certificate for another key, name or role")]
    Foreign {
        /// The coordinator's address.
        address: String,
    },
    /// A file cannot be written.
    #[error(transparent)]
    File(#[from] FileError),
}

/// Signs certificates for processes that present a join token.
#[derive(Debug)]
pub struct EnrolService {
    signer: Option<Signer>,
}

/// What a coordinator needs to sign certificates.
#[derive(Clone, Debug)]
pub struct Signer {
    /// The authority that issues them.
    pub authority: watch::Receiver<Arc<Authority>>,
    /// Admits the processes that may renew.
    pub guard: Guard,
    /// Records each certificate in the trail.
    pub coordinator: Coordinator,
}

// === impl EnrolService ===

impl EnrolService {
    /// The gRPC service. Without a signer, it refuses every request and says why.
    pub fn server(signer: Option<Signer>) -> EnrolServer<Self> {
        EnrolServer::new(Self { signer }).max_decoding_message_size(MESSAGE_BYTES_MAX)
    }

    /// The service for renewals, which checks its callers itself.
    pub fn renewal_server(signer: Option<Signer>) -> RenewalServer<Self> {
        RenewalServer::new(Self { signer }).max_decoding_message_size(MESSAGE_BYTES_MAX)
    }

    fn signer(&self) -> Result<(&Signer, Arc<Authority>), Status> {
        let Some(signer) = &self.signer else {
            return Err(Status::failed_precondition(
                "this coordinator signs no certificates: ask one with tls.enrol = true, or use \
                 `aureole cluster certificate`",
            ));
        };
        Ok((signer, Arc::clone(&signer.authority.borrow())))
    }
}

#[async_trait]
impl enrol_server::Enrol for EnrolService {
    async fn sign(&self, request: Request<SignRequest>) -> Result<Response<SignReply>, Status> {
        let (signer, authority) = self.signer()?;
        let request = request.into_inner();
        let refused = |error: TokenError| Status::unauthenticated(error.to_string());
        let token: Token = request.token.parse().map_err(refused)?;
        let role = authority.accept(&token).map_err(refused)?;
        // A member that is behind may still sign. The certificate names its token, so it is refused later.
        let revoked = Revoked::Token(token.id());
        if signer.guard.has_revoked(revoked) {
            tracing::warn!(token = %token.id(), "refused a revoked join token");
            return Err(Status::unauthenticated(
                "the token is revoked; make a new one with `aureole cluster token new`",
            ));
        }
        let (name, certificate) = authority
            .answer(
                role,
                &request.name,
                &request.request,
                CertificateOrigin::Token(token.id()),
            )
            .map_err(|error| Status::invalid_argument(error.to_string()))?;
        tracing::info!(%name, "signed a certificate for a join token");
        let name = name.to_string();
        let actor = format!("{}{}", TokenId::ACTOR, token.id());
        // Record before replying, so that a caller that disconnects early gets no unrecorded
        // certificate.
        let signed = AuditAction::CertificateSigned { name };
        signer.coordinator.record(signed, &actor).await;
        Ok(Response::new(SignReply { certificate }))
    }
}

#[async_trait]
impl renewal_server::Renewal for EnrolService {
    async fn renew(&self, request: Request<RenewRequest>) -> Result<Response<SignReply>, Status> {
        let (signer, authority) = self.signer()?;
        let caller = signer.guard.caller(&request)?;
        let caller = caller.ok_or_else(|| Status::unauthenticated("no certificate was shown"))?;
        let old = match request.into_inner().api_certificate {
            None => Some(caller.certificate.clone()),
            Some(_) if caller.name.role == Role::Worker => None,
            Some(der) => Certificate::from_der(&der).filter(Certificate::is_for_api),
        };
        let old = old.ok_or_else(|| {
            Status::invalid_argument("this is no certificate of the caller's API")
        })?;
        if !(RENEWABLE_AGE..1.0).contains(&old.age()) {
            return Err(Status::out_of_range(
                "by the coordinator's clock the certificate is too new to be renewed, or has expired",
            ));
        }
        // A ledger from before 0.2.0 may not know yet which tokens gave the certificates of earlier releases.
        let permitted = signer.coordinator.permits(SERVING_LEVEL);
        permitted.map_err(|why| Status::unavailable(why.to_string()))?;
        let token = signer
            .coordinator
            .read(|state| state.revocation_list().token_of(&caller.facts));
        let origin = token.map_or(CertificateOrigin::Operator, CertificateOrigin::Token);
        let renewed = authority.renew(&old, origin);
        let certificate = renewed.map_err(|error| Status::permission_denied(error.to_string()))?;
        tracing::info!(name = %caller.name, id = %old.id(), "signed a renewal");
        Ok(Response::new(SignReply { certificate }))
    }
}

/// Whether this process must join with a token: its certificate is missing or expired. Otherwise
/// the token is not needed, and its file may be gone.
///
/// # Errors
/// [`EnrolError::Coordinator`]; [`EnrolError::Identity`] for a certificate that may belong to
/// another process.
pub fn needs_enrolment(config: &Config) -> Result<bool, EnrolError> {
    let (role, folder) = (role_of(config)?, config.tls_dir());
    if Identity::is_absent(&folder) {
        return Ok(true);
    }
    match Identity::load(&folder, role) {
        Ok(_) => Ok(false),
        Err(IdentityError::Expired { .. }) => Ok(true),
        Err(error) => Err(error.into()),
    }
}

fn role_of(config: &Config) -> Result<Role, EnrolError> {
    match (
        config.is(NodeRole::Coordinator),
        config.is(NodeRole::Gateway),
    ) {
        (true, _) => Err(EnrolError::Coordinator),
        (false, true) => Ok(Role::Gateway),
        (false, false) => Ok(Role::Worker),
    }
}

/// Gets a certificate for the process of this configuration, unless it has a usable one. Returns
/// whether it got one.
///
/// # Errors
/// [`EnrolError`].
pub async fn enrol(config: &Config, address: &str, token: &Token) -> Result<bool, EnrolError> {
    if !needs_enrolment(config)? {
        return Ok(false);
    }
    let (role, folder) = (role_of(config)?, config.tls_dir());
    token.is_for(role)?;
    if !Identity::is_absent(&folder)
        && let Some(cluster) = Identity::cluster_in(&folder)
    {
        token.is_of(&cluster)?;
        tracing::warn!("this process's certificate has expired: joining again with the token");
    }
    let name = match &config.worker.name {
        Some(name) if role == Role::Worker => name.clone(),
        _ => format!("{role}-{}", random_suffix()?),
    };
    let request = KeyRequest::new()?;
    let sign = SignRequest {
        token: token.text().to_owned(),
        name: name.clone(),
        request: request.der().to_vec(),
    };
    let endpoint = enrolment_endpoint(address, token)?;
    resolve(&endpoint).await;
    let channel = lazy_channel(&endpoint);
    let reply = tokio::time::timeout(SIGN_TIMEOUT, EnrolClient::new(channel).sign(sign)).await;
    let reply = reply.unwrap_or_else(|_| Err(Status::deadline_exceeded("no answer in time")));
    let reply = reply.map_err(|status| EnrolError::Refused {
        address: address.to_owned(),
        reason: refusal_reason(&status),
    })?;
    let certificate = reply.into_inner().certificate;
    let identity = request.identity(token, role, &name, certificate);
    let identity = identity.ok_or_else(|| EnrolError::Foreign {
        address: address.to_owned(),
    })?;
    identity.store(&folder)?;
    tracing::info!(name = %identity.name(), folder = %folder.display(), "joined the cluster");
    Ok(true)
}

fn random_suffix() -> Result<String, AuthorityError> {
    let mut bytes = [0; 8];
    getrandom::fill(&mut bytes).map_err(AuthorityError::Randomness)?;
    Ok(hex::encode(bytes))
}

fn refusal_reason(status: &Status) -> String {
    match status.code() {
        Code::Unimplemented => {
            "this server is not a coordinator that accepts join tokens".to_owned()
        }
        _ => explain(status).unwrap_or_else(|| status.message().to_owned()),
    }
}

#[cfg(test)]
pub(crate) mod tests;
