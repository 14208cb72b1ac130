//! Ties members to their certificates, so that a removed member loses its rights until it is added again.
//!
//! A certificate is shut out only after its member has left the group for good. Half-way through a removal, the
//! majority may still need that member.

use std::fmt::Debug;
use std::sync::Arc;
use std::time::Duration;

use aureole_channels::Dial;
use aureole_ledger::commands::{DismissMember, NoteMember};
use aureole_ledger::{CertificateId, Command, Denylist, Seat, State};
use futures::future::join_all;
use openraft::rt::WatchReceiver as _;
use tokio::time::{Instant, sleep};

use crate::group::Group;
use crate::limits::RECORD_PATIENCE;
use crate::proposer::{ProposeError, write_one};

/// How often the leader asks the members for their certificates, which an operator may replace at any time.
const NOTE_EVERY: Duration = Duration::from_secs(2);

/// The TLS of a coordinator's process.
pub trait MemberTls: Debug + Send + Sync {
    /// The id of the certificate that the process shows.
    fn certificate(&self) -> CertificateId;

    /// Refuses the certificates that this member's ledger denies.
    fn follow(&self, denylist: &Denylist);

    /// Connects to a coordinator that an operator adds, even if its certificate is that of a removed member.
    fn dial_newcomer(&self) -> Arc<dyn Dial>;
}

/// Keeps the ledger's record of the members' certificates current while this member leads.
pub(crate) async fn keep_certificates(group: Arc<Group>) {
    let mut settled = Instant::now();
    while group.raft.metrics().borrow_watched().running_state.is_ok() {
        group.note_certificates().await;
        if !group.leads() || group.departed().is_empty() {
            settled = Instant::now();
        } else if settled.elapsed() > RECORD_PATIENCE {
            // The record of the removal dismisses a member, but that record was lost. A leader that has removed
            // itself needed its certificate until now, to send it.
            group.dismiss_departed().await;
        }
        sleep(NOTE_EVERY).await;
    }
}

// === impl Group ===

impl Group {
    fn keeps_certificates(&self) -> bool {
        self.tls.is_some() && self.leads() && self.facts.read(State::level) >= Denylist::LEVEL
    }

    /// Records the certificates of the members that answer.
    pub(super) async fn note_certificates(&self) {
        if !self.keeps_certificates() {
            return;
        }
        let members = self.members().into_iter();
        let noted = members.map(|(id, member)| async move {
            let certificate = match id == self.identity.member {
                true => self.tls.as_ref()?.certificate(),
                false => self.network.peer(id, &member).certificate().await?,
            };
            let seat = (id, member.incarnation);
            let is_known = self.facts.read(|state| {
                let shown = state.member_certificates().get(&seat);
                shown.is_some_and(|shown| shown.contains(&certificate))
            });
            match is_known {
                true => None,
                // The next round repeats a failure.
                false => self.note(seat, certificate, false).await.ok(),
            }
        });
        join_all(noted).await;
    }

    /// Accepts the certificate of a member that an operator adds, even if it was removed.
    pub(super) async fn admit(
        &self,
        seat: Seat,
        certificate: Option<CertificateId>,
    ) -> Result<(), ProposeError> {
        match certificate {
            Some(it) if self.facts.read(State::level) >= Denylist::LEVEL => {
                self.note(seat, it, true).await
            }
            _ => Ok(()),
        }
    }

    /// Shuts out the certificates of the members that have left the group.
    pub(super) async fn dismiss_departed(&self) {
        for seat in self.departed() {
            let now = self.clock.now();
            if let Err(error) = self.decide(DismissMember { seat, now }.into()).await {
                tracing::warn!(%error, "a removed member's certificate is not refused yet; the leader tries again");
            }
        }
    }

    fn departed(&self) -> Vec<Seat> {
        let mut seats: Vec<Seat> = self
            .facts
            .read(|state| state.member_certificates().keys().copied().collect());
        self.facts.members(|members| {
            let seated = |id| Some(members.membership().get_node(&id)?.incarnation);
            seats.retain(|&(id, incarnation)| seated(id) != Some(incarnation));
        });
        seats
    }

    async fn note(
        &self,
        seat: Seat,
        certificate: CertificateId,
        is_added: bool,
    ) -> Result<(), ProposeError> {
        let note = NoteMember {
            seat,
            certificate,
            is_added,
            now: self.clock.now(),
        };
        self.decide(note.into()).await
    }

    /// Commits a command, and has this member's connections follow it at once.
    async fn decide(&self, command: Command) -> Result<(), ProposeError> {
        let _no_transfer = self.writing.read().await;
        write_one(self, command).await?;
        if let Some(tls) = &self.tls {
            tls.follow(&self.facts.read(State::denylist));
        }
        Ok(())
    }
}
