//! Renews this process's certificates at a coordinator with `tls.enrol`.
//!
//! It only writes the new file. The process then takes that like any other.

use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::Duration;

use aureole_channels::Channels;
use aureole_coordinator::Coordinator;
use aureole_protocol::internal::v1::RenewRequest;
use aureole_protocol::internal::v1::renewal_client::RenewalClient;
use tokio::time::{sleep, timeout};
use tonic::{Code, Status};
use tower::BoxError;

use super::OwnCertificates;
use aureole_authority::{Certificate, Identity, Transport, read_certificates, write_public};
use aureole_config::Config;

/// The part of a certificate's life after which it is renewed. That leaves an operator months to mend a failure.
const RENEWAL_AGE: f64 = 2.0 / 3.0;

/// How often the age is checked, and the first pause after a failure.
const PAUSE_FIRST: Duration = Duration::from_secs(5);

/// The longest pause after failures.
const PAUSE_MAX: Duration = Duration::from_secs(600);

/// How long a coordinator may take.
const RENEW_TIMEOUT: Duration = Duration::from_secs(10);

/// Renews the certificates of one process.
#[derive(Debug)]
pub struct Renewal {
    own: Arc<OwnCertificates>,
    folder: PathBuf,
    channels: Channels,
    /// The coordinators that a worker or gateway knows.
    configured: Vec<String>,
    /// This process's coordinator, which knows all members.
    member: Option<Coordinator>,
}

// === impl Renewal ===

impl Renewal {
    /// Prepares the renewal of this process's certificates.
    pub fn new(
        config: &Config,
        own: Arc<OwnCertificates>,
        transport: &Transport,
        member: Option<Coordinator>,
    ) -> Self {
        Self {
            own,
            folder: config.tls_dir(),
            channels: Channels::new(Arc::new(transport.clone())),
            configured: config.cluster.coordinators.clone(),
            member,
        }
    }

    /// Renews what is due, for as long as it is polled.
    pub async fn run(self) {
        let mut pause = PAUSE_FIRST;
        while let Some(credentials) = &self.own.credentials {
            sleep(pause).await;
            let mut failed = false;
            for (file, old) in self.due(&credentials.identity()) {
                let renewed = self.renew(&file, &old).await;
                failed |= !matches!(renewed, Ok(true));
                match renewed {
                    Ok(true) => tracing::info!(file = %file.display(), "renewed a certificate"),
                    Ok(false) => {}
                    Err(error) => {
                        let error: &dyn std::error::Error = &*error;
                        tracing::warn!(file = %file.display(), error, "cannot renew a certificate");
                    }
                }
            }
            pause = if failed {
                PAUSE_MAX.min(pause * 2)
            } else {
                PAUSE_FIRST
            };
        }
    }

    /// The certificates from the cluster's authority that are old enough, with their files.
    fn due(&self, identity: &Identity) -> Vec<(PathBuf, Certificate)> {
        let [_, file, _] = Identity::files(&self.folder);
        let mut due = vec![(file, identity.certificate().clone())];
        if let Some(api) = &self.own.api
            && let [file, key_file] = api.files()
            // A renewal replaces the whole file.
            && file != key_file
        {
            due.push((file.clone(), api.certificate()));
        }
        let is_ours =
            |own: &Certificate| identity.authorities().iter().any(|it| own.is_signed_by(it));
        due.retain(|(_, own)| own.age() >= RENEWAL_AGE && is_ours(own));
        due
    }

    /// Asks one coordinator after another. Returns false if none has `tls.enrol`.
    async fn renew(&self, file: &Path, old: &Certificate) -> Result<bool, BoxError> {
        let members = self.member.iter().flat_map(|it| it.redirect().coordinators);
        let mut failure = None;
        for address in Vec::from_iter(members.chain(self.configured.iter().cloned())) {
            match self.ask(&address, old).await {
                Ok(pem) => {
                    let (file, old) = (file.to_owned(), old.clone());
                    tokio::task::spawn_blocking(move || store(&file, &old, &pem)).await??;
                    return Ok(true);
                }
                Err(status) if status.code() == Code::FailedPrecondition => {}
                Err(status) => failure = Some(format!("{address}: {}", status.message())),
            }
        }
        failure.map_or(Ok(false), |failure| Err(failure.into()))
    }

    async fn ask(&self, address: &str, old: &Certificate) -> Result<String, Status> {
        // A connection would stay idle until next year.
        let channel = self.channels.separate().to(address);
        let channel = channel.map_err(|error| Status::unavailable(error.to_string()))?;
        let api_certificate = old.name().is_none().then(|| old.der().to_vec());
        let mut client = RenewalClient::new(channel);
        let reply = timeout(
            RENEW_TIMEOUT,
            client.renew(RenewRequest { api_certificate }),
        )
        .await;
        let reply = reply.map_err(|_| Status::deadline_exceeded("no answer in time"))??;
        Ok(reply.into_inner().certificate)
    }
}

fn store(file: &Path, old: &Certificate, pem: &str) -> Result<(), BoxError> {
    let is_renewal = |new: Certificate| {
        (new.id(), new.name()) == (old.id(), old.name()) && new.age() < old.age()
    };
    if !Certificate::from_pem(pem).is_some_and(is_renewal) {
        return Err(
            "the coordinator sent a certificate for another key or name, or its clock is behind"
                .into(),
        );
    }
    // An operator may be half-way through copying new files.
    if !read_certificates(file)?.contains(old) {
        return Err("the file no longer has the certificate that is in use".into());
    }
    Ok(write_public(file, pem.as_bytes())?)
}
