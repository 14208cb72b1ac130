//! The messages between a node and its child processes.
//!
//! Each request gets any number of [`Reply::Stage`] and then one other reply. Large data follows
//! the header as byte strings, in the order that each variant documents.

use std::path::PathBuf;
use std::time::Duration;

pub use aureole_prover::Setup;
use aureole_prover::{
    CircuitReport, K_MAX, KeyFiles, LARGE_KEY_CELLS, Options, Unsatisfied, Values, Verdict,
};
use aureole_runtime::Description;
use serde::{Deserialize, Serialize};

use crate::gpus::GpuSettings;
use crate::lent::{SharedFile, SharedMemorySlices};
use crate::limits::TIMEOUT_WORK;
use crate::problem::Problem;
use crate::schemas::{SchemaRefusal, Subject};

/// Pairs of advice column and row.
type Cells = Vec<(u32, u32)>;

/// A request to a child process.
#[derive(Debug, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub(crate) enum Request {
    /// The first message of every child. Reply: [`Reply::Ready`].
    Start(Start),
    /// Compile child: scan and compile. Blobs: component. Reply: [`Reply::Compiled`].
    Compile,
    /// Sandbox child: load a plugin whose code is not in the cache. Blobs: compiled code. Reply:
    /// [`Reply::Done`].
    Load { component: Key },
    /// Sandbox child: the plugin's description. Reply: [`Reply::Described`].
    Describe { component: Key },
    /// Sandbox child: the circuit. Blobs: parameters. Reply: [`Reply::Made`].
    Circuit { component: Key },
    /// Sandbox child: the named regions and then the circuit, from one instance. Blobs: parameters. Reply:
    /// [`Reply::Made`], with both.
    CircuitAgain { component: Key },
    /// Sandbox child: the regions' names. Blobs: parameters. Reply: [`Reply::Made`].
    Annotate { component: Key },
    /// Sandbox child: the names of advice cells, as JSON. Blobs: parameters. Reply: [`Reply::Made`].
    CellNames { component: Key, cells: Cells },
    /// Sandbox child: how the layouts of key and witness differ, or no text. Blobs: parameters, input. Reply:
    /// [`Reply::Made`].
    LayoutDifference { component: Key },
    /// Sandbox process: returns the named regions of a circuit. Blobs: parameters. Reply:
    /// [`Reply::Made`].
    Regions { component: Key },
    /// Sandbox child: a witness. Blobs: parameters, input. Reply: [`Reply::Made`], or
    /// [`Reply::Lent`] for a large witness if shared memory was provided.
    Witness {
        component: Key,
        place: Option<SharedFile>,
        /// Bytes of shared memory to allocate in advance, if this process has seen no witness of the plugin.
        expected_bytes: u64,
    },
    /// Sandbox child: the second phase of a witness. Blobs: parameters, input, challenges. Reply:
    /// [`Reply::Made`].
    SecondPhase { component: Key },
    /// Prover child, after [`Reply::NeedSecondPhase`]: continue. Blobs: the second phase, or
    /// nothing to give up. Replies: those of the request that waits.
    /// Sandbox child, after [`Reply::NeedMemory`]: the same, without blobs.
    Resume,
    /// Prover child, after [`Reply::NeedThreads`]: continue with so many threads, or with the present ones.
    Threads { threads: Option<u32> },
    /// Prover child: check and keep a circuit, before any other request for it. Blobs: none, or the circuit's
    /// canonical bytes. Reply: [`Reply::Measured`].
    Measure { circuit: Key },
    /// Prover child: the next part of a circuit of `total` bytes, whose last part comes with [`Request::Measure`].
    /// Blobs: the part. Reply: [`Reply::Done`].
    CircuitPart { total: u64 },
    /// Prover child: name the code that verifies a circuit's proofs. Reply: [`Reply::Crates`].
    Crates { circuit: Key, setup: Setup },
    /// Prover child: read the circuit's verifying key instead of making it. Blobs: the key. Reply: [`Reply::Done`].
    ImportKey { circuit: Key, digest: Key },
    /// Prover child: keys of a circuit, and the facts about it. Replies: [`Reply::Usage`], [`Reply::Prepared`].
    Prepare {
        circuit: Key,
        proving: bool,
        /// Whether the report gets the lints, and a large circuit's verifying key.
        export: bool,
        /// Threads to start with, at most the child's number; 0 means all.
        threads: u32,
    },
    /// Prover child: check the witnesses, then prove. Blobs: the witnesses that were not lent. Replies:
    /// [`Reply::Usage`], [`Reply::Proved`].
    Prove {
        circuit: Key,
        /// One entry for each witness.
        lent: Vec<Option<SharedMemorySlices>>,
        /// As in `Prepare`.
        threads: u32,
        /// Prove with stock halo2, whichever prover the child was started with.
        stock: bool,
    },
    /// Prover child: only check. Blobs: witness, unless it was lent. Reply: [`Reply::Checked`].
    Check {
        circuit: Key,
        lent: Option<SharedMemorySlices>,
    },
    /// Prover child: check, and report the failures by name, with cell values only if requested.
    /// Blobs: annotations, and the witness unless it was lent. Reply: [`Reply::Checked`] or
    /// [`Reply::Unsatisfied`].
    Diagnose {
        circuit: Key,
        lent: Option<SharedMemorySlices>,
        values: Values,
    },
    /// Prover child. Blobs: public inputs and proof, alternating. Reply: [`Reply::Verdicts`].
    Verify { circuit: Key },
    /// Prover child: the contract that verifies a circuit's proofs, as JSON. Blobs: none. Reply:
    /// [`Reply::Made`].
    Contract { circuit: Key },
    /// Prover child: the verifying key for a proof file. Blobs: none. Reply: [`Reply::Done`], with the key if the
    /// proof system can read one.
    KeyForFile { circuit: Key },
    /// Prover child: a circuit's public parameters. Blobs: none. Reply: [`Reply::Done`], with their file.
    ParamsFile { circuit: Key, ceremony_dir: PathBuf },
    /// Prover child: a circuit's picture and formulas, as JSON. Blobs: the annotations, if there are any. Reply:
    /// [`Reply::Made`].
    Draw { circuit: Key, title: String },
    /// Prover child: generate the parameters that are missing on disk. Replies: [`Reply::Params`]
    /// for each k before it is generated, then [`Reply::Done`].
    GenerateParams { k_min: u32, k_max: u32 },
    /// Prover child: prove a known circuit on each of its GPUs. Reply: [`Reply::Gpus`].
    TestGpus,
    /// Schema child: check a document within so much processor time. Blobs: schema, document. Replies:
    /// [`Reply::Usage`], then [`Reply::SchemaRefused`], or [`Reply::Done`] with the document if it has changed.
    CheckSchema { subject: Subject, limit: Duration },
}

/// A reply from a child process.
#[derive(Debug, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub(crate) enum Reply {
    /// The child is set up.
    Ready,
    /// The work has reached a stage; more follows.
    Stage(Stage),
    /// Generation of the parameters for this k begins; more follows.
    Params { k: u32 },
    /// The work's peak memory and the warm keys; more follows.
    Usage(Usage),
    /// The processor time that the request took; the final reply follows.
    Spent { micros: u64 },
    /// The work is done and has no result.
    Done,
    /// The component's compiled code is not in the cache.
    NeedCode,
    /// The circuit is not known here: send its bytes with [`Request::Measure`].
    NeedCircuit,
    /// The circuit's verifying key is being made on other threads: ask again later.
    KeyPending,
    /// The request waits for [`Request::Resume`] with the second phase of the witness. Blobs: the challenges, 32
    /// bytes each.
    NeedSecondPhase,
    /// The work waits for [`Request::Threads`].
    NeedThreads,
    /// The plugin has outgrown the usual memory, and waits for [`Request::Resume`].
    NeedMemory,
    /// A line that a plugin printed, before the final reply. Only a sandbox with `show_panics` sends it.
    Printed { line: String },
    /// The plugin, the parameters, the circuit or the input is to blame.
    Refused(Problem),
    /// A document is refused by its schema.
    SchemaRefused(SchemaRefusal),
    /// This process has too little memory for the circuit.
    TooSmall { detail: String, needed: u64 },
    /// The node is to blame; another attempt may end differently.
    Failed { detail: String },
    /// Blobs: compiled code.
    Compiled { micros: u64 },
    /// The plugin's description.
    Described {
        description: Box<Description>,
        log: Vec<String>,
        micros: u64,
    },
    /// Blobs: canonical bytes of a circuit, annotations or a witness; regions, a contract or a drawing as JSON.
    Made { log: Vec<String>, micros: u64 },
    /// A witness in the provided shared memory, in three pieces: its values, and the parts of its
    /// encoding before and after them.
    Lent {
        loan: SharedMemorySlices,
        micros: u64,
    },
    /// The circuit is loaded.
    Measured(Size),
    /// The crates of a circuit's proof system, and the ceremony that the circuit names.
    Crates {
        crates: String,
        ceremony: Option<String>,
    },
    /// The GPUs that have passed their test, and why the others have not.
    Gpus {
        passed: Vec<aureole_prover::TestedGpu>,
        problems: Vec<String>,
    },
    /// Keys are warm.
    Prepared(Box<Prepared>),
    /// Blobs: proof, public inputs.
    Proved {
        check_micros: u64,
        keygen_micros: u64,
        prove_micros: u64,
        is_from_gpu: bool,
    },
    /// The witness satisfies the circuit. One blob: its public inputs.
    Checked,
    /// The witness does not satisfy the circuit.
    Unsatisfied(Box<Unsatisfied>),
    /// One for each proof, and the digest of the verifying key that gave them.
    Verdicts {
        verdicts: Vec<Verdict>,
        key: Key,
        micros: u64,
    },
}

/// A prover's peak memory during a request, and the keys that it keeps.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Usage {
    /// Peak resident memory since the work began, in bytes; 0 if the system does not report it.
    pub(crate) peak_bytes: u64,
    /// Circuits whose proving keys are in memory.
    pub(crate) warm: Vec<Key>,
    /// Bytes of those keys.
    pub(crate) warm_bytes: u64,
    /// What has gone wrong with its GPU meanwhile.
    pub(crate) gpu_problems: Vec<String>,
}

/// A digest as hex, the key of a child's tables.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, PartialOrd, Ord)]
pub(crate) struct Key(pub(crate) [u8; 32]);

/// A part of the work, for progress and timings.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Stage {
    /// Component to machine code.
    Compile,
    /// Describing the plugin and recording its circuit.
    Inspect,
    /// Making the keys.
    Keygen,
    /// The plugin computing its witness.
    Witness,
    /// Checking the witness row by row.
    Check,
    /// Proving.
    Prove,
}

/// The settings that a child process starts with.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub(crate) struct Start {
    /// The child's limit on address space.
    pub(crate) memory_bytes: u64,
    /// The child's limit on processor time; one-shot children only.
    pub(crate) cpu_seconds: Option<u64>,
    /// Added to its parent's niceness, by the parent.
    pub(crate) nice: i32,
    /// How long the parent lets the child hang during a call.
    #[serde(skip)]
    pub(crate) hang_timeout: Duration,
    /// The kind of child, with its settings.
    pub(crate) role: Role,
}

/// The kind of a child process, with the settings that only this kind needs.
#[derive(Clone, Debug, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub(crate) enum Role {
    /// Scans and compiles one component.
    Compile { limits: aureole_runtime::Limits },
    /// Checks documents against plugins' schemas.
    Schema,
    /// Runs plugins.
    Sandbox {
        limits: aureole_runtime::Limits,
        code_dir: PathBuf,
        show_panics: bool,
        /// The limits until the parent has answered [`Reply::NeedMemory`].
        at_first: Option<Box<aureole_runtime::Limits>>,
    },
    /// Makes keys and proofs, and verifies proofs.
    Prover {
        params_dir: PathBuf,
        ceremony_dir: PathBuf,
        threads: u32,
        options: Options,
        key_files: KeyFiles,
        /// See [`ProversConfig::shared_key_bytes`](crate::ProversConfig::shared_key_bytes).
        shared_key_bytes: u64,
        /// See [`ProversConfig::for_verifying`](crate::ProversConfig::for_verifying).
        verifies_only: bool,
        /// See [`ProversConfig::prepares_next`](crate::ProversConfig::prepares_next).
        prepares_next: bool,
        limits: CircuitLimits,
        setup: Setup,
        /// Without them the process never loads a GPU's driver.
        #[serde(default)]
        gpus: Option<Box<GpuSettings>>,
    },
}

/// The limits of circuits that an operator may set.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct CircuitLimits {
    /// The largest k.
    pub k_max: u32,
    /// A circuit whose key has so many cells is large: its keys are made once and stored.
    pub large_key_cells: u64,
    /// Memory available for a circuit: for parameters, keys and a proof in a prover; for parameters
    /// and a verifying key in a verifier. A circuit that needs more is left to a larger worker.
    pub memory_bytes: u64,
}

/// What a circuit takes, as its backend estimates before any key is made.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Size {
    /// Rows times advice columns.
    pub advice_cells: u64,
    /// Memory of one proof with its parameters and keys.
    pub memory_bytes: u64,
    /// The same, or the memory in which stock halo2 makes a large circuit's verifying key, if that is more.
    pub preparing_bytes: u64,
    /// Terms of one proof's multiexponentiations.
    pub work: u64,
    /// See [`CircuitLimits::large_key_cells`].
    pub is_large: bool,
    /// See [`KeyFiles::prefix`].
    pub(crate) key_prefix: Key,
    /// Its k, if it needs Pasta's parameters.
    pub(crate) pasta_k: Option<u32>,
}

/// The facts about a circuit whose keys were made.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Prepared {
    /// SHA-256 of the circuit's canonical bytes, in hex.
    pub circuit_digest: String,
    /// Identity of the verifying key, in hex.
    pub key_digest: String,
    /// SHA-256 of the key as stock halo2 writes it, in hex.
    pub pinned_sha256: String,
    /// The instance cells of the accumulator, which verifiers check beside that key.
    pub accumulator: Option<[(u32, u32); 12]>,
    /// The circuit has 2^k rows.
    pub k: u32,
    /// Whether its witnesses have a second phase.
    pub two_phases: bool,
    /// Exact length of every proof.
    pub proof_bytes: u32,
    /// The circuit's report for users: digests, shape, gates, public inputs, estimate. Only
    /// [`Provers::prepare_with`](crate::Provers::prepare_with) fills in its lints.
    pub report: CircuitReport,
    /// Microseconds that making the keys took; zero when they were warm.
    pub keygen_micros: u64,
    /// The process's peak resident memory meanwhile, in bytes; 0 if the system does not report it.
    pub peak_bytes: u64,
    /// Memory that one proof takes with its parameters and keys, predicted from the shape.
    pub memory_bytes: u64,
    /// Terms of one proof's multiexponentiations, predicted from the shape.
    pub work: u64,
}

// === impl Key ===

impl Serialize for Key {
    fn serialize<S: serde::Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.serialize_str(&hex::encode(self.0))
    }
}

impl<'de> Deserialize<'de> for Key {
    fn deserialize<D: serde::Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        let text = String::deserialize(deserializer)?;
        let mut bytes = [0; 32];
        hex::decode_to_slice(text, &mut bytes).map_err(serde::de::Error::custom)?;
        Ok(Self(bytes))
    }
}

// === impl CircuitLimits ===

impl Default for CircuitLimits {
    fn default() -> Self {
        Self {
            k_max: K_MAX,
            large_key_cells: LARGE_KEY_CELLS,
            memory_bytes: u64::MAX,
        }
    }
}

// === impl Size ===

impl Size {
    /// The factor by which the circuit's timeouts are longer than a small circuit's.
    pub fn patience(self) -> u32 {
        u16::try_from(self.work / TIMEOUT_WORK)
            .unwrap_or(u16::MAX)
            .max(1)
            .into()
    }
}

// === impl Stage ===

impl Stage {
    /// The stage's name in reports.
    #[must_use]
    pub const fn name(self) -> &'static str {
        match self {
            Self::Compile => "compile",
            Self::Inspect => "inspect",
            Self::Keygen => "keygen",
            Self::Witness => "witness",
            Self::Check => "check",
            Self::Prove => "prove",
        }
    }
}
