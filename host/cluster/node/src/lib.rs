//! Assembles one process: configuration, telemetry, wiring, health and shutdown.
//!
//! ```text
//!  gateway ── Platform ──▸ relay ──▸ desk of the leader ──┬──▸ coordinator ◂── gRPC ──▸ worker
//!                            │                            ├──▸ blobs, keys, archive       │
//!                            └── gRPC to another leader   └──▸ verifier children    sandbox, prover
//!                                                                                     children
//! ```
//!
//! The node connects the other crates and leaves the decisions to them.

mod certificates;
mod config;
mod denylist;
mod descriptors;
mod enrol;
mod first_key;
mod first_party;
mod init;
mod link;
mod log_key;
mod memory;
mod metrics;
pub mod midnight;
pub mod migrations;
mod node;
mod open_history;
mod operator;
pub mod private;
mod rates;
mod restore;
#[cfg(test)]
#[path = "../../desk/src/single.rs"]
mod single;
pub mod telemetry;
mod upkeep;

use aureole_desk::{self as desk, archivist, health, history, post, secret, verifier};

pub use aureole_authority as tls;
pub use aureole_desk::health::certificates::expiry;
pub use aureole_desk::{Mismatch, Schema, canonical_params, ledger_naming};
pub use aureole_gateway::{ApiKey, KeyHash};
pub use config::{
    Access, Archive, Cache, Cluster, Config, ConfigError, Depot, Founding, Http, Limits, Log,
    LogFormat, Metrics, Midnight, NodeRole, Plugins, Receipts, S3, ServiceUrl, Span, Tls,
    TokenIssuer, Traces, Webhooks, Worker,
};
pub use descriptors::raise_open_file_limit;
pub use enrol::{EnrolError, enrol, needs_enrolment};
pub use first_key::{FirstKeyError, first_key};
pub use first_party::{first_party_component, mark_for_first_party};
pub use init::{InitError, NewCluster, Plan, init_cluster};
pub use log_key::LogKeyError;
pub use node::{Node, StartError};
pub use operator::{
    ArchiveReport, CertificateReport, CertificatesReport, Change, ClusterReport, Collection,
    MemberCollection, MemberReport, MoveReport, Operator, OperatorError, RevokeTarget,
};
pub use restore::{
    FinishError, FinishRequest, HeldCredential, RestoreReport, RevokedId, Withdrawal,
    finish_restore, surviving_withdrawals,
};
