//! A process's certificate, its key, and the authorities it trusts.
//!
//! In a folder: `ca.pem`, `node.pem`, and `node.key`, which only its owner may read.

use std::path::{Path, PathBuf};
use std::sync::Arc;

use aureole_ledger::CertificateFacts;
use tokio_rustls::rustls::sign::CertifiedKey;
use zeroize::Zeroizing;

use super::pem::{self, PemError, wrong};
use super::{Certificate, FileError, Name, Peer, Role, now, write_private, write_public};

/// The files of an identity.
pub(crate) const AUTHORITY: &str = "ca.pem";
pub(crate) const CERTIFICATE: &str = "node.pem";
const KEY: &str = "node.key";

/// A process's certificate and key, and the authorities it trusts. Its `Debug` form shows no key.
pub struct Identity {
    own: Peer,
    /// Two while the authority is being replaced.
    authorities: Vec<Certificate>,
    signer: Arc<CertifiedKey>,
    texts: Texts,
}

/// The contents of an identity's files.
pub(crate) struct Texts {
    pub(crate) authority: String,
    pub(crate) certificate: String,
    pub(crate) key: Zeroizing<String>,
}

/// Why an identity cannot be used.
#[derive(Debug, thiserror::Error)]
#[non_exhaustive]
pub enum IdentityError {
    /// A file cannot be read, is damaged, or does not fit the others.
    #[error(transparent)]
    File(#[from] PemError),
    /// A certificate cannot be parsed.
    #[error("{} is not a cluster certificate such as `aureole cluster init` makes", path.display())]
    Certificate {
        /// The certificate's file.
        path: PathBuf,
    },
    /// The certificate and the authority in its folder belong to different clusters.
    #[error(
        "{} belongs to cluster {found}, but ca.pem in the same folder belongs to cluster \
         {expected}; copy all files from the same cluster",
        path.display()
    )]
    OtherCluster {
        /// The certificate's file.
        path: PathBuf,
        /// The certificate's cluster.
        found: String,
        /// The authority's cluster.
        expected: String,
    },
    /// The certificate is for another role.
    #[error("{} is the certificate of a {found}, but this process is a {expected}", path.display())]
    Role {
        /// The certificate's file.
        path: PathBuf,
        /// The certificate's role.
        found: Role,
        /// The role of this process.
        expected: Role,
    },
    /// The certificate has expired.
    #[error(
        "{} expired {days} days ago; make a new one with `aureole cluster certificate`, or have a worker \
         or gateway join again with a token",
        path.display()
    )]
    Expired {
        /// The certificate's file.
        path: PathBuf,
        /// Days since it expired.
        days: u64,
    },
    /// The certificate is not valid yet.
    #[error(
        "{} becomes valid in {seconds} seconds: this machine's clock is behind, or the clock of \
         the machine that made it was ahead",
        path.display()
    )]
    NotYet {
        /// The certificate's file.
        path: PathBuf,
        /// Seconds until it is valid.
        seconds: u64,
    },
}

// === impl Identity ===

impl Identity {
    /// Parses the files' contents, and checks that they belong together. `folder` is for the errors.
    pub(crate) fn parse(texts: Texts, folder: &Path) -> Result<Self, IdentityError> {
        let [authority_file, path, key_file] = Self::files(folder);
        let unreadable = |path: &Path| IdentityError::Certificate {
            path: path.to_owned(),
        };
        let authorities = Certificate::all_in(&texts.authority).unwrap_or_default();
        let expected = authorities.first().and_then(Certificate::cluster);
        let expected = expected
            .ok_or_else(|| unreadable(&authority_file))?
            .to_owned();
        let certificate =
            Certificate::from_pem(&texts.certificate).ok_or_else(|| unreadable(&path))?;
        let found = certificate.name().ok_or_else(|| unreadable(&path))?.cluster;
        if found != expected {
            return Err(IdentityError::OtherCluster {
                path,
                found,
                expected,
            });
        }
        let (certificate, signer) = pem::pair((&path, vec![certificate]), (&key_file, &texts.key))?;
        let own = Peer::new(certificate, &authorities).ok_or_else(|| {
            let reason = "is not signed by an authority in ca.pem: while the authority is replaced, that file \
                          needs both, until the process has its new certificate";
            wrong(&path, reason)
        })?;
        Ok(Self {
            own,
            authorities,
            signer,
            texts,
        })
    }

    /// Reads an identity and checks that it can be used now, as this role.
    ///
    /// # Errors
    /// [`IdentityError`] names the file and what is wrong with it.
    pub fn load(folder: &Path, role: Role) -> Result<Self, IdentityError> {
        let [authority, path, key] = Self::files(folder);
        let texts = Texts {
            authority: pem::text(&authority)?.to_string(),
            certificate: pem::text(&path)?.to_string(),
            key: pem::text(&key)?,
        };
        let identity = Self::parse(texts, folder)?;
        let (found, expected) = (identity.name().role, role);
        if found != expected {
            return Err(IdentityError::Role {
                path,
                found,
                expected,
            });
        }
        identity.check_time(path, now())?;
        Ok(identity)
    }

    /// Reads the files again, for the process that has this identity.
    ///
    /// # Errors
    /// As [`Identity::load`], and if the files are another cluster's.
    pub fn reload(&self, folder: &Path) -> Result<Self, IdentityError> {
        let new = Self::load(folder, self.name().role)?;
        let (found, expected) = (&new.name().cluster, &self.name().cluster);
        if found != expected {
            let reason =
                format!("belongs to cluster {found}, but this process runs in cluster {expected}");
            return Err(wrong(&folder.join(CERTIFICATE), reason).into());
        }
        Ok(new)
    }

    /// The files of the authorities, the certificate and the key in a folder.
    #[must_use]
    pub fn files(folder: &Path) -> [PathBuf; 3] {
        [AUTHORITY, CERTIFICATE, KEY].map(|name| folder.join(name))
    }

    /// Whether the folder lacks a process certificate.
    pub fn is_absent(folder: &Path) -> bool {
        !folder.join(CERTIFICATE).exists()
    }

    /// The cluster of the authority in a folder, if there is one.
    pub fn cluster_in(folder: &Path) -> Option<String> {
        cluster_of(&pem::text(&folder.join(AUTHORITY)).ok()?)
    }

    fn check_time(&self, path: PathBuf, now: u64) -> Result<(), IdentityError> {
        let (from, until) = (
            self.certificate().valid_from,
            self.certificate().expires_at(),
        );
        if now >= until {
            let days = (now - until) / 86_400;
            return Err(IdentityError::Expired { path, days });
        }
        if now < from {
            let seconds = from - now;
            return Err(IdentityError::NotYet { path, seconds });
        }
        Ok(())
    }

    /// Writes an identity into a folder.
    ///
    /// # Errors
    /// [`FileError`].
    pub fn store(&self, folder: &Path) -> Result<(), FileError> {
        write_private(&folder.join(KEY), self.texts.key.as_bytes())?;
        write_public(&folder.join(AUTHORITY), self.texts.authority.as_bytes())?;
        write_public(&folder.join(CERTIFICATE), self.texts.certificate.as_bytes())
    }

    /// The name in its certificate.
    #[must_use]
    pub const fn name(&self) -> &Name {
        &self.own.name
    }

    /// Its certificate.
    #[must_use]
    pub const fn certificate(&self) -> &Certificate {
        &self.own.certificate
    }

    /// What the ledger would record about its certificate.
    #[must_use]
    pub const fn facts(&self) -> &CertificateFacts {
        &self.own.facts
    }

    /// The authorities that it trusts.
    #[must_use]
    pub fn authorities(&self) -> &[Certificate] {
        &self.authorities
    }

    pub(crate) fn signer(&self) -> Arc<CertifiedKey> {
        Arc::clone(&self.signer)
    }
}

impl std::fmt::Debug for Identity {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("Identity")
            .field("name", self.name())
            .finish_non_exhaustive()
    }
}

/// The cluster that an authority's certificate names.
pub(super) fn cluster_of(authority: &str) -> Option<String> {
    Some(Certificate::from_pem(authority)?.cluster()?.to_owned())
}

#[cfg(test)]
mod tests {
    //! A stored identity loads again, and each unusable one gets its own error.
    #![allow(clippy::unwrap_used, reason = "a test that cannot go on fails")]

    use super::{Identity, IdentityError};
    use crate::{Authority, Role, write_public};
    use std::os::unix::fs::PermissionsExt as _;
    use std::time::Duration;

    #[test]
    fn an_identity_is_loaded_as_it_was_stored_and_its_key_is_its_owners_alone() {
        let folder = tempfile::tempdir().unwrap();
        let identity = Authority::new().unwrap().issue(Role::Worker, "w1").unwrap();
        identity.store(folder.path()).unwrap();
        let loaded = Identity::load(folder.path(), Role::Worker).unwrap();
        assert_eq!(loaded.name(), identity.name());
        let mode = std::fs::metadata(folder.path().join("node.key"))
            .unwrap()
            .permissions()
            .mode();
        assert_eq!(mode & 0o777, 0o600);
        let shown = format!("{loaded:?}");
        assert!(!shown.contains("PRIVATE"), "{shown}");
    }

    #[test]
    fn the_certificate_of_another_role_or_cluster_is_refused() {
        let folder = tempfile::tempdir().unwrap();
        let identity = Authority::new().unwrap().issue(Role::Worker, "w1").unwrap();
        identity.store(folder.path()).unwrap();
        let refused = Identity::load(folder.path(), Role::Coordinator).unwrap_err();
        assert!(
            matches!(
                refused,
                IdentityError::Role {
                    found: Role::Worker,
                    ..
                }
            ),
            "{refused:?}"
        );
        let other = Authority::new().unwrap();
        write_public(
            &folder.path().join("ca.pem"),
            other.certificate_pem().as_bytes(),
        )
        .unwrap();
        let refused = Identity::load(folder.path(), Role::Worker).unwrap_err();
        assert!(
            matches!(refused, IdentityError::OtherCluster { .. }),
            "{refused:?}"
        );
        write_public(&folder.path().join("ca.pem"), b"no certificate").unwrap();
        let refused = Identity::load(folder.path(), Role::Worker).unwrap_err();
        assert!(
            matches!(refused, IdentityError::Certificate { .. }),
            "{refused:?}"
        );
    }

    #[test]
    fn a_certificate_whose_time_is_over_or_has_not_come_is_refused_with_the_difference() {
        let authority = Authority::new().unwrap();
        let hour = Duration::from_secs(3_600);
        let identity = authority.issue_for(Role::Worker, "w1", hour).unwrap();
        let now = crate::now();
        let over = identity
            .check_time("node.pem".into(), now + 4 * 86_400)
            .unwrap_err();
        assert!(
            matches!(over, IdentityError::Expired { days: 3, .. }),
            "{over:?}"
        );
        let early = identity
            .check_time("node.pem".into(), now - 7_200)
            .unwrap_err();
        assert!(matches!(early, IdentityError::NotYet { .. }), "{early:?}");
        assert!(early.to_string().contains("clock"), "{early}");
    }

    #[test]
    fn a_running_process_refuses_half_of_a_new_identity_and_one_of_another_cluster() {
        let (folder, other) = (tempfile::tempdir().unwrap(), tempfile::tempdir().unwrap());
        let authority = Authority::new().unwrap();
        let issue = |authority: &Authority| authority.issue(Role::Worker, "w1").unwrap();
        let running = issue(&authority);
        running.store(folder.path()).unwrap();
        issue(&authority).store(other.path()).unwrap();
        std::fs::copy(
            other.path().join("node.key"),
            folder.path().join("node.key"),
        )
        .unwrap();
        let refused = running.reload(folder.path()).unwrap_err().to_string();
        assert!(refused.contains("is not the key of"), "{refused}");
        issue(&Authority::new().unwrap())
            .store(folder.path())
            .unwrap();
        let refused = running.reload(folder.path()).unwrap_err().to_string();
        assert!(refused.contains("runs in cluster"), "{refused}");
    }

    #[test]
    fn an_identity_that_is_not_there_names_the_missing_file() {
        let folder = tempfile::tempdir().unwrap();
        let missing = Identity::load(folder.path(), Role::Worker).unwrap_err();
        assert!(matches!(missing, IdentityError::File(_)), "{missing:?}");
        assert!(missing.to_string().contains("ca.pem"), "{missing}");
    }
}
