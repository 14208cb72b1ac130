//! How many provers there are, what they may take, and where their parameters are.

use std::path::PathBuf;
use std::time::Duration;

use crate::message::{CircuitLimits, Setup};
use crate::process::ChildCommand;

/// Warm keys take one part in this many of the memory, all processes together.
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
    /// Whether they are made with those.
    pub setup: Setup,
    /// Bytes of proving keys that each process keeps warm.
    pub key_cache_bytes: u64,
    /// Address space of each process. It is not memory: what is not touched costs nothing.
    pub address_bytes: u64,
    /// What a circuit may take.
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

    /// Keeps to an amount of memory: all warm keys together take at most a quarter of it, so that as
    /// many proofs as there are processes find room beside them, and a circuit that does not fit is
    /// left to a larger worker ([`Error::TooSmall`]).
    #[must_use]
    pub fn within(mut self, memory_bytes: u64) -> Self {
        let each = memory_bytes / KEYS_PART / u64::from(self.size.max(1));
        self.key_cache_bytes = self.key_cache_bytes.min(each);
        self.limits.memory_bytes = memory_bytes;
        self.address_bytes = self.address_bytes.max(memory_bytes);
        self
    }
}
