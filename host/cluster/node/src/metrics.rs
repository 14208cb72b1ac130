//! Prometheus metrics: the counters of this process, and values that it reads at each scrape.
//!
//! ```text
//!  Prometheus ── GET /metrics ──▸ serve ──▸ gather ── Facts ──▸ sheet ──▸ page
//!                                             │ ledger, Raft, disk, worker, health
//! ```
//!
//! The same port serves `/health/live` and `/health/ready` for every role, because a worker has no
//! other port for probes.
//!
//! Metrics are for operators only, so they have their own listener. On the API's port, one
//! forgotten proxy rule would make them public. The listener asks for no API key, because
//! collectors have none: restrict access in the network.

mod facts;
mod gather;
mod serve;
mod sheet;

pub(crate) use gather::{MemberSource, Sources, WorkerSource};
pub(crate) use serve::serve;
