//! The thresholds of the sensors and the policy, each with its reason.
//!
//! The policy counts rounds, not time, so that a pause of the whole process blames no member.

use std::time::Duration;

/// The length of a round. The comments below call a round a second.
pub const ROUND: Duration = Duration::from_secs(1);

/// A sync or a round trip is slow from this time on. A machine that is only busy stays below it.
pub(super) const SLOW_STEP: Duration = Duration::from_millis(200);

/// The same for a write and a read at the object store. S3 needs a fifth of it.
pub(super) const SLOW_STORE: Duration = Duration::from_secs(1);

/// A part counts as slow if it was slow in so many seconds of `SLOW_WINDOW`. One short stall is not enough.
pub(super) const SLOW_SECONDS: usize = 3;

/// The same for a link. A round trip also waits for two machines' processors, so it varies more.
pub(super) const SLOW_LINK_SECONDS: usize = 6;

/// Long enough for bursts that come every ten seconds.
pub(super) const SLOW_WINDOW: Duration = Duration::from_secs(30);

/// How long a member's report of its speed counts. One comes every second.
pub(super) const REPORT_VALID: Duration = Duration::from_secs(5);

/// A submission or a commit is late after this time. On a machine that is only busy, it takes a tenth of it.
pub(super) const WORK_LATE: Duration = Duration::from_secs(1);

/// Work gets a second more for so many bytes. To send them to two followers takes a line of 32 Mbit/s.
pub(super) const WORK_BYTES_A_SECOND: u32 = 2_000_000;

/// A part's latest time is its longest in this window, because a member may test a slow and a fast disk by turns.
pub(super) const LATEST_WINDOW: Duration = Duration::from_secs(2);

/// A successor must have answered this recently. An older report may be that of a member which has died since.
pub(super) const SUCCESSOR_SILENCE_MAX: Duration = Duration::from_millis(2500);

/// A successor is faster in a part if the leader takes so many times as long. Equal machines differ by less.
pub(super) const FASTER_BY: u32 = 2;

/// For so many rounds a successor must have been faster. By then it has tested its own part, even if it was idle. The
/// first slow sync shows a second after it began, so a leader with a slow disk goes after about 8 s.
pub(super) const FASTER_ROUNDS: u32 = 7;

/// A leader hands over after so many rounds of late work or complaints. A burst of requests is shorter.
pub(super) const BAD_ROUNDS: u32 = 25;

/// So many good rounds end any streak of bad ones.
pub(super) const BAD_BALANCE_MAX: u32 = 10;

/// So many rounds without a bad one end it too. A worker that cannot reach the leader says so at least every 10 s.
pub(super) const QUIET_ROUNDS: u32 = 15;

/// A trouble still goes on if one of the last so many rounds was bad. Sparse work leaves gaps of that length.
pub(super) const ONGOING_ROUNDS: u32 = 4;

/// Complaints and successful calls are summed over so many rounds, so that no complaint falls between two reports.
pub(super) const CALL_ROUNDS: usize = 3;

/// The leader's load is its mean over so many rounds. Large inputs that share a line all end at about the same time.
pub(super) const LOAD_ROUNDS: usize = 16;

/// A leader that finishes so many submissions a second is overloaded if they are late, and not broken. The smallest
/// machines take several times as many.
pub(super) const BUSY_SUBMISSIONS: u64 = 20;

/// The same for requests of any kind. Most are reads, which cost a tenth of a submission.
pub(super) const BUSY_REQUESTS: u64 = 200;

/// The rounds that the other members need to find a fault that they share, and to report it.
pub(super) const SHARED_FAULT_ROUNDS: u32 = 3;

/// The same for a verifier. The others try theirs only when they hear of the fault, and that starts a process.
pub(super) const SHARED_VERIFIER_ROUNDS: u32 = 6;

/// For so many rounds a member is unfit after its disk has refused a write. Clients try again sooner.
pub(super) const REFUSAL_ROUNDS: u32 = 10;

/// The rounds before the second try of a transfer that failed. Each try holds up the proposals, so the wait doubles.
pub(super) const RETRY_ROUNDS: u32 = 5;

/// That wait doubles so many times, to five minutes.
pub(super) const RETRY_DOUBLINGS: u32 = 6;

/// A hand-over has not helped if its reason is back within so many rounds. A worker needs up to 15 s to complain.
pub(super) const RELAPSE_ROUNDS: u32 = 20;

/// The pauses after the first hand-overs in a row, in rounds. They are short, because each of them has helped.
pub(super) const SHORT_PAUSES: [u32; 2] = [30, 60];

/// The pause after the third hand-over, or after one that did not help. Each further one is twice as long.
pub(super) const LONG_PAUSE: u32 = 600;

/// The longest pause. Even after many useless hand-overs, a leader that then turns bad goes on the same day.
pub(super) const PAUSE_MAX: u32 = 6 * 3600;

/// The shortest calm after which the pauses begin anew. Health names a hand-over for as long.
pub(super) const TRIAL_MEMORY: u32 = 1200;

/// Under load, every follower lacks a few of the newest blobs. Successors are compared in steps of so many.
pub(super) const LACKING_STEP: u64 = 16;

/// The default time after which a part that does nothing counts as hanging.
pub const HANG_TIMEOUT: Duration = Duration::from_secs(20);

/// The timeout for each step of a transfer of leadership, on fast disks: enough for two immediate elections.
pub const TRANSFER_PATIENCE: Duration = Duration::from_secs(5);
