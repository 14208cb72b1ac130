//! Administrative acts on the cluster are recorded on the trail, under the caller's name.

use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};

use aureole_coordinator::{Coordinator, Requester};
use aureole_ledger::commands::{ArchiveEntries, RecordAction};
use aureole_ledger::limits::SUBJECT_BYTES_MAX;
use aureole_ledger::{AuditAction, Command};
use aureole_protocol::internal::v1;
use aureole_protocol::internal::v1::members_client::MembersClient;
use tonic::{Code, Request};
use tracing::span::{Attributes, Id, Record};
use tracing::{Event, Level, Metadata, Subscriber};

use crate::group::{Group, until};
use crate::kit::Node;

const ALICE: &str = "aureole://tests/admin/alice";
const BOB: &str = "aureole://tests/admin/bob";

/// An operator's request, as a node's guard lets it through.
fn by<T>(name: &str, message: T) -> Request<T> {
    let mut request = Request::new(message);
    request.extensions_mut().insert(Requester {
        name: name.to_owned(),
        is_member: false,
    });
    request
}

/// The acts of operators on a member's trail, oldest first.
fn acts(member: &Coordinator) -> Vec<(String, AuditAction)> {
    member.read(|state| {
        let acts = state.audit();
        let acts = acts.filter(|entry| entry.actor.starts_with("aureole://"));
        let acts = acts.map(|entry| (entry.actor.clone(), entry.act.clone()));
        let mut acts: Vec<_> = acts.collect();
        acts.reverse();
        acts
    })
}

/// Counts the errors that are told of acts.
#[derive(Clone, Default)]
struct ErrorCounter(Arc<AtomicUsize>);

impl Subscriber for ErrorCounter {
    fn enabled(&self, _: &Metadata<'_>) -> bool {
        true
    }

    fn new_span(&self, _: &Attributes<'_>) -> Id {
        Id::from_u64(1)
    }

    fn record(&self, _: &Id, _: &Record<'_>) {}

    fn record_follows_from(&self, _: &Id, _: &Id) {}

    fn event(&self, event: &Event<'_>) {
        let metadata = event.metadata();
        if metadata.target() == "audit" && *metadata.level() == Level::ERROR {
            self.0.fetch_add(1, Ordering::SeqCst);
        }
    }

    fn enter(&self, _: &Id) {}

    fn exit(&self, _: &Id) {}
}

#[tokio::test]
async fn the_audit_trail_names_the_operator_of_a_forwarded_membership_change() {
    let mut group = Group::of(3).await;
    let address = group.seat(4).await;
    group.start(4).await;
    let leader = group.leader().await.id();
    let follower = group.member(leader % 3 + 1);
    let mut operator = MembersClient::new(follower.members_service());
    let add = v1::AddMemberRequest {
        id: 4,
        address: address.clone(),
        ..v1::AddMemberRequest::default()
    };
    // The second one finds nothing to change, and is no act.
    operator.add(by(ALICE, add.clone())).await.unwrap();
    operator.add(by(BOB, add)).await.unwrap();
    let lead = v1::TransferLeaderRequest {
        id: 4,
        ..v1::TransferLeaderRequest::default()
    };
    // The one that did it leads no more when it tells of it.
    operator.transfer(by(BOB, lead)).await.unwrap();
    until("the follower to hear of its leader", || async {
        let leader = follower.leader().now()?;
        (leader.id == 4).then_some(())
    })
    .await;
    let remove = v1::RemoveMemberRequest {
        id: 4,
        ..v1::RemoveMemberRequest::default()
    };
    // This one does not even belong to the group any more, which has yet to elect another leader.
    operator.remove(by(ALICE, remove)).await.unwrap();
    group.stop(4).await;
    let expected = [
        (
            ALICE.to_owned(),
            AuditAction::MemberAdded { member: 4, address },
        ),
        (BOB.to_owned(), AuditAction::LeaderMoved { member: 4 }),
        (ALICE.to_owned(), AuditAction::MemberRemoved { member: 4 }),
    ];
    assert_eq!(acts(&group.leader().await), expected);
    group.shutdown().await;
}

#[tokio::test]
async fn only_a_member_may_set_the_actor_of_an_audit_entry() {
    let group = Group::of(3).await;
    let before = group.leader().await;
    let next = before.id() % 3 + 1;
    let mut operator = MembersClient::new(before.members_service());
    let forged = v1::TransferLeaderRequest {
        id: next,
        forwarded: true,
        actor: Some(BOB.to_owned()),
    };
    operator.transfer(by(ALICE, forged)).await.unwrap();
    let leader = group.member(next);
    let moved = (ALICE.to_owned(), AuditAction::LeaderMoved { member: next });
    assert_eq!(acts(&leader), std::slice::from_ref(&moved));

    let act = AuditAction::MemberRemoved { member: 9 };
    let command = Command::from(RecordAction {
        act: act.clone(),
        actor: BOB.to_owned(),
        at: 1,
    });
    let encoded = |command: &Command| v1::RecordActRequest {
        command: command.encode(aureole_ledger::LEVEL).unwrap(),
    };
    let refused = operator.record(encoded(&command)).await.unwrap_err();
    assert_eq!(refused.code(), Code::Unavailable, "it leads no more");
    let mut operator = MembersClient::new(leader.members_service());
    let refused = operator.record(by(ALICE, encoded(&command))).await;
    assert_eq!(refused.unwrap_err().code(), Code::PermissionDenied);
    let other = Command::from(ArchiveEntries { through: 1 });
    let refused = operator.record(encoded(&other)).await.unwrap_err();
    assert_eq!(refused.code(), Code::InvalidArgument);
    // A member that did not hear the answer tells it again.
    operator.record(encoded(&command)).await.unwrap();
    operator.record(encoded(&command)).await.unwrap();
    assert_eq!(acts(&leader), [moved, (BOB.to_owned(), act)]);
    group.shutdown().await;
}

#[tokio::test]
async fn an_act_that_the_trail_does_not_take_is_logged() {
    let node = Node::new().await;
    let complaints = ErrorCounter::default();
    let _heard = tracing::subscriber::set_default(complaints.clone());
    let signed = |bytes| AuditAction::CertificateSigned {
        name: "w".repeat(bytes),
    };
    node.coordinator.record(signed(1), ALICE).await;
    assert_eq!(complaints.0.load(Ordering::SeqCst), 0);
    let too_long = signed(SUBJECT_BYTES_MAX + 1);
    node.coordinator.record(too_long, ALICE).await;
    assert_eq!(complaints.0.load(Ordering::SeqCst), 1);
    assert_eq!(acts(&node.coordinator), [(ALICE.to_owned(), signed(1))]);
}
