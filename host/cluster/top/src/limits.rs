//! The limits of this crate, each with its reason.

use std::time::Duration;

/// The period for throughput, latency and failures: what an operator needs after an alert, on one
/// screen.
pub const MINUTES: u32 = 15;

/// Tasks of a page of the first look: the most that a node gives.
pub const FIRST_PAGE: u32 = 200;

/// Pages of the first look: two thousand tasks, in about a second. What ended earlier is not counted,
/// and the frame says so.
pub const FIRST_PAGES_MAX: u32 = 10;

/// Tasks of a page of every later look: as a rule few have ended since the one before.
pub const LATER_PAGE: u32 = 50;

/// Pages of every later look. A cluster in which more than four hundred tasks end between two looks
/// is counted in part, and the frame says so.
pub const LATER_PAGES_MAX: u32 = 8;

/// Tasks kept: those of the first look, and as many as come after it within the time that counts.
pub const TASKS_MAX: u32 = 20_000;

/// The shortest time between two looks: a node answers one in a few milliseconds, an eye needs more.
pub const EVERY_MIN: Duration = Duration::from_millis(500);

/// How often the screen is looked at for another size while nothing else happens.
pub const REDRAW_EVERY: Duration = Duration::from_millis(250);

/// Unread key presses: more never occur between two reads.
pub const KEYS_MAX: u32 = 64;
