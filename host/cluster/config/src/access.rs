//! A gateway's authentication and rate limit settings.

#[cfg(test)]
mod grants_tests;

use std::collections::{BTreeMap, BTreeSet};
use std::path::PathBuf;

use aureole_gateway::KeyHash;
use aureole_ledger::{Role, TenantId};
use aureole_oidc::{Issuer, Rules};
use aureole_relay::{Grants, TenantRule, Tokens};
use serde::{Deserialize, Serialize};

use super::{Config, ConfigError};

/// Access to the API. Only the administrator's first key is configured. All other keys are created
/// with it and stored by the coordinators.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct Access {
    /// Hash of the administrator's first key, as `aureole admin bootstrap-key` prints it. A gateway
    /// does not start without it, here or in a file.
    pub bootstrap_key: Option<String>,
    /// File with that hash.
    pub bootstrap_key_file: Option<PathBuf>,
    /// An identity provider whose tokens are accepted as well as API keys. Default: none.
    pub tokens: Option<TokenIssuer>,
    /// Requests per second for one key; 0 means no limit.
    pub key_rate: u32,
    /// Requests per second for all keys of a tenant together; 0 means no limit.
    pub tenant_rate: u32,
    /// Most concurrent requests of one tenant, including those that wait for a task. With 0, only
    /// the gateway's overall limit applies.
    pub tenant_requests: u32,
}

/// An OpenID Connect provider whose tokens are accepted.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct TokenIssuer {
    /// The issuer's URL, exactly as in its tokens. The keys of the first one sign the tokens of all.
    pub issuer: OneOrMore,
    /// The required audience. Tokens for other audiences are refused.
    pub audience: OneOrMore,
    /// The claim that names the tenant, or a JSON pointer to it.
    #[serde(default = "tenant_claim")]
    pub tenant_claim: String,
    /// The claims that name roles or groups, or JSON pointers to them.
    #[serde(default = "role_claim")]
    pub role_claim: OneOrMore,
    /// The tenant of every token, in place of a claim.
    pub tenant: Option<String>,
    /// The subjects whose tokens have the role admin.
    #[serde(default)]
    pub admins: BTreeSet<String>,
    /// The tenant for each value of the tenant's claim. If empty, the value is the tenant's name.
    #[serde(default)]
    pub tenants: BTreeMap<String, String>,
    /// The role for each value of the roles' claims. If empty, the value is the role's name.
    #[serde(default)]
    pub roles: BTreeMap<String, Role>,
}

/// A setting that takes a string or a list.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(untagged, expecting = "expected a string or a list of strings")]
#[non_exhaustive]
pub enum OneOrMore {
    /// A string.
    One(String),
    /// A list.
    More(Vec<String>),
}

fn tenant_claim() -> String {
    "aureole_tenant".to_owned()
}

fn role_claim() -> OneOrMore {
    OneOrMore::One("aureole_role".to_owned())
}

// === impl OneOrMore ===

impl OneOrMore {
    fn all(&self) -> Vec<&str> {
        match self {
            Self::One(one) => vec![one],
            Self::More(more) => more.iter().map(String::as_str).collect(),
        }
    }
}

// === impl TokenIssuer ===

impl TokenIssuer {
    /// The tenants and roles that these settings give to tokens.
    pub(crate) fn grants(&self) -> Result<Grants, String> {
        let id = |name: &String| {
            TenantId::new(name.as_str()).map_err(|error| format!("the tenant `{name}`: {error}"))
        };
        let tenants = match (&self.tenant, self.tenants.is_empty()) {
            (Some(_), false) => return Err("set either tenant or tenants".to_owned()),
            (Some(name), true) => TenantRule::Fixed(id(name)?),
            (None, true) => TenantRule::Named {
                allows_default: self.tenant_claim == tenant_claim(),
            },
            (None, false) => {
                let mapped = self.tenants.iter();
                let mapped = mapped.map(|(value, name)| Ok((value.clone(), id(name)?)));
                TenantRule::Mapped(mapped.collect::<Result<_, String>>()?)
            }
        };
        Ok(Grants {
            admins: self.admins.clone(),
            tenants,
            roles: self.roles.clone(),
            tenant_claim: self.tenant_claim.clone(),
            role_claims: self.role_claim.all().join(" or "),
        })
    }
}

// === impl Access ===

impl Default for Access {
    fn default() -> Self {
        Self {
            bootstrap_key: None,
            bootstrap_key_file: None,
            tokens: None,
            key_rate: aureole_gateway::limits::KEY_RATE,
            tenant_rate: aureole_gateway::limits::TENANT_RATE,
            tenant_requests: aureole_gateway::limits::REQUESTS_OF_TENANT_MAX,
        }
    }
}

// === impl Config ===

impl Config {
    /// The hash of the administrator's first key, which a gateway must have.
    ///
    /// # Errors
    /// [`ConfigError::BootstrapKey`] and [`ConfigError::Read`].
    pub fn bootstrap_key(&self) -> Result<KeyHash, ConfigError> {
        let wrong = |found| ConfigError::BootstrapKey { found };
        let text = match (&self.access.bootstrap_key, &self.access.bootstrap_key_file) {
            (Some(_), Some(_)) => return Err(wrong("is given twice")),
            (Some(text), None) => text.clone(),
            (None, Some(path)) => aureole_text::read(path).map_err(|source| ConfigError::Read {
                path: path.clone(),
                source,
            })?,
            (None, None) => return Err(wrong("is missing")),
        };
        text.trim()
            .parse()
            .map_err(|_| wrong("is not the hash of an API key"))
    }

    /// The token verifier, if an identity provider is configured.
    pub fn tokens(&self) -> Result<Option<Tokens>, ConfigError> {
        let Some(configured) = &self.access.tokens else {
            return Ok(None);
        };
        let wrong = |reason: String| ConfigError::Service {
            key: "access.tokens",
            reason,
        };
        let rules = Rules::new(
            &configured.issuer.all(),
            &configured.audience.all(),
            &configured.tenant_claim,
            &configured.role_claim.all(),
        );
        let rules = rules.map_err(|error| wrong(error.to_string()))?;
        let issuer = Issuer::new(rules).map_err(|error| wrong(error.to_string()))?;
        let grants = configured.grants().map_err(wrong)?;
        Ok(Some(Tokens::new(issuer, grants)))
    }
}

#[cfg(test)]
mod tests {
    //! A gateway needs the hash of exactly one bootstrap key.
    #![allow(clippy::unwrap_used, reason = "a test that cannot go on fails")]

    use std::path::Path;

    use super::{Config, ConfigError};

    #[test]
    fn a_gateway_needs_the_hash_of_exactly_one_bootstrap_key() {
        let key = aureole_gateway::ApiKey::fresh().unwrap();
        let hash = key.hash().to_string();
        let folder = tempfile::tempdir().unwrap();
        let file = folder.path().join("hash");
        std::fs::write(&file, format!("\u{feff}{hash}\r\n")).unwrap();
        let configured = |text: Option<&str>, file: Option<&Path>| {
            let mut config = Config::default();
            config.access.bootstrap_key = text.map(str::to_owned);
            config.access.bootstrap_key_file = file.map(Path::to_owned);
            config.bootstrap_key()
        };
        assert!(configured(Some(&hash), None).unwrap().matches(&key.hash()));
        assert!(configured(None, Some(&file)).unwrap().matches(&key.hash()));
        for (text, file, found) in [
            (None, None, "is missing"),
            (Some(&*hash), Some(&*file), "is given twice"),
            (Some(&**key.text()), None, "is not the hash of an API key"),
        ] {
            let error = configured(text, file).unwrap_err();
            assert!(error.to_string().contains(found), "{error}");
        }
        let gone = configured(None, Some(Path::new("/nowhere/hash"))).unwrap_err();
        assert!(matches!(gone, ConfigError::Read { .. }), "{gone:?}");
    }
    #[test]
    fn an_issuer_that_others_could_imitate_is_refused_by_name() {
        let configured = |issuer: &str| {
            let text = format!("[access.tokens]\nissuer = \"{issuer}\"\naudience = \"aureole\"");
            toml::from_str::<Config>(&text).unwrap().tokens()
        };
        assert!(configured("https://id.example").unwrap().is_some());
        let error = configured("http://id.example").unwrap_err();
        assert!(
            matches!(
                error,
                ConfigError::Service {
                    key: "access.tokens",
                    ..
                }
            ),
            "{error:?}"
        );
        assert!(Config::default().tokens().unwrap().is_none());
    }
}
