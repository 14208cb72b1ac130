//! Records administrative acts on the cluster in the ledger.
//!
//! ```text
//!  the members changed ──┐
//!  a certificate signed ─┼─▸ this member leads: RecordAction is proposed here
//!  blobs collected ──────┘   another one does:  Members.Record, and it is proposed there
//! ```
//!
//! The act has already happened. If it cannot be recorded, this is logged, and the act remains. If
//! the answer is lost, the member sends it again, and the ledger stores it once.

use std::sync::Arc;

use aureole_ledger::commands;
use aureole_ledger::{AuditAction, Command, Outcome, State};
use aureole_protocol::internal::v1;
use aureole_protocol::internal::v1::members_client::MembersClient;
use futures::stream::{FuturesUnordered, StreamExt as _};
use openraft::rt::WatchReceiver as _;
use tokio::time::{sleep, timeout};
use tonic::Code;

use crate::clock::LedgerClock;
use crate::group::Group;
use crate::limits::{HELLO_PATIENCE, RECORD_PATIENCE, RECORD_PAUSE};
use crate::proposer::{ProposeError, Proposer};

/// Records acts on the trail through the leader. Cheap to clone.
#[derive(Clone, Debug)]
pub(crate) struct AuditRecorder {
    group: Arc<Group>,
    proposer: Proposer,
    clock: Arc<LedgerClock>,
}

/// Why an act is not on the trail.
#[derive(Debug)]
pub(super) enum AuditFailure {
    /// The other member is not the leader, or did not answer. Another try may succeed.
    Missed(String),
    /// The act was refused. A retry cannot succeed.
    Refused(String),
}

/// Says whether a follower may have the leader commit this: an act, or a withdrawal that is repeated after a restore.
pub(super) const fn is_passed_on(command: &Command) -> bool {
    matches!(
        command,
        Command::RecordAction(_)
            | Command::EraseTask(_)
            | Command::DeleteWebhook(_)
            | Command::ChangeWebhook(_)
            | Command::CancelTask(_)
            | Command::SharePlugin(_)
            | Command::RetirePlugin(_)
            | Command::ConfigurePlugin(_)
    )
}

// === impl AuditRecorder ===

impl AuditRecorder {
    pub(crate) fn new(group: Arc<Group>, proposer: Proposer, clock: Arc<LedgerClock>) -> Self {
        Self {
            group,
            proposer,
            clock,
        }
    }

    /// Records an act on the trail. Returns when it is recorded or the failure is logged, after
    /// `RECORD_PATIENCE` at the latest. The error is the failure's cause.
    pub(crate) async fn record(&self, act: AuditAction, actor: &str) -> Result<(), String> {
        tracing::info!(target: "audit", actor, ?act, "administrative act");
        let command = Command::from(commands::RecordAction {
            act,
            actor: actor.to_owned(),
            at: self.clock.now(),
        });
        self.commit(command).await
    }

    /// As [`Self::record`], for any command of [`is_passed_on`].
    pub(crate) async fn commit(&self, command: Command) -> Result<(), String> {
        let mut why = "the cluster has no leader at the moment".to_owned();
        let tries = async {
            loop {
                match self.tell(&command).await {
                    Ok(()) => return true,
                    Err(AuditFailure::Missed(reason)) => why = reason,
                    Err(AuditFailure::Refused(reason)) => {
                        why = reason;
                        return false;
                    }
                }
                sleep(RECORD_PAUSE).await;
            }
        };
        let told = timeout(RECORD_PATIENCE, tries).await;
        if !matches!(told, Ok(true)) {
            tracing::error!(target: "audit", ?command, why,
                "an administrative act could not be recorded");
            return Err(why);
        }
        Ok(())
    }

    /// Sends an act to the leader, as far as this member knows it.
    async fn tell(&self, command: &Command) -> Result<(), AuditFailure> {
        let me = self.group.identity.member;
        let leader = self
            .group
            .leader_in(&self.group.raft.metrics().borrow_watched());
        match leader {
            Some(leader) if leader.id == me => self.put(command.clone()).await,
            Some(leader) => self.pass_on(leader.id, &leader.address, command).await,
            None if self.group.member(me).is_some() => Err(AuditFailure::Missed(
                "the cluster has no leader at the moment".to_owned(),
            )),
            None => self.ask_around(command).await,
        }
    }

    /// Sends an act to every other member, because a member that was just removed knows no leader.
    async fn ask_around(&self, command: &Command) -> Result<(), AuditFailure> {
        let others = self.group.members().into_iter();
        let asked = others
            .map(|(id, member)| async move { self.pass_on(id, &member.address, command).await });
        let mut answers: FuturesUnordered<_> = asked.collect();
        let mut why = "there are no other members".to_owned();
        while let Some(answer) = answers.next().await {
            match answer {
                Ok(()) => return Ok(()),
                Err(AuditFailure::Missed(reason) | AuditFailure::Refused(reason)) => why = reason,
            }
        }
        Err(AuditFailure::Missed(why))
    }

    async fn pass_on(
        &self,
        member: u64,
        address: &str,
        command: &Command,
    ) -> Result<(), AuditFailure> {
        let missed = |why: &str| AuditFailure::Missed(format!("the member at {address}: {why}"));
        let refused = |why: &str| AuditFailure::Refused(format!("the member at {address}: {why}"));
        let level = self.group.facts.read(State::level);
        let encoded = command.clone().for_level(level).encode(level);
        let encoded = encoded.map_err(|error| AuditFailure::Refused(error.to_string()))?;
        let channel = self.group.network.channel(member, address);
        let channel = channel.map_err(|error| missed(&error.to_string()))?;
        let mut client = MembersClient::new(channel);
        let request = v1::RecordActRequest { command: encoded };
        match timeout(HELLO_PATIENCE, client.record(request)).await {
            Ok(Ok(_)) => Ok(()),
            Ok(Err(status)) => Err(match status.code() {
                Code::InvalidArgument | Code::PermissionDenied => refused(status.message()),
                _ => missed(status.message()),
            }),
            Err(_) => Err(missed("no answer in time")),
        }
    }

    /// Puts an act on the trail here, if this member leads.
    pub(super) async fn put(&self, command: Command) -> Result<(), AuditFailure> {
        let is_removal = matches!(&command, Command::RecordAction(it) if matches!(it.act, AuditAction::MemberRemoved { .. }));
        match self.proposer.propose(command).await {
            Ok(Outcome::Refused(refusal)) => Err(AuditFailure::Refused(refusal.to_string())),
            Ok(_) if is_removal => {
                self.group.dismiss_departed().await;
                Ok(())
            }
            Ok(_) => Ok(()),
            Err(ProposeError::Invalid(error)) => Err(AuditFailure::Refused(error.to_string())),
            Err(error @ ProposeError::Level { .. }) => {
                Err(AuditFailure::Refused(error.to_string()))
            }
            Err(error) => Err(AuditFailure::Missed(error.to_string())),
        }
    }
}
