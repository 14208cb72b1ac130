//! Replication of blobs and keys: real depots and vaults in temporary folders, real loopback TCP.

#![allow(
    clippy::unwrap_used,
    clippy::expect_used,
    clippy::panic,
    clippy::indexing_slicing,
    reason = "a test fails by panicking"
)]

mod archived;
mod collect;
mod keys;
mod log;
mod puts;
mod references;
mod repair;
mod town;
mod wire;
