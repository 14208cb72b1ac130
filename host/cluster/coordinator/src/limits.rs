//! The limits of the coordinator, each with its reason.

use std::ops::RangeInclusive;
use std::time::Duration;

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

/// How long a worker that vanished is listed, so that an operator who answers an alert still sees it.
pub(crate) const LOST_LISTED_MS: u64 = 3_600_000;
const _: () = assert!(LOST_LISTED_MS >= MISSED_MS);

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

/// How long a new leader waits before it takes a worker to be the only one. A worker leaves a silent leader after
/// four seconds.
pub(crate) const WORKERS_REJOIN: Duration = Duration::from_secs(5);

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

/// How often a new leader looks whether the cluster's level lets it serve workers. Raising the level takes about one
/// commit, and a worker's `Join` waits much longer.
pub(crate) const LEVEL_LOOK_EVERY: Duration = Duration::from_millis(20);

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

/// How often a verifier that did not start is tried again: as often as the members exchange their health.
pub(crate) const VERIFIER_RETRY: Duration = Duration::from_secs(1);

/// GPUs of one worker. The largest machines have 16.
pub(crate) const GPUS_MAX: usize = 64;

/// Bytes that are kept of a GPU's name, such as "NVIDIA H200".
pub(crate) const GPU_NAME_BYTES_MAX: usize = 64;
