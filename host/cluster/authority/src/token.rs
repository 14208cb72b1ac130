//! Join tokens: a statement by the authority that the bearer may get a certificate for a role.
//!
//! ```text
//! aureole-join-1.STATEMENT.SEAL     STATEMENT = base64url(JSON: cluster, role, until, authority)
//!                                   SEAL      = base64url(HMAC-SHA256 under a key of the authority's)
//! ```
//!
//! A token includes the authority's certificate, so the joining process knows which server to
//! trust. Tokens are not stored: the authority's key is enough to verify one. Any number of
//! processes can use a token until it expires or is revoked, so treat it like a password.

use std::fmt;
use std::path::Path;
use std::str::FromStr;
use std::time::Duration;

use aureole_ledger::TokenId;
use base64::Engine as _;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use hmac::{Hmac, KeyInit as _, Mac as _};
use serde::{Deserialize, Serialize};
use sha2::{Digest as _, Sha256};
use zeroize::Zeroizing;

use super::{Authority, FileError, Role, authority::random, identity::cluster_of, now, read};

/// The prefix of every token. The number is the version of the format.
const PREFIX: &str = "aureole-join-1";

/// Separates this use of the authority's key from every other.
const PURPOSE: &[u8] = b"aureole join token 1";

/// Begins a random line after the authority's certificate. Without it, two tokens of one second would have the same id.
/// Earlier releases skip such a line, but would refuse a new field.
const NONCE: &str = "# token ";

/// A token is about 1 KiB. Much longer texts are refused.
const TOKEN_BYTES_MAX: usize = 8 << 10;

/// The longest lifetime of a token. A longer one would be a permanent password.
pub const TOKEN_TTL_MAX: Duration = Duration::from_secs(30 * 86_400);

/// A join token. Its `Debug` form shows cluster, role and expiry, but not the secret text.
#[derive(Clone)]
pub struct Token {
    statement: Statement,
    text: Zeroizing<String>,
}

/// The content of a token.
#[derive(Clone, Debug, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
struct Statement {
    cluster: String,
    role: String,
    /// Seconds since the epoch.
    until: u64,
    /// The authority's certificate, PEM.
    authority: String,
}

/// Why a token cannot be made or is refused.
#[derive(Debug, thiserror::Error)]
#[non_exhaustive]
pub enum TokenError {
    /// The text is not a token.
    #[error(
        "the join token is malformed or incomplete; copy all that `aureole cluster token new` printed"
    )]
    Malformed,
    /// This role cannot join with a token.
    #[error("a {role} cannot join with a token; use `aureole cluster certificate --role {role}`")]
    Role {
        /// The role.
        role: Role,
    },
    /// The requested lifetime is zero or too long.
    #[error(
        "a token's lifetime must be 1 to {} seconds, not {seconds}; make a new one when it is needed",
        TOKEN_TTL_MAX.as_secs()
    )]
    Ttl {
        /// The requested lifetime, in seconds.
        seconds: u64,
    },
    /// The token is for another role.
    #[error(
        "the token is for a {found}, but this process is a {expected}; make one with `aureole cluster \
         token new --role {expected}`"
    )]
    OtherRole {
        /// The token's role.
        found: Role,
        /// The role of this process.
        expected: Role,
    },
    /// The token belongs to another cluster.
    #[error(
        "the token belongs to cluster {found}, but this is cluster {expected}; make one with the folder of \
         this cluster's authority"
    )]
    OtherCluster {
        /// The token's cluster.
        found: String,
        /// The expected cluster.
        expected: String,
    },
    /// This authority did not make the token, or the token was modified.
    #[error(
        "the token was not made by this cluster's authority, or was changed since; make a new one \
         with `aureole cluster token new`"
    )]
    Altered,
    /// The token has expired.
    #[error(
        "the token expired {seconds} seconds ago; make a new one with `aureole cluster token new`"
    )]
    Expired {
        /// Seconds since it expired.
        seconds: u64,
    },
    /// The operating system gave no randomness.
    #[error("the operating system gave no randomness for a token")]
    Randomness,
    /// The token's file cannot be read.
    #[error(transparent)]
    File(#[from] FileError),
}

// === impl Token ===

impl Token {
    /// Reads a token from a file.
    ///
    /// # Errors
    /// [`TokenError::File`], [`TokenError::Malformed`].
    pub fn load(path: &Path) -> Result<Self, TokenError> {
        Zeroizing::new(read(path)?).parse()
    }

    /// The secret text to give to a joining process.
    #[must_use]
    pub fn text(&self) -> &str {
        &self.text
    }

    /// An id that does not reveal the token: the first 16 hex digits of the SHA-256 of its text.
    /// The trail records certificates for this token under the actor `join-token:ID`.
    #[must_use]
    pub fn id(&self) -> TokenId {
        let digest: [u8; 32] = Sha256::digest(self.text.as_bytes()).into();
        TokenId::from_bytes(digest.first_chunk().copied().unwrap_or_default())
    }

    /// The cluster that it joins.
    #[must_use]
    pub fn cluster(&self) -> &str {
        &self.statement.cluster
    }

    /// The certificate of the authority to trust.
    pub(crate) fn authority(&self) -> &str {
        let stated = &self.statement.authority;
        stated.split_once(NONCE).map_or(stated, |(pem, _)| pem)
    }

    /// Checks that the token is for this role, which saves a request that would fail.
    pub fn is_for(&self, expected: Role) -> Result<(), TokenError> {
        let found = self.role()?;
        if found != expected {
            return Err(TokenError::OtherRole { found, expected });
        }
        Ok(())
    }

    /// Checks that the token belongs to this cluster.
    pub fn is_of(&self, cluster: &str) -> Result<(), TokenError> {
        if self.cluster() == cluster {
            return Ok(());
        }
        Err(TokenError::OtherCluster {
            found: self.cluster().escape_debug().to_string(),
            expected: cluster.to_owned(),
        })
    }

    fn role(&self) -> Result<Role, TokenError> {
        let role = self.statement.role.parse();
        let role: Role = role.map_err(|()| TokenError::Malformed)?;
        match role {
            Role::Worker | Role::Gateway => Ok(role),
            Role::Coordinator | Role::Admin => Err(TokenError::Role { role }),
        }
    }
}

impl FromStr for Token {
    type Err = TokenError;

    fn from_str(text: &str) -> Result<Self, TokenError> {
        let text = text.trim();
        if text.len() > TOKEN_BYTES_MAX {
            return Err(TokenError::Malformed);
        }
        let (statement, _) = parts(text).ok_or(TokenError::Malformed)?;
        let statement: Statement =
            serde_json::from_slice(&statement).map_err(|_| TokenError::Malformed)?;
        // The cluster does not match the authority's certificate, so the token was tampered with.
        if cluster_of(&statement.authority).as_ref() != Some(&statement.cluster) {
            return Err(TokenError::Malformed);
        }
        let text = Zeroizing::new(text.to_owned());
        Ok(Self { statement, text })
    }
}

impl fmt::Debug for Token {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Token")
            .field("cluster", &self.statement.cluster)
            .field("role", &self.statement.role)
            .field("until", &self.statement.until)
            .finish_non_exhaustive()
    }
}

// === impl Authority ===

impl Authority {
    /// Makes a token that lets workers or gateways get a certificate until it expires.
    ///
    /// # Errors
    /// [`TokenError::Role`], [`TokenError::Ttl`].
    pub fn token(&self, role: Role, ttl: Duration) -> Result<Token, TokenError> {
        if ttl.is_zero() || ttl > TOKEN_TTL_MAX {
            let seconds = ttl.as_secs();
            return Err(TokenError::Ttl { seconds });
        }
        self.token_until(role, now() + ttl.as_secs())
    }

    fn token_until(&self, role: Role, until: u64) -> Result<Token, TokenError> {
        let nonce = hex::encode(random::<8>().map_err(|_| TokenError::Randomness)?);
        let statement = Statement {
            cluster: self.cluster().to_owned(),
            role: role.name().to_owned(),
            until,
            authority: format!("{}{NONCE}{nonce}\n", self.certificate_pem()),
        };
        let written = serde_json::to_vec(&statement).map_err(|_| TokenError::Malformed)?;
        let seal = self.sealer(&written).finalize().into_bytes();
        let text = Zeroizing::new(format!(
            "{PREFIX}.{}.{}",
            URL_SAFE_NO_PAD.encode(&written),
            URL_SAFE_NO_PAD.encode(seal)
        ));
        let token = Token { statement, text };
        token.role()?;
        Ok(token)
    }

    /// Verifies a token and returns the role that it grants.
    ///
    /// # Errors
    /// [`TokenError`] says why it is refused.
    pub fn accept(&self, token: &Token) -> Result<Role, TokenError> {
        token.is_of(self.cluster())?;
        let (statement, seal) = parts(&token.text).ok_or(TokenError::Malformed)?;
        let sealed = self.sealer(&statement).verify_slice(&seal);
        sealed.map_err(|_| TokenError::Altered)?;
        let now = now();
        if now >= token.statement.until {
            let seconds = now - token.statement.until;
            return Err(TokenError::Expired { seconds });
        }
        token.role()
    }

    fn sealer(&self, statement: &[u8]) -> Hmac<Sha256> {
        let mut key = Sha256::new();
        key.update(PURPOSE);
        key.update(self.key_der());
        // A digest fills half a block; the rest is zero, as HMAC pads it (RFC 2104).
        let mut block = Zeroizing::new([0; 64]);
        block[..32].copy_from_slice(&key.finalize());
        let mut seal = Hmac::<Sha256>::new(&(*block).into());
        seal.update(statement);
        seal
    }
}

/// The statement and the seal of a token's text.
fn parts(text: &str) -> Option<(Vec<u8>, Vec<u8>)> {
    let mut parts = text.split('.');
    let (PREFIX, statement, seal, None) =
        (parts.next()?, parts.next()?, parts.next()?, parts.next())
    else {
        return None;
    };
    let read = |part| URL_SAFE_NO_PAD.decode(part).ok();
    Some((read(statement)?, read(seal)?))
}

#[cfg(test)]
mod tests {
    //! A valid token grants its role. Any other text is refused with advice.
    #![allow(clippy::unwrap_used, reason = "a test that cannot go on fails")]

    use super::{TOKEN_TTL_MAX, Token, TokenError, URL_SAFE_NO_PAD};
    use crate::{Authority, Role};
    use base64::Engine as _;
    use std::time::Duration;

    const HOUR: Duration = Duration::from_secs(3_600);

    #[test]
    fn a_token_read_from_a_file_grants_its_role() {
        let authority = Authority::new().unwrap();
        let folder = tempfile::tempdir().unwrap();
        authority.store(folder.path()).unwrap();
        let made = authority.token(Role::Gateway, HOUR).unwrap();
        let file = folder.path().join("token");
        std::fs::write(&file, format!("{}\n", made.text())).unwrap();
        let token = Token::load(&file).unwrap();
        let signer = Authority::load(folder.path()).unwrap();
        assert_eq!(signer.accept(&token).unwrap(), Role::Gateway);
        let refused = token.is_for(Role::Worker).unwrap_err();
        assert!(
            matches!(refused, TokenError::OtherRole { .. }),
            "{refused:?}"
        );
        assert!(refused.to_string().contains("--role worker"), "{refused}");
        assert_ne!(
            authority.token(Role::Gateway, HOUR).unwrap().id(),
            made.id()
        );
        assert!(!format!("{token:?}").contains(&made.text()[20..60]));
    }

    #[test]
    fn a_token_is_for_a_worker_or_a_gateway_and_no_longer_than_a_month() {
        let authority = Authority::new().unwrap();
        for role in [Role::Coordinator, Role::Admin] {
            let refused = authority.token(role, HOUR).unwrap_err();
            assert!(matches!(refused, TokenError::Role { .. }), "{refused:?}");
        }
        for ttl in [Duration::ZERO, TOKEN_TTL_MAX + HOUR] {
            let refused = authority.token(Role::Worker, ttl).unwrap_err();
            assert!(matches!(refused, TokenError::Ttl { .. }), "{refused:?}");
        }
    }

    #[test]
    fn an_expired_a_foreign_and_an_altered_token_are_told_apart() {
        let authority = Authority::new().unwrap();
        let expired = authority
            .token_until(Role::Worker, super::now() - 90)
            .unwrap();
        let refused = authority.accept(&expired).unwrap_err();
        assert!(
            matches!(refused, TokenError::Expired { seconds: 90.. }),
            "{refused:?}"
        );

        let token = authority.token(Role::Worker, HOUR).unwrap();
        let refused = Authority::new().unwrap().accept(&token).unwrap_err();
        assert!(
            matches!(refused, TokenError::OtherCluster { .. }),
            "{refused:?}"
        );

        let mut parts: Vec<String> = token.text().split('.').map(str::to_owned).collect();
        let statement = URL_SAFE_NO_PAD.decode(&parts[1]).unwrap();
        let promoted = String::from_utf8(statement)
            .unwrap()
            .replace("worker", "gateway");
        parts[1] = URL_SAFE_NO_PAD.encode(promoted);
        let altered: Token = parts.join(".").parse().unwrap();
        let refused = authority.accept(&altered).unwrap_err();
        assert!(matches!(refused, TokenError::Altered), "{refused:?}");
    }

    #[test]
    fn malformed_tokens_are_refused() {
        let authority = Authority::new().unwrap();
        let token = authority.token(Role::Worker, HOUR).unwrap();
        let (cut, _) = token.text().split_at(100);
        for text in ["", "token", cut, &"x".repeat(9_000)] {
            let refused = text.parse::<Token>().unwrap_err();
            assert!(matches!(refused, TokenError::Malformed), "{refused:?}");
        }
        let missing = Token::load("/nowhere/token".as_ref()).unwrap_err();
        assert!(matches!(missing, TokenError::File(_)), "{missing:?}");
    }
}
