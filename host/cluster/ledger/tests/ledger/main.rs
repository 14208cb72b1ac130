//! The ledger through its public API: scenarios, refusals, plans and invariants.

#![allow(
    clippy::unwrap_used,
    clippy::expect_used,
    clippy::panic,
    clippy::indexing_slicing,
    clippy::result_large_err,
    reason = "a test fails by panicking"
)]

mod abilities;
mod attempts;
mod audit_log;
mod backlog;
mod bills;
mod certificates;
mod charges;
mod circuits;
mod codec;
mod deadlines;
mod evictions;
mod explain;
mod failed_work;
mod gpus;
mod ids;
mod invariants;
mod kit;
mod labels;
mod log;
mod long;
mod markers;
mod outages;
mod outgrown;
mod plan;
mod plugins;
mod release;
mod retries;
mod room;
mod schedule;
mod settings;
mod shared_names;
mod snapshots;
mod steady;
mod tasks;
mod tenants;
mod threads;
mod trust;
mod verifying_keys;
mod webhooks;
