//! A cluster's certificate authority: self-signed.
//!
//! Its key stays with the operator who ran `aureole cluster init`. Only coordinators with
//! `tls.enrol` have a copy. The key can impersonate any process of the cluster.

use std::path::{Path, PathBuf};
use std::time::{Duration, SystemTime};

use aureole_ledger::{CertificateId, CertificateOrigin};
use rcgen::{
    BasicConstraints, CertificateParams, CertificateSigningRequestParams, DnType,
    ExtendedKeyUsagePurpose, IsCa, Issuer, KeyPair, KeyUsagePurpose, PublicKeyData, SanType,
};
use time::OffsetDateTime;

use super::certificate::{BACKDATED_SECONDS, REPLACES, origin_uri};
use super::identity::{AUTHORITY, Texts};
use super::{
    COORDINATOR_NAME, Certificate, FileError, Identity, IdentityError, Name, Role, read,
    read_certificates, write_private, write_public,
};

/// The file of an authority's key, beside that of its certificate.
pub(crate) const KEY: &str = "ca.key";

pub(crate) const DAY: Duration = Duration::from_secs(86_400);

/// The life of an authority, and of the certificates that an operator makes. No process could renew those, and a
/// revocation ends them earlier.
pub(crate) const LIFETIME: Duration = DAY.saturating_mul(3_650);

/// How many earlier certificates a new one names. Monthly renewals for an authority's whole life fit, in 5 KiB.
const REPLACED_MAX: usize = 128;

/// Why an operation of the authority failed.
#[derive(Debug, thiserror::Error)]
#[non_exhaustive]
pub enum AuthorityError {
    /// The certificate library returned an error.
    #[error("the authority could not {action}")]
    Certificate {
        /// The operation that failed.
        action: &'static str,
        /// The library's error.
        #[source]
        source: rcgen::Error,
    },
    /// A process name is not allowed in a certificate.
    #[error("`{name}` is not a valid process name: use 1 to 64 letters, digits, `.`, `-` and `_`")]
    Name {
        /// The name.
        name: String,
    },
    /// A host is not allowed in a certificate for the API.
    #[error(
        "`{host}` cannot stand in a certificate for the API: give a host name or an IP address, without a \
         port and outside aureole.internal"
    )]
    Host {
        /// The host.
        host: String,
    },
    /// The operating system gave no randomness.
    #[error("the operating system gave no randomness for an id")]
    Randomness(#[source] getrandom::Error),
    /// The certificates for the API would not fit into their file.
    #[error(
        "{count} hosts are too many for one certificate: give fewer, or a wildcard such as *.example.org"
    )]
    TooManyHosts {
        /// The number of hosts.
        count: usize,
    },
    /// A folder has files that a new certificate must not replace.
    #[error("{} belongs to {owner}, and would be overwritten: give another folder, or move the file and its key away", path.display())]
    Occupied {
        /// The certificate's file.
        path: PathBuf,
        /// Whose certificate it is.
        owner: String,
    },
    /// A file cannot be read or written.
    #[error(transparent)]
    File(#[from] FileError),
    /// The authority's certificate names no cluster.
    #[error(
        "the authority's certificate names no cluster: it was not made by `aureole cluster init`"
    )]
    NoCluster,
    /// The key does not match the authority's certificate.
    #[error("the authority's key does not match its certificate: copy both from one folder")]
    OtherKey,
    /// A certificate to renew is from another authority.
    #[error(
        "another authority signed the certificate; make a new one with `aureole cluster certificate`"
    )]
    OtherIssuer,
    /// The authority is not being replaced.
    #[error("there is no new authority yet: begin with `aureole cluster authority new`")]
    NoSuccessor,
    /// A folder still depends on the old authority.
    #[error("{} still has a certificate of the old authority: run `aureole cluster authority renew` first", folder.display())]
    NotRenewed {
        /// The folder.
        folder: PathBuf,
    },
    /// A process's identity cannot be used.
    #[error(transparent)]
    Identity(#[from] IdentityError),
}

/// The authority of one cluster. Its `Debug` form shows no key.
pub struct Authority {
    cluster: String,
    /// Its own certificate, and its predecessor's while that is being replaced.
    certificate_pem: String,
    certificate: Certificate,
    pub(crate) issuer: Issuer<'static, KeyPair>,
}

// === impl Authority ===

impl Authority {
    /// Makes the authority of a new cluster.
    ///
    /// # Errors
    /// [`AuthorityError`]: no randomness, or the key could not be made.
    pub fn new() -> Result<Self, AuthorityError> {
        Self::of_cluster(hex::encode(random::<8>()?))
    }

    /// Makes an authority with a new key.
    pub(crate) fn of_cluster(cluster: String) -> Result<Self, AuthorityError> {
        let mut params = CertificateParams::default();
        validity(&mut params, SystemTime::now(), LIFETIME);
        params.is_ca = IsCa::Ca(BasicConstraints::Constrained(0));
        params.key_usages = vec![KeyUsagePurpose::KeyCertSign, KeyUsagePurpose::CrlSign];
        params.distinguished_name = rcgen::DistinguishedName::new();
        // Clients find an issuer by its name, so a cluster's authorities must not share one.
        let name = format!("aureole cluster {cluster} {}", hex::encode(random::<4>()?));
        params.distinguished_name.push(DnType::CommonName, name);
        let uri = format!("aureole://{cluster}")
            .try_into()
            .map_err(failed("set its own name"))?;
        params.subject_alt_names = vec![SanType::URI(uri)];
        let key = KeyPair::generate().map_err(failed("make its key"))?;
        let certificate = params.self_signed(&key).map_err(failed("sign itself"))?;
        Ok(Self {
            cluster,
            certificate_pem: certificate.pem(),
            certificate: Certificate::from_der(certificate.der())
                .ok_or(AuthorityError::NoCluster)?,
            issuer: Issuer::new(params, key),
        })
    }

    /// Reads an authority that was made before.
    ///
    /// # Errors
    /// [`AuthorityError::Certificate`], [`AuthorityError::NoCluster`].
    pub fn from_pem(certificate: &str, key: &str) -> Result<Self, AuthorityError> {
        let cluster = super::identity::cluster_of(certificate).ok_or(AuthorityError::NoCluster)?;
        let key = KeyPair::from_pem(key).map_err(failed("read its key"))?;
        let mut all = Certificate::all_in(certificate).into_iter().flatten();
        let own = all.find(|it| it.public_key == key.subject_public_key_info());
        let own = own.ok_or(AuthorityError::OtherKey)?;
        let issuer =
            Issuer::from_ca_cert_der(&own.der, key).map_err(failed("read its certificate"))?;
        Ok(Self {
            cluster,
            certificate_pem: certificate.to_owned(),
            certificate: own,
            issuer,
        })
    }

    /// The cluster's id.
    #[must_use]
    pub fn cluster(&self) -> &str {
        &self.cluster
    }

    /// The authority's own certificate.
    #[must_use]
    pub const fn certificate(&self) -> &Certificate {
        &self.certificate
    }

    /// The certificates that the cluster's processes trust, which are public.
    #[must_use]
    pub fn certificate_pem(&self) -> &str {
        &self.certificate_pem
    }

    /// The authority's key, which gives full control of the cluster.
    pub fn key_pem(&self) -> zeroize::Zeroizing<String> {
        zeroize::Zeroizing::new(self.issuer.key().serialize_pem())
    }

    /// The bytes of that key.
    pub(super) fn key_der(&self) -> &[u8] {
        self.issuer.key().serialized_der()
    }

    /// Signs a certificate for the public key in a DER request, and returns it with its name. The
    /// rest of the request is ignored.
    ///
    /// # Errors
    /// [`AuthorityError::Name`], [`AuthorityError::Certificate`].
    pub fn answer(
        &self,
        role: Role,
        process: &str,
        request: &[u8],
        origin: CertificateOrigin,
    ) -> Result<(Name, String), AuthorityError> {
        let name = self.name(role, process)?;
        let request = CertificateSigningRequestParams::from_der(&request.into())
            .map_err(failed("read a request"))?;
        let certificate =
            self.certify(&name, &request.public_key, lifetime(origin), origin, &[])?;
        Ok((name, certificate))
    }

    /// The files of an authority's certificate and key in a folder.
    #[must_use]
    pub fn files(folder: &Path) -> [PathBuf; 2] {
        [AUTHORITY, KEY].map(|name| folder.join(name))
    }

    /// Reads the authority from a folder.
    ///
    /// # Errors
    /// [`AuthorityError`], which names the file that is missing or wrong.
    pub fn load(folder: &Path) -> Result<Self, AuthorityError> {
        let key = zeroize::Zeroizing::new(read(&folder.join(KEY))?);
        Self::from_pem(&read(&folder.join(AUTHORITY))?, &key)
    }

    /// Writes the authority into a folder. Only the owner can read the key.
    ///
    /// # Errors
    /// [`AuthorityError::File`].
    pub fn store(&self, folder: &Path) -> Result<(), AuthorityError> {
        write_private(&folder.join(KEY), self.key_pem().as_bytes())?;
        Ok(write_public(
            &folder.join(AUTHORITY),
            self.certificate_pem.as_bytes(),
        )?)
    }

    /// Makes a key and a certificate for a process.
    ///
    /// # Errors
    /// [`AuthorityError::Name`], [`AuthorityError::Certificate`].
    pub fn issue(&self, role: Role, process: &str) -> Result<Identity, AuthorityError> {
        self.issue_for(role, process, LIFETIME)
    }

    /// As [`Authority::issue`], for a certificate with this lifetime.
    pub fn issue_for(
        &self,
        role: Role,
        process: &str,
        lifetime: Duration,
    ) -> Result<Identity, AuthorityError> {
        self.issue_in_place_of(&self.name(role, process)?, lifetime, &[])
    }

    fn issue_in_place_of(
        &self,
        name: &Name,
        lifetime: Duration,
        replaced: &[CertificateId],
    ) -> Result<Identity, AuthorityError> {
        let key = KeyPair::generate().map_err(failed("make a key"))?;
        let certificate =
            self.certify(name, &key, lifetime, CertificateOrigin::Operator, replaced)?;
        let texts = Texts {
            authority: self.certificate_pem.clone(),
            certificate,
            key: zeroize::Zeroizing::new(key.serialize_pem()),
        };
        Ok(Identity::parse(texts, Path::new(""))?)
    }

    /// Signs a certificate again, for the same key and names. Its id stays, so a revocation covers every renewal. And
    /// only one file changes, so a crash cannot leave a key without its certificate.
    ///
    /// # Errors
    /// [`AuthorityError::OtherIssuer`], [`AuthorityError::Certificate`].
    pub fn renew(
        &self,
        old: &Certificate,
        origin: CertificateOrigin,
    ) -> Result<String, AuthorityError> {
        // A predecessor may have been stolen, and then its certificates prove nothing.
        if !old.is_signed_by(&self.certificate) {
            return Err(AuthorityError::OtherIssuer);
        }
        let key =
            rcgen::SubjectPublicKeyInfo::from_der(&old.public_key).map_err(failed("read a key"))?;
        match old.name() {
            Some(name) => self.certify(&name, &key, lifetime(origin), origin, &old.replaces()),
            None => self.certify_api(old.hosts(), &key),
        }
    }

    /// Writes a new identity into a process's folder, and a certificate for the API at these hosts. Without hosts,
    /// it replaces an API's certificate that this cluster made, and leaves one of another authority.
    ///
    /// # Errors
    /// [`AuthorityError`]. A wrong name or host writes nothing, and neither does a folder of another cluster or role.
    pub fn furnish(
        &self,
        role: Role,
        process: &str,
        hosts: &[String],
        folder: &Path,
    ) -> Result<Identity, AuthorityError> {
        let name = self.name(role, process)?;
        let identity = self.issue_in_place_of(&name, LIFETIME, &replaced_in(folder, &name))?;
        self.check_replaceable(role, folder)?;
        match (hosts, self.api_hosts_in(folder)) {
            ([], None) => {}
            ([], Some(old)) => self.issue_api(&old, folder)?,
            (hosts, _) => self.issue_api(hosts, folder)?,
        }
        identity.store(folder)?;
        Ok(identity)
    }

    /// A mistyped folder would lose its only copy of a key, and its running process would be shut out.
    fn check_replaceable(&self, role: Role, folder: &Path) -> Result<(), AuthorityError> {
        let [authority, certificate, _] = Identity::files(folder);
        let old = read_certificates(&certificate).unwrap_or_default();
        let old = old.first().and_then(Certificate::name);
        let (path, owner) = match (Identity::cluster_in(folder), old) {
            (Some(other), _) if other != self.cluster => (authority, format!("cluster {other}")),
            (_, Some(old)) if old.role != role => {
                (certificate, format!("the {} {}", old.role, old.process))
            }
            _ => return Ok(()),
        };
        Err(AuthorityError::Occupied { path, owner })
    }

    fn name(&self, role: Role, process: &str) -> Result<Name, AuthorityError> {
        Name::new(&self.cluster, role, process).ok_or_else(|| AuthorityError::Name {
            name: process.escape_debug().to_string(),
        })
    }

    fn certify(
        &self,
        name: &Name,
        key: &impl PublicKeyData,
        lifetime: Duration,
        origin: CertificateOrigin,
        replaced: &[CertificateId],
    ) -> Result<String, AuthorityError> {
        let mut params = CertificateParams::default();
        params.distinguished_name = rcgen::DistinguishedName::new();
        params
            .distinguished_name
            .push(DnType::OrganizationalUnitName, name.role.name());
        params
            .distinguished_name
            .push(DnType::CommonName, name.process.clone());
        let text = |text: &str| text.try_into().map_err(failed("name a process"));
        params.subject_alt_names = vec![
            SanType::URI(text(&name.to_string())?),
            SanType::URI(text(&origin_uri(origin))?),
        ];
        for id in replaced {
            let uri = format!("{REPLACES}{id}").try_into();
            let uri = uri.map_err(failed("name an earlier certificate"))?;
            params.subject_alt_names.push(SanType::URI(uri));
        }
        params.extended_key_usages = vec![ExtendedKeyUsagePurpose::ClientAuth];
        if name.role == Role::Coordinator {
            params
                .subject_alt_names
                .push(SanType::DnsName(text(COORDINATOR_NAME)?));
            params
                .extended_key_usages
                .push(ExtendedKeyUsagePurpose::ServerAuth);
        }
        self.sign(params, key, SystemTime::now(), lifetime)
    }

    pub(crate) fn sign(
        &self,
        mut params: CertificateParams,
        key: &impl PublicKeyData,
        start: SystemTime,
        lifetime: Duration,
    ) -> Result<String, AuthorityError> {
        validity(&mut params, start, lifetime);
        // By default the number follows from the key, and browsers refuse a renewal that repeats it.
        params.serial_number = Some(random::<16>()?.to_vec().into());
        params.key_usages = vec![KeyUsagePurpose::DigitalSignature];
        params.use_authority_key_identifier_extension = true;
        let certificate = params
            .signed_by(key, &self.issuer)
            .map_err(failed("sign a certificate"))?;
        Ok(certificate.pem())
    }
}

impl std::fmt::Debug for Authority {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("Authority")
            .field("cluster", &self.cluster)
            .finish_non_exhaustive()
    }
}

/// A process that joins by a token has found a coordinator with `tls.enrol`, which also renews its certificate.
fn lifetime(origin: CertificateOrigin) -> Duration {
    match origin {
        CertificateOrigin::Token(_) => 365 * DAY,
        CertificateOrigin::Operator | CertificateOrigin::Unstated => LIFETIME,
    }
}

/// The ids that a new certificate in a folder replaces. Expired ones count too, because a copy may have been renewed.
/// A certificate of another name does not: the folder may have begun as a copy of another process's.
fn replaced_in(folder: &Path, name: &Name) -> Vec<CertificateId> {
    let [_, file, _] = Identity::files(folder);
    let old = read_certificates(&file).unwrap_or_default();
    let old = old.first().filter(|old| old.name().as_ref() == Some(name));
    let ids = old
        .into_iter()
        .flat_map(|old| [vec![old.id()], old.replaces()]);
    ids.flatten().take(REPLACED_MAX).collect()
}

pub(super) fn random<const BYTES: usize>() -> Result<[u8; BYTES], AuthorityError> {
    let mut bytes = [0; BYTES];
    getrandom::fill(&mut bytes).map_err(AuthorityError::Randomness)?;
    Ok(bytes)
}

fn validity(params: &mut CertificateParams, start: SystemTime, lifetime: Duration) {
    params.not_before = OffsetDateTime::from(start - Duration::from_secs(BACKDATED_SECONDS));
    params.not_after = OffsetDateTime::from(start + lifetime);
}

pub(super) fn failed(action: &'static str) -> impl FnOnce(rcgen::Error) -> AuthorityError {
    move |source| AuthorityError::Certificate { action, source }
}

#[cfg(test)]
mod tests {
    //! What an authority signs, and what it refuses.
    #![allow(clippy::unwrap_used, reason = "a test that cannot go on fails")]

    use super::{Authority, AuthorityError};
    use crate::{Certificate, Role};
    use aureole_ledger::{CertificateOrigin, TokenId};

    #[test]
    fn an_authority_reads_back_as_the_same_cluster() {
        let authority = Authority::new().unwrap();
        let folder = tempfile::tempdir().unwrap();
        assert!(matches!(
            Authority::load(folder.path()),
            Err(AuthorityError::File(_))
        ));
        authority.store(folder.path()).unwrap();
        let again = Authority::load(folder.path()).unwrap();
        assert_eq!(again.cluster(), authority.cluster());
        assert!(again.issue(Role::Worker, "w").is_ok());
    }

    #[test]
    fn only_a_coordinator_bears_the_name_that_coordinators_answer_under() {
        let authority = Authority::new().unwrap();
        for role in [Role::Coordinator, Role::Worker, Role::Gateway, Role::Admin] {
            let identity = authority.issue(role, "p1").unwrap();
            assert_eq!(identity.name().role, role);
            let bears = String::from_utf8_lossy(identity.certificate().der())
                .contains(super::COORDINATOR_NAME);
            assert_eq!(bears, role == Role::Coordinator, "{role}");
        }
    }

    #[test]
    fn a_new_certificate_replaces_none_of_another_role_or_cluster() {
        let (authority, folder) = (Authority::new().unwrap(), tempfile::tempdir().unwrap());
        let furnish =
            |authority: &Authority, role| authority.furnish(role, "p", &[], folder.path());
        furnish(&authority, Role::Coordinator).unwrap();
        let own = furnish(&authority, Role::Coordinator).unwrap();
        for (signer, role) in [
            (&authority, Role::Worker),
            (&Authority::new().unwrap(), Role::Coordinator),
        ] {
            let refused = furnish(signer, role).unwrap_err();
            assert!(
                matches!(refused, AuthorityError::Occupied { .. }),
                "{refused:?}"
            );
        }
        let kept = crate::Identity::load(folder.path(), Role::Coordinator).unwrap();
        assert_eq!(kept.certificate(), own.certificate());
    }

    #[test]
    fn a_renewal_keeps_id_name_and_token_and_needs_the_same_authority() {
        let authority = Authority::new().unwrap();
        let old = authority.issue_for(Role::Worker, "w", super::DAY).unwrap();
        let (old, origin) = (
            old.certificate(),
            CertificateOrigin::Token(TokenId::from_bytes([7; 8])),
        );
        let new = Certificate::from_pem(&authority.renew(old, origin).unwrap()).unwrap();
        assert_eq!(
            (new.id(), new.name(), new.origin()),
            (old.id(), old.name(), origin)
        );
        assert!(new.expires_at() > old.expires_at());
        let successor = Authority::of_cluster(authority.cluster().to_owned()).unwrap();
        let refused = successor.renew(old, origin).unwrap_err();
        assert!(
            matches!(refused, AuthorityError::OtherIssuer),
            "{refused:?}"
        );
    }

    #[test]
    fn an_invalid_name_and_an_invalid_key_are_refused() {
        let authority = Authority::new().unwrap();
        let refused = authority.issue(Role::Worker, "a/../b").unwrap_err();
        assert!(
            matches!(refused, AuthorityError::Name { .. }),
            "{refused:?}"
        );
        let refused = Authority::from_pem(authority.certificate_pem(), "key").unwrap_err();
        assert!(
            matches!(refused, AuthorityError::Certificate { .. }),
            "{refused:?}"
        );
        let other = Authority::new().unwrap();
        let refused = Authority::from_pem(authority.certificate_pem(), &other.key_pem());
        assert!(
            matches!(refused, Err(AuthorityError::OtherKey)),
            "{refused:?}"
        );
    }

    #[test]
    fn a_foreign_authority_is_refused() {
        let authority = Authority::new().unwrap();
        let other = rcgen::generate_simple_self_signed(vec!["example".to_owned()]).unwrap();
        let refused = Authority::from_pem(&other.cert.pem(), &authority.key_pem()).unwrap_err();
        assert!(matches!(refused, AuthorityError::NoCluster), "{refused:?}");
    }

    #[test]
    fn debug_output_shows_no_key() {
        let shown = format!("{:?}", Authority::new().unwrap());
        assert!(!shown.contains("PRIVATE"), "{shown}");
    }
}
