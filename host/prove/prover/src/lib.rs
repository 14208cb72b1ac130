//! Makes keys and proofs for checked circuits, verifies proofs and explains failures.
//!
//! [`Backends`] is the one registry of proof systems: it returns the [`Backend`] that a circuit names. This crate
//! also exports what its users need of the crates below it.
//!
//! ```text
//!   prover ──▶ ipa ───────┐
//!      ├─────▶ kzg ───────┼──▶ backend
//!      ├─────▶ midnight ──┤
//!      └─────▶ check ─────┘
//! ```

mod gpus;
mod registry;

pub use aureole_backend::{
    Backend, CircuitReport, CircuitSetup, Contract, ContractCost, Cost, Error, Estimate, Gpus,
    JobWitness, KeyCache, KeyDigest, KeyFacts, KeyFiles, LARGE_KEY_CELLS, Options, Proof, ProofJob,
    ProverKind, Reason, ReportedInput, ReportedLint, SecondPhase, StoredKey, ThreadPool, Timings,
    Verdict, WITNESSES_MAX, WarmKeys, circuit_limits, key_cells, split_public_inputs,
    witness_count,
};
pub use aureole_check::{
    Cell, CellLocation, CellValue, Checker, Effort, FAILURE_CELLS_MAX, FAILURES_MAX, Failure,
    Fault, RegionRow, Unsatisfied, Values, check, check_drawn, check_unused_rows, diagnose,
    explain, forge, search,
};
pub use aureole_ipa::{
    BATCH_MAX, CRATES, Halo2Ipa, K_MAX, KEY_DOMAIN, ParamsDir, ProvingKeys, Speed, VerifyingKeys,
    Vesta, arithmetic, estimate, mock, processor, proof_work, verifying_bytes,
};
#[cfg(feature = "midnight")]
pub use aureole_midnight as midnight;
pub use gpus::{TestedGpu, test_gpus};
pub use registry::{
    BACKENDS, Backends, CeremonyFile, Setup, USES_CEREMONY, ceremony_files, crates,
};
