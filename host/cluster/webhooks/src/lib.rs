//! Sends signed events to untrusted receivers.
//!
//! The only crate that connects to addresses that tenants choose. [`Rules`] decide which ones are
//! allowed, [`Sender`] makes one attempt with strict limits, and [`Dispatcher`] retries until the
//! event is delivered or given up. The [`Outbox`] keeps the events and their results.

mod courier;
mod guard;
mod journal;
pub mod limits;
mod permits;
mod range;
mod resolve;
mod schedule;
mod send;
mod sign;

pub use courier::{Dispatcher, Endpoint, Outbox, Payload, PayloadError};
pub use guard::{Denied, Rules, Target};
pub use journal::{Attempt, Progress};
pub use resolve::{Resolve, ResolveError, SystemResolver};
pub use schedule::Schedule;
pub use send::{Notification, SendError, Sender, TrustError};
pub use sign::{SigningKey, verify};
