//! Verifies a proof file without a node, and says which key it trusted.
//!
//! [`verify`] is the entry point. It uses no network, clock or store, and stock halo2 checks the proof.
//! The process keeps the keys that it has made in memory, and [`verify_many`] checks many proofs together.
//!
//! The sender chose everything in a file. A key's digest binds the circuit, with its ceremony and the
//! names of its public inputs. It does not bind the plugin's name, parameters or presentation: a
//! [`Verdict`] takes those from the verifier's own table, or reports them as the sender's words.

pub mod amount;
mod applications;
mod batch;
mod cache;
mod check;
mod comparison;
mod error;
#[cfg(feature = "evm")]
mod evm;
#[cfg(feature = "evm")]
mod key_file;
mod keys;
mod known;
pub mod limits;
mod parameters;
mod public_inputs;
mod reading;
mod receipt;
mod recipient;
mod verdict;
mod work;

pub use applications::{BallotTerms, Holding, Published};
pub use aureole_ipa::PastaParams;
pub use batch::{Request, verify, verify_many, verify_with};
pub use error::{Cause, Error};
#[cfg(feature = "evm")]
pub use key_file::key_file;
pub use known::{KnownCircuit, KnownPlugin, known_plugins};
pub use parameters::{Computed, Parameters};
pub use public_inputs::public_values;
pub use reading::claim;
pub use recipient::{Expectation, OneOf, Options, Recipient, key_file_digest};
pub use verdict::{
    About, CeremonyUsed, Outcome, PublicValue, Publication, Reason, ReasonCode, ReceiptFacts,
    Trust, Verdict,
};
