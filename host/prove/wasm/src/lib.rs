//! What the WebAssembly modules of the npm package `aureole-prove` share. Only that package uses this crate.
//!
//! As on a node, one module runs the plugin and another proves: `sandbox`, and one of `pasta`, `evm` and `midnight`.
//! Circuits and witnesses pass between them as their canonical bytes, through `host/prove/page/web/worker.js`.

pub mod host;
pub mod limits;
mod problem;
pub mod prover;

pub use problem::Problem;
