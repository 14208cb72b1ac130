//! Replaces the authority in the folder of `aureole cluster init`: trust both, renew all, drop the old one.
//!
//! Each step only writes files, which the operator then brings to the processes. No process gets the new authority's
//! trust or signature over the network, because the old authority may be a thief's by now. A step that was
//! interrupted can be repeated.
//!
//! Each step names only the files that it wrote. A process may have renewed its certificate on its own machine, and the
//! copy here may have expired.

use std::path::{Path, PathBuf};

use aureole_ledger::{CertificateId, Denylist};

use crate::authority::KEY;
use crate::credentials::facts_of;
use crate::identity::{AUTHORITY, CERTIFICATE};
use crate::{
    API_CERTIFICATE, API_KEY, Authority, AuthorityError, Certificate, FileError, Identity, Name,
    read_certificates, write_private, write_public,
};

/// Where the old key waits until its authority is dropped.
const OLD_KEY: &str = "ca.old.key";

/// The end of a certificate in a PEM text.
pub(crate) const END: &str = "-----END CERTIFICATE-----";

/// The folder of `aureole cluster init`, with the processes' folders below it.
#[derive(Debug)]
pub struct Succession {
    folder: PathBuf,
    authority: Authority,
    denylist: Denylist,
}

/// A process's folder of certificates.
struct Holder {
    folder: PathBuf,
    name: Name,
    certificate: Certificate,
}

// === impl Succession ===

impl Succession {
    /// Reads the authority in a folder. No step touches a folder whose certificate the list denies: it would get a
    /// new certificate, or even the new authority's key.
    ///
    /// # Errors
    /// As [`Authority::load`].
    pub fn open(folder: &Path, denylist: Denylist) -> Result<Self, AuthorityError> {
        Ok(Self {
            folder: folder.to_owned(),
            authority: Authority::load(folder)?,
            denylist,
        })
    }

    /// The id of the authority that signs.
    #[must_use]
    pub fn authority(&self) -> CertificateId {
        self.authority.certificate().id()
    }

    /// The folders of revoked and removed processes.
    ///
    /// # Errors
    /// [`AuthorityError::File`].
    pub fn left_out(&self) -> Result<Vec<PathBuf>, AuthorityError> {
        let denied = self.holders()?.into_iter().filter(|it| self.denies(it));
        Ok(denied.map(|it| it.folder).collect())
    }

    fn denies(&self, holder: &Holder) -> bool {
        // The list does not ask which authority signed, and that one may have been dropped long ago.
        let facts = facts_of(&holder.certificate, &holder.name, self.authority());
        self.denylist.denies(&facts)
    }

    /// Makes a new authority, unless one is waiting to replace the old. Returns the files that trust both.
    ///
    /// # Errors
    /// [`AuthorityError`].
    pub fn trust_both(&mut self) -> Result<Vec<PathBuf>, AuthorityError> {
        if !self.has_predecessor() {
            let new = Authority::of_cluster(self.authority.cluster().to_owned())?;
            let both = format!("{}{}", new.certificate_pem(), self.own_pem());
            write_private(
                &self.folder.join(OLD_KEY),
                self.authority.key_pem().as_bytes(),
            )?;
            // Before the key, so that the key's certificate is always there.
            write_public(&self.folder.join(AUTHORITY), both.as_bytes())?;
            write_private(&self.folder.join(KEY), new.key_pem().as_bytes())?;
            self.authority = Authority::load(&self.folder)?;
        }
        self.spread()
    }

    /// Gives a new key and certificate to each folder that has one of the old authority. Returns the new files.
    ///
    /// # Errors
    /// [`AuthorityError::NoSuccessor`], or another [`AuthorityError`].
    pub fn renew_all(&self) -> Result<Vec<PathBuf>, AuthorityError> {
        if !self.has_predecessor() {
            return Err(AuthorityError::NoSuccessor);
        }
        let mut renewed = Vec::new();
        for Holder { folder, name, .. } in self.outdated()? {
            self.authority
                .furnish(name.role, &name.process, &[], &folder)?;
            renewed.extend(Identity::files(&folder));
            if self.authority.api_hosts_in(&folder).is_some() {
                renewed.extend([API_CERTIFICATE, API_KEY].map(|name| folder.join(name)));
            }
        }
        Ok(renewed)
    }

    /// Refuses while a folder has a certificate of the old authority.
    ///
    /// # Errors
    /// [`AuthorityError::NotRenewed`], [`AuthorityError::File`].
    pub fn check_renewed(&self) -> Result<(), AuthorityError> {
        match self.outdated()?.pop() {
            Some(Holder { folder, .. }) => Err(AuthorityError::NotRenewed { folder }),
            None => Ok(()),
        }
    }

    /// Ends the trust in the old authority. Returns the files that trust only the new one.
    ///
    /// # Errors
    /// As [`Self::check_renewed`].
    pub fn drop_old(&mut self) -> Result<Vec<PathBuf>, AuthorityError> {
        self.check_renewed()?;
        write_public(&self.folder.join(AUTHORITY), self.own_pem().as_bytes())?;
        self.authority = Authority::load(&self.folder)?;
        // No process trusts that key any more, so one that stays does no harm.
        let _removed = std::fs::remove_file(self.folder.join(OLD_KEY));
        self.spread()
    }

    /// Whether the signing authority stands before another. It stands last if `trust_both` was interrupted.
    fn has_predecessor(&self) -> bool {
        let trusted = Certificate::all_in(self.authority.certificate_pem()).unwrap_or_default();
        trusted.len() > 1 && trusted.first() == Some(self.authority.certificate())
    }

    /// The signing authority's certificate alone.
    fn own_pem(&self) -> String {
        let mut parts = self.authority.certificate_pem().split_inclusive(END);
        let own = parts.find(|part| {
            Certificate::from_pem(part).as_ref() == Some(self.authority.certificate())
        });
        format!("{}\n", own.unwrap_or_default().trim())
    }

    /// Writes the trusted authorities into each folder, and the key into those of coordinators that sign.
    /// Returns those files.
    fn spread(&self) -> Result<Vec<PathBuf>, AuthorityError> {
        let holders = self.holders()?.into_iter().filter(|it| !self.denies(it));
        let mut files = Vec::new();
        for Holder { folder, .. } in holders {
            let (trusted, key) = (folder.join(AUTHORITY), folder.join(KEY));
            write_public(&trusted, self.authority.certificate_pem().as_bytes())?;
            files.push(trusted);
            if key.exists() {
                self.authority.store(&folder)?;
                files.push(key);
            }
        }
        self.authority.update_browser_file(&self.folder, None)?;
        Ok(files)
    }

    fn outdated(&self) -> Result<Vec<Holder>, FileError> {
        let mut holders = self.holders()?;
        holders.retain(|it| {
            !self.denies(it) && !it.certificate.is_signed_by(self.authority.certificate())
        });
        Ok(holders)
    }

    /// The folders that have a certificate of this cluster.
    fn holders(&self) -> Result<Vec<Holder>, FileError> {
        let mut holders = Vec::from_iter(folders_below(&self.folder)?.filter_map(|folder| {
            let certificate = read_certificates(&folder.join(CERTIFICATE))
                .ok()?
                .into_iter()
                .next()?;
            let name = certificate
                .name()
                .filter(|name| name.cluster == self.authority.cluster())?;
            Some(Holder {
                folder,
                name,
                certificate,
            })
        }));
        holders.sort_by(|one, other| one.folder.cmp(&other.folder));
        Ok(holders)
    }
}

/// The paths `NAME` and `NAME/tls` in the folder of `aureole cluster init`, where processes have their certificates.
pub(crate) fn folders_below(folder: &Path) -> Result<impl Iterator<Item = PathBuf>, FileError> {
    let entries = std::fs::read_dir(folder).map_err(|source| FileError::Io {
        action: "read",
        path: folder.to_owned(),
        source,
    })?;
    let entries = entries.flatten();
    Ok(entries.flat_map(|entry| [entry.path(), entry.path().join("tls")]))
}

#[cfg(test)]
mod tests {
    //! The steps in a wrong order, and twice.
    #![allow(clippy::unwrap_used, reason = "a test that cannot go on fails")]

    use super::Succession;
    use crate::{Authority, AuthorityError, Identity, Role};

    #[test]
    fn a_step_before_its_turn_is_refused_and_a_repeated_one_changes_nothing() {
        let folder = tempfile::tempdir().unwrap();
        let (old, worker) = (Authority::new().unwrap(), folder.path().join("worker/tls"));
        old.store(folder.path()).unwrap();
        old.furnish(Role::Worker, "w", &[], &worker).unwrap();
        let trusted = || {
            Identity::load(&worker, Role::Worker)
                .unwrap()
                .authorities()
                .len()
        };
        let mut succession =
            Succession::open(folder.path(), aureole_ledger::Denylist::default()).unwrap();
        assert!(matches!(
            succession.renew_all(),
            Err(AuthorityError::NoSuccessor)
        ));

        let trust = [worker.join("ca.pem")];
        assert_eq!(succession.trust_both().unwrap(), trust);
        let new = succession.authority();
        succession.trust_both().unwrap();
        assert_eq!((succession.authority(), trusted()), (new, 2));
        assert!(matches!(
            succession.drop_old(),
            Err(AuthorityError::NotRenewed { .. })
        ));

        assert_eq!(succession.renew_all().unwrap(), Identity::files(&worker));
        assert!(succession.renew_all().unwrap().is_empty());
        assert_eq!(succession.drop_old().unwrap(), trust);
        let identity = Identity::load(&worker, Role::Worker).unwrap();
        assert_eq!((identity.facts().authority, trusted()), (new, 1));
        assert_eq!(identity.name().cluster, old.cluster());
    }
}
