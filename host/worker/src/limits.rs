//! The limits of this crate, each with its reason.

use std::time::Duration;

/// Bytes of a message's header. The largest carries a plugin's description with two schemas of
/// 64 KiB each, which JSON escaping can at worst sextuple.
pub(crate) const HEADER_BYTES_MAX: u32 = 1 << 20;

/// Byte strings behind a header: a full batch of proofs with their public inputs.
pub(crate) const BLOBS_MAX: u32 = 2 * VERIFY_BATCH_MAX;

/// Bytes of a whole message. The largest is a witness: the runtime stops a plugin at 64 MiB, and
/// its denominators may take as much again.
pub(crate) const MESSAGE_BYTES_MAX: u64 = 192 << 20;

/// Most proofs in one batch. Larger batches are no cheaper for each proof.
pub const VERIFY_BATCH_MAX: u32 = 256;

/// What is kept of a child's standard error: enough for the line that says why it died.
pub(crate) const STDERR_TAIL_BYTES: usize = 4 << 10;

/// How much of a child's last line is shown in an error.
pub(crate) const SEEN_LINE_CHARS: usize = 240;

/// How long a child may take from its start to its first message. It reads no keys and generates
/// nothing before; ten seconds are for a machine that swaps.
pub(crate) const START_TIMEOUT: Duration = Duration::from_secs(20);

/// How long a child whose pipe broke is waited for before it is killed.
pub(crate) const EXIT_TIMEOUT: Duration = Duration::from_secs(2);

/// CPU seconds of one compilation. The scan admits components that take up to 6 s. A slow machine needed more
/// than 15 s for one of them.
pub(crate) const COMPILE_CPU: Duration = Duration::from_secs(40);

/// The greatest niceness that systems know.
pub(crate) const NICE_MOST: i32 = 19;

/// Threads of one compilation, on a machine that has them: functions are compiled apart, and beyond
/// four the largest of them decides.
pub(crate) const COMPILE_THREADS: u32 = 4;

/// Added to the niceness of a compilation, up to the maximum, so that it uses only idle processor
/// time. An upload takes a little longer, and running plugins are not slowed down.
pub(crate) const COMPILE_NICE: i32 = NICE_MOST;

/// Time by the clock for work whose processor time has a limit, as a multiple of that. At the lowest priority
/// it gets an eighth of a core that a prover wants too. Work that gets less is tried again: the component is
/// not to blame.
pub(crate) const CLOCK_PER_CPU: u32 = 12;

/// Time by the clock of one compilation.
pub(crate) const COMPILE_TIMEOUT: Duration = COMPILE_CPU.saturating_mul(CLOCK_PER_CPU);

/// Address space of one compilation: twice what the largest admitted component was seen to take.
pub(crate) const COMPILE_MEMORY: u64 = 2 << 30;

/// Time by the clock for what comes with a plugin's call: loading the code, converting and checking the
/// result.
pub(crate) const SANDBOX_GRACE: Duration = Duration::from_secs(15);

/// Plugins that a sandbox child keeps loaded. One takes some megabytes of code.
pub(crate) const LOADED_PLUGINS_MAX: usize = 32;

/// Bytes of their code. A hundred of ours, or four of the longest that there may be: 32 of those would
/// fill a child's address space.
pub(crate) const LOADED_PLUGINS_BYTES: u64 = 256 << 20;

/// Circuits that a prover child keeps decoded and checked, beside their keys.
pub(crate) const LOADED_CIRCUITS_MAX: usize = 64;

/// Canonical bytes of those circuits, which take about as many in memory. 64 MiB: the longest that a plugin
/// can say, or 64 of Orchard's; no estimate of a circuit's memory counts the others.
pub(crate) const LOADED_CIRCUITS_BYTES: u64 = 64 << 20;

/// Names of regions that are kept with a circuit, those that take most rows: a picture has room for
/// thirty, and a plugin may name as many as it has memory for.
pub(crate) const REGIONS_KEPT: usize = 64;

/// Characters of such a name: gadgets within gadgets make paths of about sixty.
pub(crate) const REGION_NAME_CHARS: usize = 120;

/// Log lines of a plugin that are passed on to this node's log.
pub(crate) const PLUGIN_LOG_LINES: usize = 32;

/// Failures shown for an unsatisfied witness; the rest follows from the first ones.
pub(crate) const FAILURES_SHOWN: usize = 4;

/// Bytes of the report that is kept with a failed task: sixteen failures with a dozen named cells
/// each take under 40 KiB.
pub(crate) const REPORT_BYTES_MAX: usize = 64 << 10;

/// Bytes of a problem's detail, cut at a character: what the ledger keeps.
pub(crate) const DETAIL_BYTES_MAX: usize = 1024;

/// First wait after a try that failed at every coordinator. Jitter adds up to as much again.
pub(crate) const RETRY_MIN: Duration = Duration::from_millis(50);
/// The longest such wait. A thousand workers without a group ask each member a few hundred times a
/// second then, which a refusal from memory bears.
pub(crate) const RETRY_MAX: Duration = Duration::from_secs(2);

/// How long a stream must have lasted for its end to be looked at as news, not as one more failed
/// try: then the group is asked again at once.
pub(crate) const STEADY: Duration = Duration::from_secs(1);

/// Time for a Join. A member that knows no leader keeps it for two seconds, until one is elected.
pub(crate) const JOIN_TIMEOUT: Duration = Duration::from_secs(5);

/// How long a result is offered to the coordinators before it is given up, and before that its parts to
/// the depot. Longer than any lease: by then another worker has the task.
pub(crate) const REPORT_TIMEOUT: Duration = Duration::from_secs(120);

/// Time for one call to the coordinators other than `Complete`.
pub(crate) const CALL_TIMEOUT: Duration = Duration::from_secs(10);

/// Time for one heartbeat. With `HEARTBEATS_MISSED_MAX` of them a silent leader is left while a
/// lease of the default ten seconds still has time for a Join elsewhere.
pub(crate) const HEARTBEAT_TIMEOUT: Duration = Duration::from_secs(2);

/// Heartbeats in a row that a leader may leave unanswered.
pub(crate) const HEARTBEATS_MISSED_MAX: u32 = 2;

/// Time for handing back what did not end while draining, and so what a stop takes at most beyond
/// the configured bound.
pub(crate) const HAND_BACK_TIMEOUT: Duration = Duration::from_secs(5);

/// Warm circuits announced: as many as a child keeps decoded. The scheduler prefers a warm worker,
/// it needs no full list.
pub(crate) const WARM_ANNOUNCED_MAX: usize = LOADED_CIRCUITS_MAX;

/// Time for a `Complete`, which verifies the proof before it answers.
pub(crate) const COMPLETE_TIMEOUT: Duration = Duration::from_secs(60);

/// Time between heartbeats until a lease has told its length; then a third of it.
pub(crate) const HEARTBEAT: Duration = Duration::from_secs(1);

/// The shortest time between heartbeats: leases of a few milliseconds exist in tests only.
pub(crate) const HEARTBEAT_MIN: Duration = Duration::from_millis(50);

/// Bytes of a component, parameters and a sealed input: what the gateway takes, with its seal.
pub(crate) const COMPONENT_BYTES_MAX: u64 = 8 << 20;
/// See [`COMPONENT_BYTES_MAX`].
pub(crate) const PARAMS_BYTES_MAX: u64 = 8 << 20;
/// See [`COMPONENT_BYTES_MAX`].
pub(crate) const SEALED_BYTES_MAX: u64 = (8 << 20) + 64;

/// What the cache of blobs holds: some hundred plugins with their circuits and parameters, and the
/// inputs of the last hours.
pub(crate) const BLOB_CACHE_BYTES: u64 = 2 << 30;

/// How long a blob is asked for or offered in all: an election and a restart of a coordinator fit,
/// and a lease of a task that waits for one is renewed meanwhile.
pub(crate) const BLOB_PATIENCE: Duration = Duration::from_secs(30);

/// The first wait before coordinators are asked for a blob again, and the longest.
pub(crate) const BLOB_RETRY: (Duration, Duration) =
    (Duration::from_millis(50), Duration::from_secs(2));

/// Time for a part of 1 MiB of a blob, or a question: a second over 10 Mbit/s, and what the
/// coordinator needs to pull it first.
pub(crate) const BLOB_CALL_TIMEOUT: Duration = Duration::from_secs(10);

/// Time for storing a blob: twice what a coordinator itself has patience for.
pub(crate) const BLOB_PUT_TIMEOUT: Duration = Duration::from_secs(10);

/// Calls by which a coordinator is judged: half of them failed, and it is left alone.
pub(crate) const BREAKER_CALLS: usize = 4;

/// For how long: a restart takes about as much.
pub(crate) const BREAKER_WAIT: Duration = Duration::from_secs(2);
