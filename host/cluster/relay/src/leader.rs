//! Sends a verb to the current leader, and again to the next one if that leader is lost.

use std::time::Duration;

use aureole_api::{Problem, codes};
use aureole_desk::Desk;
use aureole_desk::admin::HELD;
use aureole_verbs::{Gateway, Perform, Principal, Verb};

use super::Relay;
use super::error::RelayError;
use super::retries::{Retries, Wait, travel_time};

// === impl Relay ===

impl Relay {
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
    pub(super) async fn at_leader<V: Verb<By>, By: Principal>(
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
        let mut has_lost_leader = false;
        loop {
            let mut again = verb.clone();
            if let Some(left) = again.wait() {
                *left = wait.left();
            }
            let lost = match self.once(by, again, retries.begin()).await {
                Ok(answer) => return Ok(answer),
                // Its connection has lasted, so the leader is there.
                Err(RelayError::TimedOut) if !has_lost_leader && !self.disk_hangs() => {
                    return Err(slow(retries.took()));
                }
                Err(error) => match error.final_answer() {
                    Some(problem) => return Err(problem),
                    None => error.to_string(),
                },
            };
            has_lost_leader = true;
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
        if self.disk_hangs() {
            let detail = format!("this coordinator's disk hangs, and {}", problem.detail());
            problem = Problem::new(codes::node::STORAGE, detail);
        }
        problem
    }

    fn disk_hangs(&self) -> bool {
        self.local()
            .is_some_and(|local| local.coordinator.disk_hangs())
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

/// The answer to a caller whose request took the leader too long.
fn slow(took: Duration) -> Problem {
    let detail = format!(
        "the leader did not finish the request within {:.1} s. A submission may have been accepted: repeat it with \
         the same idempotency-key",
        took.as_secs_f64()
    );
    Problem::new(codes::node::SLOW, detail)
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
