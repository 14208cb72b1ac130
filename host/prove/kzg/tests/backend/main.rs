//! Stock halo2-axiom on one side, this crate on the other, on the same circuits.
#![allow(
    clippy::unwrap_used,
    clippy::panic,
    clippy::indexing_slicing,
    reason = "a test stops at the first broken fact"
)]

mod accumulator;
mod base;
mod conformance;
mod contract;
mod degree;
mod evm;
mod gpu;
mod manual;
mod phases;
mod random;
mod record;
mod refusals;
mod stock;
mod tables;
mod transcripts;
mod wide;
