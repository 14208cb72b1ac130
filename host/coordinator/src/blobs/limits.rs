//! The limits of blob replication, each with its reason.

use std::time::Duration;

/// How long a put may take to be on a majority's disks: the largest blob needs half a second over a
/// gigabit, and a busy disk as much for an fsync; a leader changes within two. No more than a
/// gateway waits for a leader.
pub(super) const PUT_PATIENCE: Duration = Duration::from_secs(5);

/// The first wait before a peer that failed is tried again, and the longest.
pub(super) const RETRY: (Duration, Duration) = (Duration::from_millis(50), Duration::from_secs(1));

/// How long one part of a blob, or a short call, may take.
pub(super) const CALL_PATIENCE: Duration = Duration::from_secs(5);

/// Parts of blobs by which a peer is judged when one is read: half of the newest four failed, and it is left
/// out. The breaker judges with the call after its ring is full, so not before the fifth.
pub(super) const BREAKER_CALLS: usize = 4;

/// For how long. Then it is tried twice, for the same reason, before it is left out again: a peer that is
/// silent costs readers two [`CALL_PATIENCE`] in twenty seconds, half of the time at the most.
pub(super) const BREAKER_WAIT: Duration = Duration::from_secs(10);

/// Blobs on their way to one peer at a time. A peer that is slow fills this, and then no more of
/// what a majority has without it waits for it: repair brings it later.
pub(super) const PUTS_AT_ONCE: usize = 16;

/// Kibibytes of blobs that a service holds in memory while they are being received: eight of the
/// largest. More uploads wait.
pub(super) const RECEIVED_KIB_MAX: u32 = 512 << 10;

/// How long a transfer may take once it has a slot: the largest blob at 10 Mbit/s. A slower sender
/// loses its slot.
pub(super) const RECEIVE_PATIENCE: Duration = Duration::from_secs(60);

/// Parts of blobs that are sent at a time, of 1 MiB each. More requests wait.
pub(super) const PARTS_SENT_MAX: usize = 64;

/// The largest part that is sent at once; askers take 1 MiB.
pub(super) const PART_BYTES_MAX: u64 = 4 << 20;

/// Digests in one question of what a member has: 36 bytes each, so under 40 KiB.
pub(super) const HAS_DIGESTS_MAX: usize = 1024;

/// Blobs that a report of a collection lists: 40 bytes each, so that it stays under the 4 MiB of a
/// message. The counts are of all.
pub const COLLECTED_LISTED_MAX: usize = 50_000;

/// How long a blob that nothing refers to stays: an upload or a submission refers to its
/// blobs within a minute of putting them, an inspection within the minutes that its keys take, and
/// members' clocks may differ by some more.
pub(super) const COLLECT_GRACE: Duration = Duration::from_secs(60 * 60);

/// How long another member may take to collect: listing a million blobs takes some seconds.
pub(super) const COLLECT_PATIENCE: Duration = Duration::from_secs(120);

/// How often each member collects by itself.
pub(super) const COLLECT_EVERY: Duration = Duration::from_secs(60 * 60);

/// How often everything the ledger refers to is looked for, beside what events name at once.
pub(super) const REPAIR_EVERY: Duration = Duration::from_secs(10);

/// Of how many parts of the time a look at everything takes one, while nothing is missing: it costs as much as there
/// are tasks, a second for some ten thousand.
pub(super) const REPAIR_SHARE: u32 = 100;

/// The longest pause that follows from it. A blob that a disk loses without an event is found by then.
pub(super) const REPAIR_REST_MAX: Duration = Duration::from_secs(120);

/// How long a look at everything waits until this member has caught up, without which it does not count: an
/// election takes less. A member that reads a longer log looks again with the next round.
pub(super) const CAUGHT_UP_PATIENCE: Duration = Duration::from_secs(2);

/// The pause before the next try, because a group without a leader answers at once.
pub(super) const CAUGHT_UP_PAUSE: Duration = Duration::from_millis(50);

/// Bytes that repair pulls a second at most, so that it leaves room for proofs and Raft on a gigabit.
pub(super) const REPAIR_BYTES_PER_SECOND: u64 = 64 << 20;

/// Bytes that are re-read a second to find rot: a depot of 100 GiB is read through in fourteen hours.
pub(super) const SCRUB_BYTES_PER_SECOND: u64 = 2 << 20;

/// How long a key whose task the ledger does not know is kept: its submission may be on its way.
/// Longer than a gateway waits for anything.
pub(super) const ORPHAN_GRACE: Duration = Duration::from_secs(10 * 60);

/// Events that wait while upkeep is busy; beyond it everything is looked at again.
pub(super) const PULLS_QUEUED_MAX: usize = 4096;
