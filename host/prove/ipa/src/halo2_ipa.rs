//! The halo2 backend: keeps keys in memory, makes proofs and verifies them.

use std::sync::Arc;

use aureole_backend::{
    Backend as _, JobWitness, KeyHolder, Options, Proof, ProofJob, ProverKind, Verdict,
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
    pub(crate) keys: KeyHolder<ProvingKeys, VerifyingKeys>,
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
            keys: KeyHolder::new(options),
        }
    }

    /// Its prover and budgets.
    #[must_use]
    pub fn options(&self) -> Options {
        self.keys.options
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
        self.keys.verifying.get_or(circuit.digest(), || {
            let params = self.params.get(circuit.circuit().k)?;
            let keys = VerifyingKeys::new(circuit, params)?;
            let bytes = keys.facts().verifying_bytes;
            Ok((keys, bytes))
        })
    }

    /// The circuit's key for the configured prover, warm or new.
    ///
    /// # Errors
    /// As [`Halo2Ipa::verifying`].
    pub fn proving(&self, circuit: &CheckedCircuit) -> Result<Arc<ProvingKeys>, Error> {
        self.keys
            .proving_key(circuit, |prover| self.new_keys(circuit, prover))
    }

    pub(crate) fn new_keys(
        &self,
        circuit: &CheckedCircuit,
        prover: ProverKind,
    ) -> Result<(ProvingKeys, u64), Error> {
        let keys = match prover {
            ProverKind::Aureole => ProvingKeys::new(
                circuit,
                self.params.proving(circuit.shape().k)?,
                self.keys.options.table_bytes,
                self.keys.files.of(circuit, &[]),
            )?,
            ProverKind::Stock => ProvingKeys::stock(circuit, self.params.get(circuit.shape().k)?)?,
        };
        let bytes = keys.memory_bytes();
        Ok((keys, bytes))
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

    /// Verifies many proofs of one circuit, sharing the one large MSM; when a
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
