//! Midnight's proof system: PLONK with KZG over BLS12-381, as ledger 8 verifies it.
//!
//! Our prover makes the proofs, `midnight-proofs` verifies them, and its prover is the fallback. A circuit names the
//! digest of its verifying key, and gets keys only if they have that digest.

mod backend;
mod cost;
mod own;
mod pair;
mod params;
mod stock;
mod system;
mod verifying;

use std::panic::{AssertUnwindSafe, catch_unwind};

use aureole_backend::Error;
use midnight_proofs::{poly::kzg::KZGCommitmentScheme, transcript::CircuitTranscript};

pub use aureole_kzg::MidnightFile as Published;
pub use backend::Midnight;
pub use pair::KeyPair;
pub use params::{K_SLOW, ParamsDir};
pub use verifying::constraint_system;

/// The crates whose verifier accepts the proofs.
pub const CRATES: &str = "midnight-proofs 0.7, midnight-zk-stdlib 1";

type Kzg = KZGCommitmentScheme<midnight_curves::Bls12>;
type Transcript = CircuitTranscript<blake2b_simd::State>;

/// Turns a panic into an error.
fn guard<T>(during: &'static str, work: impl FnOnce() -> Result<T, Error>) -> Result<T, Error> {
    catch_unwind(AssertUnwindSafe(work)).map_err(|payload| Error::panicked(during, &*payload))?
}

/// Wraps the error of a prover.
fn failed<E: std::error::Error + Send + Sync + 'static>(
    during: &'static str,
) -> impl Fn(E) -> Error {
    move |source| Error::Halo2 {
        during,
        source: Box::new(source),
    }
}
