//! The limits of this crate, each with its reason.

use std::time::Duration;

/// How long one attempt may take, from the look-up of the name to the head of the answer. Standard Webhooks
/// recommends 15 to 30 seconds: with less, a receiver that is slow and takes the event gets it again.
pub const ATTEMPT_MAX: Duration = Duration::from_secs(20);

/// How long creating a webhook waits for the look-up of its host name.
pub const CHECK_MAX: Duration = Duration::from_secs(5);

/// How long the rest of an answer is read after its head. What came of the attempt is known by then.
pub const ANSWER_END_MAX: Duration = Duration::from_secs(1);

/// Bytes of an answer that are read, its head included. Nothing of it is kept but the status; it is
/// read only so that an honest receiver sees an end and no reset.
pub const ANSWER_BYTES_MAX: usize = 64 * 1024;

/// Header fields of an answer.
pub const ANSWER_FIELDS_MAX: usize = 64;

/// Addresses of a name that are tried in one attempt: one of each family, and one to spare.
pub const ADDRESSES_TRIED_MAX: usize = 3;

/// Addresses of a name that are looked at; more is no receiver of events.
pub const ADDRESSES_MAX: usize = 64;

/// Names that are being looked up. Each holds a thread of the process's 512 until the resolver gives up,
/// which takes half a minute for a silent name server; sixteen are a thirtieth of them. One more is
/// refused: a look-up that waits for silent ones would outlast its attempt. A tenant may take as many
/// as it leaves free.
pub const LOOK_UPS_MAX: usize = 16;

/// The number of simultaneous checks and tests for waiting callers. Half of the look-ups are
/// reserved for deliveries. Further calls are refused and can be repeated. A tenant may take as many
/// as it leaves free.
pub const TRIALS_MAX: usize = 8;

/// Bytes of a URL. The ledger has the same limit.
pub const URL_BYTES_MAX: usize = 1024;

/// Ports that may be connected to unless the configuration says otherwise.
pub const PORTS: [u16; 2] = [443, 8443];

/// Attempts in flight to one receiver that answers well; one that failed last gets one at a time.
pub const IN_FLIGHT_PER_ENDPOINT_MAX: usize = 4;

/// Attempts in flight in all, each with a socket. A receiver that is silent holds one for `ATTEMPT_MAX` and
/// then waits, so that as many silent ones at once delay the others by that time, once.
pub const IN_FLIGHT_MAX: usize = 256;

/// Events of one receiver that are looked at when something is to be sent; the oldest first.
pub const LOOKAHEAD: usize = 256;

/// The first wait after a failed attempt.
pub const WAIT_FIRST: Duration = Duration::from_secs(1);

/// Each wait is this many times the one before.
pub const WAIT_FACTOR: f32 = 4.0;

/// The longest wait between two attempts, before jitter: after five failures at the latest a receiver
/// that is back hears within two hours.
pub const WAIT_MAX: Duration = Duration::from_secs(60 * 60);

/// How long an event is tried before it is given up: three days, so that a receiver that broke on a Friday
/// evening is mended on Monday morning without a loss.
pub const GIVE_UP: Duration = Duration::from_secs(3 * 24 * 60 * 60);

/// The longest `Retry-After` of a receiver that is followed; a longer one counts as this.
pub const RETRY_AFTER_MAX: Duration = Duration::from_secs(24 * 60 * 60);

/// How long a leader tries what is older than that before it gives up: after an outage of everything, the
/// receiver or the database of history may take an hour longer to come back than the cluster.
pub const TRIED_MIN: Duration = Duration::from_secs(60 * 60);

/// The minimum time between two wake-ups for new events, because each makes the dispatcher read
/// all waiting events. The delay of a fiftieth of a second is not noticeable.
pub const HINTS_APART: Duration = Duration::from_millis(20);

/// How often the outbox is asked without a hint.
pub const ROUND: Duration = Duration::from_secs(1);

#[cfg(test)]
mod tests {
    use super::{ATTEMPT_MAX, Duration, GIVE_UP};

    #[test]
    fn receivers_have_the_time_that_standard_webhooks_recommends() {
        let (least, most) = (Duration::from_secs(15), Duration::from_secs(30));
        assert!((least..=most).contains(&ATTEMPT_MAX), "{ATTEMPT_MAX:?}");
        // "Multiple days"; its example schedule ends after 75 hours.
        assert!(GIVE_UP >= Duration::from_secs(72 * 60 * 60), "{GIVE_UP:?}");
    }
}
