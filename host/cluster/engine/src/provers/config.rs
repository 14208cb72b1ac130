//! The settings of provers: their number, their limits, and the folders of their parameters.

use std::path::PathBuf;
use std::time::Duration;

use aureole_prover::{KeyFiles, Options, ProverKind};

use crate::gpus::GpuSettings;
use crate::limits::{HANG_TIMEOUT, VERIFYING_KEYS_BYTES_MIN};
use crate::message::{CircuitLimits, Setup};
use crate::process::ChildCommand;

/// The warm keys and tables of all processes together may use the memory divided by this.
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
    /// Whether an attempt starts with an even share of the cores where its lease names fewer threads, and follows its
    /// share as other attempts begin and end. The scheduler names one thread while another proof has all cores.
    pub shares_cores: bool,
    /// The machine's cores, which the attempts then share.
    pub cores: u32,
    /// The code that makes proofs.
    pub prover: ProverKind,
    /// The GPUs that the provers may use. By default only the processor proves.
    pub gpus: Option<GpuSettings>,
    /// Folder of the public parameters.
    pub params_dir: PathBuf,
    /// Folder of a ceremony's parameters, which proofs for Ethereum are made with.
    pub ceremony_dir: PathBuf,
    /// Whether proofs for Ethereum use the ceremony's parameters or unsafe ones.
    pub setup: Setup,
    /// Bytes of proving keys that each process keeps warm. A larger key stays alone, until its memory is needed.
    pub key_cache_bytes: u64,
    /// A process keeps the keys of earlier circuits only within this many bytes, the current
    /// circuit's included. So a key larger than a process's share of the memory stays warm alone.
    pub shared_key_bytes: u64,
    /// Bytes of proving keys in all idle processes together. Above it, the oldest idle process ends.
    pub idle_key_bytes: u64,
    /// Folder of large circuits' proving keys.
    pub keys_dir: PathBuf,
    /// Most bytes of that folder. With 0, the default, keys stay in memory only.
    pub key_files_bytes: u64,
    /// Bytes of tables of fixed bases in each process.
    pub table_bytes: u64,
    /// Whether an idle process makes the tables and masks for the next proof of its last circuit.
    pub prepares_next: bool,
    /// See [`ProversConfig::for_verifying`].
    pub verifies_only: bool,
    /// Address space of each process, beside that of its threads. Untouched pages use no memory.
    pub address_bytes: u64,
    /// The limits for a circuit.
    pub limits: CircuitLimits,
    /// Longest time for making a small circuit's keys. This timeout and the next two grow with a circuit's estimate.
    pub keygen_timeout: Duration,
    /// Longest time for one proof.
    pub prove_timeout: Duration,
    /// Longest time for one verification, a batch included.
    pub verify_timeout: Duration,
    /// How long a process may be stopped or wait for a disk. A circuit's estimated time is added.
    pub hang_timeout: Duration,
    /// Added to the children's niceness.
    pub nice: i32,
}

// === impl ProversConfig ===

impl ProversConfig {
    /// A worker's default budget for tables, of which [`ProversConfig::within`] leaves what its memory allows.
    pub const TABLE_BYTES_OF_WORKER: u64 = 2 << 30;

    /// One process with default limits.
    #[must_use]
    pub fn new(command: ChildCommand, params_dir: PathBuf, threads: u32) -> Self {
        Self {
            command,
            size: 1,
            threads,
            shares_cores: false,
            cores: crate::cores(),
            prover: ProverKind::default(),
            gpus: None,
            keys_dir: params_dir.join("keys"),
            key_files_bytes: 0,
            ceremony_dir: params_dir.join("bn254"),
            params_dir,
            setup: Setup::default(),
            // A k = 12 key of 10 columns takes 20 MB, a k = 14 key of 40 columns 330 MB.
            key_cache_bytes: 1 << 30,
            shared_key_bytes: u64::MAX,
            idle_key_bytes: u64::MAX,
            table_bytes: Options::TABLE_BYTES,
            prepares_next: true,
            verifies_only: false,
            // Keys, one proof at its estimated limit, and the allocator's arenas.
            address_bytes: 12 << 30,
            limits: CircuitLimits::default(),
            keygen_timeout: Duration::from_secs(300),
            prove_timeout: Duration::from_secs(1800),
            verify_timeout: Duration::from_secs(120),
            hang_timeout: HANG_TIMEOUT,
            nice: 10,
        }
    }

    /// Makes these verifiers. Their key cache holds verifying keys, and they make a key while they
    /// go on verifying the proofs of other circuits.
    #[must_use]
    pub fn for_verifying(mut self) -> Self {
        self.verifies_only = true;
        self.table_bytes = 0;
        self.gpus = None;
        self
    }

    /// The cores that the proofs divide. Unless they share cores, each keeps the threads that it started with.
    pub(super) fn shared_cores(&self) -> u32 {
        match self.shares_cores {
            true => self.threads.max(self.cores),
            false => u32::MAX,
        }
    }

    pub(super) fn key_files(&self) -> KeyFiles {
        KeyFiles {
            dir: self.keys_dir.clone(),
            bytes_max: self.key_files_bytes,
            cells_min: self.limits.large_key_cells,
        }
    }

    /// The options of each process's backends.
    pub(super) fn options(&self) -> Options {
        let mut options = Options::new(self.key_cache_bytes);
        options.prover = self.prover;
        options.table_bytes = self.table_bytes;
        if self.verifies_only {
            let least = VERIFYING_KEYS_BYTES_MIN.min(self.limits.memory_bytes / 2);
            options.verifying_cache_bytes = self.key_cache_bytes.max(least);
        }
        options
    }

    /// Fits the settings to an amount of memory. Warm keys and tables share a quarter of it, which
    /// leaves room for the proofs; tables get at most half of a process's part. A circuit that does
    /// not fit is left to a larger worker ([`Error::TooSmall`]).
    #[must_use]
    pub fn within(mut self, memory_bytes: u64) -> Self {
        let all = memory_bytes / KEYS_PART;
        let each = all / u64::from(self.size.max(1));
        self.table_bytes = self.table_bytes.min(each / 2);
        self.shared_key_bytes = each - self.table_bytes;
        self.key_cache_bytes = self.key_cache_bytes.min(all);
        self.idle_key_bytes = all;
        self.limits.memory_bytes = memory_bytes;
        self.address_bytes = self.address_bytes.saturating_add(memory_bytes);
        self
    }
}

#[cfg(test)]
#[allow(clippy::unwrap_used, reason = "a test stops at the first broken fact")]
mod tests {
    use super::*;

    fn provers(size: u32, memory_bytes: u64) -> ProversConfig {
        let one = ProversConfig::new(ChildCommand::current().unwrap(), "params".into(), 1);
        ProversConfig { size, ..one }.within(memory_bytes)
    }

    #[test]
    fn tables_and_keys_of_all_processes_share_a_quarter_of_the_memory() {
        for (size, memory, tables) in [(3, 12 << 30, 256 << 20), (16, 8 << 30, 64 << 20)] {
            let config = provers(size, memory);
            assert_eq!(config.options().table_bytes, tables);
            assert_eq!(
                (tables + config.shared_key_bytes) * u64::from(size),
                memory / 4
            );
        }
    }

    #[test]
    fn a_workers_default_budget_for_tables_grows_with_its_memory() {
        for (gib, mib) in [(3, 128), (21, 896), (42, 1792), (200, 2048)] {
            let mut config = provers(3, 1 << 40);
            config.table_bytes = ProversConfig::TABLE_BYTES_OF_WORKER;
            assert_eq!(config.within(gib << 30).options().table_bytes, mib << 20);
        }
    }

    #[test]
    fn the_largest_key_that_stays_warm_does_not_shrink_with_more_processes() {
        let kept = |size| provers(size, 2 << 30).options().key_cache_bytes;
        assert_eq!([kept(1), kept(16)], [512 << 20; 2]);
    }

    #[test]
    fn a_verifier_has_its_whole_cache_for_verifying_keys_and_no_tables() {
        let options = provers(1, 8 << 30).for_verifying().options();
        assert_eq!(
            (options.verifying_cache_bytes, options.table_bytes),
            (1 << 30, 0)
        );
    }
}
