//! The limits of a worker's calls to the coordinators, each with its reason.

use std::time::Duration;

/// How long a worker keeps a circuit that it has recorded, while the task waits for a lease with more memory. A busy
/// worker first has to finish its proofs.
pub(crate) const RECORDING_KEPT: Duration = Duration::from_secs(600);

/// How often a worker checks whether it can work. After a failed start, each check starts two child processes.
pub(crate) const FITNESS_EVERY: Duration = Duration::from_secs(1);

/// Reports of an attempt's progress in one hang timeout. The leader waits for three such timeouts.
pub(crate) const PROGRESS_REPORTS: u32 = 4;

/// How long a worker that stops waits for its connection to the leader to close.
pub(crate) const EXIT_TIMEOUT: Duration = Duration::from_secs(2);

/// First wait after a try that failed at every coordinator. Jitter adds up to as much again.
pub(crate) const RETRY_MIN: Duration = Duration::from_millis(50);

/// The longest such wait. A thousand workers without a leader then ask each member a few hundred
/// times a second, which is cheap to refuse.
pub(crate) const RETRY_MAX: Duration = Duration::from_secs(2);

/// After a stream that lasted this long, the worker searches for the leader at once. A shorter one
/// counts as a failed try.
pub(crate) const STEADY: Duration = Duration::from_secs(1);

/// The timeout of a Join. A member that knows no leader holds it for up to two seconds, to wait for
/// an election.
pub(crate) const JOIN_TIMEOUT: Duration = Duration::from_secs(5);

/// How long the worker retries sending a result to the coordinators, and its blobs to the depot.
/// This is longer than a lease, so by then another worker has the task.
pub(crate) const REPORT_TIMEOUT: Duration = Duration::from_secs(120);

/// The timeout of a call to the coordinators other than `Complete`.
pub(crate) const CALL_TIMEOUT: Duration = Duration::from_secs(10);

/// The timeout of a heartbeat. After `HEARTBEATS_MISSED_MAX` of them the worker leaves a silent
/// leader, and can still join another before a default lease of ten seconds ends.
pub(crate) const HEARTBEAT_TIMEOUT: Duration = Duration::from_secs(2);

/// Heartbeats in a row that a leader may leave unanswered.
pub(crate) const HEARTBEATS_MISSED_MAX: u32 = 2;

/// New connections that a heartbeat tries through a load balancer. Picking among seven members at random, all of them
/// miss the leader less than once in a hundred times.
pub(crate) const REDIALS_MAX: u32 = 32;

/// The timeout for handing back attempts that did not end during a drain. It adds to the configured
/// time for a stop.
pub(crate) const HAND_BACK_TIMEOUT: Duration = Duration::from_secs(5);

/// Warm circuits announced: as many as a child keeps decoded. The scheduler prefers a warm worker,
/// it needs no full list.
pub(crate) const WARM_ANNOUNCED_MAX: usize = 64;

/// The timeout of a `Complete`. The leader verifies the proof before it answers.
pub(crate) const COMPLETE_TIMEOUT: Duration = Duration::from_secs(60);

/// Time between heartbeats until the first lease arrives. After that it is a third of a lease.
pub(crate) const HEARTBEAT: Duration = Duration::from_secs(1);

/// The shortest time between heartbeats: leases of a few milliseconds exist in tests only.
pub(crate) const HEARTBEAT_MIN: Duration = Duration::from_millis(50);

/// See [`COMPONENT_BYTES_MAX`].
pub(crate) const PARAMS_BYTES_MAX: u64 = 8 << 20;

/// See [`COMPONENT_BYTES_MAX`].
pub(crate) const SEALED_BYTES_MAX: u64 = (8 << 20) + 64;

/// The size of the cache of blobs. It fits a few hundred plugins with their circuits and
/// parameters.
pub(crate) const BLOB_CACHE_BYTES: u64 = 2 << 30;

/// A cached blob counts in whole blocks of this size, as on ext4, XFS and Btrfs. That also limits
/// the number of files, to half a million.
pub(crate) const BLOCK_BYTES: u64 = 4096;

/// How long the worker retries a transfer that makes no progress. That covers an election or a
/// coordinator's restart. The task's lease is renewed meanwhile.
pub(crate) const BLOB_PATIENCE: Duration = Duration::from_secs(30);

/// The first wait before coordinators are asked for a blob again, and the longest.
pub(crate) const BLOB_RETRY: (Duration, Duration) =
    (Duration::from_millis(50), Duration::from_secs(2));

/// The longest silence in a call about a blob: twice what the coordinator allows its own peers and its object store.
pub(crate) const BLOB_SILENCE_MAX: Duration = Duration::from_secs(10);

/// Downloads and uploads that one worker has under way: enough to fill a gigabit at 60 ms.
pub(crate) const TRANSFERS_AT_ONCE: usize = 8;

/// Blobs of several parts that share those transfers. With more, all would arrive late and together, while the provers idle.
pub(crate) const LONG_DOWNLOADS_AT_ONCE: usize = 4;

/// The time in which a request's bytes should arrive. A heartbeat on a new connection waits for them three times.
pub(crate) const REQUEST_TIME: Duration = Duration::from_millis(600);

/// The smallest request: all transfers together then take `REQUEST_TIME` at 2 Mbit/s.
pub(crate) const REQUEST_BYTES_MIN: u64 = 16 << 10;

/// How long a coordinator's measured rate counts. After that a slow one gets another try.
pub(crate) const PACE_KEPT: Duration = Duration::from_secs(30);

/// Calls that a coordinator's circuit breaker considers. It opens when half of them have failed.
pub(crate) const BREAKER_CALLS: usize = 4;

/// How long the circuit breaker stays open: about the time of a restart.
pub(crate) const BREAKER_WAIT: Duration = Duration::from_secs(2);
