//! The halo2 backend: keeps keys in memory, makes proofs and verifies them.

use std::{sync::Arc, time::Instant};

use aureole_backend::{
    Backend as _, JobWitness, KeyCache, KeyFiles, Options, Proof, ProofJob, ProverKind, Verdict,
};
use aureole_ir::{CheckedCircuit, Witness};
use rayon::ThreadPool;

use crate::{Error, ParamsDir, ProvingKeys, VerifyingKeys};

/// halo2 with the inner product argument over Vesta. Our prover makes the proofs, and stock `halo2_proofs` verifies.
///
/// Keys are kept by digest, within the budgets of its [`Options`]. Stock halo2 cannot read a verifying key, so each
/// process makes its own.
#[derive(Debug)]
pub struct Halo2Ipa {
    params: ParamsDir,
    options: Options,
    pub(crate) files: KeyFiles,
    pub(crate) verifying: KeyCache<VerifyingKeys>,
    pub(crate) proving: KeyCache<ProvingKeys>,
}

// === impl Halo2Ipa ===

impl Halo2Ipa {
    /// A backend with empty caches.
    #[must_use]
    pub fn new(params: ParamsDir, key_cache_bytes: u64) -> Self {
        Self::with_options(params, Options::new(key_cache_bytes))
    }

    /// A backend with empty caches and the given prover and budgets.
    #[must_use]
    pub fn with_options(params: ParamsDir, options: Options) -> Self {
        Self {
            params,
            options,
            files: KeyFiles::default(),
            verifying: KeyCache::new(options.verifying_cache_bytes),
            proving: KeyCache::new(options.key_cache_bytes),
        }
    }

    /// Its prover and budgets.
    #[must_use]
    pub fn options(&self) -> Options {
        self.options
    }

    /// The parameters' directory.
    #[must_use]
    pub fn params(&self) -> &ParamsDir {
        &self.params
    }

    /// The circuit's verifying key, made in 0.05 to 1 s for k = 10 to 14 if it is not warm.
    ///
    /// # Errors
    /// Any of [`Error`]'s that concern parameters and keys.
    pub fn verifying(&self, circuit: &CheckedCircuit) -> Result<Arc<VerifyingKeys>, Error> {
        let digest = circuit.digest();
        if let Some(keys) = self.verifying.get(&digest) {
            return Ok(keys);
        }
        let params = self.params.get(circuit.circuit().k)?;
        let keys = VerifyingKeys::new(circuit, params)?;
        let bytes = keys.facts().verifying_bytes;
        Ok(self.verifying.put(digest, keys, bytes))
    }

    /// The circuit's key for the configured prover, warm or new.
    ///
    /// # Errors
    /// As [`Halo2Ipa::verifying`].
    pub fn proving(&self, circuit: &CheckedCircuit) -> Result<Arc<ProvingKeys>, Error> {
        let digest = circuit.digest();
        if let Some(keys) = self.proving.get(&digest) {
            return Ok(keys);
        }
        let keys = match self.options.prover {
            ProverKind::Aureole => ProvingKeys::new(
                circuit,
                self.params.proving(circuit.shape().k)?,
                self.options.table_bytes,
                self.files.of(circuit, &[]),
            )?,
            ProverKind::Stock => self.stock_keys(circuit)?,
        };
        let bytes = keys.memory_bytes();
        Ok(self.proving.put(digest, keys, bytes))
    }

    /// Proves on rayon's global threads; see [`Halo2Ipa::prove_in`].
    ///
    /// # Errors
    /// As [`Halo2Ipa::prove_in`].
    pub fn prove(&self, circuit: &CheckedCircuit, witness: &Witness) -> Result<Proof, Error> {
        self.prove_in(circuit, witness, None)
    }

    /// Proves on the given threads. Call `check` before: halo2 makes a proof of
    /// an unsatisfied witness as well, and it is worthless. Verify afterwards, elsewhere.
    ///
    /// # Errors
    /// [`Error::Refused`] for a witness of another shape, [`Error::Halo2`] for one that fails a
    /// lookup, and those of [`Halo2Ipa::proving`].
    pub fn prove_in(
        &self,
        circuit: &CheckedCircuit,
        witness: &Witness,
        pool: Option<&ThreadPool>,
    ) -> Result<Proof, Error> {
        let mut job = ProofJob::new([JobWitness::borrowed(witness)]);
        job.pool = pool;
        self.create_proof(circuit, job)
    }

    fn stock_keys(&self, circuit: &CheckedCircuit) -> Result<ProvingKeys, Error> {
        ProvingKeys::stock(circuit, self.params.get(circuit.shape().k)?)
    }

    /// Makes one proof of the witnesses, on the threads that it is called on. If `stock` overrides the configured
    /// prover, its key is made for this proof alone.
    pub(crate) fn prove_here(
        &self,
        circuit: &CheckedCircuit,
        witnesses: Vec<JobWitness<'_>>,
        stock: bool,
    ) -> Result<Proof, Error> {
        let start = Instant::now();
        let keys = match self.options.prover {
            ProverKind::Aureole if stock => Arc::new(self.stock_keys(circuit)?),
            _ => self.proving(circuit)?,
        };
        let keys_took = start.elapsed();
        let mut proof = keys.prove(circuit, witnesses, None)?;
        proof.timings.keys = keys_took;
        Ok(proof)
    }

    /// Verifies one proof against flat public inputs, 32 bytes each.
    ///
    /// # Errors
    /// As [`Halo2Ipa::verifying`]; a bad proof is a verdict, not an error.
    pub fn verify(
        &self,
        circuit: &CheckedCircuit,
        public_inputs: &[u8],
        proof: &[u8],
    ) -> Result<Verdict, Error> {
        let keys = self.verifying(circuit)?;
        keys.verify(circuit, 1, public_inputs, proof)
    }

    /// Verifies many proofs of one circuit, sharing the one large multiexponentiation; when a
    /// batch fails, halves of it are tried until the bad ones are found.
    ///
    /// # Errors
    /// As [`Halo2Ipa::verify`].
    pub fn verify_batch(
        &self,
        circuit: &CheckedCircuit,
        proofs: &[(&[u8], &[u8])],
    ) -> Result<Vec<Verdict>, Error> {
        self.verify_proofs(circuit, 1, proofs)
    }
}
