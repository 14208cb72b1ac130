//! The root of the module that `aureole-patch` adds to `midnight-proofs`. The inserted lines call these functions.

mod convert;
mod keys;
mod params;
mod prove;
// The command takes this file from the crate `aureole-midnight`.
#[rustfmt::skip]
mod system;
mod witness;

pub(crate) use self::{
    keys::{bytes_of_missing_cosets, is_ours, proving_key, read_key, verifying_key, with_cosets},
    params::{generators, generators_for_values, key_generators},
    prove::Prover,
};
