//! The relay: the gateway's verbs, performed by the desk of the coordinator that leads.
//!
//! ```text
//!            this member leads:    linearizable? ──▸ its desk
//! gateway ──▸ relay
//!            another member leads: Desk.Call, Desk.Upload, Desk.Fetch ──▸ linearizable? ──▸ its desk
//! ```
//!
//! Every answer comes from a leader that a majority confirmed after the request came in, so no answer is stale;
//! without a majority the answer is `node.no_leader`. Every verb may be performed twice and counts once:
//! registrations and cancels by their nature, a submission because the gateway gives the task its id before the
//! first try. So when a leader is lost under a request, the request goes to the next one, and a long wait goes on
//! there. Whatever is cut, there is an answer in time: see `patience`.

mod auth_cache;
mod patience;
mod pulse;
mod remote;
mod service;
#[cfg(test)]
mod tests;
mod tokens;
mod unknown_keys;

use std::fmt;
use std::net::IpAddr;
use std::time::Duration;

use async_trait::async_trait;
use aureole_api::leader::LeaderSearch;
use aureole_api::{Problem, codes, rest};
use aureole_coordinator::Coordinator;
use aureole_gateway::Platform;
use aureole_verbs::{Asker, Caller, Gateway, KeepParams, KeyHash, Perform, Verb};

pub(crate) use auth_cache::AuthCache;
pub(crate) use pulse::Heard;
pub(crate) use service::DeskService;
pub(crate) use tokens::Tokens;

use self::patience::{Tries, Wait};
use self::pulse::Pulse;
use self::remote::Remote;
use crate::desk::Desk;
use crate::health;
use crate::hot::Hot;
use crate::tls::Transport;

/// Why a try brought no answer.
#[derive(Debug)]
pub(crate) enum Lost {
    /// The leader refused. Another leader would, too.
    Problem(Problem),
    /// No leader was reached, or leadership went while the verb ran.
    Leader(String),
}

/// The desk of this process and the member it stands at.
#[derive(Clone)]
pub(crate) struct Local {
    pub(crate) desk: Desk,
    pub(crate) coordinator: Coordinator,
    /// This member's id.
    pub(crate) member: u64,
}

/// Has the gateway's verbs performed at the leader.
pub(crate) struct Relay {
    local: Option<Local>,
    remote: Remote,
    pulse: Pulse,
    hot: Hot,
    auth_cache: AuthCache,
}

// === impl Relay ===

impl Relay {
    /// A relay beside a coordinator: the way to the leader is what that member knows.
    pub(crate) fn beside(
        local: Local,
        transport: Transport,
        hot: Hot,
        auth_cache: AuthCache,
    ) -> Self {
        let remote = Remote::new(transport, LeaderSearch::new(Vec::new()));
        Self {
            local: Some(local),
            remote,
            pulse: Pulse::default(),
            hot,
            auth_cache,
        }
    }

    /// A relay on its own: it asks the coordinators that it is told of.
    pub(crate) fn apart(
        coordinators: Vec<String>,
        transport: Transport,
        hot: Hot,
        auth_cache: AuthCache,
    ) -> Self {
        Self {
            local: None,
            remote: Remote::new(transport, LeaderSearch::new(coordinators)),
            pulse: Pulse::default(),
            hot,
            auth_cache,
        }
    }

    /// The desk of this process, if it has one.
    fn local(&self) -> Option<&Local> {
        self.local.as_ref()
    }

    /// Tells the leader of a ceremony's parameters.
    pub(crate) async fn tell_leader(&self, verb: KeepParams) -> Result<(), Problem> {
        self.at_leader(&Gateway, verb).await
    }

    /// Has a verb performed at the leader, again where that is lost, until patience ends.
    async fn at_leader<V: Verb<By>, By: Asker>(
        &self,
        by: &By,
        mut verb: V,
    ) -> Result<V::Answer, Problem>
    where
        Desk: Perform<V, By>,
    {
        let asked = verb.wait().copied();
        let wait = Wait::new(asked.unwrap_or_default());
        let mut tries = Tries::new(asked.unwrap_or(V::TAKES));
        loop {
            let mut again = verb.clone();
            if let Some(left) = again.wait() {
                *left = wait.left();
            }
            let lost = match self.once(by, again, tries.begin()).await {
                Ok(answer) => return Ok(answer),
                Err(Lost::Problem(problem)) if !problem.is(codes::node::NO_LEADER) => {
                    return Err(problem);
                }
                Err(Lost::Problem(problem)) => problem.detail().to_owned(),
                Err(Lost::Leader(reason)) => reason,
            };
            tracing::debug!(reason = lost, "no answer from a leader");
            if !tries.pause().await {
                tracing::warn!(reason = lost, "a request found no leader in time");
                return Err(no_leader(tries.took()));
            }
        }
    }

    /// Has a verb performed by the leader of this moment.
    async fn once<V: Verb<By>, By: Asker>(
        &self,
        by: &By,
        verb: V,
        left: Duration,
    ) -> Result<V::Answer, Lost>
    where
        Desk: Perform<V, By>,
    {
        let Some(local) = &self.local else {
            let address = self.remote.search().next();
            return self.remote.perform(&address, by, &verb, left).await;
        };
        let mut leader = local.coordinator.leader();
        let Some(leads) = leader.now() else {
            let reason = "the cluster has no leader at the moment";
            return Err(Lost::Leader(reason.to_owned()));
        };
        let id = leads.id;
        let work = async {
            if id != local.member {
                let address = &leads.address;
                return self.remote.perform(address, by, &verb, left).await;
            }
            let done = tokio::time::timeout(left, local.perform(by, verb)).await;
            done.unwrap_or_else(|_| Err(Lost::Leader("no answer in time".to_owned())))
        };
        // The answer of a member that leads no more may never come.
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
            () = another => Err(Lost::Leader("another member leads now".to_owned())),
        }
    }
}

#[async_trait]
impl<V: Verb> Perform<V> for Relay
where
    Desk: Perform<V>,
{
    async fn perform(&self, caller: &Caller, verb: V) -> Result<V::Answer, Problem> {
        if Hot::may_have(&verb)
            && self.is_let_in(caller)
            && let Some(answer) = self.hot.answer(caller, &verb).await
        {
            return Ok(answer);
        }
        let answer = self.at_leader(caller, verb).await?;
        if let Some(task) = Hot::whole_task::<V>(&answer) {
            self.was_let_in(caller);
            self.hot.keep(caller, task);
        }
        Ok(answer)
    }
}

#[async_trait]
impl Platform for Relay {
    async fn authenticate(&self, key: &KeyHash, client: IpAddr) -> Result<Option<Caller>, Problem> {
        self.let_in(key, client).await
    }

    async fn authenticate_token(&self, token: &str) -> Result<Option<Caller>, Problem> {
        self.let_in_by_token(token).await
    }

    async fn health(&self) -> rest::Health {
        let heard = self.heard().await;
        health::of(self.local(), &heard, self.hot.state().await).await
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
    async fn perform<V: Verb<By>, By: Asker>(&self, by: &By, verb: V) -> Result<V::Answer, Lost>
    where
        Desk: Perform<V, By>,
    {
        self.confirm().await?;
        if let Some(caller) = by.caller() {
            self.desk.recognise(caller).map_err(Lost::Problem)?;
        }
        let done = aureole_verbs::perform(&self.desk, by, verb).await;
        done.map_err(Lost::Problem)
    }

    /// Makes sure that this member leads and has applied all that was committed before.
    async fn confirm(&self) -> Result<(), Lost> {
        self.coordinator
            .linearizable()
            .await
            .map_err(|error| Lost::Leader(error.to_string()))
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
