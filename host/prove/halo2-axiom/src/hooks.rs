//! The root of the module that `aureole-patch` adds to halo2-axiom. The library does not compile this file.
//!
//! The lines that the command inserts call these functions. Each returns `None` to leave the work to stock's code.
#![allow(dead_code, unused_imports, reason = "older releases have fewer calls")]

mod assembly;
mod convert;
mod key;
mod keygen;
mod prove;
mod record;
mod witness;

pub(crate) use self::{
    keygen::{generators, generators_for_values, proving_key, verifying_key},
    prove::{proof, proof_from_advice},
};
