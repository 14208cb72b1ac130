//! Checks credentials: the administrator's first key against this process's configuration, other
//! keys against the ledger, and tokens against their identity provider.
//!
//! A process with a coordinator checks its local copy of the ledger first. If the key is invalid
//! there, it asks the leader, because the copy may lag. A standalone gateway asks the leader and
//! caches valid keys briefly. A revoked key can do nothing in either case: the leader's desk checks
//! every caller again. Lookups of invalid keys are rate-limited by client address (see
//! `unknown_keys`).
//!
//! Cached answers (see `task_cache`) go only to callers whose credential is still valid in the local copy
//! of the ledger, or was valid at the leader a moment ago.

use std::collections::BTreeMap;
use std::net::IpAddr;
use std::sync::{Arc, Weak};
use std::time::{Duration, Instant};

use aureole_api::Problem;
use aureole_ledger::{Digest, KeyId, Role, TenantId};
use aureole_verbs::{Authenticate, Caller, Credential, Gateway, KeyHash};
use parking_lot::Mutex;

use super::Relay;
use super::tokens::Tokens;
use super::unknown_keys::UnknownKeyLimiter;

/// How long a standalone gateway caches an authenticated caller.
const REMEMBERED_FOR: Duration = Duration::from_secs(10);

/// Most cached callers. A full cache is cleared.
const REMEMBERED_MAX: usize = 4096;

/// The leader's answer to one lookup of a key.
type Lookup = tokio::sync::OnceCell<Result<Option<Caller>, Problem>>;

/// Authenticates callers without asking the leader, where possible.
#[derive(Debug, Default)]
pub struct AuthCache {
    bootstrap: Option<KeyHash>,
    tokens: Option<Tokens>,
    remembered: Mutex<BTreeMap<KeyId, CachedCaller>>,
    unknown_keys: UnknownKeyLimiter,
    /// The running lookups, by the key's id and the hash of its secret.
    lookups: Mutex<BTreeMap<(KeyId, Digest), Weak<Lookup>>>,
    /// Token holders that the leader recently accepted, by tenant and subject, with the entry's
    /// expiry.
    accepted: Mutex<BTreeMap<(TenantId, String), Instant>>,
}

#[derive(Debug)]
struct CachedCaller {
    key: KeyHash,
    caller: Caller,
    until: Instant,
}

// === impl AuthCache ===

impl AuthCache {
    /// Takes the hash of the administrator's first key, and the checker of tokens.
    #[must_use]
    pub fn new(bootstrap: Option<KeyHash>, tokens: Option<Tokens>) -> Self {
        Self {
            bootstrap,
            tokens,
            remembered: Mutex::default(),
            unknown_keys: UnknownKeyLimiter::default(),
            lookups: Mutex::default(),
            accepted: Mutex::default(),
        }
    }

    /// Records that the leader has just served a token holder.
    fn note_accepted(&self, caller: &Caller, now: Instant) {
        let Credential::Token(subject) = &caller.credential else {
            return;
        };
        let mut accepted = self.accepted.lock();
        if accepted.len() >= REMEMBERED_MAX {
            accepted.clear();
        }
        let until = now + REMEMBERED_FOR;
        accepted.insert((caller.tenant.clone(), subject.clone()), until);
    }

    /// Whether the leader recently accepted a caller. Always true for API keys, whose
    /// authentication already ensures it.
    fn was_accepted(&self, caller: &Caller, now: Instant) -> bool {
        let Credential::Token(subject) = &caller.credential else {
            return true;
        };
        let accepted = self.accepted.lock();
        let until = accepted.get(&(caller.tenant.clone(), subject.clone()));
        until.is_some_and(|until| *until > now)
    }

    /// The caller for the administrator's first key, if this process is configured with its hash.
    pub fn administrator(&self) -> Option<Caller> {
        self.bootstrap.map(|first| Caller {
            tenant: TenantId::default(),
            role: Role::Admin,
            credential: Credential::Bootstrap(first.id),
        })
    }

    /// Returns a key's caller from the configuration or the cache.
    fn knows(&self, key: &KeyHash) -> Option<Caller> {
        if self.bootstrap.is_some_and(|first| first.matches(key)) {
            return self.administrator();
        }
        let remembered = self.remembered.lock();
        let known = remembered.get(&key.id)?;
        let fresh = known.until > Instant::now() && known.key.matches(key);
        fresh.then(|| known.caller.clone())
    }

    /// Whether a key was valid at its last lookup, even if the entry has expired.
    fn has_remembered(&self, key: &KeyHash) -> bool {
        let remembered = self.remembered.lock();
        let known = remembered.get(&key.id);
        known.is_some_and(|known| known.key.matches(key))
    }

    /// Joins a key's running lookup, or begins one. Otherwise a burst with one valid key would count as many unknown keys.
    fn lookup(&self, key: &KeyHash) -> Arc<Lookup> {
        let mut lookups = self.lookups.lock();
        let running = lookups.get(&(key.id, key.secret)).and_then(Weak::upgrade);
        running.filter(|it| !it.initialized()).unwrap_or_else(|| {
            let lookup = Arc::new(Lookup::new());
            lookups.retain(|_, it| it.strong_count() > 0);
            lookups.insert((key.id, key.secret), Arc::downgrade(&lookup));
            lookup
        })
    }

    /// Removes a key that is no longer valid.
    fn forget(&self, key: &KeyHash) {
        let mut remembered = self.remembered.lock();
        if remembered
            .get(&key.id)
            .is_some_and(|known| known.key.matches(key))
        {
            remembered.remove(&key.id);
        }
    }

    fn remember(&self, key: &KeyHash, caller: &Caller) {
        let mut remembered = self.remembered.lock();
        if remembered.len() >= REMEMBERED_MAX {
            remembered.clear();
        }
        let known = CachedCaller {
            key: *key,
            caller: caller.clone(),
            until: Instant::now() + REMEMBERED_FOR,
        };
        remembered.insert(key.id, known);
    }
}

// === impl Relay ===

impl Relay {
    /// Returns the caller that an API key identifies. `client` is the address that sent it.
    pub(super) async fn caller_of_key(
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
        if self
            .auth_cache
            .unknown_keys
            .has_refused(key, Instant::now())
        {
            return Ok(None);
        }
        let lookup = self.auth_cache.lookup(key);
        lookup
            .get_or_try_init(|| self.look_up(key, client))
            .await?
            .clone()
    }

    /// Asks the leader for a key's caller. The outer error is the limit of this client's address, which is not shared.
    async fn look_up(
        &self,
        key: &KeyHash,
        client: IpAddr,
    ) -> Result<Result<Option<Caller>, Problem>, Problem> {
        let unknown_keys = &self.auth_cache.unknown_keys;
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
        match (&answer, self.local()) {
            (Ok(Some(caller)), None) => self.auth_cache.remember(key, caller),
            (Ok(Some(_)), Some(local)) if local.desk.knows(key) => tracing::debug!(
                key = %key.id,
                "the leader accepts a key that is invalid here: this member lags, or its clock is ahead"
            ),
            _ => {}
        }
        Ok(answer)
    }

    /// Whether a caller may get cached answers without a check at the leader.
    pub(super) fn may_use_cache(&self, caller: &Caller) -> bool {
        match self.local() {
            Some(local) => local.desk.recheck_caller(caller).is_ok(),
            None => self.auth_cache.was_accepted(caller, Instant::now()),
        }
    }

    /// Records that the leader has just served a caller.
    pub(super) fn note_accepted(&self, caller: &Caller) {
        if self.local().is_none() {
            self.auth_cache.note_accepted(caller, Instant::now());
        }
    }

    /// Returns the caller that a token identifies, and how much longer the token is valid.
    pub(super) async fn caller_of_token(
        &self,
        token: &str,
    ) -> Result<Option<(Caller, Duration)>, Problem> {
        match &self.auth_cache.tokens {
            Some(tokens) => tokens.bearer(token).await,
            None => Ok(None),
        }
    }
}

#[cfg(test)]
mod tests {
    //! Which callers may get cached answers without a check at the leader.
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
    fn a_token_accepted_by_the_leader_is_cached_briefly() {
        let (auth_cache, now) = (AuthCache::default(), Instant::now());
        let bearer = |tenant| caller(tenant, Credential::Token("ada".to_owned()));
        assert!(
            !auth_cache.was_accepted(&bearer("acme"), now),
            "no leader said so"
        );
        auth_cache.note_accepted(&bearer("acme"), now);
        assert!(auth_cache.was_accepted(&bearer("acme"), now));
        assert!(
            !auth_cache.was_accepted(&bearer("beta"), now),
            "another tenant"
        );
        let later = now + REMEMBERED_FOR;
        assert!(
            !auth_cache.was_accepted(&bearer("acme"), later),
            "it may be suspended"
        );
    }

    #[test]
    fn a_caller_with_an_api_key_counts_as_accepted() {
        let (auth_cache, now) = (AuthCache::default(), Instant::now());
        let key = Credential::Key(KeyId::from_bytes([1; 8]));
        assert!(auth_cache.was_accepted(&caller("acme", key), now));
    }
}
