//! The GPU's prover without a GPU: its kernels' source, their PTX, and its faults.
//!
//! `host/prove/kzg/tests` compares the bytes of whole proofs, for many more circuits.
#![allow(
    clippy::unwrap_used,
    clippy::panic,
    unsafe_code,
    reason = "a test stops at the first broken fact, and a driver works with addresses"
)]

mod circuits;
mod faults;
mod interpreter;
mod kernels;
mod library;
