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

mod archivist;
mod config;
mod descriptors;
mod desk;
mod documents;
mod enrol;
mod first_key;
mod first_party;
mod health;
mod history;
mod hot;
mod ids;
mod init;
mod link;
mod log_key;
mod memory;
mod metrics;
pub mod migrations;
mod node;
mod operator;
mod post;
mod rates;
mod relay;
mod schema;
mod secret;
mod signers;
pub mod telemetry;
pub mod tls;
mod upkeep;
mod verifier;

pub use aureole_gateway::{ApiKey, KeyHash};
pub use config::{
    Access, Archive, Cache, Cluster, Config, ConfigError, Depot, Founding, Http, Limits, Log,
    LogFormat, Metrics, NodeRole, Plugins, Receipts, ServiceUrl, Span, Tls, TokenIssuer, Traces,
    Webhooks, Worker,
};
pub use descriptors::raise_open_file_limit;
pub use enrol::{EnrolError, enrol, needs_enrolment};
pub use first_key::{FirstKeyError, first_key};
pub use first_party::mark_for_first_party;
pub use init::{InitError, NewCluster, Plan, init_cluster};
pub use log_key::LogKeyError;
pub use node::{Node, StartError};
pub use operator::{
    ArchiveReport, ClusterReport, Collection, MemberCollection, MemberReport, Operator,
    OperatorError,
};
pub use schema::{Mismatch, Schema};
