//! Pins the bytes of Raft's messages and stored records.
//!
//! The literals follow postcard's format: a number is a varint, an option or a variant begins with its number, and a
//! list, a map or a text begins with its length.

#![allow(clippy::unwrap_used, reason = "a test fails by panicking")]

use openraft::errors::ErrorSource as _;
use openraft::errors::Fatal;
use openraft::impls::BoxedErrorSource;
use openraft::raft::AppendEntriesRequest;
use openraft::{EntryPayload, StorageError};
use postcard::{from_bytes, to_vec};
use serde::de::DeserializeOwned;

use super::*;
use crate::log::{decode_entry, encode_entry};
use crate::network::message::{
    HandOver, ReadIndex, SnapshotHeader, decode, decode_append, encode, encode_append,
};
use crate::raft::{Batch, Entry};
use crate::snapshot::{self, SnapshotFile};

/// The first byte of every message.
const VERSION: &[u8] = &[1];

/// Term 3, leader 2, index 300.
const POSITION: &[u8] = &[3, 2, 0xac, 0x02];

/// Term 4, candidate 5, committed.
const VOTE: &[u8] = &[4, 5, 1];

/// The voters {1} and {1, 2}; then member 1 at `a` with incarnation 7, and member 2 at `b` with 8.
const MEMBERSHIP: &[u8] = &[2, 1, 1, 2, 1, 2, 2, 1, 1, b'a', 7, 2, 1, b'b', 8];

/// The checksum, which begins SHA-256 of the rest; then the position, and the kind 0.
const BLANK_ENTRY: &[u8] = &[
    0x40, 0x67, 0x89, 0x5f, 0xa5, 0x3f, 0xa2, 0x85, 3, 2, 0xac, 0x02, 0,
];

fn position() -> raft::LogId {
    openraft::testing::log_id::<Types>(3, 2, 300)
}

fn vote() -> raft::Vote {
    raft::Vote::new_committed(4, 5)
}

fn membership() -> openraft::Membership<u64, Member> {
    let member = |address: &str, incarnation| Member {
        address: address.to_owned(),
        incarnation,
    };
    let members = BTreeMap::from([(1, member("a", 7)), (2, member("b", 8))]);
    openraft::Membership::new(vec![[1].into(), [1, 2].into()], members).unwrap()
}

fn meta() -> raft::SnapshotMeta {
    let changed_at = Some(openraft::testing::log_id::<Types>(1, 2, 9));
    raft::SnapshotMeta {
        last_log_id: Some(position()),
        last_membership: raft::StoredMembership::new(changed_at, membership()),
    }
}

fn meta_bytes() -> Vec<u8> {
    [&[1], POSITION, &[1, 1, 2, 9], MEMBERSHIP, &[0]].concat()
}

fn entry(payload: openraft::alias::EntryPayloadOf<Types>) -> Entry {
    Entry {
        log_id: position(),
        payload,
    }
}

/// Checks that openraft's value is written as these bytes, and read from them.
#[track_caller]
fn has_bytes<Ours, Theirs>(theirs: Theirs, parts: &[&[u8]])
where
    Ours: From<Theirs> + Serialize + DeserializeOwned,
    Theirs: From<Ours> + PartialEq + std::fmt::Debug,
{
    let bytes = parts.concat();
    let read = Theirs::from(from_bytes::<Ours>(&bytes).unwrap());
    assert_eq!(read, theirs);
    assert_eq!(to_vec(&Ours::from(theirs)).unwrap(), bytes);
}

#[test]
fn positions_votes_and_the_meta_of_snapshots_keep_their_bytes() {
    has_bytes::<LogId, _>(position(), &[POSITION]);
    has_bytes::<Vote, _>(vote(), &[VOTE]);
    has_bytes::<Vote, _>(raft::Vote::new(4, 5), &[&[4, 5, 0]]);
    has_bytes::<SnapshotMeta, _>(meta(), &[&meta_bytes()]);
    has_bytes::<SnapshotMeta, _>(raft::SnapshotMeta::default(), &[&[0; 5]]);
    // Releases up to 0.2.0 give a snapshot a name.
    let named = [&meta_bytes()[..meta_bytes().len() - 1], &[1, b's']].concat();
    assert_eq!(
        raft::SnapshotMeta::from(from_bytes::<SnapshotMeta>(&named).unwrap()),
        meta()
    );
}

#[test]
fn the_messages_of_an_election_keep_their_bytes() {
    let request = openraft::raft::VoteRequest::new(vote(), Some(position()));
    has_bytes::<VoteRequest, _>(request, &[VOTE, &[1], POSITION]);
    let refused = VoteResponse::new(vote(), Some(position()), false);
    has_bytes::<VoteReply, _>(refused, &[VOTE, &[0, 1], POSITION]);
    let granted = VoteResponse::new(vote(), None, true);
    has_bytes::<VoteReply, _>(granted, &[VOTE, &[1, 0]]);
}

#[test]
fn an_append_and_its_answers_keep_their_bytes() {
    let append = AppendEntriesRequest {
        vote: vote(),
        prev_log_id: Some(openraft::testing::log_id::<Types>(1, 2, 9)),
        leader_commit: None,
        entries: vec![entry(EntryPayload::Blank)],
    };
    // One entry, with its index and its length.
    let entries = [&[1, 0xac, 0x02, 13], BLANK_ENTRY].concat();
    let bytes = [VERSION, VOTE, &[1, 1, 2, 9], &[0], &entries].concat();
    assert_eq!(encode_append(&append, usize::MAX).unwrap().0, bytes);
    let read = decode_append(&bytes).unwrap();
    assert_eq!(encode_append(&read, usize::MAX).unwrap().0, bytes);

    let (log_id, hint) = (position(), None);
    for (result, bytes) in [
        (Ok(Some(position())), vec![0]),
        (Err(AppendError::Conflict { log_id, hint }), vec![2]),
        (Err(AppendError::HigherVote(vote())), [&[3], VOTE].concat()),
    ] {
        assert_eq!(to_vec(&AppendReply::from(result.clone())).unwrap(), bytes);
        let read: AppendReply = from_bytes(&bytes).unwrap();
        assert_eq!(read.result(Some(log_id), Some(log_id)), Some(result));
    }
}

#[test]
fn the_messages_of_snapshots_hand_overs_and_reads_keep_their_bytes() {
    let header = SnapshotHeader {
        vote: vote().into(),
        meta: meta().into(),
        bytes: 6,
    };
    assert_eq!(
        encode(&header).unwrap(),
        [VERSION, VOTE, &meta_bytes(), &[6]].concat()
    );
    let hand_over = HandOver {
        vote: vote().into(),
        successor: 6,
    };
    assert_eq!(encode(&hand_over).unwrap(), [VERSION, VOTE, &[6]].concat());
    let read_index = ReadIndex {
        index: Some(6),
        now: 7,
    };
    assert_eq!(encode(&read_index).unwrap(), [VERSION, &[1, 6, 7]].concat());
}

#[test]
fn the_reason_why_a_member_has_stopped_keeps_its_bytes() {
    assert_eq!(to_vec(&Stop::from(Fatal::Panicked)).unwrap(), [1]);
    assert_eq!(to_vec(&Stop::from(Fatal::Stopped)).unwrap(), [2]);
    let error = Fatal::StorageError(StorageError::read_logs(BoxedErrorSource::from_string("x")));
    let sent = encode(&Stop::from(error)).unwrap();
    // A storage error, of input or output, in the store, at a write, without a type's name; then 17 bytes of text.
    let head: &[u8] = &[0, 1, 0, 1, 0, 17];
    assert_eq!(sent, [VERSION, head, b"when Read Logs: x"].concat());
    // 0.2.0 sends four more bytes.
    let stop: Stop = decode(&[&sent[..], &[0; 4]].concat()).unwrap();
    assert_eq!(stop.to_string(), "when Read Logs: x");
}

#[test]
fn the_entries_of_the_log_keep_their_bytes() {
    let commands = [
        &[0x12, 0x96, 0x7c, 0x08, 0xf5, 0x6e, 0x7c, 0xb0],
        POSITION,
        &[1, 0],
    ];
    let members = [
        &[0xb7, 0x74, 0x1f, 0x22, 0x3f, 0xb3, 0x9e, 0xdf],
        POSITION,
        &[2],
        MEMBERSHIP,
    ];
    for (payload, bytes) in [
        (EntryPayload::Blank, BLANK_ENTRY.to_vec()),
        (EntryPayload::Normal(Batch::default()), commands.concat()),
        (EntryPayload::Membership(membership()), members.concat()),
    ] {
        let entry = entry(payload);
        assert_eq!(decode_entry(300, &bytes).unwrap(), entry);
        assert_eq!(encode_entry(&entry).unwrap(), (300, bytes));
    }
}

#[test]
fn the_header_of_a_snapshots_file_keeps_its_bytes() {
    let dir = tempfile::tempdir().unwrap();
    let file = SnapshotFile::open(dir.path()).unwrap();
    file.save(meta(), &aureole_ledger::State::default())
        .unwrap();
    let written = std::fs::read(dir.path().join(snapshot::FILE)).unwrap();
    let header = [b"AURSNAP2".as_slice(), &[0, 0, 0, 25], &meta_bytes()].concat();
    assert_eq!(written.get(..header.len()), Some(header.as_slice()));
    assert_eq!(file.read_meta().unwrap(), Some(meta()));
}
