//! This proof system for nodes: keys in memory, and the choice of the prover.

use std::{
    collections::BTreeMap,
    fmt,
    sync::{Arc, Mutex, PoisonError, Weak},
    time::Instant,
};

use aureole_backend::{
    Backend, CircuitSetup, Contract, Cost, Error, JobWitness, KeyFacts, KeyFiles, KeyHolder,
    Options, Proof, ProofJob, ProverKind, StoredKey, ThreadPool, Timings, Verdict, WarmKeys,
    within, witness_count,
};
use aureole_ir::{CheckedCircuit, Shape};
use aureole_kernels::Bls12381;
use aureole_openings::Midnight as Scheme;
use aureole_plonk::{Generators, OsRandomness, ProvingKey, Randomness};

use crate::{
    ParamsDir, cost, failed, guard, own, stock,
    verifying::{VerifyingKey, check_gates, settings},
};

/// Midnight's proof system.
#[derive(Debug)]
pub struct Midnight {
    params: ParamsDir,
    keys: KeyHolder<Keys, Arc<VerifyingKey>>,
    /// By k. Keys of one size share them, and so their tables.
    generators: Mutex<BTreeMap<u32, Weak<Generators<Bls12381>>>>,
}

struct Keys {
    prover: Prover,
    verifying: Arc<VerifyingKey>,
}

enum Prover {
    Own(Box<ProvingKey<Scheme>>),
    Stock(Box<stock::Key>),
}

impl Midnight {
    /// A backend with empty caches.
    #[must_use]
    pub fn new(params: ParamsDir, options: Options) -> Self {
        Self {
            params,
            keys: KeyHolder::new(options),
            generators: Mutex::default(),
        }
    }

    /// [`Backend::create_proof`] with given randomness, for tests. A proof hides nothing from a reader who can predict
    /// it. If `stock` overrides the configured prover, its key is made for this proof alone.
    ///
    /// # Errors
    /// As [`Backend::create_proof`].
    pub fn prove_with(
        &self,
        circuit: &CheckedCircuit,
        witness: JobWitness<'_>,
        stock: bool,
        randomness: &mut dyn Randomness,
    ) -> Result<Proof, Error> {
        let make = |prover| self.new_keys(circuit, prover);
        self.keys.prove(circuit, stock, make, |keys| {
            let start = Instant::now();
            let bytes = guard("create_proof", || match &keys.prover {
                Prover::Own(key) => own::prove(key, &keys.verifying, circuit, witness, randomness),
                Prover::Stock(key) => key.prove(circuit, &witness, randomness),
            })?;
            let timings = Timings {
                prove: start.elapsed(),
                ..Timings::default()
            };
            let (expected, found) = (keys.verifying.facts.proof_bytes, bytes.len() as u64);
            if expected != found {
                return Err(Error::ProofLength { expected, found });
            }
            Ok(Proof { bytes, timings })
        })
    }

    fn generators(&self, k: u32) -> Result<Arc<Generators<Bls12381>>, Error> {
        // No lock is held while they are read: the thread may take other work from its pool meanwhile.
        let shared = || {
            self.generators
                .lock()
                .unwrap_or_else(PoisonError::into_inner)
        };
        if let Some(generators) = shared().get(&k).and_then(Weak::upgrade) {
            return Ok(generators);
        }
        let generators = Arc::new(self.params.generators(k)?);
        shared().insert(k, Arc::downgrade(&generators));
        Ok(generators)
    }

    fn new_keys(&self, circuit: &CheckedCircuit, kind: ProverKind) -> Result<(Keys, u64), Error> {
        let (prover, verifying) = guard("keygen_pk", || {
            check_gates(circuit)?;
            if kind == ProverKind::Stock {
                let (key, verifying) = stock::Key::new(circuit, &self.params)?;
                return Ok((Prover::Stock(Box::new(key)), verifying));
            }
            let generators = self.generators(circuit.shape().k)?;
            let file = self
                .keys
                .files
                .of(circuit, &[self.params.is_forgeable.into()]);
            let (key, made) = Scheme::key(
                circuit,
                generators,
                self.keys.options.table_bytes.into(),
                Some(&file),
                None,
            );
            let [fixed, permuted] = [made.fixed, made.permutation].map(|list| {
                Vec::from_iter(
                    list.into_iter()
                        .map(|at| own::point(at.unwrap_or_default())),
                )
            });
            let verifying =
                VerifyingKey::with_commitments(circuit, &self.params, &fixed, &permuted)?;
            Ok((Prover::Own(Box::new(key)), verifying))
        })?;
        let bytes = self.facts(circuit, &verifying).memory_bytes;
        let verifying = Arc::new(verifying);
        Ok((Keys { prover, verifying }, bytes))
    }

    fn proving(&self, circuit: &CheckedCircuit) -> Result<Arc<Keys>, Error> {
        self.keys
            .proving_key(circuit, |prover| self.new_keys(circuit, prover))
    }

    /// Our prover may compute the key that judges it, because the key's digest was given.
    fn verifying(&self, circuit: &CheckedCircuit) -> Result<Arc<VerifyingKey>, Error> {
        let digest = circuit.digest();
        if let Some(key) = self.keys.verifying.get(&digest) {
            return Ok(Arc::clone(&key));
        }
        let key = match (
            self.keys.proving.get(&digest),
            self.keys.stored.get(&digest),
        ) {
            (Some(keys), _) => Arc::clone(&keys.verifying),
            (_, Some(stored)) => Arc::new(guard("keygen_vk", || {
                VerifyingKey::read(circuit, &self.params, stored.bytes.clone())
            })?),
            _ => {
                self.new_keys(circuit, self.keys.options.prover)?
                    .0
                    .verifying
            }
        };
        self.keys
            .verifying
            .put(digest, Arc::clone(&key), key.facts.verifying_bytes);
        Ok(key)
    }

    fn facts(&self, circuit: &CheckedCircuit, key: &VerifyingKey) -> KeyFacts {
        KeyFacts {
            memory_bytes: self.cost(circuit.shape(), 1).memory.key_bytes,
            ..key.facts
        }
    }
}

fn one_witness(circuit: &CheckedCircuit, count: usize) -> Result<(), Error> {
    settings(circuit)?;
    match witness_count(circuit, count)? {
        1 => Ok(()),
        count => Err(Error::Witnesses {
            count: count.into(),
            reason: "Midnight's ledger verifies proofs of one witness".to_owned(),
        }),
    }
}

impl Backend for Midnight {
    fn name(&self) -> &'static str {
        "midnight"
    }

    fn cost(&self, shape: &Shape, witnesses: u32) -> Cost {
        cost::cost(shape, witnesses, self.keys.options.prover)
    }

    fn keygen(&self, circuit: &CheckedCircuit) -> Result<KeyFacts, Error> {
        Ok(self.facts(circuit, &self.proving(circuit)?.verifying))
    }

    fn verifying_key(&self, circuit: &CheckedCircuit) -> Result<KeyFacts, Error> {
        Ok(self.facts(circuit, &*self.verifying(circuit)?))
    }

    fn has_verifying_key(&self, circuit: &CheckedCircuit) -> bool {
        self.keys.verifying.get(&circuit.digest()).is_some()
    }

    fn export_key(&self, circuit: &CheckedCircuit) -> Result<Option<StoredKey>, Error> {
        // The process that exports a key proves next, so the proving key stays.
        let key = &self.proving(circuit)?.verifying;
        Ok(Some(StoredKey {
            digest: key.facts.key_digest,
            bytes: key.bytes.clone(),
        }))
    }

    fn setup(&self, circuit: &CheckedCircuit) -> Result<Option<CircuitSetup>, Error> {
        Ok(Some(CircuitSetup {
            backend: self.name().to_owned(),
            params_digest: self.params.sha256(circuit.shape().k)?,
            forgeable: self.params.is_forgeable,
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

    fn create_proof(
        &self,
        circuit: &CheckedCircuit,
        mut job: ProofJob<'_>,
    ) -> Result<Proof, Error> {
        one_witness(circuit, job.witnesses.len())?;
        let (witness, stock) = (job.witnesses.remove(0), job.stock);
        within(job.pool, || {
            self.prove_with(circuit, witness, stock, &mut OsRandomness)
        })
    }

    fn prepare(&self, circuit: &CheckedCircuit, pool: Option<&ThreadPool>) -> Result<(), Error> {
        within(pool, || match &self.proving(circuit)?.prover {
            Prover::Own(key) => guard("create_proof", || {
                Scheme::prepare(key).map_err(failed("create_proof"))
            }),
            Prover::Stock(_) => Ok(()),
        })
    }

    fn verify_proofs(
        &self,
        circuit: &CheckedCircuit,
        witnesses: u32,
        proofs: &[(&[u8], &[u8])],
    ) -> Result<Vec<Verdict>, Error> {
        one_witness(circuit, witnesses as usize)?;
        let key = self.verifying(circuit)?;
        let verdicts = proofs.iter().map(|(public_inputs, proof)| {
            match key.verify(circuit, public_inputs, proof) {
                Ok(()) => Verdict::Valid,
                Err(reason) => Verdict::Invalid { reason },
            }
        });
        Ok(verdicts.collect())
    }

    fn contract_for(
        &self,
        circuit: &CheckedCircuit,
        witnesses: u32,
    ) -> Result<Option<Contract>, Error> {
        one_witness(circuit, witnesses as usize).map(|()| None)
    }
}

impl WarmKeys for Midnight {
    aureole_backend::warm_keys!();
}

impl fmt::Debug for Keys {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_tuple("Keys").field(&self.verifying.facts).finish()
    }
}
