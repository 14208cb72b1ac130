//! The limits of this crate, each with its reason.

use std::time::Duration;

/// Bytes of a message's header. The largest carries a plugin's description with two schemas of
/// 64 KiB each, which JSON escaping can at worst sextuple.
pub(crate) const HEADER_BYTES_MAX: u32 = 1 << 20;

/// Byte strings behind a header: a full batch of proofs with their public inputs.
pub(crate) const BLOBS_MAX: u32 = 2 * VERIFY_BATCH_MAX;

/// Bytes of a whole message: all that a plugin's memory can hold. The runtime sets each call a lower limit.
pub(crate) const MESSAGE_BYTES_MAX: u64 = SANDBOX_BYTES_MAX;

/// A longer circuit goes from the depot to a prover process in parts of this length.
pub(crate) const CIRCUIT_PART_BYTES: u64 = 4 << 20;

/// The most memory of a plugin: the address space of wasm32.
pub(crate) const SANDBOX_BYTES_MAX: u64 = 4 << 30;

/// Memory that a plugin may take for each advice cell of a large circuit. halo2-base was seen to take over 500 bytes.
pub(crate) const SANDBOX_BYTES_PER_CELL: u64 = 600;

/// The calls of large plugins may together take the worker's memory divided by this. Their provers are idle
/// meanwhile, or make keys, and so leave free the memory that is set aside for their proofs.
pub(crate) const LARGE_SANDBOXES_PART: u64 = 3;

/// The estimated work of a proof up to which timeouts hold as they are configured: about a second of one core.
/// Above it they grow in proportion. The margin is for public parameters, which the first key of a size waits for.
pub(crate) const TIMEOUT_WORK: u64 = 500_000;

/// Most proofs in one batch. Larger batches are no cheaper for each proof.
pub const VERIFY_BATCH_MAX: u32 = 256;

/// Bytes of a proof of several inputs: the most that nodes serve and that bundles hold.
pub(crate) const TOGETHER_PROOF_BYTES_MAX: u64 = 1 << 20;

/// Bytes kept of a child's standard error: enough for the line that says why it died.
pub(crate) const STDERR_TAIL_BYTES: usize = 4 << 10;

/// How much of a child's last line is shown in an error.
pub(crate) const SEEN_LINE_CHARS: usize = 240;

/// How long a child may take from its start to its first message. It does no heavy work before
/// that; the margin is for a machine that swaps.
pub(crate) const START_TIMEOUT: Duration = Duration::from_secs(20);

/// The default time after which a child that is stopped or waits for a disk counts as hanging. A sync on a busy disk
/// takes a few seconds.
pub const HANG_TIMEOUT: Duration = Duration::from_secs(20);

/// How often a child's state is read during a call. Most calls end sooner.
pub(crate) const ACTIVITY_EVERY: Duration = Duration::from_millis(500);

/// How long a child whose pipe broke is waited for before it is killed.
pub(crate) const EXIT_TIMEOUT: Duration = Duration::from_secs(2);

/// CPU seconds of one compilation. The scan admits components that take up to 6 s. A slow machine needed more
/// than 15 s for one of them.
pub(crate) const COMPILE_CPU: Duration = Duration::from_secs(40);

/// The highest niceness on Unix.
pub(crate) const NICE_MOST: i32 = 19;

/// The most threads of one compilation. Each function is compiled on one thread, so with more than
/// four the largest function sets the time.
pub(crate) const COMPILE_THREADS: u32 = 4;

/// The limit of elapsed time, as a multiple of the limit of processor time. At a child's priority,
/// work gets a tenth of a core that it shares with another program. Work that gets less is retried,
/// because the component is not at fault.
pub(crate) const CLOCK_PER_CPU: u32 = 12;

/// The limit of elapsed time for one compilation.
pub(crate) const COMPILE_TIMEOUT: Duration = COMPILE_CPU.saturating_mul(CLOCK_PER_CPU);

/// Address space of one compilation: twice what the largest admitted component was seen to take.
pub(crate) const COMPILE_MEMORY: u64 = 2 << 30;

/// Processor time of one check against a schema, and what each whole MiB of the document adds. A plain schema
/// takes far less.
pub(crate) const SCHEMA_CPU: Duration = Duration::from_secs(1);
/// See [`SCHEMA_CPU`].
pub(crate) const SCHEMA_CPU_PER_MIB: Duration = Duration::from_secs(1);

/// Memory of a schema process. A million nested objects, which a request may have, take 660 MB.
pub(crate) const SCHEMA_MEMORY: u64 = 1 << 30;

/// Its address space beside that, for the program and the stacks. They take about 250 MiB, and mimalloc reserves
/// a whole GiB at the start.
pub(crate) const SCHEMA_PROGRAM_ADDRESSES: u64 = 512 << 20;

/// A schema process that has grown beyond this is replaced, so that the next check has all the memory.
pub(crate) const SCHEMA_KEPT_BYTES_MAX: u64 = 128 << 20;

/// Compiled schemas that such a process keeps: those of sixteen plugins.
pub(crate) const SCHEMAS_KEPT_MAX: usize = 32;

/// Added to the niceness of a schema process. A caller waits for it, so it goes before the provers.
pub(crate) const SCHEMA_NICE: i32 = 3;

/// Extra elapsed time for a plugin's call: for loading the code, and for converting and checking
/// the result.
pub(crate) const SANDBOX_GRACE: Duration = Duration::from_secs(15);

/// Bytes of compiled code that a worker keeps in memory while its disk does not take them: fifty
/// first-party plugins, or two of the largest allowed size.
pub(crate) const UNSAVED_CODE_BYTES: usize = 128 << 20;

/// Plugins that a sandbox child keeps loaded. One takes some megabytes of code.
pub(crate) const LOADED_PLUGINS_MAX: usize = 32;

/// Bytes of the loaded plugins' code: a hundred first-party plugins, or four of the largest allowed
/// size. 32 of the largest would fill a child's address space.
pub(crate) const LOADED_PLUGINS_BYTES: u64 = 256 << 20;

/// How long a prover child waits after a proof before it prepares the next one. The verification of
/// that proof and the next task of a queue come first.
pub(crate) const IDLE_AFTER: Duration = Duration::from_millis(100);

/// How often a prover child asks for its share of the cores. A shorter proof keeps its threads, because new ones
/// start with cold caches and no memory of their own.
pub(crate) const THREADS_ASKED_EVERY: Duration = Duration::from_millis(200);

/// Stack of each thread of a prover, as large as a main thread's: halo2 recurses over expressions.
pub(crate) const PROVER_STACK_BYTES: usize = 8 << 20;

/// Verifying keys that a verifier makes at a time, of small circuits and of large ones each.
pub(crate) const KEYS_AT_ONCE_MAX: usize = 4;

/// The most threads that make one such key. All keys together then stay within a container's usual limit on threads.
pub(crate) const KEY_MAKER_THREADS_MAX: u32 = 32;

/// Processes of one kind that start before the first call. The others start on demand, in some milliseconds.
pub(crate) const STARTED_AHEAD_MAX: u32 = 4;

/// The first and the longest wait before a verifier is asked again for a key that it is making.
pub(crate) const KEY_POLL: [Duration; 2] = [Duration::from_millis(2), Duration::from_millis(50)];

/// A verifier keeps at least this many bytes of keys if its memory allows: the verifying key of a
/// circuit for Ethereum with k = 18 and degree 9 has 270 MB of twiddles.
pub(crate) const VERIFYING_KEYS_BYTES_MIN: u64 = 512 << 20;

/// Circuits that a prover child keeps decoded and checked, beside their keys.
pub(crate) const LOADED_CIRCUITS_MAX: usize = 64;

/// Canonical bytes of the loaded circuits, which take about as much memory: 64 of Orchard's. The latest stays whatever
/// its size. A circuit's memory estimate does not count the other loaded circuits.
pub(crate) const LOADED_CIRCUITS_BYTES: u64 = 64 << 20;

/// A verifier's loaded circuits may take its memory divided by this, because it serves all circuits in turn.
pub(crate) const VERIFIER_CIRCUITS_PART: u64 = 16;

/// A drawing writes at most this many constraints as formulas, and as many lookups. It counts the rest.
pub(crate) const DRAWING_FORMULAS_MAX: usize = 200;

/// Bytes of a drawing's formulas and of its picture. Together they fit gRPC's usual limit of 4 MiB.
pub(crate) const DRAWING_FORMULAS_BYTES_MAX: usize = 512 << 10;
/// See [`DRAWING_FORMULAS_BYTES_MAX`].
pub(crate) const DRAWING_SVG_BYTES_MAX: usize = 3 << 20;

/// Names of regions that are kept with a circuit, the largest regions first. A plugin may name any number.
pub(crate) const REGIONS_KEPT: usize = 64;

/// Characters of such a name: gadgets within gadgets make paths of about sixty.
pub(crate) const REGION_NAME_CHARS: usize = 120;

/// Log lines of a plugin that are passed on to this node's log.
pub(crate) const PLUGIN_LOG_LINES: usize = 32;

/// Bytes of the report that is kept with a failed task: sixteen failures with a dozen named cells
/// each take under 40 KiB.
pub(crate) const REPORT_BYTES_MAX: usize = 64 << 10;

/// Bytes of a problem's detail that the ledger keeps. A longer one is cut between characters.
pub(crate) const DETAIL_BYTES_MAX: usize = 1024;

/// Bytes of a component, of parameters and of a sealed input: the gateway's limit, plus the seal.
pub(crate) const COMPONENT_BYTES_MAX: u64 = 8 << 20;
/// Every worker computes Pasta's parameters up to this k when it starts, so they are not shared.
pub(crate) const PARAMS_AT_START_K_MAX: u32 = 14;

/// How long a worker's start waits for the test of its GPUs. The driver first compiles the kernels, once for each model.
pub(crate) const GPU_TEST_TIMEOUT: Duration = Duration::from_secs(120);
