//! The settings of a client.

use std::time::Duration;

use crate::{Client, Error, Retries, http::Http};

/// Builds a [`Client`].
#[derive(Clone)]
#[must_use]
pub struct Builder {
    base: String,
    key: Option<String>,
    authorities: Option<Vec<u8>>,
    plain_http: bool,
    patience: Option<Duration>,
    retries: Retries,
    start_wait: Duration,
}

// === impl Builder ===

impl Builder {
    pub(crate) fn new(base: &str) -> Self {
        Self {
            base: base.to_owned(),
            key: None,
            authorities: None,
            plain_http: false,
            patience: None,
            retries: Retries::default(),
            start_wait: Duration::ZERO,
        }
    }

    /// The API key (`aur_...`). White space around it is removed, so the text of a key file can be
    /// used.
    pub fn key(mut self, key: impl Into<String>) -> Self {
        self.key = Some(key.into());
        self
    }

    /// The certificate authorities, in PEM, for `https` nodes. Default: those in the file that
    /// `AUREOLE_CA_FILE` names, else in that of `SSL_CERT_FILE`, else those of this machine.
    pub fn authorities(mut self, pem: impl Into<Vec<u8>>) -> Self {
        self.authorities = Some(pem.into());
        self
    }

    /// Whether the key may go over `http://` to another machine, as inside a service mesh. Default: only if
    /// `AUREOLE_PLAIN_HTTP` lists the node's `HOST:PORT`.
    pub const fn plain_http(mut self, allowed: bool) -> Self {
        self.plain_http = allowed;
        self
    }

    /// How long a node may be silent, in addition to any wait. Default: 30 s. Slow uploads and
    /// downloads do not count against it. An event stream that is silent for this time counts as
    /// broken; a node sends something at least every ten seconds.
    pub const fn patience(mut self, patience: Duration) -> Self {
        self.patience = Some(patience);
        self
    }

    /// The number of retries of calls that are safe to repeat. Default: a few.
    pub const fn retries(mut self, retries: Retries) -> Self {
        self.retries = retries;
        self
    }

    /// How long a call is repeated, beside its retries, while a new node answers `node.starting`. Default: not at all.
    pub const fn wait_for_start(mut self, time: Duration) -> Self {
        self.start_wait = time;
        self
    }

    /// Builds the client. It connects with the first call.
    ///
    /// # Errors
    /// [`Error::Address`] when the text is not the address of a node, [`Error::Key`] when the key
    /// has invalid characters or is another kind of secret, [`Error::Authorities`] when the given authorities contain no
    /// certificate, [`Error::PlainHttp`] when the key would cross the network without TLS.
    pub fn build(self) -> Result<Client, Error> {
        let mut http = Http::new(&self.base, self.authorities.as_deref())?;
        if let Some(key) = self.key.as_deref().map(str::trim) {
            let is_printable = key.bytes().all(|byte| byte.is_ascii_graphic());
            if key.is_empty() || !is_printable || crate::other_secret(key).is_some() {
                return Err(Error::Key);
            }
            http.set_key(key);
        }
        if self.plain_http {
            http.allow_plain_http();
        }
        http.check_key_is_protected()?;
        if let Some(patience) = self.patience {
            http.set_patience(patience);
        }
        http.set_retries(self.retries, self.start_wait);
        Ok(Client { http })
    }
}

impl std::fmt::Debug for Builder {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("Builder")
            .field("base", &self.base)
            .field("has_key", &self.key.is_some())
            .field("patience", &self.patience)
            .field("retries", &self.retries)
            .finish()
    }
}
