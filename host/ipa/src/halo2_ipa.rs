//! The halo2 backend: keeps keys in memory, makes proofs and verifies them.

use std::{cell::Cell, collections::VecDeque, sync::Arc, time::Instant};

use aureole_backend::{
    Backend as _, JobWitness, KeyCache, Options, OsRandomness, Proof, ProofJob, Timings, Verdict,
};
use aureole_ir::{CheckedCircuit, Witness};
use halo2_proofs::{
    plonk::create_proof,
    transcript::{Blake2bWrite, Challenge255},
};
use pasta_curves::Fp;
use rayon::ThreadPool;

use crate::{
    Error, ParamsDir, ProvingKeys, VerifyingKeys, Vesta,
    rebuild::{Job, Rebuilt, run},
    values, verify,
};

/// Stock `halo2_proofs` with the inner product argument over Vesta.
///
/// It proves over [`Vesta`], whose formulas are faster, and verifies over `pasta_curves`' own
/// `EqAffine`: one group, one key, one proof.
///
/// Keys cannot be stored: they are rebuilt from the circuit and kept by digest, within the
/// budgets of its [`Options`].
#[derive(Debug)]
pub struct Halo2Ipa {
    params: ParamsDir,
    options: Options,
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

    /// The circuit's proving key, about twice the verifying key's time if it is not warm.
    ///
    /// # Errors
    /// As [`Halo2Ipa::verifying`].
    pub fn proving(&self, circuit: &CheckedCircuit) -> Result<Arc<ProvingKeys>, Error> {
        let digest = circuit.digest();
        if let Some(keys) = self.proving.get(&digest) {
            return Ok(keys);
        }
        let params = self.params.proving(circuit.circuit().k)?;
        let keys = ProvingKeys::new(circuit, params)?;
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

    /// Makes one proof of the witnesses, on the threads that it is called on. `_stock` asks for stock halo2, which
    /// makes every proof here.
    pub(crate) fn prove_here(
        &self,
        circuit: &CheckedCircuit,
        witnesses: Vec<JobWitness<'_>>,
        _stock: bool,
    ) -> Result<Proof, Error> {
        let start = Instant::now();
        let count = u32::try_from(witnesses.len()).unwrap_or(u32::MAX);
        let mut advice = VecDeque::with_capacity(witnesses.len());
        let mut instances: Vec<Vec<Vec<Fp>>> = Vec::with_capacity(witnesses.len());
        for witness in witnesses {
            let witness = witness.get();
            circuit.check_witness(witness)?;
            advice.push_back(values::advice(witness)?);
            instances.push(values::instance(circuit.circuit(), &witness.public_inputs)?);
        }
        let after_values = Instant::now();
        let keys = self.proving(circuit)?;
        let after_keys = Instant::now();

        let job = Job {
            description: Arc::clone(&keys.description),
            layout: None,
            advice: Cell::new(advice),
        };
        let mut transcript = Blake2bWrite::<_, Vesta, Challenge255<_>>::init(Vec::new());
        verify::with_slices(&instances, |instances| {
            run("create_proof", job, || {
                create_proof(
                    &keys.params,
                    &keys.key,
                    &vec![Rebuilt; instances.len()],
                    instances,
                    OsRandomness::new(),
                    &mut transcript,
                )
            })
        })?;
        let bytes = transcript.finalize();
        let expected = keys.facts().proof_bytes_of(count);
        let found = bytes.len().try_into().unwrap_or(u64::MAX);
        if found != expected {
            return Err(Error::ProofLength { expected, found });
        }
        let timings = Timings {
            keys: after_keys.duration_since(after_values),
            values: after_values.duration_since(start),
            prove: after_keys.elapsed(),
        };
        Ok(Proof { bytes, timings })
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
        verify::one(circuit, &keys, public_inputs, proof)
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
