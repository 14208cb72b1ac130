//! Private PostgreSQL, Redis, MinIO, OCI and Prometheus servers for tests: real ones, on free loopback ports, in temporary
//! folders, that can be killed and started again. And an EVM, which runs contracts. [`Need`] lists what a
//! machine must have for tests.
//!
//! It depends on no other crate of the workspace, so the tests of every crate may use it.

mod child;
mod evm;
mod foundry;
mod minio;
mod needs;
mod npm;
mod open_files;
mod ports;
mod postgres;
mod prometheus;
mod redis;
mod registry;

pub use evm::{Call, Deployed, Solidity};
pub use foundry::{Anvil, Outcome, Trial, forge};
pub use minio::Minio;
pub use needs::Need;
pub use npm::npm_folder;
pub use open_files::raise_open_file_limit;
pub use ports::{free_address, free_port, free_ports};
pub use postgres::Postgres;
pub use prometheus::{Prometheus, promtool};
pub use redis::Redis;
pub use registry::Registry;
