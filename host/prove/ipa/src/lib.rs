//! halo2 with the inner product argument over Vesta: parameters, keys, proofs and verification.
//!
//! [`Halo2Ipa`] is the entry point: it is synchronous, shared by reference between threads, and
//! keeps its keys within a byte budget. What it promises:
//!
//! - The verifying key equals, byte for byte in its pinned form, the one that stock halo2 makes
//!   of the author's own circuit, so proofs are exchangeable with native code.
//! - Proofs and public inputs have one exact length, checked before anything is verified.
//! - Blinding is the operating system's randomness. Only tests give their own, to [`ProvingKeys::prove`].
//! - A panic inside halo2 is an error, never an unwinding caller.
//!
//! It never opens a socket and touches no file but the public parameters in [`ParamsDir`] and its proving keys.

mod backend;
mod estimate;
mod halo2_ipa;
mod keys;
mod limits;
mod mock;
mod pair;
mod params;
mod pinned;
mod processor;
mod proof_length;
mod proving;
mod rebuild;
mod speed;
mod transcript;
mod verify;

use aureole_backend::{Error, KeyDigest, KeyFacts, values};
pub use aureole_kernels::jobs::with_changing_pools;
pub use estimate::{estimate, verifying_bytes};
pub use halo2_ipa::Halo2Ipa;
pub use keys::{CRATES, KEY_DOMAIN, VerifyingKeys};
pub use limits::{BATCH_MAX, K_MAX};
pub use mock::mock;
pub use pair::KeyPair;
pub use params::{ParamsDir, PastaParams, keys_in_memory, params_in_memory};
pub use processor::{arithmetic, processor};
pub use proving::ProvingKeys;
pub use speed::{Speed, proof_work};

/// A point of the curve that proofs are made over, in affine coordinates.
pub type Vesta = pasta_curves::EqAffine;
