//! The REST and gRPC server: it turns requests into verbs, and their results into responses.
//!
//! Start with [`Platform`], which performs the verbs of `host/cluster/verbs`, and [`serve`], the accept loop.
//! A request passes `edge` (id, slot, panics, log line), `routes` (the router), `access` (roles), `extract` and
//! `body` (text to types, within limits), the platform, and `answer` (results to responses). `grpc` turns a message
//! into the same request, and the answer into a message.

mod access;
mod answer;
mod body;
mod budget;
mod caller;
mod client_address;
mod config;
mod console;
mod cors;
mod edge;
mod extract;
mod grpc;
mod gzip;
mod json;
mod limiter;
pub mod limits;
mod midnight;
mod openapi;
mod page_files;
mod platform;
mod prove_page;
mod routes;
mod serve;
mod shared;
mod shares;
mod submission;
mod tenant_connections;
mod verify_page;
mod watch;

pub use access::Access;
pub use aureole_verbs::{ApiKey, Caller, Credential, KeyHash};
pub use client_address::network;
pub use config::Config;
pub use limiter::{Limiter, MemoryLimiter, Rates};
pub use midnight::{Fallback, FallbackBody, FallbackServer, Midnight, MidnightNode};
pub use openapi::document as openapi;
pub use platform::Platform;
pub use routes::{grpc_methods, table};
pub use serve::serve;
