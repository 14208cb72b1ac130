//! The interface of a proof system, [`Backend`], and the types that all proof systems share.
//!
//! This crate knows no curve and no halo2. `aureole-ipa` and `aureole-kzg` implement the trait, and
//! `aureole-prover` picks the one that a circuit names.

mod backend;
mod cache;
mod card;
mod contract;
mod cost;
mod error;
pub mod expressions;
mod holder;
mod job;
mod key_files;
mod keys;
mod limits;
mod options;
mod proof;
mod randomness;
mod report;
mod sieve;
pub mod values;
mod verdict;

pub use aureole_kernels::device::Card;
pub use backend::{Backend, WarmKeys};
pub use cache::KeyCache;
pub use card::Gpus;
pub use contract::{Contract, ContractCost};
pub use cost::{Cost, Estimate};
pub use error::Error;
pub use holder::KeyHolder;
pub use job::{JobWitness, ProofJob, SecondPhase, WitnessBytes, within, witness_count};
pub use key_files::{KeyFile, KeyFiles};
pub use keys::{KeyDigest, KeyFacts, StoredKey, key_cells};
pub use limits::{LARGE_KEY_CELLS, STORED_KEYS_BYTES, WITNESSES_MAX, circuit_limits};
pub use options::{Options, ProverKind};
pub use proof::{Proof, Timings};
pub use randomness::OsRandomness;
pub use rayon::ThreadPool;
pub use report::{CircuitReport, CircuitSetup, ReportedInput, ReportedLint};
pub use sieve::Sieve;
pub use verdict::{Reason, Verdict, split_public_inputs};
