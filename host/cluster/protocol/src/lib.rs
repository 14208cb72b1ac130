//! The cluster's private protocol: its gRPC messages and services, the redirect to the leader, and transfers of blobs.

pub mod headers;
pub mod internal;
pub mod leader;
pub mod transfer;
