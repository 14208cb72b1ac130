//! What holds in every group on a simulated network, whatever goes wrong: one invariant a file.

#![allow(clippy::unwrap_used, reason = "a test fails by panicking")]

mod acknowledged;
mod catch_up;
mod changes;
mod committed;
mod digests;
mod every;
mod forgetful;
mod leaders;
mod same;
