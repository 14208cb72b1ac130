//! This process's own certificates: it takes new files while it runs, and warns before they expire.

pub mod renewal;
pub mod service;

use std::sync::Arc;
use std::time::Duration;

use aureole_api::rest::Check;
use tokio::sync::watch;

use aureole_authority::{
    ApiCertificate, Authority, AuthorityError, Credentials, Identity, IdentityError, Reloader,
    Transport,
};
use aureole_config::Config;
use aureole_desk::health::certificates as health;

/// How often the files are read. They have a few kilobytes.
const LOOK_EVERY: Duration = Duration::from_secs(2);

const NO_AUTHORITY: &str = "tls.enrol is true, but ca.key is missing, so this coordinator signs and renews no \
     certificates: copy the key into its folder of certificates, and restart it";

/// The certificates that this process shows, and the authority that it signs with.
#[derive(Debug, Default)]
pub struct OwnCertificates {
    credentials: Option<Arc<Credentials>>,
    api: Option<Arc<ApiCertificate>>,
    /// Set with `tls.enrol`.
    pub authority: Option<watch::Receiver<Arc<Authority>>>,
    /// Whether `tls.enrol` is set, but the authority's key is missing.
    lacks_authority: bool,
    reloaders: Vec<Reloader>,
}

// === impl OwnCertificates ===

impl OwnCertificates {
    /// Reads the certificates that this process shows to its peers and to the API's callers.
    pub fn new(
        config: &Config,
        transport: &Transport,
        api: Option<Arc<ApiCertificate>>,
    ) -> Result<Self, AuthorityError> {
        let mut own = Self {
            credentials: transport.credentials().cloned(),
            api,
            ..Self::default()
        };
        if let Some(api) = own.api.clone() {
            own.reloaders
                .push(Reloader::new(api.files().to_vec(), move || api.reload()));
        }
        let Some(credentials) = own.credentials.clone() else {
            return Ok(own);
        };
        let folder = config.tls_dir();
        own.reloaders.push(Reloader::new(
            Identity::files(&folder).to_vec(),
            move || {
                Ok::<_, IdentityError>(credentials.replace(credentials.identity().reload(&folder)?))
            },
        ));
        let [_, key] = Authority::files(&config.tls_dir());
        if config.tls.enrol && !key.exists() {
            // No backup has the key, and the cluster proves without it.
            tracing::warn!(file = %key.display(), "{NO_AUTHORITY}");
            own.lacks_authority = true;
        } else if config.tls.enrol {
            let folder = config.tls_dir();
            let authority = watch::Sender::new(Arc::new(Authority::load(&folder)?));
            own.authority = Some(authority.subscribe());
            own.reloaders.push(Reloader::new(
                Authority::files(&folder).to_vec(),
                move || {
                    let new = Arc::new(Authority::load(&folder)?);
                    let old = authority.send_replace(Arc::clone(&new));
                    Ok::<_, AuthorityError>(old.certificate() != new.certificate())
                },
            ));
        }
        Ok(own)
    }

    /// Takes new files, for as long as it is polled.
    pub async fn reload(self: Arc<Self>) {
        while !self.reloaders.is_empty() {
            tokio::time::sleep(LOOK_EVERY).await;
            let this = Arc::clone(&self);
            let look = move || this.reloaders.iter().for_each(Reloader::look);
            // It fails only when the process stops.
            let _looked = tokio::task::spawn_blocking(look).await;
        }
    }

    /// When the first of them expires, in seconds since 1970.
    pub fn first_end(&self) -> Option<u64> {
        self.ends().into_iter().map(|(_, end)| end).min()
    }

    /// Adds the check `certificates`, if there is anything to warn of.
    pub fn warn(&self, checks: &mut Vec<Check>) {
        let ends = self.ends().into_iter();
        health::add(
            checks,
            ends.filter_map(|(whose, end)| health::expiry(whose, end)),
        );
        health::add(
            checks,
            self.credentials.as_deref().and_then(health::of_peers),
        );
        health::add(
            checks,
            self.lacks_authority.then(|| NO_AUTHORITY.to_owned()),
        );
        let refuses = self.reloaders.iter().any(Reloader::refuses);
        let warning = "this process cannot use its new certificate files, see its log";
        health::add(checks, refuses.then(|| warning.to_owned()));
    }

    fn ends(&self) -> Vec<(&'static str, u64)> {
        let api = self.api.iter();
        let mut ends = Vec::from_iter(api.map(|it| ("the API's", it.certificate().expires_at())));
        if let Some(identity) = self.credentials.as_ref().map(|it| it.identity()) {
            ends.push(("this process's", identity.certificate().expires_at()));
            let mut authorities = identity.authorities().iter();
            let signer = authorities.find(|it| it.id() == identity.facts().authority);
            ends.extend(signer.map(|it| ("the authority's", it.expires_at())));
        }
        ends
    }
}
