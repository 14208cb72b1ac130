//! The keys that a backend has in memory, and the choice between our prover and upstream's.

use std::sync::Arc;
use std::time::Instant;

use aureole_ir::CheckedCircuit;

use crate::limits::STORED_KEYS_BYTES;
use crate::{Error, KeyCache, KeyFiles, Options, Proof, ProverKind, StoredKey};

/// A backend's proving keys `P` and verifying keys `V`, within the budgets of its options.
#[derive(Debug)]
#[non_exhaustive]
pub struct KeyHolder<P, V> {
    /// The prover and the budgets.
    pub options: Options,
    /// Where the proving keys of large circuits are also kept as files.
    pub files: KeyFiles,
    /// The keys of the configured prover.
    pub proving: KeyCache<P>,
    /// The verifying keys that were made or read.
    pub verifying: KeyCache<V>,
    /// The verifying keys that other processes made.
    pub stored: KeyCache<StoredKey>,
}

impl<P, V> KeyHolder<P, V> {
    /// A holder without keys.
    #[must_use]
    pub fn new(options: Options) -> Self {
        Self {
            options,
            files: KeyFiles::default(),
            proving: KeyCache::new(options.key_cache_bytes),
            verifying: KeyCache::new(options.verifying_cache_bytes),
            stored: KeyCache::new(STORED_KEYS_BYTES),
        }
    }

    /// The key of the configured prover. If it is not warm, `make` returns it with its bytes of memory.
    pub fn proving_key(
        &self,
        circuit: &CheckedCircuit,
        make: impl FnOnce(ProverKind) -> Result<(P, u64), Error>,
    ) -> Result<Arc<P>, Error> {
        self.proving
            .get_or(circuit.digest(), || make(self.options.prover))
    }

    /// Gets the key and makes a proof. If `stock` overrides the configured prover, its key serves this proof alone.
    pub fn prove(
        &self,
        circuit: &CheckedCircuit,
        stock: bool,
        make: impl FnOnce(ProverKind) -> Result<(P, u64), Error>,
        prove: impl FnOnce(&P) -> Result<Proof, Error>,
    ) -> Result<Proof, Error> {
        let start = Instant::now();
        let key = match self.options.prover {
            ProverKind::Aureole if stock => Arc::new(make(ProverKind::Stock)?.0),
            _ => self.proving_key(circuit, make)?,
        };
        let took = start.elapsed();
        let mut proof = prove(&key)?;
        proof.timings.keys = took;
        Ok(proof)
    }

    /// Keeps a stored key. If it is new, the circuit's verifying key is read from it at its next use.
    pub fn import(&self, circuit: &CheckedCircuit, key: StoredKey) {
        let (digest, bytes) = (circuit.digest(), key.bytes.len() as u64);
        if self.stored.get(&digest).as_deref() != Some(&key) {
            self.stored.remove(&digest);
            self.stored.put(digest, key, bytes);
            self.verifying.remove(&digest);
        }
    }
}

/// The methods of [`WarmKeys`](crate::WarmKeys), for a backend whose field `keys` is a [`KeyHolder`].
#[macro_export]
macro_rules! warm_keys {
    () => {
        fn make_room(&self, circuit: &::aureole_ir::CheckedCircuit, others_max: u64) {
            self.keys.proving.make_room(&circuit.digest(), others_max);
        }

        fn warm(&self) -> Vec<::aureole_ir::CircuitDigest> {
            self.keys.proving.digests()
        }

        fn warm_bytes(&self) -> u64 {
            self.keys.proving.bytes()
        }
    };
}
