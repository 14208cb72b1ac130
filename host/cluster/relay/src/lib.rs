//! The relay: sends the gateway's verbs to the leader's desk.
//!
//! ```text
//!            this member leads:    linearizable? ──▸ its desk
//! gateway ──▸ relay
//!            another member leads: Desk.Call, Desk.Upload, Desk.Fetch ──▸ linearizable? ──▸ its desk
//! ```
//!
//! Every answer comes from a leader that a majority confirmed after the request arrived, so it is
//! never stale. Without a majority the answer is `node.no_leader`.
//!
//! Every verb is idempotent: registrations and cancels by nature, a submission because the gateway
//! chooses the task's id before the first try. So if the leader is lost during a request, the relay
//! retries at the next leader, and a long wait continues there. The caller gets an answer in time
//! even if the network fails: see `retries`.

mod auth_cache;
mod circuit_files;
mod error;
mod first_party;
mod probe;
mod remote;
mod retries;
mod service;
mod task_cache;
#[cfg(test)]
mod tests;
mod tokens;
mod unknown_keys;
mod verifying;

use std::any::Any;
use std::fmt;
use std::net::IpAddr;
use std::time::Duration;

use async_trait::async_trait;
use aureole_api::leader::LeaderSearch;
use aureole_api::{Problem, codes, rest};
use aureole_authority::Transport;
use aureole_coordinator::Coordinator;
use aureole_desk::Desk;
use aureole_desk::admin::HELD;
use aureole_desk::health;
use aureole_gateway::Platform;
use aureole_store::Cache;
use aureole_verbs::{Caller, Gateway, KeyHash, Perform, Principal, Verb};

pub use auth_cache::AuthCache;
pub use circuit_files::CircuitFiles;
pub use first_party::{Component, Pending};
pub use remote::BYTES_HEADER;
pub use service::DeskService;
pub use tokens::{Grants, TenantRule, Tokens};
pub use verifying::GatewayVerifier;

use self::error::RelayError;
use self::first_party::list_unprepared;
use self::probe::LeaderProbe;
use self::remote::Remote;
use self::retries::{Retries, Wait, travel_time};
use self::task_cache::TaskCache;

/// The desk and the coordinator of this process.
#[derive(Clone, Debug)]
pub struct Local {
    /// The desk.
    pub desk: Desk,
    /// The coordinator.
    pub coordinator: Coordinator,
    /// This member's id.
    pub member: u64,
}

/// How a relay finds the leader.
#[derive(Debug)]
pub enum Coordinators {
    /// This process has a coordinator, which knows the leader.
    Local(Local),
    /// The relay searches for the leader at these addresses.
    Remote(Vec<String>),
}

/// Adds this process's own warnings to its health checks.
pub type AddWarnings = Box<dyn Fn(&mut Vec<rest::Check>) + Send + Sync>;

/// Sends the gateway's verbs to the leader.
pub struct Relay {
    local: Option<Local>,
    remote: Remote,
    probe: LeaderProbe,
    task_cache: TaskCache,
    auth_cache: AuthCache,
    first_party: Pending,
    /// Set if this process verifies its callers' proofs.
    verifier: Option<GatewayVerifier>,
    add_warnings: AddWarnings,
}

// === impl Relay ===

impl Relay {
    /// Creates a relay. With a `cache` it serves finished tasks from there, and with a `verifier` it
    /// verifies its callers' proofs.
    #[must_use]
    pub fn new(
        coordinators: Coordinators,
        transport: Transport,
        auth_cache: AuthCache,
        cache: Option<Cache>,
        verifier: Option<GatewayVerifier>,
        add_warnings: AddWarnings,
    ) -> Self {
        let (local, addresses) = match coordinators {
            Coordinators::Local(local) => (Some(local), Vec::new()),
            Coordinators::Remote(addresses) => (None, addresses),
        };
        Self {
            local,
            remote: Remote::new(transport, LeaderSearch::new(addresses)),
            probe: LeaderProbe::default(),
            task_cache: TaskCache::new(cache),
            auth_cache,
            first_party: Pending::default(),
            verifier,
            add_warnings,
        }
    }

    /// The first-party plugins that this process has yet to register.
    pub fn first_party(&self) -> &Pending {
        &self.first_party
    }

    /// The desk of this process, if it has one.
    fn local(&self) -> Option<&Local> {
        self.local.as_ref()
    }

    /// Sends a verb of this process itself to the leader.
    ///
    /// # Errors
    /// The leader's refusal, or `node.no_leader`.
    pub async fn tell_leader<V: Verb<Gateway>>(&self, verb: V) -> Result<V::Answer, Problem>
    where
        Desk: Perform<V, Gateway>,
    {
        self.at_leader(&Gateway, verb).await
    }

    /// Performs a verb at the leader. If the leader is lost, retries until the deadline.
    async fn at_leader<V: Verb<By>, By: Principal>(
        &self,
        by: &By,
        mut verb: V,
    ) -> Result<V::Answer, Problem>
    where
        Desk: Perform<V, By>,
    {
        let asked = verb.wait().copied();
        let wait = Wait::new(asked.unwrap_or_default());
        let travels = verb.input().map_or(Duration::ZERO, travel_time);
        let mut retries = Retries::new(asked.unwrap_or(V::TAKES + travels));
        loop {
            let mut again = verb.clone();
            if let Some(left) = again.wait() {
                *left = wait.left();
            }
            let lost = match self.once(by, again, retries.begin()).await {
                Ok(answer) => return Ok(answer),
                Err(error) => match error.final_answer() {
                    Some(problem) => return Err(problem),
                    None => error.to_string(),
                },
            };
            tracing::debug!(reason = lost, "no answer from a leader");
            if !retries.pause().await {
                tracing::warn!(reason = lost, "a request found no leader in time");
                return Err(self.unanswered(&lost, retries.took()));
            }
        }
    }

    /// The answer to a request that found no leader in time. `lost` says how its last try ended.
    fn unanswered(&self, lost: &str, took: Duration) -> Problem {
        if lost.ends_with(HELD) {
            let detail = format!("this gateway is held: {HELD}");
            return Problem::new(codes::node::NO_LEADER, detail);
        }
        let mut problem = no_leader(took);
        // Raft stands still while a write to its log hangs, so a lone coordinator seems to have no leader.
        let local = self.local();
        if local.is_some_and(|local| local.coordinator.disk_hangs()) {
            let detail = format!("this coordinator's disk hangs, and {}", problem.detail());
            problem = Problem::new(codes::node::STORAGE, detail);
        }
        problem
    }

    /// Performs a verb on a new node. If the verb needs a first-party plugin, it waits for it. A list does not wait.
    async fn with_first_party<V: Verb>(
        &self,
        caller: &Caller,
        verb: V,
    ) -> Result<V::Answer, Problem>
    where
        Desk: Perform<V>,
    {
        if V::NAME == <aureole_verbs::ListPlugins as Verb>::NAME {
            // Read first, so that a plugin that gets ready meanwhile is in one of the two lists.
            let unprepared = self.first_party.want_all();
            let mut answer = self.at_leader(caller, verb).await?;
            if let Some(list) = (&mut answer as &mut dyn Any).downcast_mut() {
                list_unprepared(list, &unprepared);
            }
            return Ok(answer);
        }
        let unknown = [codes::plugin::UNKNOWN, codes::circuit::UNKNOWN];
        match self.at_leader(caller, verb.clone()).await {
            Err(problem) if unknown.into_iter().any(|code| problem.is(code)) => {}
            answer => return answer,
        }
        self.first_party.wait(verb.plugin()).await?;
        self.at_leader(caller, verb).await
    }

    /// Tries a verb once, at the current leader.
    async fn once<V: Verb<By>, By: Principal>(
        &self,
        by: &By,
        verb: V,
        left: Duration,
    ) -> Result<V::Answer, RelayError>
    where
        Desk: Perform<V, By>,
    {
        let Some(local) = &self.local else {
            let address = self.remote.search().next();
            return self.remote.perform(&address, by, &verb, left).await;
        };
        let mut leader = local.coordinator.leader();
        let Some(leads) = leader.now() else {
            // A member whose disk hangs hears of no new leader, so search for it as other gateways do.
            if local.coordinator.is_stalled() {
                let search = self.remote.search();
                search.learn(&local.coordinator.redirect().coordinators);
                return self.remote.perform(&search.next(), by, &verb, left).await;
            }
            let reason = "the cluster has no leader at the moment";
            return Err(RelayError::NotLeader(reason.to_owned()));
        };
        let id = leads.id;
        let work = async {
            if id != local.member {
                let address = &leads.address;
                let answer = self.remote.perform(address, by, &verb, left).await;
                if let Err(RelayError::Unreachable { .. }) = answer {
                    local.coordinator.note_unreachable(address);
                }
                return answer;
            }
            let done = tokio::time::timeout(left, local.perform(by, verb)).await;
            done.unwrap_or(Err(RelayError::TimedOut))
        };
        // A former leader may never answer, so stop waiting when the leader changes.
        let another = async {
            drop(
                leader
                    .until(|now| now.as_ref().map(|now| now.id) != Some(id))
                    .await,
            );
        };
        tokio::select! {
            biased;
            answer = work => answer,
            () = another => Err(RelayError::NotLeader("the leader changed".to_owned())),
        }
    }
}

#[async_trait]
impl<V: Verb> Perform<V> for Relay
where
    Desk: Perform<V>,
{
    async fn perform(&self, caller: &Caller, verb: V) -> Result<V::Answer, Problem> {
        if TaskCache::may_have(&verb)
            && self.may_use_cache(caller)
            && let Some(answer) = self.task_cache.answer(caller, &verb).await
        {
            return Ok(answer);
        }
        if let Some(verifying) = self.verify_here(caller, &verb)
            && let Some(Ok(answer)) = verifying.await?.map(|it| it.downcast())
        {
            return Ok(*answer);
        }
        let erased = TaskCache::erased_by(&verb);
        let answer = match self.first_party.count() {
            0 => self.at_leader(caller, verb).await?,
            _ => Box::pin(self.with_first_party(caller, verb)).await?,
        };
        if let Some(task) = erased {
            self.task_cache.hide(task).await;
        }
        if let Some(task) = TaskCache::whole_task::<V>(&answer) {
            self.note_accepted(caller);
            self.task_cache.keep(caller, task);
        }
        Ok(answer)
    }
}

#[async_trait]
impl Platform for Relay {
    async fn authenticate(&self, key: &KeyHash, client: IpAddr) -> Result<Option<Caller>, Problem> {
        self.caller_of_key(key, client).await
    }

    async fn authenticate_token(&self, token: &str) -> Result<Option<(Caller, Duration)>, Problem> {
        self.caller_of_token(token).await
    }

    async fn health(&self) -> rest::Health {
        let leader_report = self.leader_report().await;
        let local = self.local().map(|local| (&local.desk, local.member));
        let mut health = health::of(local, &leader_report, self.task_cache.state().await).await;
        (self.add_warnings)(&mut health.checks);
        health
    }
}

impl fmt::Debug for Relay {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Relay").finish_non_exhaustive()
    }
}

// === impl Local ===

impl Local {
    /// Performs a verb here, if this member leads.
    async fn perform<V: Verb<By>, By: Principal>(
        &self,
        by: &By,
        verb: V,
    ) -> Result<V::Answer, RelayError>
    where
        Desk: Perform<V, By>,
    {
        self.confirm().await?;
        if let Some(caller) = by.caller() {
            self.desk
                .recheck_caller(caller)
                .map_err(RelayError::Refused)?;
        }
        let done = aureole_verbs::perform(&self.desk, by, verb).await;
        done.map_err(RelayError::Refused)
    }

    /// Confirms that this member is the leader and has applied everything committed so far.
    async fn confirm(&self) -> Result<(), RelayError> {
        self.coordinator
            .linearizable()
            .await
            .map_err(|error| RelayError::NotLeader(error.to_string()))
    }
}

/// The answer to a caller when there is no leader.
fn no_leader(took: Duration) -> Problem {
    let detail = format!(
        "no leader answered within {:.1} s; a majority of the coordinators must be up and reachable. A \
         submission may have been accepted: repeat it with the same idempotency-key",
        took.as_secs_f64()
    );
    Problem::new(codes::node::NO_LEADER, detail)
}
