//! The public API: the documents of REST and the descriptors of gRPC.

pub mod ceremony;
pub mod json;
mod problem;
pub mod rest;
pub mod upload;

pub use aureole_codes as codes;
pub use problem::{DETAIL_MAX, MEDIA_TYPE, PATH_MAX, Problem};

/// The descriptors of the files in `proto/aureole/v1/`.
pub const DESCRIPTORS: &[u8] = include_bytes!("generated/aureole.v1.bin");
