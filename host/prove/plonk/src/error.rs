//! Why a proof could not be made. No error shows a value of the witness.

use std::{error, fmt, io};

use aureole_ir::Refusal;

/// Why a proof could not be made.
#[derive(Debug)]
pub enum Error {
    /// The witness has another shape than the circuit.
    Refused(Refusal),
    /// The witness does not satisfy a lookup.
    Lookup(usize),
    /// A challenge made a denominator zero. The chance is negligible.
    ZeroDenominator,
    /// The operating system's random generator failed.
    #[cfg(feature = "os-random")]
    Randomness(getrandom::Error),
    /// The caller gave no columns for the second phase.
    NoSecondPhase,
    /// The transcript refused a value.
    Transcript(io::Error),
}

impl fmt::Display for Error {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Refused(refusal) => refusal.fmt(f),
            Self::Lookup(index) => write!(f, "an input of lookup {index} is not in its table"),
            Self::ZeroDenominator => {
                f.write_str("a challenge made a denominator zero; prove again")
            }
            #[cfg(feature = "os-random")]
            Self::Randomness(error) => {
                write!(f, "the operating system gave no randomness: {error}")
            }
            Self::NoSecondPhase => f.write_str("the proof was stopped before its second phase"),
            Self::Transcript(error) => write!(f, "could not write the proof: {error}"),
        }
    }
}

impl error::Error for Error {
    fn source(&self) -> Option<&(dyn error::Error + 'static)> {
        match self {
            Self::Transcript(error) => Some(error),
            _ => None,
        }
    }
}

impl From<Refusal> for Error {
    fn from(refusal: Refusal) -> Self {
        Self::Refused(refusal)
    }
}

impl From<io::Error> for Error {
    fn from(error: io::Error) -> Self {
        Self::Transcript(error)
    }
}
