//! Checks credentials: the administrator's first key by this process's configuration, every other key by the
//! ledger, and a token by the identity provider that issued it.
//!
//! Beside a coordinator the local copy of the ledger is asked first, and the leader if the key is invalid there: the
//! copy may be behind. A gateway on its own asks the leader and remembers valid keys for a moment. In neither case
//! does a revoked key do anything: the leader's desk checks every caller again. How often the leader is asked about
//! invalid keys is limited for each client address (see `unknown_keys`).
//!
//! Cached answers (see `hot`) go only to callers whose credential is still valid in the local copy of the ledger,
//! or was valid at the leader a moment ago.

use std::collections::BTreeMap;
use std::net::IpAddr;
use std::sync::{Mutex, MutexGuard, PoisonError};
use std::time::{Duration, Instant};

use aureole_api::Problem;
use aureole_ledger::{KeyId, Role, TenantId};
use aureole_verbs::{Authenticate, Caller, Credential, Gateway, KeyHash};

use super::Relay;
use super::tokens::Tokens;
use super::unknown_keys::UnknownKeyLimiter;

/// How long a gateway on its own remembers whom it let in.
const REMEMBERED_FOR: Duration = Duration::from_secs(10);

/// Callers remembered at a time; past it all are forgotten.
const REMEMBERED_MAX: usize = 4096;

/// Knows keys without asking.
#[derive(Debug, Default)]
pub(crate) struct AuthCache {
    bootstrap: Option<KeyHash>,
    tokens: Option<Tokens>,
    remembered: Mutex<BTreeMap<KeyId, Remembered>>,
    unknown_keys: UnknownKeyLimiter,
    /// Until when bearers of tokens are known to be let in, by tenant and subject.
    met: Mutex<BTreeMap<(TenantId, String), Instant>>,
}

#[derive(Debug)]
struct Remembered {
    key: KeyHash,
    caller: Caller,
    until: Instant,
}

// === impl AuthCache ===

impl AuthCache {
    pub(crate) fn new(bootstrap: Option<KeyHash>, tokens: Option<Tokens>) -> Self {
        Self {
            bootstrap,
            tokens,
            remembered: Mutex::default(),
            unknown_keys: UnknownKeyLimiter::default(),
            met: Mutex::default(),
        }
    }

    /// Notes that a leader has just done something for the bearer of a token.
    fn meet(&self, caller: &Caller, now: Instant) {
        let Credential::Token(subject) = &caller.credential else {
            return;
        };
        let mut met = self.met.lock().unwrap_or_else(PoisonError::into_inner);
        if met.len() >= REMEMBERED_MAX {
            met.clear();
        }
        let until = now + REMEMBERED_FOR;
        met.insert((caller.tenant.clone(), subject.clone()), until);
    }

    /// Whether a caller was let in a moment ago. Keys are: that is how they came here.
    fn has_met(&self, caller: &Caller, now: Instant) -> bool {
        let Credential::Token(subject) = &caller.credential else {
            return true;
        };
        let met = self.met.lock().unwrap_or_else(PoisonError::into_inner);
        let until = met.get(&(caller.tenant.clone(), subject.clone()));
        until.is_some_and(|until| *until > now)
    }

    /// The holder of the administrator's first key, where this process was told its hash.
    pub(crate) fn administrator(&self) -> Option<Caller> {
        self.bootstrap.map(|first| Caller {
            tenant: TenantId::default(),
            role: Role::Admin,
            credential: Credential::Bootstrap(first.id),
        })
    }

    /// Who holds a key, as far as that is known here.
    fn knows(&self, key: &KeyHash) -> Option<Caller> {
        if self.bootstrap.is_some_and(|first| first.matches(key)) {
            return self.administrator();
        }
        let remembered = self.lock();
        let known = remembered.get(&key.id)?;
        let fresh = known.until > Instant::now() && known.key.matches(key);
        fresh.then(|| known.caller.clone())
    }

    /// Whether a key was good when the leader was asked last, however long ago.
    fn has_remembered(&self, key: &KeyHash) -> bool {
        let remembered = self.lock();
        let known = remembered.get(&key.id);
        known.is_some_and(|known| known.key.matches(key))
    }

    /// Forgets a key that opens nothing any more.
    fn forget(&self, key: &KeyHash) {
        let mut remembered = self.lock();
        if remembered
            .get(&key.id)
            .is_some_and(|known| known.key.matches(key))
        {
            remembered.remove(&key.id);
        }
    }

    fn remember(&self, key: &KeyHash, caller: &Caller) {
        let mut remembered = self.lock();
        if remembered.len() >= REMEMBERED_MAX {
            remembered.clear();
        }
        let known = Remembered {
            key: *key,
            caller: caller.clone(),
            until: Instant::now() + REMEMBERED_FOR,
        };
        remembered.insert(key.id, known);
    }

    fn lock(&self) -> MutexGuard<'_, BTreeMap<KeyId, Remembered>> {
        self.remembered
            .lock()
            .unwrap_or_else(PoisonError::into_inner)
    }
}

// === impl Relay ===

impl Relay {
    /// Who holds a key that came from an address.
    pub(super) async fn let_in(
        &self,
        key: &KeyHash,
        client: IpAddr,
    ) -> Result<Option<Caller>, Problem> {
        if let Some(caller) = self.auth_cache.knows(key) {
            return Ok(Some(caller));
        }
        if let Some(local) = self.local()
            && let Some(caller) = local.desk.holder(key)
        {
            return Ok(Some(caller));
        }
        let unknown_keys = &self.auth_cache.unknown_keys;
        if unknown_keys.has_refused(key, Instant::now()) {
            return Ok(None);
        }
        let counted = match self.auth_cache.has_remembered(key) {
            true => None,
            false => Some(unknown_keys.count(client, Instant::now())?),
        };
        let answer = self.at_leader(&Gateway, Authenticate { key: *key }).await;
        match (&answer, counted) {
            (Ok(None), _) => {
                self.auth_cache.forget(key);
                unknown_keys.refuse(key, Instant::now());
            }
            (_, Some(counted)) => unknown_keys.give_back(counted),
            _ => {}
        }
        let caller = answer?;
        match (&caller, self.local()) {
            (Some(caller), None) => self.auth_cache.remember(key, caller),
            (Some(_), Some(local)) if local.desk.knows(key) => tracing::debug!(
                key = %key.id,
                "the leader lets in a key that opens nothing here: this member is behind, or its clock ahead"
            ),
            _ => {}
        }
        Ok(caller)
    }

    /// Whether a caller may be shown what it read before without asking the leader.
    pub(super) fn is_let_in(&self, caller: &Caller) -> bool {
        match self.local() {
            Some(local) => local.desk.recognise(caller).is_ok(),
            None => self.auth_cache.has_met(caller, Instant::now()),
        }
    }

    /// Notes that a leader has just done something for a caller.
    pub(super) fn was_let_in(&self, caller: &Caller) {
        if self.local().is_none() {
            self.auth_cache.meet(caller, Instant::now());
        }
    }

    /// Who bears a token.
    pub(super) async fn let_in_by_token(&self, token: &str) -> Result<Option<Caller>, Problem> {
        match &self.auth_cache.tokens {
            Some(tokens) => tokens.bearer(token).await,
            None => Ok(None),
        }
    }
}

#[cfg(test)]
mod tests {
    //! Who is shown what it read before without asking the leader.
    #![allow(clippy::unwrap_used, reason = "a test that cannot go on fails")]

    use super::*;

    fn caller(tenant: &str, credential: Credential) -> Caller {
        Caller {
            tenant: TenantId::new(tenant).unwrap(),
            role: Role::Submitter,
            credential,
        }
    }

    #[test]
    fn the_bearer_of_a_token_is_known_for_a_moment_after_a_leader_let_it_in() {
        let (auth_cache, now) = (AuthCache::default(), Instant::now());
        let bearer = |tenant| caller(tenant, Credential::Token("ada".to_owned()));
        assert!(
            !auth_cache.has_met(&bearer("acme"), now),
            "no leader said so"
        );
        auth_cache.meet(&bearer("acme"), now);
        assert!(auth_cache.has_met(&bearer("acme"), now));
        assert!(!auth_cache.has_met(&bearer("beta"), now), "another tenant");
        let later = now + REMEMBERED_FOR;
        assert!(
            !auth_cache.has_met(&bearer("acme"), later),
            "it may be suspended"
        );
    }

    #[test]
    fn who_shows_a_key_was_let_in_by_it() {
        let (auth_cache, now) = (AuthCache::default(), Instant::now());
        let key = Credential::Key(KeyId::from_bytes([1; 8]));
        assert!(auth_cache.has_met(&caller("acme", key), now));
    }
}
