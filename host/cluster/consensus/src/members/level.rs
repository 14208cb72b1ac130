//! The cluster's level: the commands that the versions of all members support.
//!
//! The level is stored in the ledger, so that every leader knows it, and it never decreases. The
//! leader raises it when all members, including learners, have reported a higher one. A member that
//! does not answer keeps it unchanged, because it may return with its old version.

use std::sync::Arc;

use aureole_ledger::commands::RaiseLevel;
use aureole_ledger::{LEVEL, State};
use futures::future::join_all;
use tokio::time::timeout;

use crate::group::{CoordinatorStopped, Group};
use crate::limits::LEVEL_PAUSE;
use crate::proposer::{ProposeError, Proposer};
use crate::raft::Member;

/// Raises the cluster's level whenever possible, until it equals this build's or Raft ends.
pub(crate) async fn keep_level(group: Arc<Group>, proposer: Proposer) {
    let mut leader = group.leader.clone();
    while group.facts.read(State::level) < LEVEL {
        if group.leads() {
            group.raise_level(&proposer).await;
        }
        if let Ok(Err(CoordinatorStopped)) = timeout(LEVEL_PAUSE, leader.next()).await {
            return;
        }
    }
    group.held_back.send_replace(String::new());
}

// === impl Group ===

impl Group {
    /// Refuses a level that some member may not support yet.
    pub(crate) fn permits(&self, needed: u32) -> Result<(), ProposeError> {
        // Every build has level 0, and most commands need no more. Skip the state's lock for them.
        if needed == 0 {
            return Ok(());
        }
        let level = self.facts.read(State::level);
        if needed <= level {
            return Ok(());
        }
        let why = self.held_back.borrow().clone();
        Err(ProposeError::Level { needed, level, why })
    }

    /// Raises the level to the highest one that all members support, and remembers which member
    /// keeps it below this version's level.
    pub(crate) async fn raise_level(&self, proposer: &Proposer) {
        let Err(why) = self.try_raise(proposer).await else {
            return;
        };
        // Log each reason once, not at every try.
        self.held_back.send_if_modified(|stands| {
            let differs = *stands != why;
            if differs {
                tracing::info!(
                    why,
                    "the cluster cannot use all features of this version yet"
                );
                *stands = why;
            }
            differs
        });
    }

    /// Raises the level as far as possible. An error says why it is still below this build's.
    async fn try_raise(&self, proposer: &Proposer) -> Result<(), String> {
        let stands = self.facts.read(State::level);
        if stands >= LEVEL {
            return Ok(());
        }
        let members = self.members();
        let mut others = members.clone();
        others.remove(&self.identity.member);
        let asked = others.into_iter();
        let asked = asked.map(|(id, member)| self.level_of(id, member));
        let mut lowest = (LEVEL, self.identity.member);
        for told in join_all(asked).await {
            lowest = lowest.min(told?);
        }
        let (level, id) = lowest;
        if level > stands {
            // No member can be added meanwhile, because `add` asks for the level too.
            let _one = self.changing.lock().await;
            if self.members() != members {
                return Err("the members have just changed".to_owned());
            }
            let raised = proposer.write(RaiseLevel { level }.into()).await;
            let _ = raised.map_err(|error| error.to_string())?;
            tracing::info!(
                level,
                "every member has this level; the cluster now uses its features"
            );
        }
        match level < LEVEL {
            true => Err(format!("member {id} runs a build of level {level}")),
            false => Ok(()),
        }
    }

    /// Asks a member for its build's level; returns it with the member's id.
    async fn level_of(&self, id: u64, member: Member) -> Result<(u32, u64), String> {
        let address = &member.address;
        match self.network.hello(address).await {
            Ok(hello) if hello.member == id => Ok((hello.level, id)),
            Ok(hello) => Err(format!(
                "member {} answers at {address}, where member {id} should be",
                hello.member
            )),
            Err(error) => Err(format!("the level of member {id} is unknown: {error}")),
        }
    }
}
