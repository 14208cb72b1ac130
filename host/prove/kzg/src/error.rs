//! Errors of this crate. They contain no value of a witness.

use std::{any::Any, io, path::PathBuf};

use aureole_ir::{Circuit, Refusal};

use crate::{Curve, limits::PANIC_MESSAGE_MAX};

/// A failure of this crate.
#[derive(Debug, thiserror::Error)]
#[non_exhaustive]
pub enum Error {
    /// The circuit names a proof system or a field that this prover is not for.
    #[error(
        "contracts cannot verify proofs of this circuit: it is for {found}, and they need halo2-kzg \
         over bn254-scalar or kzg-bls12-381"
    )]
    Backend {
        /// What the circuit names.
        found: String,
    },
    /// A stored verifying key is not that of the circuit.
    #[error("the stored verifying key {fault}")]
    StoredKey {
        /// What is wrong with it.
        fault: &'static str,
    },
    /// Parameters were asked for a k outside the supported range.
    #[error("k is {k}; it must be from 1 to {max}")]
    K {
        /// The k asked for.
        k: u32,
        /// The largest k.
        max: u32,
    },
    /// A parameter file cannot be used.
    #[error("{}: {fault}", path.display())]
    Params {
        /// The file.
        path: PathBuf,
        /// What is wrong with it.
        fault: ParamsFault,
    },
    /// A folder has no parameters for so many rows.
    #[error("there are no parameters for circuits of 2^{k} rows yet: {advice}")]
    NoParams {
        /// The circuit's k.
        k: u32,
        /// The smallest published file that will do.
        file: String,
        /// What to run.
        advice: String,
    },
    /// A circuit names a ceremony that is not known.
    #[error(
        "there is no ceremony {name:?}: use a name of `aureole params ceremonies`, or the fingerprint \
         of a ceremony that was imported with --trust"
    )]
    NoCeremony {
        /// The beginning of the name.
        name: String,
    },
    /// A circuit names a ceremony over the other curve.
    #[error(
        "the ceremony {ceremony} is over {found}, and the circuit over {needed}: leave out \"$ceremony\", or name a \
         ceremony over {needed}"
    )]
    OtherCurve {
        /// The ceremony's name.
        ceremony: String,
        /// Its curve.
        found: Curve,
        /// The circuit's curve.
        needed: Curve,
    },
    /// The parameters at hand are for fewer or more rows than the circuit has.
    #[error("the circuit has 2^{circuit} rows, but the parameters are for 2^{params}")]
    ParamsSize {
        /// The circuit's k.
        circuit: u32,
        /// The parameters' k.
        params: u32,
    },
    /// halo2-axiom would make keys and proofs for a lower degree than the circuit's, and such proofs
    /// verify nowhere.
    #[error(
        "the circuit has degree {circuit}, and halo2-axiom stops at {most}: start this process with \
         the environment variable MAX_DEGREE={circuit} or more"
    )]
    MaxDegree {
        /// The circuit's degree.
        circuit: u32,
        /// The largest degree that this process works with.
        most: u32,
    },
    /// The witness or the public inputs do not fit the circuit.
    #[error(transparent)]
    Refused(#[from] Refusal),
    /// A field element is not canonical; a checked circuit or witness has none.
    #[error("field element {index} of {what} is not below the modulus")]
    NonCanonical {
        /// Where the element stands.
        what: &'static str,
        /// Its index there.
        index: usize,
    },
    /// The circuit has challenges, and the caller gave no values for them.
    #[error("the circuit has challenges, and the second phase of its witness is missing")]
    NoSecondPhase,
    /// Our prover could not make the proof.
    #[error(transparent)]
    Prover(aureole_plonk::Error),
    /// Upstream halo2 refused.
    #[error("upstream halo2 refused during {during}")]
    Halo2 {
        /// The step.
        during: &'static str,
        /// Its own error.
        #[source]
        source: Box<dyn std::error::Error + Send + Sync>,
    },
    /// Upstream halo2 or snark-verifier panicked.
    #[error("upstream halo2 panicked during {during}: {message}")]
    Panicked {
        /// The step.
        during: &'static str,
        /// The panic's message, cut to a bounded length.
        message: String,
    },
    /// snark-verifier writes contracts in a form that this crate does not know.
    #[error("snark-verifier wrote a contract of an unknown form; version 0.2.7 is needed")]
    Contract,
    /// The proof does not verify under the key with these public inputs.
    #[error("the proof does not verify with this circuit's key and these public inputs")]
    Invalid,
    /// A proof has the wrong length: all proofs of a circuit have the same.
    #[error("the proof has {found} bytes; proofs of this circuit have exactly {expected}")]
    ProofLength {
        /// The exact length.
        expected: u64,
        /// The length found.
        found: u64,
    },
}

/// Why a file of parameters is refused.
#[derive(Debug, thiserror::Error)]
#[non_exhaustive]
pub enum ParamsFault {
    /// The file could not be read or written.
    #[error("could not {action} it: {source}")]
    Io {
        /// What was being done.
        action: &'static str,
        /// The cause.
        #[source]
        source: io::Error,
    },
    /// The file has neither format.
    #[error(
        "this is not a parameter file: use a .ptau file of snarkjs, or parameters that halo2 wrote"
    )]
    Unknown,
    /// The file ends early.
    #[error("the file is incomplete: it has {found} bytes of {needed}; copy or download it again")]
    Cut {
        /// Bytes it should have at least.
        needed: u64,
        /// Bytes it has.
        found: u64,
    },
    /// A `.ptau` file for another pairing.
    #[error(
        "these parameters are for another curve; use a file for BN254 or BLS12-381, which snarkjs calls bn128 and bls12381"
    )]
    Curve,
    /// Parameters over one curve, where a ceremony over the other was asked for.
    #[error(
        "these parameters are over {found}, and {needed} is needed: use {file} or a larger one"
    )]
    OtherCurve {
        /// The file's curve.
        found: Curve,
        /// The curve of the ceremony that was asked for.
        needed: Curve,
        /// The smallest published file that will do.
        file: String,
    },
    /// A file with the secret of Midnight's ceremony, and other points than the published ones.
    #[error(
        "the file does not have the digest that Midnight published: remove it, and download it again"
    )]
    Altered,
    /// Fewer rows than asked for.
    #[error(
        "the file is for circuits of up to 2^{found} rows, and 2^{needed} are needed: use {file} or a \
         larger one"
    )]
    TooSmall {
        /// The file's k.
        found: u32,
        /// The k asked for.
        needed: u32,
        /// The smallest published file that will do.
        file: String,
    },
    /// A `.ptau` file that is not one of the published ones.
    #[error(
        "the file is not from a known ceremony: its BLAKE2b hash {found} was not published. Its maker \
         may know the secret and could forge proofs; use {file}"
    )]
    Unpublished {
        /// The file's BLAKE2b-512.
        found: String,
        /// The smallest published file that will do.
        file: String,
    },
    /// Parameters whose secret is not that of a known ceremony.
    #[error(
        "these parameters are not from a known ceremony. Their maker may know the secret and could \
         forge proofs; use {file}. If you trust their maker, compare the fingerprint {fingerprint} with \
         the one that the maker published, and import with --trust FINGERPRINT"
    )]
    Secret {
        /// SHA-256 of the secret's point.
        fingerprint: String,
        /// The smallest published file that will do.
        file: String,
    },
    /// Parameters of another ceremony than the one asked for.
    #[error("these parameters are of the ceremony {found}, and {expected} was expected")]
    OtherCeremony {
        /// The file's ceremony.
        found: String,
        /// The ceremony asked for.
        expected: String,
    },
    /// A kept file does not have the digest in its name.
    #[error("the file is damaged: remove it, and import the parameters again")]
    Damaged,
    /// Coordinates that are not on the curve.
    #[error("point {index} is not on the curve")]
    Point {
        /// Index among the points read.
        index: usize,
    },
    /// A point of the curve outside the group that proofs compute in.
    #[error("point {index} is on the curve, but not in its subgroup of prime order")]
    Subgroup {
        /// Index among the points read.
        index: usize,
    },
    /// Points that do not belong together.
    #[error("the points are not powers of one secret")]
    Powers,
    /// The secret is 1.
    #[error(
        "the file has no contribution, so its secret is 1 and proofs can be forged: import a finished ceremony's file"
    )]
    NoContribution,
    /// The points for evaluations do not match the powers.
    #[error("the points for evaluations do not match the powers")]
    Evaluations,
}

// === impl Error ===

impl Error {
    /// Stable name of the variant, for logs and problem documents.
    #[must_use]
    pub fn code(&self) -> &'static str {
        match self {
            Self::Backend { .. } => "circuit.backend",
            Self::K { .. } | Self::ParamsSize { .. } => "circuit.k",
            Self::Params { fault, .. } => fault.code(),
            Self::NoParams { .. } | Self::NoCeremony { .. } => "ceremony.missing",
            Self::OtherCurve { .. } => "ceremony.curve",
            Self::MaxDegree { .. } => "prover.max_degree",
            Self::Refused(refusal) => refusal.code,
            Self::NonCanonical { .. } => "ir.field_non_canonical",
            Self::Halo2 { .. } | Self::NoSecondPhase | Self::Prover(_) => "prover.refused",
            Self::Panicked { .. } => "prover.panicked",
            Self::StoredKey { .. } => "circuit.key_mismatch",
            Self::Contract => "prover.contract",
            Self::Invalid => "proof.invalid",
            Self::ProofLength { .. } => "proof.length",
        }
    }

    pub(crate) fn backend_of(circuit: &Circuit) -> Self {
        let found = format!(
            "{} over {}",
            circuit.backend.base().name(),
            circuit.field.name()
        );
        Self::Backend { found }
    }

    /// From a caught panic's payload.
    pub(crate) fn panicked(during: &'static str, payload: &(dyn Any + Send)) -> Self {
        let text = payload
            .downcast_ref::<&'static str>()
            .copied()
            .or_else(|| payload.downcast_ref::<String>().map(String::as_str))
            .unwrap_or("no message");
        let message = text.chars().take(PANIC_MESSAGE_MAX).collect();
        Self::Panicked { during, message }
    }
}

impl From<aureole_plonk::Error> for Error {
    fn from(error: aureole_plonk::Error) -> Self {
        match error {
            aureole_plonk::Error::Refused(refusal) => Self::Refused(refusal),
            aureole_plonk::Error::NoSecondPhase => Self::NoSecondPhase,
            error => Self::Prover(error),
        }
    }
}

// === impl ParamsFault ===

impl ParamsFault {
    /// Stable name of the variant.
    #[must_use]
    pub fn code(&self) -> &'static str {
        match self {
            Self::Io { .. } => "ceremony.file",
            Self::Unknown => "ceremony.format",
            Self::Cut { .. } => "ceremony.cut",
            Self::Curve | Self::OtherCurve { .. } => "ceremony.curve",
            Self::TooSmall { .. } => "ceremony.too_small",
            Self::Unpublished { .. }
            | Self::Altered
            | Self::Secret { .. }
            | Self::OtherCeremony { .. } => "ceremony.unknown",
            Self::Point { .. }
            | Self::Subgroup { .. }
            | Self::Powers
            | Self::NoContribution
            | Self::Evaluations
            | Self::Damaged => "ceremony.points",
        }
    }
}
