//! The settings of provers: their number, their limits, and the folders of their parameters.

use std::path::PathBuf;
use std::time::Duration;

use crate::message::{CircuitLimits, Setup};
use crate::process::ChildCommand;

/// The warm keys of all processes together may use the memory divided by this.
const KEYS_PART: u64 = 4;

/// How proofs are made.
#[derive(Clone, Debug)]
pub struct ProversConfig {
    /// How children are started.
    pub command: ChildCommand,
    /// Proofs at the same time, each in a process of its own.
    pub size: u32,
    /// Threads of each process.
    pub threads: u32,
    /// Folder of the public parameters.
    pub params_dir: PathBuf,
    /// Folder of a ceremony's parameters, which proofs for Ethereum are made with.
    pub ceremony_dir: PathBuf,
    /// Whether proofs for Ethereum use the ceremony's parameters or unsafe ones.
    pub setup: Setup,
    /// Bytes of proving keys that each process keeps warm.
    pub key_cache_bytes: u64,
    /// Address space of each process. Untouched pages use no memory.
    pub address_bytes: u64,
    /// The limits for a circuit.
    pub limits: CircuitLimits,
    /// Longest time for making a circuit's keys.
    pub keygen_timeout: Duration,
    /// Longest time for one proof.
    pub prove_timeout: Duration,
    /// Longest time for one verification, a batch included.
    pub verify_timeout: Duration,
    /// Added to the children's niceness.
    pub nice: i32,
}

// === impl ProversConfig ===

impl ProversConfig {
    /// One process with default limits.
    #[must_use]
    pub fn new(command: ChildCommand, params_dir: PathBuf, threads: u32) -> Self {
        Self {
            command,
            size: 1,
            threads,
            ceremony_dir: params_dir.join("bn254"),
            params_dir,
            setup: Setup::default(),
            // A k = 12 key of 10 columns takes 20 MB, a k = 14 key of 40 columns 330 MB.
            key_cache_bytes: 1 << 30,
            // Keys, one proof at its estimated limit, and the allocator's arenas.
            address_bytes: 12 << 30,
            limits: CircuitLimits::default(),
            keygen_timeout: Duration::from_secs(300),
            prove_timeout: Duration::from_secs(1800),
            verify_timeout: Duration::from_secs(120),
            nice: 10,
        }
    }

    /// Fits the settings to an amount of memory. All warm keys together take at most a quarter of
    /// it, which leaves room for one proof in each process. A circuit that does not fit is left to
    /// a larger worker ([`Error::TooSmall`]).
    #[must_use]
    pub fn within(mut self, memory_bytes: u64) -> Self {
        let each = memory_bytes / KEYS_PART / u64::from(self.size.max(1));
        self.key_cache_bytes = self.key_cache_bytes.min(each);
        self.limits.memory_bytes = memory_bytes;
        self.address_bytes = self.address_bytes.max(memory_bytes);
        self
    }
}
