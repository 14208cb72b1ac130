//! The client's calls: every API operation has one, what they send, and how they handle streamed
//! responses.
#![allow(
    clippy::unwrap_used,
    clippy::expect_used,
    clippy::panic,
    clippy::indexing_slicing,
    reason = "a test that cannot go on should stop"
)]

mod batches;
mod lists;
mod script;
mod verbs;
mod watch;
