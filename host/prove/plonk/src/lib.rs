//! halo2's prover, straight from a recorded circuit, for any commitment scheme.
//!
//! The protocol is that of the halo2 book's chapter "Proving system". This crate commits to the columns, builds the
//! lookup and permutation arguments and the quotient, and writes the evaluations. A [`Scheme`] then opens them.
//!
//! Stock halo2 verifies the proofs. Blinding values are drawn in the order in which `halo2_proofs` draws them, so
//! the same randomness gives the same proof.

mod assignment;
mod budget;
mod constraints;
mod cost;
mod error;
mod generators;
mod key;
mod lookup;
mod openings;
mod parts;
mod permutation;
mod prove;
mod quotient;
mod repeat;
mod scheme;
mod selectors;
mod slots;
#[cfg(test)]
mod tests;

pub use assignment::{Assignment, divide_cells};
pub use budget::Budget;
pub use cost::Footprint;
pub use error::Error;
pub use generators::{Committer, Generators};
pub use key::{BorrowedKey, KeyCommitments, KeyPolynomials, KeyStore, ProvingKey};
pub use openings::{PointSet, Polynomial};
pub use prove::{CommitPhase, SecondPhase, Synthesis};
pub use repeat::{Attempt, on_card_or_processor};
#[cfg(feature = "os-random")]
pub use scheme::OsRandomness;
pub use scheme::{Mask, Point, Prover, Randomness, Scalar, Scheme, TableSize, Transcript};
pub use selectors::{SelectorColumn, Selectors};
