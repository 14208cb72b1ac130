//! Decides where events may be sent: checks the URL when a webhook is created, and the addresses at
//! each connection.
//!
//! Every address that the host name resolves to must be allowed. Host names are not judged by their
//! text, because the owner of a domain can point any name to any address.

use std::collections::BTreeSet;
use std::net::IpAddr;

use ipnet::IpNet;
use thiserror::Error;
use url::{Host, Url};

use crate::limits::{PORTS, URL_BYTES_MAX};
use crate::range::not_public;

/// What may be reached. `Default` is the public internet by HTTPS.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Rules {
    /// Networks that are not public and may be reached all the same.
    pub allow: Vec<IpNet>,
    /// Whether those, and only those, may be reached without TLS.
    pub allow_http: bool,
    /// Ports that may be connected to.
    pub ports: BTreeSet<u16>,
}

/// A URL that may be used, as far as its text says.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Target {
    pub(crate) url: Url,
    pub(crate) host: Host<String>,
    pub(crate) port: u16,
    pub(crate) tls: bool,
}

/// Why a URL is not allowed.
#[derive(Clone, Debug, Error, PartialEq, Eq)]
#[non_exhaustive]
pub enum Denied {
    /// The URL is longer than any real one.
    #[error("the URL has {bytes} bytes, the limit is {max}")]
    TooLong {
        /// Its length.
        bytes: u64,
        /// The most allowed.
        max: u64,
    },
    /// The text is not a URL.
    #[error("this is not a valid URL: {reason}")]
    NoUrl {
        /// What the parser met.
        reason: String,
    },
    /// The scheme is not allowed.
    #[error("the URL's scheme is {scheme}, allowed is {allowed}")]
    Scheme {
        /// The scheme given.
        scheme: String,
        /// What is allowed here.
        allowed: &'static str,
    },
    /// It has a user or a password.
    #[error("the URL has a user or a password: remove them, they are never sent")]
    Credentials,
    /// It has a fragment, which no receiver would see.
    #[error("the URL has a fragment: remove it, it is never sent")]
    Fragment,
    /// The port is not one of those allowed.
    #[error(
        "the URL's port is {port}, allowed are {}",
        allowed.iter().map(u16::to_string).collect::<Vec<_>>().join(", ")
    )]
    Port {
        /// The port given.
        port: u16,
        /// Those allowed.
        allowed: BTreeSet<u16>,
    },
    /// The name leads to an address that may not be reached.
    #[error("the URL's host has the address {address}, which is not public ({what})")]
    Address {
        /// The address.
        address: IpAddr,
        /// Which kind.
        what: &'static str,
    },
    /// Without TLS only allowed networks are reached.
    #[error(
        "http:// is allowed only for networks that the operator lists in `allow`, and {address} \
         is in none of them"
    )]
    NeedsTls {
        /// The address.
        address: IpAddr,
    },
    /// The name leads nowhere.
    #[error("the URL's host cannot be resolved: {reason}")]
    Unresolved {
        /// What the resolver said.
        reason: String,
    },
    /// The name has no address, or none that is allowed. The two cases are not distinguished, so
    /// that tenants cannot explore internal names.
    #[error("the URL's host has no address that webhooks may reach")]
    Nowhere,
    /// Too many URLs are being checked.
    #[error("too many URLs are being checked at the moment, the limit is {max}")]
    Busy {
        /// The most at a time.
        max: u64,
    },
}

// === impl Rules ===

impl Default for Rules {
    fn default() -> Self {
        Self {
            allow: Vec::new(),
            allow_http: false,
            ports: PORTS.into_iter().collect(),
        }
    }
}

impl Rules {
    /// Checks what a URL says.
    ///
    /// # Errors
    /// Each [`Denied`] but those about addresses.
    pub fn target(&self, text: &str) -> Result<Target, Denied> {
        if text.len() > URL_BYTES_MAX {
            return Err(Denied::TooLong {
                bytes: text.len() as u64,
                max: URL_BYTES_MAX as u64,
            });
        }
        // The parser drops some of them, and the text is kept and shown as it came.
        if text.chars().any(char::is_control) {
            let reason = "it has control characters".to_owned();
            return Err(Denied::NoUrl { reason });
        }
        // The parser is the browsers': `0x7f000001`, `127.1` and `2130706433` come out as addresses.
        let url = Url::parse(text).map_err(|error| Denied::NoUrl {
            reason: error.to_string(),
        })?;
        let tls = match url.scheme() {
            "https" => true,
            "http" if self.allow_http => false,
            scheme => {
                return Err(Denied::Scheme {
                    scheme: scheme.to_owned(),
                    allowed: if self.allow_http {
                        "https or http"
                    } else {
                        "https"
                    },
                });
            }
        };
        if !url.username().is_empty() || url.password().is_some() {
            return Err(Denied::Credentials);
        }
        if url.fragment().is_some() {
            return Err(Denied::Fragment);
        }
        let no_host = || Denied::NoUrl {
            reason: "it has no host".to_owned(),
        };
        let host = url.host().ok_or_else(no_host)?.to_owned();
        let port = url.port_or_known_default().ok_or_else(no_host)?;
        if !self.ports.contains(&port) {
            return Err(Denied::Port {
                port,
                allowed: self.ports.clone(),
            });
        }
        Ok(Target {
            url,
            host,
            port,
            tls,
        })
    }

    /// Checks the addresses that a target's host leads to. One that is not allowed spoils all: a
    /// name with a public and a private one is an attack or a mistake.
    ///
    /// # Errors
    /// [`Denied::Address`], [`Denied::NeedsTls`], and [`Denied::Unresolved`] without any.
    pub fn addresses(&self, target: &Target, addresses: &[IpAddr]) -> Result<(), Denied> {
        if addresses.is_empty() {
            return Err(Denied::Unresolved {
                reason: "it has no address".to_owned(),
            });
        }
        for &address in addresses {
            let allowed = self.allow.iter().any(|net| net.contains(&address));
            if allowed {
                continue;
            }
            if let Some(what) = not_public(address) {
                return Err(Denied::Address { address, what });
            }
            if !target.tls {
                return Err(Denied::NeedsTls { address });
            }
        }
        Ok(())
    }
}

// === impl Target ===

impl Target {
    /// Returns the host's address, where the URL holds one.
    pub(crate) fn address(&self) -> Option<IpAddr> {
        match self.host {
            Host::Domain(_) => None,
            Host::Ipv4(address) => Some(address.into()),
            Host::Ipv6(address) => Some(address.into()),
        }
    }

    /// What a stranger is told of a refusal: where a name leads stays in the log.
    pub(crate) fn told(&self, denied: Denied) -> Denied {
        match denied {
            Denied::Address { .. } | Denied::NeedsTls { .. } | Denied::Unresolved { .. }
                if self.address().is_none() =>
            {
                tracing::debug!(host = %self.host, reason = %denied, "a receiver is refused");
                Denied::Nowhere
            }
            other => other,
        }
    }
}

#[cfg(test)]
mod tests {
    //! The hostile list of URLs, each refused for its reason.
    #![allow(clippy::unwrap_used, reason = "a test that cannot go on fails")]

    use std::net::IpAddr;

    use super::{Denied, Rules};

    /// What the rules say of a URL whose host is or leads to an address.
    fn judge(rules: &Rules, url: &str, leads_to: &str) -> Result<(), Denied> {
        let target = rules.target(url)?;
        let address = target.address();
        let address = address.unwrap_or_else(|| leads_to.parse().unwrap());
        rules.addresses(&target, &[address])
    }

    #[test]
    fn a_forbidden_url_is_refused_with_its_reason() {
        let rules = Rules::default();
        let judge = |url: &str| judge(&rules, url, "1.1.1.1").unwrap_err();
        for url in ["http://a.example/", "file:///etc/passwd", "gopher://a/"] {
            assert!(matches!(judge(url), Denied::Scheme { .. }), "{url}");
        }
        for url in [
            "",
            "a.example",
            "https://",
            "https://[::1",
            "//a.example/",
            "https://a.example/\0",
            "https://a.exa\nmple/",
        ] {
            assert!(matches!(judge(url), Denied::NoUrl { .. }), "{url}");
        }
        assert_eq!(judge("https://user:pass@a.example/"), Denied::Credentials);
        assert_eq!(judge("https://user@a.example/"), Denied::Credentials);
        assert_eq!(judge("https://:p@a.example/"), Denied::Credentials);
        assert_eq!(judge("https://a.example/#x"), Denied::Fragment);
        for port in [22, 25, 80, 6379, 8080] {
            let denied = judge(&format!("https://a.example:{port}/"));
            assert!(matches!(denied, Denied::Port { .. }), "{port}");
        }
        let long = format!("https://a.example/{}", "x".repeat(10_000));
        assert!(matches!(judge(&long), Denied::TooLong { max: 1024, .. }));
    }

    #[test]
    fn a_host_that_is_an_inner_address_is_refused_however_it_is_written() {
        let rules = Rules::default();
        for host in [
            "127.1",
            "0x7f000001",
            "0x7f.1",
            "2130706433",
            "0177.0.0.1",
            "0",
            "127.0.0.1.",
            "[::1]",
            "[::]",
            "[::ffff:127.0.0.1]",
            "[::ffff:7f00:1]",
            "169.254.169.254",
            "[fd00:ec2::254]",
            "[fe80::1]",
            "10.0.0.1",
            "192.168.0.1",
            "100.100.100.200",
        ] {
            let denied = judge(&rules, &format!("https://{host}/"), "1.1.1.1").unwrap_err();
            assert!(matches!(denied, Denied::Address { .. }), "{host}: {denied}");
        }
    }

    #[test]
    fn a_host_that_resolves_to_an_internal_address_is_refused() {
        let rules = Rules::default();
        for (name, address) in [
            ("localhost", "127.0.0.1"),
            ("localhost", "::1"),
            ("metadata.google.internal", "169.254.169.254"),
            ("rebound.example", "10.1.2.3"),
        ] {
            let denied = judge(&rules, &format!("https://{name}/"), address).unwrap_err();
            assert!(matches!(denied, Denied::Address { .. }), "{name}");
        }
        let target = rules.target("https://mixed.example/").unwrap();
        let mixed: [IpAddr; 2] = ["1.1.1.1".parse().unwrap(), "10.0.0.1".parse().unwrap()];
        assert!(rules.addresses(&target, &mixed).is_err());
        assert!(rules.addresses(&target, &mixed[..1]).is_ok());
        let nowhere = rules.addresses(&target, &[]).unwrap_err();
        assert!(matches!(nowhere, Denied::Unresolved { .. }));
    }

    #[test]
    fn allowed_networks_are_reached_with_and_without_tls_and_nothing_else_without() {
        let rules = Rules {
            allow: vec!["10.0.0.0/8".parse().unwrap()],
            allow_http: true,
            ports: [80, 443].into_iter().collect(),
        };
        assert_eq!(judge(&rules, "http://hooks.internal/", "10.1.2.3"), Ok(()));
        assert_eq!(judge(&rules, "https://hooks.internal/", "10.1.2.3"), Ok(()));
        let denied = judge(&rules, "http://a.example/", "1.1.1.1").unwrap_err();
        assert!(matches!(denied, Denied::NeedsTls { .. }), "{denied}");
        let disguised = judge(&rules, "http://[::ffff:10.1.2.3]/", "");
        assert!(matches!(disguised, Err(Denied::Address { .. })));
        assert!(judge(&rules, "http://hooks.internal/", "192.168.0.1").is_err());
        assert!(judge(&rules, "ftp://hooks.internal/", "10.1.2.3").is_err());
    }

    #[test]
    fn an_ordinary_receiver_is_allowed() {
        let rules = Rules::default();
        for url in [
            "https://hooks.example/aureole?tenant=7",
            "https://hooks.example:8443/",
            "https://1.1.1.1/",
            "https://[2606:4700:4700::1111]/",
            "https://b\u{fc}cher.example/",
        ] {
            assert_eq!(judge(&rules, url, "1.1.1.1"), Ok(()), "{url}");
        }
    }
}
