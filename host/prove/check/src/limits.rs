//! The limits of this crate, each with its reason.

/// Most failures that a check or a diagnosis lists.
///
/// Each already stands for all rows on which one constraint fails, and a person reads the first
/// few; the list travels in a task's problem, which is bounded as well.
pub const FAILURES_MAX: usize = 16;

/// Most cells that one failure names.
///
/// A person compares a handful; the widest gates in use (Sinsemilla, Poseidon's partial rounds)
/// read under twenty. Sixteen failures of 32 cells stay below 100 KB as JSON.
pub const FAILURE_CELLS_MAX: usize = 32;

/// Rows that one parallel job of the check evaluates: some 50 µs of work on a small gate, so
/// that scheduling does not show.
pub(crate) const CHECK_ROWS_PER_JOB: usize = 256;

/// Failures shown for an unsatisfied witness; the rest follows from the first ones.
pub(crate) const FAILURES_SHOWN: usize = 4;
