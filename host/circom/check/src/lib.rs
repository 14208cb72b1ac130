//! The trusted part of the translation from circom: the reader of `.r1cs` files, and the check that a circuit implies
//! each constraint of such a file.
//!
//! A mistake anywhere else in the translation makes a build or a proof fail. Only a mistake in this crate could let a
//! false statement be proved, so it stays small and knows nothing of the translator's gate or passes.

mod certificate;
mod check;
mod r1cs;
mod scalar;

pub use certificate::{Cell, Certificate, Source, Step, Term};
pub use check::{CheckError, check, wires};
pub use r1cs::{Combination, R1cs, R1csError};
pub use scalar::Scalar;
