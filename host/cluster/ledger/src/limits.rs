//! The limits of the ledger, each with its reason.

use crate::Quotas;

/// Bytes of one encoded command. Four KiB keeps an append to the log one disk page, and snapshots
/// small with thousands of facts; every field below is bounded so that no command comes near it.
pub const COMMAND_BYTES_MAX: usize = 4096;

/// Commands in one entry of the log. Concurrent proposals share one fsync; at under 4 KiB each an
/// entry stays under the 256 KiB that a peer may send.
pub const ENTRY_COMMANDS_MAX: usize = 64;

/// Entries of the log between snapshots. A restart replays at most this many: full ones take a
/// second and a half. A snapshot costs a copy of the state, however little has changed: every 2,000
/// it took a fifth of a busy member's time.
pub const SNAPSHOT_ENTRIES: usize = 8000;

/// Attempts that may fail before their task fails. Each goes to another worker if there is one, so
/// a crash that repeats three times is caused by the task.
pub const ATTEMPTS_MAX: u32 = 3;

/// The default number of workers that may be lost during one task before it fails. A lost machine
/// is rarely the task's fault, but a task that takes down each machine must end.
pub const LOSSES_DEFAULT: u32 = 5;

/// The number of returned attempts (handed back, or lost together with the coordinator) after which
/// a task fails anyway. This only has to end a task that crashes the whole node each time;
/// thirty-two restarts during one task are not a coincidence.
pub const RETURNS_MAX: u32 = 32;

/// Returns that have no back-off. Each further return has one, like a strike. Draining several
/// workers can return a task this often, and must not delay it. More returns come from a worker
/// whose lease expired, and which has no free slot until it learns that. Without a back-off, the
/// task would be leased to that worker again and use up all its returns within a second.
pub const RETURNS_AT_ONCE: u32 = 8;

/// Attempts remembered with a task, the newest ones. Enough to show every counted attempt and
/// some that did not count.
pub const ATTEMPT_RECORDS_MAX: usize = 8;

/// Wait before the second attempt; it doubles with each further one. Half a second outlasts a
/// worker's restart of a crashed child process.
pub const BACKOFF_FIRST_MS: u64 = 500;

/// The longest wait between attempts. Three strikes never reach it, but many returns do. It also
/// bounds the arithmetic.
pub const BACKOFF_MAX_MS: u64 = 30_000;

/// The steady clock corrects itself by at most one part in this many of the elapsed time. At a
/// twentieth, a lease of 10 s is at most half a second off, and an error of an hour is gone in a
/// day.
pub const CLOCK_SLEW: u32 = 20;

/// Bytes of a problem's code: the longest in the table has under forty.
pub const CODE_BYTES_MAX: usize = 64;

/// Bytes of a problem's detail. One KiB holds a dozen unsatisfied constraints by name and leaves
/// three quarters of a command for the rest; longer text is cut.
pub const DETAIL_BYTES_MAX: usize = 1024;

/// Bytes of a problem's JSON pointer; a longer one is cut.
pub const PATH_BYTES_MAX: usize = 256;

/// Bytes of a worker's name: a Kubernetes pod name has at most 63.
pub const WORKER_ID_BYTES_MAX: usize = 64;

/// Bytes of a plugin's name: a DNS label, so that it can be used in paths and file names.
pub const NAME_BYTES_MAX: usize = 63;

/// Bytes of a plugin's version: any real semantic version.
pub const VERSION_BYTES_MAX: usize = 64;

/// Leases renewed by one command. A worker with more slots than this renews in several; one
/// takes at most 26 bytes, so the command stays under two KiB.
pub const RENEWALS_MAX: usize = 64;

/// Tasks forgotten by one command, at 16 bytes each.
pub const FORGET_MAX: usize = 128;

/// Erasures that wait for the archive, which takes them every five seconds. A list of tasks copies
/// them, in well under a millisecond.
pub const ERASURES_MAX: u64 = 10_000;

/// Circuits released by one command, at 21 bytes each. The leader asks the archive about as many in a round.
pub const RELEASE_MAX: usize = 128;

/// Commands that one call of `plan` returns. The planner commits them and calls again until none is
/// left, so one call must serve a thousand idle workers. A bound lets fresh submissions in between.
pub const PLAN_MAX: usize = 1024;

/// Plugins known at a time, retired and rejected ones included: a record has under one KiB, so the
/// snapshot stays under ten MiB for them.
pub const PLUGINS_MAX: u64 = 10_000;

/// Plugins of one tenant: a tenth of all, so that no tenant uses up the limit. Rejected plugins,
/// and retired ones whose circuits nothing needs, are removed for new ones.
pub const PLUGINS_OF_TENANT_MAX: u64 = PLUGINS_MAX / 10;

/// Components that a tenant has put on standby and not uploaded. Each is an upload that is under way
/// or has failed. Beyond this number, one of the others loses its mark.
pub const AWAITED_PLUGINS_MAX: usize = 64;

/// Names that stay with an owner although no plugin is shared under them any more, counted once for each
/// tenant that had them: fifty names for each of a thousand customers, in 5 MB of a snapshot at most.
pub const DORMANT_NAMES_MAX: usize = 50_000;

/// New names between two searches for dormant ones, because each search reads every share.
pub const DORMANT_NAMES_STEP: usize = 1_024;

/// Names whose last publisher is remembered: twice as many as can be public at a time.
pub const PUBLISHED_NAMES_MAX: usize = 20_000;

/// Signers of a plugin besides its first: years of rotated keys. A further one replaces the oldest.
pub const LATER_SIGNERS_MAX: usize = 8;

/// How often an evictable circuit's use is recorded at most, because each record is a write to the log.
pub const USE_INTERVAL_MS: u64 = 1_000;

/// Circuits known at a time. A record has under half a KiB.
pub const CIRCUITS_MAX: u64 = 100_000;

/// Circuits of one tenant: a tenth of all, so that no tenant uses up the limit. This allows a
/// hundred circuits for each of a hundred plugins.
pub const CIRCUITS_OF_TENANT_MAX: u64 = CIRCUITS_MAX / 10;

/// Bytes of the parameters of one tenant's evictable circuits: three hundred of the largest. Parameters
/// have their own limit, because sending them takes no work.
pub const EVICTABLE_PARAMS_BYTES_MAX: u64 = 256 << 20;

/// All bytes of one tenant's evictable circuits: two of the largest circuits.
pub const EVICTABLE_BYTES_MAX: u64 = 4 << 30;

/// The rate at which one tenant's circuits may be forgotten. Their blobs stay for two hours at most,
/// so they take under 2 GiB. The largest parameters wait under four seconds for their room.
pub const FORGET_BYTES_PER_SECOND: u64 = 256 << 10;

/// How far a tenant may be ahead of that rate: 150 MiB at once.
pub const FORGET_AHEAD_MS: u64 = 10 * 60_000;

/// The least that a forgotten circuit counts for that rate: one block of a disk.
pub const FORGET_BYTES_MIN: u64 = 4096;

/// Tasks in the ledger at a time, including finished ones that are not archived yet. Past a
/// million, the design shards by tenant instead. A queued task takes 1.4 KiB of a member's memory,
/// including its part of the log (`cargo xtask bench queue`), so a million take 1.4 GiB.
pub const TASKS_MAX: u64 = 1_000_000;

/// How long an idempotency key is remembered after the end of its task, in milliseconds: a day.
/// Other services use the same time, and it covers a night in which a failed client is not
/// restarted.
pub const SPENT_KEY_KEPT_MS: u64 = 24 * 60 * 60 * 1000;

/// Idempotency keys that are remembered after their tasks. Above the limit, the tenant with the
/// most loses its oldest. Enough for twelve proofs a second during a day. Each takes 110 bytes of
/// memory and 55 of a snapshot, less than a tenth of a task.
pub const SPENT_KEYS_MAX: usize = 1_000_000;

/// Remembered idempotency keys of one tenant, a quarter of all: three proofs a second for a day.
/// Above the limit, the tenant's oldest keys are forgotten.
pub const SPENT_KEYS_OF_TENANT_MAX: usize = SPENT_KEYS_MAX / 4;

/// Bytes of a component that may be registered. The gateway refuses larger uploads; this is the
/// second check.
pub const COMPONENT_BYTES_MAX: u64 = 8 * 1024 * 1024;

/// Names that verifying keys are published under. Equal to the limit of plugins, because a name
/// covers the keys of one plugin. A record has under a KiB with a dozen versions.
pub const VERIFYING_KEY_NAMES_MAX: u64 = 10_000;

/// Key names of one tenant: a tenth of all, so that no tenant uses up the limit. Equal to a
/// tenant's limit of plugins.
pub const VERIFYING_KEY_NAMES_OF_TENANT_MAX: u64 = VERIFYING_KEY_NAMES_MAX / 10;

/// Keys under one name. A rotation a month for twenty years.
pub const VERIFYING_KEY_VERSIONS_MAX: u64 = 256;

/// Bytes of the reason for a revocation: a sentence or two and a link.
pub const REASON_BYTES_MAX: usize = 512;

/// Verifier builds whose names are kept for readers of the log of proofs: one a week for forty
/// years. Proofs verified by later builds are still accepted, but their receipts have only the
/// build's digest.
pub const BUILDS_MAX: usize = 2048;

/// Invalid proofs after which a worker gets no more leases. One may be caused by faulty memory, but
/// three are not an accident.
pub const INVALID_PROOFS_MAX: u32 = 3;

/// Recorded workers with invalid proofs; equal to the number of workers that may be connected.
/// Above the limit, the worker with the fewest invalid proofs is forgotten.
pub const DISTRUSTED_MAX: usize = 1024;

/// Bytes of a tenant's name: a DNS label, so that it can be used in paths and metrics.
pub const TENANT_ID_BYTES_MAX: usize = 63;

/// A tenant's default weight. It leaves room for a hundredth of a normal share.
pub const WEIGHT_DEFAULT: u32 = 100;

/// The quotas of a tenant that is created without any. They are enough for a team to start with,
/// and too small for one of ten such tenants to fill a small cluster.
pub const QUOTAS_DEFAULT: Quotas = Quotas {
    live_tasks: Some(10_000),
    queued_bytes: Some(1 << 30),
    core_seconds: None,
    stored_bytes: Some(256 << 20),
};

/// Tenants that may be made. A record and its usage have under 200 bytes.
pub const TENANTS_MAX: u64 = 10_000;

/// Most days whose sums are kept for bills: a year, and a month to bill it in.
pub const BILL_DAYS_MAX: usize = 400;

/// Most sums that are kept for bills, one for each day, tenant and plugin with tasks. They take about
/// 15 MB of a snapshot.
pub const BILL_ROWS_MAX: usize = 200_000;

/// API keys in the ledger at a time, including recently revoked or expired ones. A record has under
/// 300 bytes, so the snapshot stays under three MiB for them.
pub const KEYS_MAX: u64 = 10_000;

/// How long a revoked or expired key stays in lists, in milliseconds: 90 days, unless a new key needs
/// its place. It is refused during this time and afterwards.
pub const KEY_KEPT_MS: u64 = 90 * 24 * 60 * 60 * 1000;

/// Bytes of a key's label: a few words.
pub const LABEL_BYTES_MAX: usize = 128;

/// Bytes of an actor's name: a key has 20, the subject of a token seldom more than 64.
pub const ACTOR_BYTES_MAX: usize = 160;

/// Bytes of an address or a name in an act: a host name has at most 253, and a port follows it.
pub const SUBJECT_BYTES_MAX: usize = 260;

/// The newest administrative acts that the ledger keeps even after they are archived. At about 200
/// bytes each, the snapshot stays small.
pub const AUDIT_KEPT: usize = 500;

/// Administrative acts that the ledger keeps while they are not archived: four megabytes, and
/// twice the erasures that may wait. Above the limit, the oldest are forgotten. The leader also writes a
/// log line for each act.
pub const AUDIT_WAITING_MAX: usize = 20_000;

/// Acts that the archive takes at a time.
pub const AUDIT_BATCH: usize = 128;

/// Tenants that a plugin may be shared with: 32 names of 64 bytes leave half a command free. For
/// more tenants, make the plugin public.
pub const SHARED_WITH_MAX: usize = 32;

/// The greatest weight: a hundred ordinary shares. A tenant that needs more needs its own cluster.
pub const WEIGHT_MAX: u32 = 10_000;

/// Tenants whose shares are remembered before those that owe nothing are dropped. Dropping one
/// changes no decision; the number only keeps snapshots small.
pub const SHARES_KEPT: usize = 1024;

/// The waiting time that equals one step of priority. A task of the lowest priority is overtaken
/// only by proofs submitted less than `9 * PRIORITY_STEP_MS` (nine minutes) after it, so no task
/// starves. Inspections and preparations go before proofs of any age.
pub const PRIORITY_STEP_MS: u64 = 60_000;

/// How long a task that needs much memory waits for free capacity before a worker is reserved for
/// it, and before its tenant's younger tasks stop overtaking it. Most proofs end within ten
/// seconds, so capacity usually frees up without a reservation.
pub const RESERVE_AFTER_MS: u64 = 10_000;

/// How long an inspection or a preparation that was too large for a worker waits for a larger one
/// before it is refused. Workers that start together join within two seconds, and the smallest may
/// join first.
pub const LARGER_WORKER_WAIT_MS: u64 = 3_000;

/// How long a disconnected worker may take to return: a restarted process takes seconds, a rebooted
/// machine almost a minute. During this time, no inspection or preparation that fits into its
/// memory is refused. A new leader refuses none at all, because it does not know the earlier
/// workers.
pub const WORKER_RETURN_MS: u64 = 60_000;

/// How long an inspection or a preparation waits after a worker found no ceremony's parameters.
/// Each coordinator looks for imported parameters once a second.
pub const CEREMONY_WAIT_MS: u64 = 3_000;

/// Files of parameters in a cluster: twenty ceremonies with every large size.
pub const CEREMONY_FILES_MAX: u64 = 256;

/// How long a proof avoids a worker that refused its circuit, even if there is no other worker. With
/// `RETURNS_MAX`, operators have a quarter of an hour to add or repair a worker.
pub const REFUSED_PROOF_WAIT_MS: u64 = 30_000;

/// An attempt that has run this many times its estimate is a straggler.
pub const STRAGGLER_FACTOR: u64 = 2;

/// A straggler gets a second attempt when its deadline is between one and this many estimates away.
/// Before that, the first attempt may still finish. After that, a second one would be too late.
pub const SPECULATION_FACTOR: u64 = 3;

/// Threads that one lease may name; the speed-up model says that each doubling beyond wastes more
/// than a third.
pub const THREADS_MAX: u32 = 64;

/// Samples after which averages of measurements become exponential: a changed machine is noticed
/// within a dozen proofs, one odd proof moves an estimate by an eighth.
pub const SAMPLES_MAX: u32 = 8;

/// The maximum duration of an attempt, as a multiple of its estimate. It ends attempts of a worker
/// that renews its lease forever without a result. A machine that is twenty times slower than the
/// average is not useful.
pub const ATTEMPT_ESTIMATES_MAX: u64 = 20;

/// The lower bound of an attempt's maximum duration, regardless of the estimate. It allows the
/// first proof of an unmeasured circuit on a machine that swaps.
pub const ATTEMPT_MS_MIN: u64 = 30 * 60_000;

/// An attempt may last `ATTEMPT_MS_MIN` for each so many bytes that it needs. No other figure tells how long a large
/// circuit's parameters and keys take.
pub const ATTEMPT_STEP_BYTES: u64 = 512 << 20;

/// Bytes of a circuit's report. It has 256 KiB of names and 160 KiB of verifying key at most.
pub const CIRCUIT_REPORT_BYTES_MAX: u64 = 4 << 20;

/// A proof is long from this many thread-milliseconds on. Short tasks do not wait for the end of long ones.
pub const LONG_TASK_MS: u64 = 30_000;

/// The cap on the reported time of one stage: a day, in microseconds. No lease is renewed that long
/// for a proof of the largest circuit; the cap bounds the arithmetic.
pub const DURATION_US_MAX: u64 = 86_400_000_000;

/// The factor by which a measured peak may raise or lower the memory predicted from the shape. The
/// prediction is an upper bound that is tested against real processes. A report below a quarter of
/// it means that the worker does not measure its child processes.
pub const MEMORY_CORRECTION_MAX: u64 = 4;

/// Memory set aside for an attempt without a prediction: an inspection or a preparation. Half a GiB
/// holds a compilation of the largest component and keys up to k = 14. A smaller worker sets aside
/// all its memory.
pub const MEMORY_ASSUMED_BYTES: u64 = 512 * 1024 * 1024;

/// Nanoseconds that a unit of `CircuitFacts::work` takes on one thread before this cluster has
/// measured any: 1.06 s for k = 12 with six advice columns (about 27 commitments of 4,096 terms).
pub const WORK_UNIT_NANOS: u64 = 10_000;

/// The estimated charge for an inspection: compiling 1.6 MB takes about a second, and the default
/// circuit's keys take another.
pub const INSPECT_WORK_US: u64 = 2_000_000;

/// The estimated charge for a preparation: recording, checking and making keys of k = 14.
pub const PREPARE_WORK_US: u64 = 2_000_000;

/// The estimated charge for a proof without any figures: k = 12 on one thread.
pub const PROOF_WORK_US: u64 = 1_000_000;

/// Places in the queue that an explanation counts before it says "at least".
pub const POSITION_MAX: u64 = 10_000;

/// Webhooks at a time. A record has under two KiB, so the snapshot stays under two MiB for them.
pub const WEBHOOKS_MAX: u64 = 1_000;

/// Webhooks of one tenant: a few systems of its own, each with a test installation.
pub const WEBHOOKS_OF_TENANT_MAX: u64 = 16;

/// How long a webhook's older secrets keep signing after a rotation: a day, for the receiver to
/// install the new secret.
pub const SECRET_OVERLAP_MS: u64 = 24 * 60 * 60 * 1_000;

/// Secrets of a webhook that sign at the same time: the newest, the previous one, and some for
/// callers that repeated the request. Each adds 48 bytes to the headers of every event. Above the
/// limit, the oldest is dropped.
pub const WEBHOOK_SECRETS_MAX: u32 = 8;

/// Bytes of a webhook's URL. Real ones have under 200; a token in the path may take some more.
pub const WEBHOOK_URL_BYTES_MAX: u64 = 1024;

/// Pending events of one webhook: enough for a receiver that is down for half a day, at one proof
/// every ten seconds. Further events are dropped and counted as missed.
pub const PENDING_EVENTS_OF_WEBHOOK_MAX: u64 = 5_000;

/// Pending events of all webhooks, at about 50 bytes each: 10 MB of a snapshot, and more than one
/// tenant can fill.
pub const PENDING_EVENTS_MAX: u64 = 200_000;

/// Ended deliveries remembered with a webhook, the newest ones.
pub const DELIVERIES_KEPT: usize = 100;

/// Claims that are remembered for each service. A late write or a lagging replica can show an earlier
/// one: this covers twenty minutes of the archive's claims, and four hours of the store's.
pub const CLAIMS_KEPT: usize = 256;

/// A proof begins with an unconfirmed key only while its tenant runs fewer attempts. Its result waits with its lease,
/// so this bounds those leases. A busier tenant keeps its workers occupied anyway.
pub const EARLY_ATTEMPTS_MAX: u64 = 32;

/// Revoked certificates and tokens, of nine bytes each. They stay for good, because a renewal keeps its id.
pub const REVOKED_MAX: u64 = 100_000;

/// Workers' names whose certificates are remembered: twice the workers that may be connected.
pub const NOTED_WORKERS_MAX: usize = 4_096;

/// Certificates that are remembered for one worker's name. An operator replaces about one a year.
pub const CERTIFICATES_OF_WORKER_MAX: usize = 4;

/// How far the audit log's time of a signature may be from the certificate's own, which another clock gave.
pub const SIGNING_SKEW_MS: u64 = 3_600_000;

/// From so many slots on, a worker keeps one for short tasks even if it has a core for each. That idles at most 3% of it.
pub const MANY_SLOTS: u64 = 32;
