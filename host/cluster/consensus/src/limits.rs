//! The limits of consensus, each with its reason.

use std::time::Duration;

/// Commands in one log entry. The ledger defines the number.
pub(crate) const BATCH_MAX: usize = aureole_ledger::limits::ENTRY_COMMANDS_MAX;

/// Waiting proposals that start a second entry while one is in flight, so that one waits for disks
/// while the other is processed. Smaller entries are not worth their cost. At most two entries are
/// in flight.
pub(crate) const BESIDE_MIN: usize = 16;

/// How often the proposing task yields before it writes the next entry, so that callers that were
/// just answered can share that entry with their next command. It costs some tens of microseconds,
/// compared with several hundred for an entry. With 64 callers it raised the commands in an entry
/// from 23 to 32.
pub(crate) const REGROUP_YIELDS: u32 = 4;

/// Proposals that wait for the log. Further callers wait, without holding any resource.
pub(crate) const PROPOSALS_QUEUED_MAX: usize = 1024;

/// Events that a subscriber may lag behind before it misses some and must read the state again.
/// Enough for a thousand tasks with four changes each.
pub(crate) const EVENTS_BEHIND_MAX: usize = 4096;

/// Log entries between snapshots. The ledger defines the number.
pub(crate) const SNAPSHOT_EVERY: u64 = aureole_ledger::limits::SNAPSHOT_ENTRIES as u64;

/// Log entries kept behind a snapshot, for peers that are a little late.
pub(crate) const LOG_KEPT: u64 = 500;

/// The default interval of heartbeats between members. `timeouts.rs` derives Raft's other timeouts from it.
pub(crate) const HEARTBEAT: Duration = Duration::from_millis(200);

/// How long a proposal may wait for a majority before its caller is told that the result is
/// unknown. Longer than two elections; a caller that waits for a gateway has 30 s.
pub(crate) const PROPOSE_PATIENCE: Duration = Duration::from_secs(5);

/// The pause before a leader retries a failed confirmation, because refusals come at once.
pub(crate) const READ_PAUSE: Duration = Duration::from_millis(20);

/// Entries in one append. At `ENTRY_BYTES_MAX` each they would be 16 MiB, so `APPEND_BYTES_MAX`
/// applies first. Typical entries are under 1 KiB.
pub(crate) const APPEND_ENTRIES_MAX: u64 = 64;

/// Bytes of entries in one append; more is split. Eight entries of 64 commands of 4 KiB fit. An
/// append should take at most two heartbeats, enough for 2 MiB at 45 Mbit/s. Each slower one
/// halves the size.
pub(crate) const APPEND_BYTES_MAX: usize = 2 * 1024 * 1024;

/// The lower limit for that halving. A link that is too slow for this size (1.5 Mbit/s) cannot carry
/// a cluster. A single entry is sent whatever its size.
pub(crate) const APPEND_BYTES_MIN: usize = 64 * 1024;

/// Bytes of one message between members: an append and its envelope.
pub(crate) const MESSAGE_BYTES_MAX: usize = 4 * 1024 * 1024;

/// Unanswered appends that a member accepts. Further ones are refused, so the memory is at most
/// this many times `APPEND_BYTES_MAX`. One is usual, plus one for reads. More come from a leader
/// that timed out, or from its successor.
pub(crate) const APPENDS_AT_ONCE: usize = 8;

/// Bytes in one part of a snapshot's stream: small enough for heartbeats to pass between parts.
pub(crate) const SNAPSHOT_PART_BYTES: usize = 256 * 1024;

/// The longest silence that a snapshot's sender accepts: the receiver decodes and syncs up to `SNAPSHOT_BYTES_MAX`.
pub(crate) const SNAPSHOT_PATIENCE: Duration = Duration::from_secs(120);

/// The longest silence in a snapshot's stream before the receiver discards the transfer.
pub(crate) const SNAPSHOT_SILENCE_MAX: Duration = Duration::from_secs(10);

/// The pause after a member was unreachable: two heartbeats. It bounds how late its return is
/// noticed.
pub(crate) const BACKOFF: Duration = Duration::from_millis(400);

/// The timeout for asking a member for its identity.
pub(crate) const HELLO_PATIENCE: Duration = Duration::from_secs(2);

/// How long a member may count what it lacks before a change of the voters. A longer count goes on, for the next try.
pub const RECOUNT_PATIENCE: Duration = Duration::from_secs(3);

/// How often the leader asks the members for their levels while one runs an earlier build. New
/// features become available up to this long after the last upgrade.
pub(crate) const LEVEL_PAUSE: Duration = Duration::from_secs(2);

/// The pause between two rounds of asking the other founders.
pub(crate) const FOUNDING_PAUSE: Duration = Duration::from_millis(100);

/// How long a new member may take to catch up before it votes: a snapshot, and the entries after
/// it.
pub(crate) const CATCH_UP_PATIENCE: Duration = Duration::from_secs(180);

/// How many entries a new member may lack when it becomes a voter. The rest follows in one append.
pub(crate) const CATCH_UP_LAG_MAX: u64 = APPEND_ENTRIES_MAX;

/// The timeout for a request that was forwarded to the leader: enough for the slowest operation.
pub(crate) const FORWARD_PATIENCE: Duration = Duration::from_secs(200);

/// How long the member tries to record an administrative act. An election is over by then, even
/// when provers use every core. A process that joins by a token gets its certificate afterwards,
/// and waits ten seconds for it.
pub(crate) const RECORD_PATIENCE: Duration = Duration::from_secs(6);

/// The pause between two tries: a member that does not lead says so at once.
pub(crate) const RECORD_PAUSE: Duration = Duration::from_millis(50);

/// Members of a group, voters and learners: more voters make it slower, not safer.
pub(crate) const MEMBERS_MAX: usize = 9;

/// Threads of Raft's runtime. With two, each entry moves between them several times, which makes a
/// task a tenth more expensive. The one thread waits only for readers of the state, milliseconds at
/// most. Disk writes and snapshots have their own threads.
pub(crate) const RAFT_THREADS: usize = 1;

/// Priority of Raft's threads, where the system permits one above normal. Provers have 10.
#[cfg(target_os = "linux")]
pub(crate) const RAFT_NICE: i32 = -10;

/// How often Raft's thread yields to readers of the state before it applies an entry on another
/// thread. Reading one task is over by then.
pub(crate) const READERS_PATIENCE: u32 = 16;

/// How long a start waits for the folder's lock, which this or another process may be releasing.
pub(crate) const FOLDER_PATIENCE: Duration = Duration::from_secs(2);

/// The difference between a machine's clock and the cluster's time above which a warning is logged.
/// Synchronised clocks are a hundred times closer, and a larger difference misleads people who
/// compare logs.
pub(crate) const CLOCK_WRONG_MS: u64 = 5_000;

/// How long a start waits for a leader and for the log to be applied. Also used by callers that
/// need the complete state.
pub(crate) const START_PATIENCE: Duration = Duration::from_secs(30);

/// Encoded bytes of the newest entries that the log keeps in memory: 1,600 entries of 64 commands.
/// Only a member that is behind needs older ones.
pub(crate) const LOG_CACHE_BYTES: usize = 16 * 1024 * 1024;

/// Bytes by which the log's file grows, filled with zeros in advance: about a hundred entries of 64
/// commands. A larger step would slow down the write that extends the file.
pub(crate) const LOG_CHUNK_BYTES: u64 = 1024 * 1024;

/// The log's file is not rewritten to free space while it is smaller than this.
pub(crate) const LOG_REWRITE_BYTES_MIN: u64 = 4 * 1024 * 1024;

/// The largest snapshot that a member accepts from another: a million tasks at a quarter KiB, with
/// a margin. A member reads its own snapshot whatever its size.
pub(crate) const SNAPSHOT_BYTES_MAX: u64 = 1024 * 1024 * 1024;

/// How often a snapshot is tried again while the disk is full. Each try encodes the whole state.
pub(crate) const SNAPSHOT_RETRY: Duration = Duration::from_secs(5);
