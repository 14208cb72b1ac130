//! Checks whether a witness satisfies its circuit, and says why not. It needs no keys and no proof system.
//!
//! [`check()`] answers in milliseconds, [`explain`] names regions and cells, and [`search`] looks for forgotten
//! constraints. No failure shows a value unless [`explain`] was asked to include values.

mod check;
mod failure;
mod limits;

use aureole_backend::{Error, expressions, values};
pub use check::{
    Checker, Effort, check, check_drawn, check_unused_rows, diagnose, explain, forge, search,
};
pub use failure::{Cell, CellLocation, CellValue, Failure, Fault, RegionRow, Unsatisfied, Values};
pub use limits::{FAILURE_CELLS_MAX, FAILURES_MAX};
