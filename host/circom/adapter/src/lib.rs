//! The part of a plugin from circom that is the same for every circuit: it implements the plugin contract.
//!
//! `cargo xtask modules circom` compiles it into `../module/adapter.wasm`, which the program carries. The translator's
//! linker joins that with circom's witness module and the circuit's tables, and answers the imports of both.
#![cfg(target_arch = "wasm32")]
#![expect(
    unsafe_code,
    reason = "the linker's functions and circom's memory are outside Rust's rules"
)]

mod arithmetic;
mod circom;
mod contract;
mod convert;
mod replay;
