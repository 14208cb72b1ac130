//! Checks this build against what `tests/released/` recorded of earlier releases.

mod data;
mod interfaces;
