//! The gateway on real sockets, in front of an in-memory fake platform.
#![allow(
    clippy::unwrap_used,
    clippy::expect_used,
    clippy::panic,
    reason = "a test that cannot go on should stop"
)]

#[path = "http/access.rs"]
mod access;
#[path = "http/batches.rs"]
mod batches;
#[path = "http/bodies.rs"]
mod bodies;
#[path = "http/checks.rs"]
mod checks;
#[path = "http/connections.rs"]
mod connections;
#[path = "http/console.rs"]
mod console;
#[path = "http/contract.rs"]
mod contract;
#[path = "http/descriptors.rs"]
mod descriptors;
#[path = "http/events.rs"]
mod events;
#[path = "http/fields.rs"]
mod fields;
#[path = "http/floods.rs"]
mod floods;
#[path = "http/frames.rs"]
mod frames;
#[path = "http/grpc.rs"]
mod grpc;
#[path = "http/heads.rs"]
mod heads;
#[path = "http/house.rs"]
mod house;
#[path = "http/leavers.rs"]
mod leavers;
#[path = "http/log.rs"]
mod log;
#[path = "http/methods.rs"]
mod methods;
#[path = "http/midnight.rs"]
mod midnight;
#[path = "http/neighbours.rs"]
mod neighbours;
#[path = "http/openapi.rs"]
mod openapi;
#[path = "http/plugins.rs"]
mod plugins;
#[path = "http/preconditions.rs"]
mod preconditions;
#[path = "http/proofs.rs"]
mod proofs;
#[path = "http/tasks.rs"]
mod tasks;
#[path = "http/verbs.rs"]
mod verbs;
#[path = "http/verify_page.rs"]
mod verify_page;
#[path = "http/webhooks.rs"]
mod webhooks;
#[path = "http/wire.rs"]
mod wire;
