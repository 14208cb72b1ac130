//! The limits of blob replication, each with its reason.

use std::time::Duration;

/// How long a member may be silent while it stores a blob, and how long it is retried. An fsync
/// on a busy disk takes half a second, and a leader change up to two seconds. It must not exceed the
/// time that a gateway waits for a leader.
pub(super) const PUT_PATIENCE: Duration = Duration::from_secs(5);

/// The first and the longest delay before a failed peer is tried again.
pub(super) const RETRY: (Duration, Duration) = (Duration::from_millis(50), Duration::from_secs(1));

/// How long a short call may take, and the longest silence in a part of a blob.
pub(super) const CALL_PATIENCE: Duration = Duration::from_secs(5);

/// The window of a peer's circuit breaker: it opens when half of the last four reads of blob parts
/// failed. The breaker decides on the call after the window is full, so not before the fifth.
pub(super) const BREAKER_CALLS: usize = 4;

/// How long a breaker stays open. For the same reason, the peer is then tried twice before the
/// breaker opens again. So a silent peer costs readers two [`CALL_PATIENCE`] in twenty seconds, at
/// most half of the time.
pub(super) const BREAKER_WAIT: Duration = Duration::from_secs(10);

/// Concurrent puts to one peer. When a slow peer reaches this limit, further puts to it are dropped
/// once a majority has the blob. The peer fetches these blobs later.
pub(super) const PUTS_AT_ONCE: usize = 16;

/// Kibibytes of small blobs that a service holds in memory while they are being received. More
/// uploads wait. A large blob goes to disk, and counts as the largest small one.
pub(super) const RECEIVED_KIB_MAX: u32 = 512 << 10;

/// How long a transfer may take once it has a slot: its size adds time at 64 kbit/s. A
/// slower sender loses its slot.
pub(super) const RECEIVE_PATIENCE: Duration = Duration::from_secs(60);

/// How long an upload in parts stays open for a sender that is silent: as long as a worker retries.
pub(super) const UPLOAD_SILENCE_MAX: Duration = Duration::from_secs(30);

/// Open uploads in parts: those of 64 workers at their limit. One that waits for memory holds a single part.
pub(super) const UPLOADS_MAX: usize = 512;

/// Parts of blobs that are sent at a time, of 1 MiB each. More requests wait.
pub(super) const PARTS_SENT_MAX: usize = 64;

/// The largest part that is sent at once. Clients request 1 MiB.
pub(super) const PART_BYTES_MAX: u64 = 4 << 20;

/// Digests in one `Has` request: 36 bytes each, so under 40 KiB.
pub(super) const HAS_DIGESTS_MAX: usize = 1024;

/// Blobs listed in a garbage collection report: 40 bytes each, which stays under the message limit
/// of 4 MiB. The report's counts cover all blobs.
pub const COLLECTED_LISTED_MAX: usize = 50_000;

/// How long an unreferenced blob is kept. An upload or a submission refers to its blobs within a
/// minute of storing them, and an inspection within the minutes that key generation takes. The
/// members' clocks may differ by some more minutes.
pub(super) const COLLECT_GRACE: Duration = Duration::from_secs(60 * 60);

/// How long another member may take to collect: listing a million blobs takes some seconds.
pub(super) const COLLECT_PATIENCE: Duration = Duration::from_secs(120);

/// How often each member removes unused blobs automatically.
pub(super) const COLLECT_EVERY: Duration = Duration::from_secs(60 * 60);

/// How often the disk is checked for all referenced blobs. New blobs are fetched at once.
pub(super) const REPAIR_EVERY: Duration = Duration::from_secs(10);

/// While nothing is missing, the pause after a full check is this many times its duration. A check
/// takes about a second for some ten thousand tasks.
pub(super) const REPAIR_SHARE: u32 = 100;

/// The upper limit of that pause. It bounds how long a silently lost blob goes unnoticed.
pub(super) const REPAIR_REST_MAX: Duration = Duration::from_secs(120);

/// How often the disk is checked for the blobs of all archived tasks. Garbage collection reads the
/// whole archive as often.
pub(super) const AUDIT_EVERY: Duration = Duration::from_secs(60 * 60);

/// Before a check reads the same archived tasks again, it pauses for this many times as long as
/// reading them took.
pub(super) const ARCHIVE_SHARE: u32 = 10;

/// How far a check of the archive reaches back into the previous one. A command takes its time
/// before it is committed, so tasks can end a few seconds out of order.
pub(super) const ARCHIVE_OVERLAP_MS: u64 = 60_000;

/// Blobs of archived tasks that are fetched at a time. They have a few kilobytes each, so the time
/// goes into round trips and fsyncs.
pub(super) const ARCHIVE_PULLS_AT_ONCE: usize = 8;

/// How long a full check waits for this member to catch up; without that it does not count. An
/// election takes less. A member that replays a longer log checks again in the next round.
pub(super) const CAUGHT_UP_PATIENCE: Duration = Duration::from_secs(2);

/// The pause before the next try, because a group without a leader answers at once.
pub(super) const CAUGHT_UP_PAUSE: Duration = Duration::from_millis(50);

/// The rate limit for fetching missing blobs. On a gigabit link it leaves room for proofs and Raft.
pub(super) const REPAIR_BYTES_PER_SECOND: u64 = 64 << 20;

/// The rate at which blobs are re-read to find damage: a depot of 100 GiB takes fourteen hours.
pub(super) const SCRUB_BYTES_PER_SECOND: u64 = 2 << 20;

/// How long a key is kept if its task is not in the ledger, because the submission may be in
/// flight. Longer than any timeout of a gateway.
pub(super) const ORPHAN_GRACE: Duration = Duration::from_secs(10 * 60);

/// Blobs that are queued for fetching. An overflow triggers a full check.
pub(super) const PULLS_QUEUED_MAX: usize = 4096;

/// How often a member asks whether all others have the object store, until they have.
pub(super) const SWITCH_EVERY: Duration = Duration::from_secs(2);

/// How long one call of a move copies blobs before it reports progress.
pub(super) const MOVE_STEP: Duration = Duration::from_secs(3);

/// A call copies so many times as long as it took to count the missing blobs, if that is longer.
pub(super) const MOVE_STEP_SHARE: u32 = 10;

/// The longest such time: the operator's client waits five minutes for a call.
pub(super) const MOVE_STEP_MAX: Duration = Duration::from_secs(120);

/// Workers that must have made the same proving key before a third one gets it.
pub(super) const KEY_MAKERS_MIN: usize = 2;

/// How long `move-blobs` waits for members that have not connected to the object store, or not confirmed the move.
pub(super) const MEMBERS_PATIENCE: Duration = Duration::from_secs(6);

/// How often a member tests its folders, and an object store that has just failed a request.
pub(super) const PROBE_EVERY: Duration = Duration::from_secs(2);

/// How often a member tests an object store without failures. Each test is a write, which costs
/// money and leaves a version in a bucket that keeps them.
pub(super) const QUIET_PROBE_EVERY: Duration = Duration::from_secs(60);

/// How often the leader checks that its claim is still in the object store. Each check is a listing.
pub(super) const CLAIM_CHECK_EVERY: Duration = Duration::from_secs(5);

/// How often it replaces the claim. The blobs since the last claim must still be in the disks' cache,
/// and `blobs.sh` takes a prefix for unused after two such periods.
pub(super) const CLAIM_RENEW_EVERY: Duration = Duration::from_secs(60);

/// A renewal adds no claim to a prefix that has so many of this cluster and refuses deletions.
pub(super) const CLAIMS_AT_RENEWAL_MAX: usize = 2;

/// The same for a leader that starts or stops. The ledger must remember all of these, and the claims
/// whose writes failed.
pub(super) const CLAIMS_STANDING_MAX: usize = aureole_ledger::limits::CLAIMS_KEPT / 2;

/// How long a collection waits for another copy's claim: a check, an election and a slow request.
pub(super) const CLAIM_ANSWER_WAIT: Duration = Duration::from_secs(15);

/// How long a last claim may delay a stop.
pub(super) const CLAIM_AT_STOP_PATIENCE: Duration = Duration::from_secs(2);

/// A successor of the leader needs this much space above its reserve: eight of the largest inputs. Members hold the same blobs, so
/// one with less would be the next to fill up.
pub(super) const ROOM_TO_LEAD_BYTES: u64 = 64 << 20;

/// The same for inodes: the files of some hundred tasks, by which members may differ for a moment.
pub(super) const ROOM_TO_LEAD_INODES: u64 = 1024;
