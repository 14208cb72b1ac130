//! The client behind `aureole cluster certificates` and `revoke`.

use aureole_api::rest::Timestamp;
use aureole_protocol::internal::v1::certificates_client::CertificatesClient;
use aureole_protocol::internal::v1::revoke_request::Target;
use aureole_protocol::internal::v1::{CertificateList, ListCertificatesRequest, RevokeRequest};
use serde::Serialize;

use super::{CHANGE_TIMEOUT, Operator, OperatorError, STATUS_TIMEOUT};
use aureole_authority::Certificate;

/// Certificates that the coordinators have seen.
#[derive(Clone, Debug, Serialize)]
pub struct CertificatesReport {
    /// The certificates that have not expired.
    pub certificates: Vec<CertificateReport>,
    /// The members that did not answer. Their connections are missing.
    pub silent_members: Vec<u64>,
    /// The ids of revoked certificates, and `join-token:ID` for each revoked token.
    pub revoked: Vec<String>,
}

/// One certificate with its copies and renewals.
#[derive(Clone, Debug, Serialize)]
pub struct CertificateReport {
    /// Its id.
    pub id: String,
    /// `aureole://CLUSTER/ROLE/PROCESS`
    pub name: String,
    /// The id of the authority that signed it.
    pub authority: String,
    /// The join token that gave it.
    pub token: Option<String>,
    /// When its newest renewal expires.
    pub expires_at: Timestamp,
    /// Whether it or its token is revoked.
    pub revoked: bool,
    /// Whether it is refused because its coordinator was removed.
    pub removed: bool,
    /// The ids of the certificates that it has replaced. Its revocation covers them.
    pub replaces: Vec<String>,
    /// Whether a connection that was made with it is open.
    pub connected: bool,
    /// The coordinators whose own certificate it is.
    pub members: Vec<u64>,
    /// The names under which workers have joined with it.
    pub workers: Vec<String>,
    /// The IP addresses from which it was shown.
    pub addresses: Vec<String>,
}

/// What an operator revokes.
#[derive(Clone, Debug)]
pub enum RevokeTarget {
    /// A certificate that the operator has.
    File(Certificate),
    /// A certificate by its id.
    Id {
        /// The id.
        id: String,
        /// Whether to revoke it even if no coordinator has seen it.
        unseen: bool,
    },
    /// The certificates that were used under a worker's name.
    Worker(String),
    /// A join token, by its id.
    Token(String),
}

// === impl Operator ===

impl Operator {
    /// Lists the certificates that the coordinators have seen, and all revocations.
    ///
    /// # Errors
    /// [`OperatorError::Refused`].
    pub async fn certificates(&self) -> Result<CertificatesReport, OperatorError> {
        let mut client = CertificatesClient::new(self.channel.clone());
        let answer = client.list(ListCertificatesRequest { forwarded: false });
        self.within(STATUS_TIMEOUT, answer).await.map(read)
    }

    /// Revokes, and returns the known certificates that this covers.
    ///
    /// # Errors
    /// [`OperatorError::Refused`].
    pub async fn revoke(&self, target: RevokeTarget) -> Result<CertificatesReport, OperatorError> {
        let mut request = RevokeRequest::default();
        request.target = Some(match target {
            RevokeTarget::File(certificate) => {
                request.unseen = true;
                let replaces = certificate.replaces();
                request.replaces = replaces.iter().map(ToString::to_string).collect();
                request.name = certificate
                    .name()
                    .map(|it| it.to_string())
                    .unwrap_or_default();
                Target::Certificate(certificate.id().to_string())
            }
            RevokeTarget::Id { id, unseen } => {
                request.unseen = unseen;
                Target::Certificate(id)
            }
            RevokeTarget::Worker(name) => Target::Worker(name),
            RevokeTarget::Token(id) => Target::Token(id),
        });
        let mut client = CertificatesClient::new(self.channel.clone());
        self.within(CHANGE_TIMEOUT, client.revoke(request))
            .await
            .map(read)
    }
}

fn read(list: CertificateList) -> CertificatesReport {
    let certificates = list.certificates.into_iter().map(|it| CertificateReport {
        id: it.id,
        name: it.name,
        authority: it.authority,
        token: it.token,
        expires_at: Timestamp::from_millis(it.expires_at),
        revoked: it.revoked,
        removed: it.removed,
        replaces: it.replaces,
        connected: it.connected,
        members: it.members,
        workers: it.workers,
        addresses: it.addresses,
    });
    CertificatesReport {
        certificates: certificates.collect(),
        silent_members: list.silent_members,
        revoked: list.revoked,
    }
}
