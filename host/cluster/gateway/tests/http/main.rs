//! The gateway on real sockets, in front of an in-memory fake platform.
#![allow(
    clippy::unwrap_used,
    clippy::expect_used,
    clippy::panic,
    reason = "a test that cannot go on should stop"
)]

mod access;
mod batches;
mod bodies;
mod checks;
mod connections;
mod console;
mod contract;
mod descriptors;
mod events;
mod fields;
mod floods;
mod frames;
mod grpc;
mod heads;
mod house;
mod leavers;
mod log;
mod methods;
mod midnight;
mod neighbours;
mod openapi;
mod plugins;
mod preconditions;
mod proofs;
mod tasks;
mod verbs;
mod verify_page;
mod webhooks;
mod wire;
