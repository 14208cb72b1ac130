//! The authority's certificate for browsers, which vouches only for the hosts of the cluster's API.
//!
//! It has the name and key of `ca.pem`, and name constraints too. So it verifies the same certificates of the API, and
//! the constraints bind every holder of `ca.key`. A new host changes only this file.

use std::collections::BTreeSet;
use std::net::IpAddr;
use std::path::{Path, PathBuf};
use std::time::{Duration, UNIX_EPOCH};

use rcgen::{
    BasicConstraints, CertificateParams, CidrSubnet, DnType, ExtendedKeyUsagePurpose,
    GeneralSubtree, IsCa, KeyUsagePurpose, NameConstraints,
};

use crate::authority::{failed, random};
use crate::succession::{END, folders_below};
use crate::{Authority, AuthorityError, Certificate, read, write_public};

// === impl Authority ===

impl Authority {
    /// The file for browsers, in the folder of `aureole cluster init`.
    #[must_use]
    pub fn browser_file(folder: &Path) -> PathBuf {
        folder.join("admin/browser-ca.pem")
    }

    /// Makes the file for browsers cover its earlier hosts, and those of the API's certificates below `folder` and in
    /// `also`. Returns whether browsers must import it anew. A cluster without such certificates gets no file.
    ///
    /// # Errors
    /// [`AuthorityError`].
    pub fn update_browser_file(
        &self,
        folder: &Path,
        also: Option<&Path>,
    ) -> Result<bool, AuthorityError> {
        let file = Self::browser_file(folder);
        let before = if file.exists() {
            read(&file)?
        } else {
            String::new()
        };
        let old = before.split_inclusive(END).map(str::trim);
        let old = Vec::from_iter(old.filter_map(|pem| Some((Certificate::from_pem(pem)?, pem))));
        let folders = folders_below(folder)?.chain(also.map(Path::to_owned));
        let hosts = folders.filter_map(|it| self.api_hosts_in(&it)).flatten();
        let earlier = old.iter().flat_map(|(it, _)| it.hosts().iter().cloned());
        let hosts = Vec::from_iter(BTreeSet::from_iter(hosts.chain(earlier)));
        if hosts.is_empty() {
            return Ok(false);
        }
        let mut text = String::new();
        // The old authority stays in the file until it is dropped, because the API may still show its certificates.
        for trusted in Certificate::all_in(self.certificate_pem()).unwrap_or_default() {
            let signs = trusted == *self.certificate();
            match old.iter().find(|(it, _)| it.id() == trusted.id()) {
                Some((it, pem)) if !signs || it.hosts() == hosts => text.extend([*pem, "\n"]),
                _ if signs => text.push_str(&self.limited_to(&hosts)?),
                _ => {}
            }
        }
        if text != before {
            write_public(&file, text.as_bytes())?;
        }
        Ok(text != before)
    }

    fn limited_to(&self, hosts: &[String]) -> Result<String, AuthorityError> {
        let own = self.certificate();
        // The alternative names record the hosts for the next update.
        let mut params = CertificateParams::new(hosts).map_err(failed("name a host"))?;
        params.distinguished_name = rcgen::DistinguishedName::new();
        params
            .distinguished_name
            .push(DnType::CommonName, own.issuer());
        // Browsers refuse a second certificate with the same issuer and number.
        params.serial_number = Some(random::<16>()?.to_vec().into());
        params.not_before = (UNIX_EPOCH + Duration::from_secs(own.valid_from)).into();
        params.not_after = (UNIX_EPOCH + Duration::from_secs(own.expires_at())).into();
        params.is_ca = IsCa::Ca(BasicConstraints::Constrained(0));
        params.key_usages = vec![KeyUsagePurpose::KeyCertSign, KeyUsagePurpose::CrlSign];
        // Name constraints do not limit signatures of code or mail.
        params.extended_key_usages = vec![ExtendedKeyUsagePurpose::ServerAuth];
        params.name_constraints = Some(constraints(hosts));
        let signed = params.self_signed(self.issuer.key());
        Ok(signed
            .map_err(failed("sign its certificate for browsers"))?
            .pem())
    }
}

/// A kind of name without a permitted entry would be unlimited. Loopback is always among the hosts, with both kinds.
fn constraints(hosts: &[String]) -> NameConstraints {
    let (mut permitted_subtrees, mut excluded_subtrees) = (Vec::new(), Vec::new());
    for host in hosts {
        if let Ok(address) = host.parse::<IpAddr>() {
            let bits = if address.is_ipv4() { 32 } else { 128 };
            let subnet = CidrSubnet::from_addr_prefix(address, bits);
            permitted_subtrees.push(GeneralSubtree::IpAddress(subnet));
            continue;
        }
        let name = host.trim_start_matches('*');
        permitted_subtrees.push(GeneralSubtree::DnsName(name.to_owned()));
        // A permitted name includes all names below it, and a machine may be called `dev` or `cloud`.
        let below = format!(".{name}");
        if name == host && !hosts.iter().any(|other| other.ends_with(&below)) {
            excluded_subtrees.push(GeneralSubtree::DnsName(below));
        }
    }
    NameConstraints {
        permitted_subtrees,
        excluded_subtrees,
    }
}
