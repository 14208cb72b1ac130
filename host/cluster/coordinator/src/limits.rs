//! The limits of the coordinator, each with its reason.

use std::ops::RangeInclusive;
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

/// Assignments that wait in a worker's stream. A worker has few slots, so a full stream means that
/// the worker is gone. Further assignments are handed back.
pub(crate) const ASSIGNMENTS_QUEUED_MAX: usize = 256;

/// Workers joined at a time. Each costs a stream and a share of the leader's memory. A thousand
/// must fit beside their replacements, because a lost worker counts until its connection ends.
pub(crate) const WORKERS_MAX: usize = 2048;

/// How long a worker must be silent before another process may join with its id: three heartbeats
/// of an idle worker. A restarted worker does not wait, because its stream ended with its process.
pub(crate) const DUPLICATE_ID_SILENCE_MS: u64 = 3_000;

/// How long the planner expects a disconnected worker to return. The ledger gives the reason.
pub(crate) const MISSED_MS: u64 = aureole_ledger::limits::WORKER_RETURN_MS;

/// Disconnected workers that are remembered. All workers may restart at once.
pub(crate) const MISSED_MAX: usize = WORKERS_MAX;

/// Warm circuits remembered of a worker: as many as a worker announces.
pub(crate) const WARM_CIRCUITS_MAX: usize = 64;

/// Backends a worker may name, and bytes of a name.
pub(crate) const BACKENDS_MAX: usize = 8;
/// See [`BACKENDS_MAX`].
pub(crate) const BACKEND_BYTES_MAX: usize = 64;

/// How long a member holds a Join before it refuses, if it knows no leader or only the one that the
/// worker just lost. An election takes less, so the worker learns of the new leader at once,
/// without polling.
pub(crate) const JOIN_PATIENCE: Duration = Duration::from_secs(2);

/// Slots a worker may claim. More than a machine's cores is a mistake.
pub(crate) const SLOTS_MAX: u32 = 256;

/// Attempts one message may name: every slot of a worker, and as many that it has lost.
pub(crate) const ATTEMPTS_NAMED_MAX: usize = 2 * SLOTS_MAX as usize;

/// Stages for which progress is remembered. Bounded by the leases; the rest is dropped.
pub(crate) const STAGES_REMEMBERED_MAX: usize = 16 * 1024;

/// Bytes of public inputs that are read for a verification: 32,768 field elements. That is sixteen
/// times the declared instance rows of a circuit within the default limits.
pub(crate) const PUBLIC_INPUT_BYTES_MAX: u64 = 1024 * 1024;

/// Proofs in one batch verification. Larger batches are no cheaper for each proof, and the verifier
/// accepts no more in one call.
pub(crate) const VERIFY_BATCH_MAX: usize = 256;

/// Waiting proofs that start a verification at once. More would save little for each proof.
pub(crate) const VERIFY_BATCH_ENOUGH: usize = 16;

/// Queued tasks from which a proof waits for a batch. The last proofs of a queue are verified at once.
pub(crate) const PARK_QUEUE_MIN: u64 = 8;

/// A proof waits for a batch an eighth of the time that its task was queued, so a task that passed the queue is
/// not held up.
pub(crate) const PARK_SHARE: u64 = 8;

/// The bounds of that wait. A shorter one gathers too few proofs, and is skipped.
pub(crate) const PARK_MS: RangeInclusive<u64> = 125..=1_000;

/// The longest attempt whose proof waits. Longer ones end too rarely to meet, and are costly to lose.
pub(crate) const PARK_ATTEMPT_MS_MAX: u64 = 3_000;

/// Leases of a worker up to which its proofs wait. It bounds them when the verifier falls behind.
pub(crate) const PARK_LEASES_MAX: usize = 64;

/// Bytes of proofs and public inputs in one batch, which must fit into one message to the verifier.
pub(crate) const VERIFY_BATCH_BYTES_MAX: usize = 64 << 20;

/// The timeout of a batch verification, after which each proof is verified alone. It is half of a
/// worker's timeout for reporting a result. The largest batches take a few seconds.
pub(crate) const VERIFY_BATCH_PATIENCE: Duration = Duration::from_secs(30);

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

/// How long a new leader waits before it takes a worker to be the only one. A worker leaves a silent leader after
/// four seconds.
pub(crate) const WORKERS_REJOIN: Duration = Duration::from_secs(5);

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

/// The timeout for each step of a transfer of leadership, on fast disks: enough for two immediate elections.
pub(crate) const TRANSFER_PATIENCE: Duration = Duration::from_secs(5);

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

/// How often leaves are written to disk and a checkpoint is signed. So a proof appears in the log
/// within a second. A receipt that is needed sooner triggers it at once.
pub(crate) const CHECKPOINT_EVERY: Duration = Duration::from_secs(1);

/// How often a member reads its whole log of proofs to find damage. A million leaves are 250 MB,
/// which take half a minute in the background.
pub(crate) const AUDIT_EVERY: Duration = Duration::from_secs(3600);

/// The minimum number of maintenance rounds between two extra audits: ten seconds. An audit reads
/// everything, and a client could request a damaged tile a thousand times a second.
pub(crate) const AUDITS_APART: u32 = 10;

/// How long a member may take to send a tile or a checkpoint: fifty KiB over a slow link.
pub(crate) const LOG_CALL_PATIENCE: Duration = Duration::from_secs(5);

/// The planner's shortest sleep. The longest is `Config::tick`, which bounds how much a clock that
/// jumps, or a missed wake-up, delays a deadline.
pub(crate) const TICK_MIN: Duration = Duration::from_millis(1);

/// The number of tasks whose traces are remembered: at some 100 bytes each they take a MiB, which
/// covers all tasks that a person follows.
pub(crate) const TRACES_MAX: usize = 10_000;

/// Bytes of a worker's version: any real semantic version.
pub(crate) const WORKER_VERSION_BYTES_MAX: usize = 64;

/// Different tasks that a worker may fail in a row before it is set aside. One bad task is not
/// enough, however often it is tried.
pub(crate) const FAILED_TASKS_MAX: usize = 3;

/// How long a worker is set aside at first. The time doubles with each failed trial.
pub(crate) const SET_ASIDE_FIRST_MS: u64 = 5_000;

/// The longest time that a worker is set aside: a repaired worker is back within a minute.
pub(crate) const SET_ASIDE_MAX_MS: u64 = 60_000;

/// Bytes of a plugin's description: two schemas of 64 KiB each, with escapes, and the other fields.
pub(crate) const DESCRIPTION_BYTES_MAX: u64 = 1 << 20;

/// How long the planner waits for a plugin's description, which is usually on this member's disk.
pub(crate) const DESCRIPTION_TIMEOUT: Duration = Duration::from_millis(250);

/// How long the planner goes on without a description that it could not read.
pub(crate) const DESCRIPTION_RETRY_MS: u64 = 10_000;

/// The longest that an inspection or a preparation waits for imported parameters to be distributed.
pub(crate) const PARAMS_WAIT_MAX_MS: u64 = 60_000;

/// The default time after which a part that does nothing counts as hanging.
pub(crate) const HANG_TIMEOUT: Duration = Duration::from_secs(20);

/// How long results wait at their workers for a verifier or another leader, before their tasks are queued again. A
/// worker offers a result for two minutes, and the lease that it then drops would count as a loss.
pub(crate) const VERIFIER_WAIT: Duration = Duration::from_secs(60);

/// How often the leader looks for attempts without progress. It reads every lease for that.
pub(crate) const STALL_SCAN_EVERY: Duration = Duration::from_secs(1);

/// Hang timeouts without progress after which a proof gets a second attempt. A worker notices a disk or a child that
/// hangs within two.
pub(crate) const STALL_HANGS: u32 = 3;

/// Hang timeouts without progress after which an attempt loses its lease, because its task can have no second one. That
/// is three minutes by default: longer than a worker retries an upload.
pub(crate) const STALL_HANGS_WITHOUT_SECOND: u32 = 9;

/// How often a snapshot is tried again while the disk is full. Each try encodes the whole state.
pub(crate) const SNAPSHOT_RETRY: Duration = Duration::from_secs(5);
