//! The handle's methods that show and change the members.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt;
use std::sync::Arc;

use aureole_protocol::internal::v1::members_server::MembersServer;
use openraft::alias::WatchReceiverOf;
use openraft::rt::WatchReceiver as _;

use super::Consensus;
use crate::members::{ClusterStatus, Inventory, MemberError, MembersService, Origin, Verb};
use crate::raft::{Metrics, Types};

/// The members of the group, as far as one member knows them.
#[derive(Clone, Debug)]
pub struct Members {
    /// The sets of voters; two while the membership changes, and then a majority of each counts.
    pub voters: Vec<BTreeSet<u64>>,
    /// Every member's address, also the learners'.
    pub addresses: BTreeMap<u64, String>,
}

/// Watches the members, and does not keep this member running. Cheap to clone.
#[derive(Clone)]
pub struct MembersWatch(WatchReceiverOf<Types, Metrics>);

impl fmt::Debug for MembersWatch {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("MembersWatch").finish_non_exhaustive()
    }
}

// === impl MembersWatch ===

impl MembersWatch {
    /// Returns the current members.
    pub fn now(&self) -> Members {
        let metrics = self.0.borrow_watched();
        let membership = metrics.membership_config.membership();
        let nodes = membership.nodes();
        Members {
            voters: membership.get_joint_config().clone(),
            addresses: nodes
                .map(|(id, member)| (*id, member.address.clone()))
                .collect(),
        }
    }

    /// Waits until the group was founded or has added this member. Also returns when Raft has ended.
    pub async fn until_joined(mut self) {
        let is_known = |metrics: &Metrics| metrics.membership_config.nodes().next().is_some();
        drop(self.0.wait_until(is_known).await);
    }
}

// === impl Consensus ===

impl Consensus {
    /// Returns a watch on the members.
    pub fn members(&self) -> MembersWatch {
        MembersWatch(self.group.raft.metrics())
    }

    /// Lets changes of the voters ask what this member has. Only the first call counts.
    pub fn attach_inventory(&self, inventory: Arc<dyn Inventory>) {
        let _ = self.group.inventory.set(inventory);
    }

    /// Returns the service for operators, which members pass on to the leader.
    pub fn members_service(&self) -> MembersServer<MembersService> {
        let group = Arc::clone(&self.group);
        MembersServer::new(MembersService::new(group, self.audit.clone()))
    }

    /// Returns the state of the group as the leader sees it, or as this member does without a leader.
    pub async fn status(&self) -> ClusterStatus {
        self.group.status(false).await
    }

    /// Returns the state of the group from this member's own view.
    pub fn standing(&self) -> ClusterStatus {
        ClusterStatus::of(&self.group)
    }

    /// Adds a member, or records its new address. It votes when this returns.
    ///
    /// # Errors
    /// [`MemberError`].
    pub async fn add_member(&self, id: u64, address: &str) -> Result<ClusterStatus, MemberError> {
        let address = address.to_owned();
        self.member_verb(Verb::Add {
            id,
            address,
            accept_loss: false,
        })
        .await
    }

    /// Removes a member, alive or dead.
    ///
    /// # Errors
    /// [`MemberError`].
    pub async fn remove_member(&self, id: u64) -> Result<ClusterStatus, MemberError> {
        self.member_verb(Verb::Remove {
            id,
            accept_loss: false,
        })
        .await
    }

    /// Makes another member the leader.
    ///
    /// # Errors
    /// [`MemberError`].
    pub async fn transfer_leader(&self, id: u64) -> Result<ClusterStatus, MemberError> {
        self.member_verb(Verb::Transfer { id }).await
    }

    /// Hands leadership to the best other voter before a shutdown, if this member leads.
    pub async fn step_aside(&self) {
        let Some(heir) = self.group.successor_at_shutdown().await else {
            return;
        };
        tracing::info!(heir, "handing leadership to another member");
        if let Err(error) = self.transfer_leader(heir).await {
            tracing::warn!(%error, heir, "could not hand leadership to another member");
        }
    }

    /// Carries out a change, or forwards it. It completes even if the caller goes away. It is not
    /// recorded as a person's act, because no certificate was shown for it.
    async fn member_verb(&self, verb: Verb) -> Result<ClusterStatus, MemberError> {
        let group = Arc::clone(&self.group);
        let done = self
            .runtime
            .handle()
            .spawn(async move { group.carry_out(verb, &Origin::default()).await.0 });
        done.await.unwrap_or_else(|error| {
            Err(MemberError::Stopped {
                reason: error.to_string(),
            })
        })
    }
}
