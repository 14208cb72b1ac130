//! Why a proof could not be made. No error shows a value of the witness.

use aureole_ir::Refusal;

/// Why a proof could not be made.
#[derive(Debug, thiserror::Error)]
pub enum Error {
    /// The witness has another shape than the circuit.
    #[error(transparent)]
    Refused(#[from] Refusal),
    /// The witness does not satisfy a lookup.
    #[error("an input of lookup {0} is not in its table")]
    Lookup(usize),
    /// A challenge made a denominator zero. The chance is negligible.
    #[error("a challenge made a denominator zero; prove again")]
    ZeroDenominator,
    /// The operating system's random generator failed.
    #[cfg(feature = "os-random")]
    #[error("the operating system gave no randomness: {0}")]
    Randomness(getrandom::Error),
    /// The caller gave no columns for the second phase.
    #[error("the proof was stopped before its second phase")]
    NoSecondPhase,
    /// The transcript refused a value.
    #[error("could not write the proof: {0}")]
    Transcript(#[from] std::io::Error),
}
