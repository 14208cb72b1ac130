//! Asks the members what they have, for the rule in `safety`.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt::Debug;

use aureole_protocol::internal::v1;
use aureole_protocol::internal::v1::members_client::MembersClient;
use futures::future::join_all;
use openraft::rt::WatchReceiver as _;
use tokio::time::timeout;

use super::MemberError;
use super::change::unwritten;
use super::safety::{Holdings, UnsafeChange, judge_change};
use super::status::matched;
use crate::group::Group;
use crate::limits::{HELLO_PATIENCE, RECOUNT_PATIENCE};
use crate::proposer::write_nothing;
use crate::raft::Metrics;

/// The part of a process that knows what its disk has.
#[tonic::async_trait]
pub trait Inventory: Debug + Send + Sync {
    /// Counts what this member lacks, within [`RECOUNT_PATIENCE`].
    async fn holdings(&self, recount: v1::Recount) -> Holdings;
}

// === impl Group ===

impl Group {
    /// Refuses voters that are not safe now. With `accepts_loss`, returns what they lack in place of that refusal.
    pub(super) async fn check_voters(
        &self,
        voters: &BTreeSet<u64>,
        accepts_loss: bool,
    ) -> Result<Option<String>, MemberError> {
        // Only a member that takes this entry has its disk, and can write to it.
        write_nothing(self).await.map_err(unwritten)?;
        let recount = {
            let metrics = self.raft.metrics();
            let metrics = metrics.borrow_watched();
            v1::Recount {
                wanted: metrics.last_log_index.unwrap_or(0),
                // What came later is on a majority of the present voters, which overlaps every majority after one change.
                needed: metrics.membership_config.log_id().map_or(0, |at| at.index),
            }
        };
        let asked = voters
            .iter()
            .map(|&id| async move { Some((id, self.holdings_of(id, recount).await?)) });
        let answers = BTreeMap::from_iter(join_all(asked).await.into_iter().flatten());
        match judge_change(voters, &answers) {
            Err(lacks @ UnsafeChange::Incomplete(_)) if accepts_loss => Ok(Some(lacks.to_string())),
            judged => Ok(judged.map(|()| None)?),
        }
    }

    /// Returns this member's own holdings. A member without an inventory stores nothing beside its log.
    pub(super) async fn holdings(&self, recount: v1::Recount) -> Holdings {
        match self.inventory.get() {
            Some(inventory) => inventory.holdings(recount).await,
            None => Holdings::ALL,
        }
    }

    /// `None` if the member does not answer.
    async fn holdings_of(&self, id: u64, recount: v1::Recount) -> Option<Holdings> {
        if id == self.identity.member {
            return Some(self.holdings(recount).await);
        }
        let has_entry = |metrics: &Metrics| {
            matched(metrics, id, &self.network).flatten() >= Some(recount.wanted)
        };
        let wait = self.raft.wait(Some(HELLO_PATIENCE));
        wait.metrics(has_entry, "a member that answers")
            .await
            .ok()?;
        let channel = self.network.channel(id, &self.member(id)?.address).ok()?;
        let request = v1::MembersRequest {
            forwarded: true,
            brief: true,
            recount: Some(recount),
        };
        let mut client = MembersClient::new(channel);
        let answer = timeout(RECOUNT_PATIENCE + HELLO_PATIENCE, client.status(request)).await;
        let status = answer.ok()?.ok()?.into_inner();
        let own = status.members.iter().find(|member| member.id == id)?;
        // A member of 0.2.0 has only its last count. It gives none while its history is not whole.
        let holdings = status.holdings.unwrap_or(v1::Holdings {
            lacking: own
                .missing_blobs
                .map(|missing| missing.saturating_sub(own.lost_blobs())),
            fetched_tasks: None,
        });
        Some(Holdings {
            lacking: holdings.lacking,
            fetched_tasks: holdings.fetched_tasks,
        })
    }
}
