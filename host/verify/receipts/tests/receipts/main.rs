//! The log's mathematics through its public API: known vectors, every small size, every refusal.

#![allow(
    clippy::unwrap_used,
    clippy::expect_used,
    clippy::panic,
    clippy::indexing_slicing,
    reason = "a test fails by panicking"
)]

mod audits;
mod checkpoints;
mod documents;
mod keys;
mod kit;
mod leaves;
mod notes;
mod proofs;
mod tiles;
mod tree;
mod vectors;
mod writer;
