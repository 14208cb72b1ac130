//! Makes verifying keys on threads of their own, so that a verifier goes on verifying other circuits' proofs.
//!
//! A key is made, or read from its stored form, in the process that will use it. Meanwhile that process answers
//! requests for the circuit with [`Reply::KeyPending`].

use std::sync::{Arc, OnceLock};

use aureole_ir::CircuitDigest;
use aureole_prover::{Backends, Error};

use super::loaded::Loaded;
use super::pools::thread_pool;
use super::prover::{ProverStep, Settings, refusal};
use crate::limits::{KEY_MAKER_THREADS_MAX, KEYS_AT_ONCE_MAX, LOADED_CIRCUITS_MAX};
use crate::message::Reply;

/// The keys that are being made, and the results that no request has fetched yet.
#[derive(Default)]
pub(super) struct KeyMakers(Vec<KeyMaker>);

struct KeyMaker {
    circuit: CircuitDigest,
    is_large: bool,
    /// The estimated peak of its memory.
    bytes: u64,
    /// Set at its end: whether the cache has kept the key.
    result: Arc<OnceLock<Result<bool, Error>>>,
}

// === impl KeyMakers ===

impl KeyMakers {
    /// Succeeds if a request for the circuit can be served now. Otherwise starts to make its key, if there is room.
    pub(super) fn require(
        &mut self,
        backends: &Arc<Backends>,
        circuit: &Arc<Loaded>,
        settings: &Settings,
    ) -> Result<(), Reply> {
        let refused = |error: &Error| refusal(error, ProverStep::Keygen);
        let backend = backends.of(circuit).map_err(|error| refused(&error))?;
        let digest = circuit.digest();
        let own = self.0.iter().find(|maker| maker.circuit == digest);
        let answer = match own.map(|maker| maker.result.get()) {
            Some(None) => return Err(Reply::KeyPending),
            // The cache did not keep it: each request makes it again. The entry stays to say so.
            Some(Some(Ok(false))) => return Ok(()),
            Some(Some(Ok(true))) => Ok(()),
            Some(Some(Err(error))) => Err(refused(error)),
            None if backend.has_verifying_key(circuit) => return Ok(()),
            None => {
                let bytes = backend.verifying_bytes(circuit);
                if self.has_room(circuit.is_large, bytes, settings.limits.memory_bytes) {
                    self.start(backends, circuit, bytes, settings.threads)?;
                }
                return Err(Reply::KeyPending);
            }
        };
        self.0.retain(|maker| maker.circuit != digest);
        answer
    }

    /// Whether one more key can be made now. One alone always can: its circuit was checked against the memory.
    /// Small keys are counted apart from large ones, so that they never wait for minutes.
    fn has_room(&self, is_large: bool, bytes: u64, memory_bytes: u64) -> bool {
        let running = self
            .0
            .iter()
            .filter(|maker| maker.is_large == is_large && maker.result.get().is_none());
        let (count, total) = running.fold((0, bytes), |(count, total), maker| {
            (count + 1, total.saturating_add(maker.bytes))
        });
        count == 0 || (count < KEYS_AT_ONCE_MAX && total <= memory_bytes)
    }

    fn start(
        &mut self,
        backends: &Arc<Backends>,
        circuit: &Arc<Loaded>,
        bytes: u64,
        threads: usize,
    ) -> Result<(), Reply> {
        if self.0.len() >= LOADED_CIRCUITS_MAX {
            self.0.retain(|maker| maker.result.get().is_none());
        }
        // A pool of its own, so that no verification waits behind the key's jobs. Its threads end with the work.
        let pool = thread_pool(threads.min(KEY_MAKER_THREADS_MAX as usize))?;
        let result = Arc::new(OnceLock::new());
        self.0.push(KeyMaker {
            circuit: circuit.digest(),
            is_large: circuit.is_large,
            bytes,
            result: Arc::clone(&result),
        });
        let (backends, circuit) = (Arc::clone(backends), Arc::clone(circuit));
        pool.spawn(move || {
            let made = backends.of(&circuit).and_then(|backend| {
                backend.verifying_key(&circuit)?;
                Ok(backend.has_verifying_key(&circuit))
            });
            let _ = result.set(made);
        });
        Ok(())
    }
}
