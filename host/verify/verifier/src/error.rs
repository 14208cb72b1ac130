//! Why a file could not be checked. A proof that does not hold is a verdict, not an error.

/// An error of the caller's [`Parameters`](crate::Parameters), or of a proof system.
pub type Cause = Box<dyn std::error::Error + Send + Sync>;

/// Why there is no verdict.
#[derive(Debug, thiserror::Error)]
#[non_exhaustive]
pub enum Error {
    /// The file is malformed, or above a limit.
    #[error(transparent)]
    File(#[from] aureole_proof_file::Error),
    /// The circuit's bytes are malformed.
    #[error("the proof's circuit cannot be read")]
    Decode(#[from] aureole_ir::DecodeError),
    /// The circuit breaks a rule or a limit.
    #[error("the proof's circuit is refused")]
    Circuit(#[from] aureole_ir::Refusal),
    /// The public inputs are not those of the circuit.
    #[error("{0}")]
    PublicInputs(String),
    /// A key or an expectation of the recipient is malformed.
    #[error("{0}")]
    Recipient(String),
    /// The file costs more than the recipient allows.
    #[error(
        "the file's circuit needs an estimated {needed} seconds of work, and the limit is {limit}"
    )]
    Work {
        /// The estimate, in seconds of one core.
        needed: u64,
        /// The recipient's limit.
        limit: u64,
    },
    /// This build lacks the circuit's proof system.
    #[error(
        "this program cannot verify proofs of {0}: for Ethereum, build it with the feature `evm`, or \
         `bls12-381` for that curve; for Midnight, ask a node"
    )]
    Backend(&'static str),
    /// The public parameters are missing, or the caller declined the work.
    #[error(transparent)]
    Parameters(Cause),
    /// The proof system cannot make or read the key.
    #[error("the verifying key cannot be used")]
    Key(#[source] Cause),
}

impl Error {
    pub(crate) fn key(cause: impl Into<Cause>) -> Self {
        Self::Key(cause.into())
    }
}

/// Shortens and escapes a sender's text for a message.
pub(crate) fn quoted(text: &str) -> String {
    const CHARS_MAX: usize = 512;
    let each = text.chars().take(CHARS_MAX);
    each.collect::<String>().escape_debug().to_string()
}
