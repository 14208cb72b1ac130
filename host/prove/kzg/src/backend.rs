//! This proof system for nodes: keys in memory, proofs for contracts.

use std::sync::Arc;

use aureole_backend::{
    Backend, Card, CircuitSetup, Contract, Cost, Error, JobWitness, KeyDigest, KeyFacts, KeyFiles,
    KeyHolder, Options, Proof, ProofJob, ProverKind, Reason, StoredKey, ThreadPool, Verdict,
    WarmKeys, within, witness_count,
};
use aureole_ir::{CheckedCircuit, Shape, Witness};

use crate::{
    Curve, Origin, ParamsSource, ProofFormat, ProvingKeys, SecondPhase, VerifyingKeys,
    card::{Placement, RepeatableProof},
    confirm::FoldedKey,
    cost,
    warm::{WarmKey, contract, facts},
};

/// KZG over one curve, for contracts on Ethereum. Our prover makes the proofs, and upstream verifies.
///
/// `S` says where the public parameters come from: [`crate::ParamsDir`] has those of a ceremony.
#[derive(Debug)]
pub struct Halo2Kzg<S: ParamsSource> {
    curve: Curve,
    params: S,
    keys: KeyHolder<WarmKey<S::Origin>, VerifyingKeys<S::Origin>>,
    placement: Option<Placement>,
}

// === impl Halo2Kzg ===

impl<S: ParamsSource> Halo2Kzg<S> {
    /// A backend over BN254 with empty caches.
    #[must_use]
    pub fn new(params: S, key_cache_bytes: u64) -> Self {
        Self::with_options(params, Options::new(key_cache_bytes))
    }

    /// A backend with empty caches and the given prover and budgets.
    #[must_use]
    pub fn with_options(params: S, options: Options) -> Self {
        Self {
            curve: Curve::Bn254,
            params,
            keys: KeyHolder::new(options),
            placement: None,
        }
    }

    /// The same backend for the circuits over another curve.
    #[must_use]
    pub fn over(self, curve: Curve) -> Self {
        Self { curve, ..self }
    }

    fn supports(&self, circuit: &CheckedCircuit) -> Result<(), crate::Error> {
        match Curve::of(circuit.circuit())? == self.curve {
            true => Ok(()),
            false => Err(crate::Error::backend_of(circuit.circuit())),
        }
    }

    /// Proves a circuit with challenges, on the given threads or on rayon's global ones.
    ///
    /// # Errors
    /// If halo2-axiom fails, or `second` stops the proof.
    pub fn prove_in_phases<V: AsRef<[u8]> + Sync>(
        &self,
        circuit: &CheckedCircuit,
        first: &Witness<V>,
        second: SecondPhase<'_>,
        pool: Option<&ThreadPool>,
    ) -> Result<Proof, Error> {
        let mut job = ProofJob::new([JobWitness::borrowed(first)]);
        (job.second, job.pool) = (second, pool);
        self.create_proof(circuit, job)
    }

    fn new_keys(
        &self,
        circuit: &CheckedCircuit,
        prover: ProverKind,
    ) -> Result<(WarmKey<S::Origin>, u64), Error> {
        self.supports(circuit)?;
        let params = self.params.of(circuit)?;
        let file = self.keys.files.of(circuit, &params.digest().0);
        let placement = self
            .placement
            .as_ref()
            .filter(|_| prover == ProverKind::Aureole);
        let on_card = placement.and_then(|it| it.on_card(circuit, &params));
        let keys = ProvingKeys::with_file(
            Arc::new(circuit.clone()),
            params,
            Options {
                prover,
                ..self.keys.options
            },
            file,
            on_card,
        )?;
        Ok((WarmKey::new(keys), cost::key_bytes(circuit.shape())))
    }

    fn verifying(
        &self,
        circuit: &CheckedCircuit,
    ) -> Result<Arc<VerifyingKeys<S::Origin>>, crate::Error> {
        let digest = circuit.digest();
        self.keys.verifying.get_or(digest, || {
            self.supports(circuit)?;
            let keys = match self.keys.stored.get(&digest) {
                Some(stored) => VerifyingKeys::import(circuit, &stored, &self.params)?,
                // Not the proving key's: upstream makes the key that judges our prover.
                None => VerifyingKeys::new(Arc::new(circuit.clone()), self.params.of(circuit)?)?,
            };
            Ok((keys, cost::verifying_key_bytes(circuit.shape())))
        })
    }

    fn proving(&self, circuit: &CheckedCircuit) -> Result<Arc<WarmKey<S::Origin>>, Error> {
        let make = |prover| self.new_keys(circuit, prover);
        self.despite_faults(circuit, || self.keys.proving_key(circuit, make))
    }

    fn despite_faults<T>(&self, circuit: &CheckedCircuit, mut work: impl FnMut() -> T) -> T {
        match &self.placement {
            Some(placement) => placement.despite_faults(circuit, &self.keys.proving, work),
            None => work(),
        }
    }
}

impl<S: ParamsSource> Backend for Halo2Kzg<S> {
    fn name(&self) -> &'static str {
        let facts = self.curve.facts();
        facts.backend
    }

    fn cost(&self, shape: &Shape, witnesses: u32) -> Cost {
        cost::cost(self.curve, shape, witnesses, self.keys.options.prover)
    }

    fn keygen(&self, circuit: &CheckedCircuit) -> Result<KeyFacts, Error> {
        Ok(self.proving(circuit)?.facts)
    }

    fn verifying_key(&self, circuit: &CheckedCircuit) -> Result<KeyFacts, Error> {
        Ok(facts(&*self.verifying(circuit)?))
    }

    fn use_card(&mut self, card: Arc<dyn Card>) {
        self.placement = (self.curve == Curve::Bn254).then(|| Placement::new(card));
    }

    fn is_on_card(&self, circuit: &CheckedCircuit) -> bool {
        let warm = self.keys.proving.get(&circuit.digest());
        warm.is_some_and(|warm| warm.key.is_on_card())
    }

    fn has_verifying_key(&self, circuit: &CheckedCircuit) -> bool {
        self.keys.verifying.get(&circuit.digest()).is_some()
    }

    fn export_key(&self, circuit: &CheckedCircuit) -> Result<Option<StoredKey>, Error> {
        let keys = self.verifying(circuit)?;
        // A prover has no further use for it, and needs the memory.
        self.keys.verifying.remove(&circuit.digest());
        Ok(Some(StoredKey {
            digest: KeyDigest(keys.digest()),
            bytes: keys.export(),
        }))
    }

    fn confirmed_key(&self, circuit: &CheckedCircuit) -> Result<Option<StoredKey>, Error> {
        self.supports(circuit)?;
        if self.curve != Curve::Bn254 {
            return self.export_key(circuit);
        }
        // Held to the end, so that both keys share one reading of the file.
        let params = self.params.of(circuit)?;
        // First, so that its peak of memory is over before the proving key is made.
        let stock = FoldedKey::new(circuit, params.halo2())?;
        Ok(Some(self.proving(circuit)?.confirmed_by(&stock)?))
    }

    fn key_for_file(&self, circuit: &CheckedCircuit) -> Result<Option<Vec<u8>>, Error> {
        Ok(Some(self.verifying(circuit)?.export()))
    }

    fn setup(&self, circuit: &CheckedCircuit) -> Result<Option<CircuitSetup>, Error> {
        if ProofFormat::of(circuit) == ProofFormat::Evm {
            return Ok(None);
        }
        let digest = match self.keys.proving.get(&circuit.digest()) {
            Some(warm) => warm.params.digest(),
            None => self.verifying(circuit)?.params().digest(),
        };
        Ok(Some(CircuitSetup {
            backend: circuit.circuit().backend.name().to_owned(),
            params_digest: digest.to_string(),
            forgeable: <S::Origin as Origin>::FORGEABLE,
        }))
    }

    fn import_key(&self, circuit: &CheckedCircuit, key: StoredKey) {
        self.keys.import(circuit, key);
    }

    fn verifying_bytes(&self, circuit: &CheckedCircuit) -> u64 {
        match self.keys.stored.get(&circuit.digest()) {
            Some(_) => cost::importing_bytes(circuit.shape()),
            None => self.cost(circuit.shape(), 1).verifying_bytes,
        }
    }

    fn keep_keys_in(&mut self, files: KeyFiles) {
        self.keys.files = files;
    }

    fn decide(&self, circuit: &CheckedCircuit, public_inputs: &[u8]) -> Result<(), Error> {
        if circuit.circuit().accumulator.is_some() {
            let smallest = self.params.smallest_of(circuit)?;
            crate::accumulator::decide(circuit.circuit(), &smallest, public_inputs)?;
        }
        Ok(())
    }

    fn create_proof(&self, circuit: &CheckedCircuit, job: ProofJob<'_>) -> Result<Proof, Error> {
        self.supports(circuit)?;
        witness_count(circuit, job.witnesses.len())?;
        let (mut proof, stock) = (RepeatableProof::new(job.witnesses, job.second), job.stock);
        let make = |prover| self.new_keys(circuit, prover);
        within(job.pool, || {
            self.despite_faults(circuit, || {
                let prove = |keys: &_| Ok(proof.attempt(circuit, keys)?);
                self.keys.prove(circuit, stock, make, prove)
            })
        })
    }

    fn prepare(&self, circuit: &CheckedCircuit, pool: Option<&ThreadPool>) -> Result<(), Error> {
        let prepare = || Ok(self.proving(circuit)?.key.prepare()?);
        within(pool, || self.despite_faults(circuit, prepare))
    }

    fn verify_proofs(
        &self,
        circuit: &CheckedCircuit,
        witnesses: u32,
        proofs: &[(&[u8], &[u8])],
    ) -> Result<Vec<Verdict>, Error> {
        witness_count(circuit, witnesses as usize)?;
        let keys = self.verifying(circuit)?;
        let results = keys.verify_batch_of(witnesses, proofs, ProofFormat::of(circuit));
        results.into_iter().map(verdict).collect()
    }

    fn contract_for(
        &self,
        circuit: &CheckedCircuit,
        witnesses: u32,
    ) -> Result<Option<Contract>, Error> {
        witness_count(circuit, witnesses as usize)?;
        self.supports(circuit)?;
        if ProofFormat::of(circuit) != ProofFormat::Evm {
            return Ok(None);
        }
        Ok(Some(match self.keys.proving.get(&circuit.digest()) {
            Some(warm) => warm.contract(circuit, witnesses)?,
            None => contract(&*self.verifying(circuit)?, witnesses)?,
        }))
    }
}

impl<S: ParamsSource> WarmKeys for Halo2Kzg<S> {
    aureole_backend::warm_keys!();
}

/// The verdict on a proof. What went wrong for another reason than the proof stays an error.
fn verdict(result: Result<(), crate::Error>) -> Result<Verdict, Error> {
    let reason = match result {
        Ok(()) => return Ok(Verdict::Valid),
        Err(crate::Error::Invalid) => Reason::Proof,
        Err(crate::Error::ProofLength { expected, found }) => {
            Reason::ProofLength { expected, found }
        }
        Err(crate::Error::Refused(refusal)) => refusal.into(),
        Err(error) => return Err(error.into()),
    };
    Ok(Verdict::Invalid { reason })
}

impl From<crate::Error> for Error {
    fn from(error: crate::Error) -> Self {
        use crate::Error as Kzg;
        match error {
            Kzg::Backend { found } => Self::Backend {
                found,
                expected: "halo2-kzg over bn254-scalar, or kzg-bls12-381",
            },
            Kzg::K { k, max } => Self::K { k, min: 1, max },
            Kzg::Refused(refusal) => Self::Refused(refusal),
            Kzg::NonCanonical { what, index } => Self::NonCanonical { what, index },
            Kzg::Panicked { during, message } => Self::Panicked { during, message },
            Kzg::ProofLength { expected, found } => Self::ProofLength { expected, found },
            Kzg::Halo2 { during, source } => Self::Halo2 { during, source },
            Kzg::Prover(source) => Self::Halo2 {
                during: "create_proof",
                source: Box::new(source),
            },
            Kzg::Params { .. }
            | Kzg::NoParams { .. }
            | Kzg::NoCeremony { .. }
            | Kzg::OtherCurve { .. }
            | Kzg::ParamsSize { .. } => Self::Params {
                code: error.code(),
                detail: error.to_string(),
            },
            Kzg::StoredKey { .. } => Self::Params {
                code: error.code(),
                detail: error.to_string(),
            },
            Kzg::MaxDegree { .. } | Kzg::NoSecondPhase | Kzg::Contract | Kzg::Invalid => {
                Self::Halo2 {
                    during: "the work with its key",
                    source: Box::new(error),
                }
            }
        }
    }
}
