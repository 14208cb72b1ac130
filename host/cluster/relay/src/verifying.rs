//! Verifies callers' proofs at the gateway, so that more gateways verify more.
//!
//! A proof is verified against the statement that the leader gave last. After the verdict, the gateway asks the leader
//! again, which checks the caller's access and names a revocation. So no answer is stale, however long its request
//! waited. The requests of a batch that have the same API key share that call.
//!
//! A request goes to the leader if this gateway cannot make the circuit's key.

use std::collections::BTreeMap;
use std::fmt;
use std::sync::Arc;
use std::time::{Duration, Instant};

use aureole_api::{Problem, codes};
use aureole_desk::questions::Question;
use aureole_desk::verdicts::Verifications;
use aureole_ledger::{Digest, KeyId, TenantId};
use aureole_telemetry::causes;
use aureole_verbs::{Caller, Credential, Expected, GetStatement, Statement};
use parking_lot::Mutex;
use tokio::sync::OnceCell;

use super::{CircuitFiles, Relay};

/// The largest k that a gateway verifies. A larger key takes minutes and gigabytes, which only the leader spends.
const K_MAX: u32 = 16;

/// Entries of each cache, at under a KiB each. A full cache is cleared.
const KEPT_MAX: usize = 4096;

/// How long a request waits for this gateway's first key of a circuit. Then it goes to the leader.
const KEY_WAIT: Duration = Duration::from_secs(15);

/// How long the leader verifies a circuit's proofs after this gateway has failed to make its key.
const RETRY_AFTER: Duration = Duration::from_secs(60);

/// What the leader's answer depends on: tenant, role, API key and circuit. It does not check a token's subject.
type Access = (TenantId, &'static str, Option<KeyId>, Expected);

/// The leader's last answer, and when it was asked for. The lock is held during a call.
type LastAnswer = tokio::sync::Mutex<Option<(Instant, Result<Arc<Statement>, Problem>)>>;

/// Whether this gateway made the ledger's key, or else when it failed.
type KeyCheck = OnceCell<Result<(), Instant>>;

/// Verifies callers' proofs in this process's children.
pub struct GatewayVerifier {
    verifications: Verifications,
    /// `None` beside a coordinator, which has all files.
    files: Option<CircuitFiles>,
    answers: Cache<Access, LastAnswer>,
    /// By the digests of circuit and key.
    keys: Cache<(Digest, Digest), KeyCheck>,
}

struct Cache<K, V>(Mutex<BTreeMap<K, Arc<V>>>);

impl GatewayVerifier {
    /// Needs `files` unless this process has a coordinator.
    #[must_use]
    pub fn new(verifications: Verifications, files: Option<CircuitFiles>) -> Self {
        Self {
            verifications,
            files,
            answers: Cache(Mutex::default()),
            keys: Cache(Mutex::default()),
        }
    }

    /// Returns the answer, or `None` if the leader must give it.
    pub(super) async fn answer<Q: Question>(
        &self,
        relay: &Relay,
        caller: &Caller,
        question: &Q,
    ) -> Result<Option<Q::Answer>, Problem> {
        match self.verify(relay, caller, question).await {
            // The usual path waits for the plugins of a new node.
            Err(problem) if problem.status() == 404 && relay.first_party.count() > 0 => Ok(None),
            answered => answered,
        }
    }

    async fn verify<Q: Question>(
        &self,
        relay: &Relay,
        caller: &Caller,
        question: &Q,
    ) -> Result<Option<Q::Answer>, Problem> {
        let expected = question.expected();
        let known = self.statement(relay, caller, expected, None).await?;
        let facts = &known.facts;
        if facts.k > K_MAX || (self.files.is_some() && !CircuitFiles::are_served(&known)) {
            return Ok(None);
        }
        let (found, ended) = match question.screen(&known) {
            // A refusal describes the circuit, so it too needs the leader's check of the caller.
            Err(problem) => (Err(problem), Instant::now()),
            Ok(proofs) => {
                let queued = self.verifications.enter(&caller.tenant, facts, proofs)?;
                if !self.has_key(relay, caller, &known).await {
                    return Ok(None);
                }
                // A file may be lost or damaged, so the next request fetches it again.
                let forget = |_: &Problem| drop(self.keys.0.lock().remove(&digests(&known)));
                let (found, ended) = queued.verdicts().await.inspect_err(forget)?;
                (Ok(found), ended)
            }
        };
        let current = self.statement(relay, caller, expected, Some(ended)).await?;
        if current.facts != *facts {
            return Ok(None);
        }
        Ok(Some(question.answer(&current, found?)?))
    }

    /// Returns the leader's answer to a call that began after `since`. Without `since`, any earlier statement will do.
    async fn statement(
        &self,
        relay: &Relay,
        caller: &Caller,
        expected: Expected,
        since: Option<Instant>,
    ) -> Result<Arc<Statement>, Problem> {
        let key = match caller.credential {
            Credential::Key(key) => Some(key),
            Credential::Bootstrap(_) | Credential::Token(_) => None,
        };
        let after = since.unwrap_or_else(Instant::now);
        let last = self
            .answers
            .entry((caller.tenant.clone(), caller.role.name(), key, expected));
        let mut last = last.lock().await;
        if let Some((asked, answer)) = &*last
            && (*asked > after || (since.is_none() && answer.is_ok()))
        {
            return answer.clone();
        }
        let mut asked = Instant::now();
        let answer = Box::pin(relay.at_leader(caller, GetStatement { expected }))
            .await
            .map(Arc::new);
        if answer
            .as_ref()
            .is_err_and(|it| it.is(codes::node::NO_LEADER) || it.is(codes::node::SLOW))
        {
            // The requests that waited for this search must not wait for a second one.
            asked = Instant::now();
        }
        *last = Some((asked, answer.clone()));
        answer
    }

    /// Whether this gateway has made the key that the ledger names. The first request for a circuit makes it.
    async fn has_key(&self, relay: &Relay, caller: &Caller, statement: &Statement) -> bool {
        let check = self.keys.entry(digests(statement));
        let made = check.get_or_try_init(|| Box::pin(self.make_key(relay, caller, statement)));
        let Ok(Ok(made)) = tokio::time::timeout(KEY_WAIT, made).await else {
            return false;
        };
        if made.is_err_and(|failed| failed.elapsed() > RETRY_AFTER) {
            self.keys.0.lock().remove(&digests(statement));
        }
        made.is_ok()
    }

    /// A refusal of this caller, or a lost leader, is the outer error. It says nothing about the next request.
    async fn make_key(
        &self,
        relay: &Relay,
        caller: &Caller,
        statement: &Statement,
    ) -> Result<Result<(), Instant>, ()> {
        let made = async {
            match &self.files {
                Some(files) => {
                    let emptied = || self.keys.0.lock().retain(|_, it| it.get() != Some(&Ok(())));
                    files.fetch(relay, caller, statement, emptied).await?;
                }
                None => self.verifications.expect_key(&statement.facts),
            }
            Ok(self.verifications.check_key(&statement.facts).await?)
        };
        let made: Result<(), super::circuit_files::Failure> = made.await;
        let is_passing = |it: &Problem| {
            matches!(it.status(), 401 | 404)
                || it.is(codes::node::NO_LEADER)
                || it.is(codes::node::SLOW)
        };
        match made {
            Ok(()) => Ok(Ok(())),
            Err(error) if error.downcast_ref().is_some_and(is_passing) => Err(()),
            Err(error) => {
                tracing::warn!(circuit = %statement.circuit, reason = causes(&*error),
                    "this gateway cannot verify a circuit's proofs, and sends them to the leader");
                Ok(Err(Instant::now()))
            }
        }
    }
}

impl fmt::Debug for GatewayVerifier {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("GatewayVerifier").finish_non_exhaustive()
    }
}

fn digests(statement: &Statement) -> (Digest, Digest) {
    (statement.facts.circuit_digest, statement.facts.key_digest)
}

impl<K: Ord, V: Default> Cache<K, V> {
    fn entry(&self, name: K) -> Arc<V> {
        let mut kept = self.0.lock();
        if kept.len() >= KEPT_MAX {
            kept.clear();
        }
        Arc::clone(kept.entry(name).or_default())
    }
}
