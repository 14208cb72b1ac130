//! Groups of coordinators on a simulated network. They use the real openraft, the real log store in
//! a folder, and real gRPC messages through tonic. Only the network, the clocks and randomness are
//! simulated, and follow from a seed.
//!
//! A [`Plan`] says which fault happens when. [`run`] executes it and returns the observed
//! [`History`]. The invariants of every history are in `tests/simnet/`, one per file.

mod client;
mod deeds;
mod dial;
mod folder;
mod history;
mod limits;
mod member;
mod plan;
mod runs;
mod wire;
mod world;

pub use history::{Deed, End, History, Promise, Reign, Sample, State};
pub use plan::{Action, Plan};
pub use runs::{RunOutcome, every_run};
pub use world::run;
