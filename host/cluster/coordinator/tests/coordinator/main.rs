//! The coordinator through its public API: proposals, restarts, workers and their results, and
//! groups of coordinators over real connections.

#![allow(
    clippy::unwrap_used,
    clippy::expect_used,
    clippy::panic,
    clippy::indexing_slicing,
    reason = "a test fails by panicking"
)]

mod acts;
mod bills;
mod completions;
mod confirmations;
mod damage;
mod deliveries;
mod disks;
mod elections;
mod failing;
mod fairness;
mod group;
mod hangs;
mod kill;
mod kit;
mod leaders;
mod leases;
mod membership;
mod placement;
mod restarts;
mod tenants;
mod waiting;
mod wire;
mod workers;
