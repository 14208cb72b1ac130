//! Stories of a whole cluster under faults: real processes, real faults, real proofs.
//!
//! Each file covers one kind of fault. A story runs clients, injects the fault, checks that it took
//! effect, and ends with the common audit: nothing acknowledged is lost, each task has one
//! completion, no invalid proof is served, the coordinators agree, and the clients' history is
//! linearizable.

#![allow(
    clippy::expect_used,
    reason = "a refusal that does not come fails its test"
)]

mod aged;
mod archive;
mod backup;
mod ceremony;
mod clocks;
mod copies;
mod direct;
mod disks;
mod drain;
mod fairness;
mod files;
mod hangs;
mod healing;
mod history;
mod kills;
mod large;
mod losses;
mod members;
mod midnight;
mod network;
mod object_store;
mod outages;
mod pairs;
mod pauses;
mod power;
mod races;
mod readme;
mod restarts;
mod same;
mod secrets;
mod slow;
mod story;
mod sweep;
mod unequal;
mod verifying;
mod webhooks;
mod workers;
