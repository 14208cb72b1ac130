//! This proof system for nodes: keys in memory, proofs for contracts.

use std::{
    collections::BTreeMap,
    fmt,
    sync::{Arc, Mutex, PoisonError},
    time::{Duration, Instant},
};

use aureole_ir::{CheckedCircuit, CircuitDigest, Witness};
use aureole_prover::{
    Backend, Contract, ContractCost, Error, KeyCache, KeyDigest, KeyFacts, Proof, Reason,
    ThreadPool, Timings, Verdict, WarmKeys, estimate, verifying_bytes,
};

use crate::{
    CONTRACT_ABI, CONTRACT_BYTES_MAX, Ceremony, Forgeable, Origin, Params, ParamsDir, ProofFormat,
    ProvingKeys, SOLC_SETTINGS, SOLC_VERSION, SecondPhase, VerifyingKeys,
    keys::{Columns, columns},
};

/// Verifying keys may take this part of what proving keys take.
const VERIFYING_PART: u64 = 16;

/// Stock halo2-axiom with KZG over BN254. Its proofs are for contracts on Ethereum.
///
/// `S` says where the public parameters come from: [`ParamsDir`] has those of a ceremony.
#[derive(Debug)]
pub struct Halo2Kzg<S: ParamsSource> {
    params: S,
    verifying: KeyCache<VerifyingKeys<S::Origin>>,
    proving: KeyCache<ProvingKeys<S::Origin>>,
}

/// Where public parameters come from.
pub trait ParamsSource: fmt::Debug + Send + Sync {
    /// Whether their secret may be known.
    type Origin: Origin;

    /// The parameters for circuits of 2^k rows.
    ///
    /// # Errors
    /// If the source has no parameters for so many rows.
    fn get(&self, k: u32) -> Result<Arc<Params<Self::Origin>>, crate::Error>;
}

/// Parameters with a publicly known secret: for testing without a ceremony's file.
#[derive(Debug, Default)]
pub struct UnsafeSetup(Mutex<BTreeMap<u32, Arc<Params<Forgeable>>>>);

/// A witness as columns, ready to be proved.
pub struct Assigned {
    columns: Columns,
    took: Duration,
}

// === impl ParamsSource ===

impl ParamsSource for ParamsDir {
    type Origin = Ceremony;

    fn get(&self, k: u32) -> Result<Arc<Params>, crate::Error> {
        Self::get(self, k)
    }
}

impl ParamsSource for UnsafeSetup {
    type Origin = Forgeable;

    fn get(&self, k: u32) -> Result<Arc<Params<Forgeable>>, crate::Error> {
        let mut made = self.0.lock().unwrap_or_else(PoisonError::into_inner);
        if let Some(params) = made.get(&k) {
            return Ok(Arc::clone(params));
        }
        let params = Arc::new(Params::make_forgeable(k)?);
        made.insert(k, Arc::clone(&params));
        Ok(params)
    }
}

// === impl Halo2Kzg ===

impl<S: ParamsSource> Halo2Kzg<S> {
    /// A backend with empty caches.
    #[must_use]
    pub fn new(params: S, key_cache_bytes: u64) -> Self {
        Self {
            params,
            verifying: KeyCache::new(key_cache_bytes / VERIFYING_PART),
            proving: KeyCache::new(key_cache_bytes),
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
        self.prove(circuit, self.assign(circuit, first, pool)?, second, pool)
    }

    fn prove(
        &self,
        circuit: &CheckedCircuit,
        witness: Assigned,
        second: SecondPhase<'_>,
        pool: Option<&ThreadPool>,
    ) -> Result<Proof, Error> {
        within(pool, || {
            let start = Instant::now();
            let proving = self.proving(circuit)?;
            let keys = start.elapsed();
            let bytes = proving.prove_columns(witness.columns, second, ProofFormat::Evm)?;
            let timings = Timings {
                keys,
                values: witness.took,
                prove: start.elapsed().saturating_sub(keys),
            };
            Ok(Proof { bytes, timings })
        })
    }

    fn verifying(
        &self,
        circuit: &CheckedCircuit,
    ) -> Result<Arc<VerifyingKeys<S::Origin>>, crate::Error> {
        let digest = circuit.digest();
        if let Some(keys) = self.verifying.get(&digest) {
            return Ok(keys);
        }
        crate::supports(circuit)?;
        let keys = match self.proving.get(&digest) {
            Some(proving) => proving.verifying(),
            None => {
                let params = self.params.get(circuit.shape().k)?;
                VerifyingKeys::new(Arc::new(circuit.clone()), params)?
            }
        };
        let bytes = verifying_bytes(circuit.shape());
        Ok(self.verifying.put(digest, keys, bytes))
    }

    fn proving(
        &self,
        circuit: &CheckedCircuit,
    ) -> Result<Arc<ProvingKeys<S::Origin>>, crate::Error> {
        let digest = circuit.digest();
        if let Some(keys) = self.proving.get(&digest) {
            return Ok(keys);
        }
        crate::supports(circuit)?;
        let params = self.params.get(circuit.shape().k)?;
        let keys = ProvingKeys::new(Arc::new(circuit.clone()), params)?;
        let bytes = estimate(circuit.shape()).key_bytes;
        Ok(self.proving.put(digest, keys, bytes))
    }
}

impl<S: ParamsSource> Backend for Halo2Kzg<S> {
    type Assigned = Assigned;

    fn keygen(&self, circuit: &CheckedCircuit) -> Result<KeyFacts, Error> {
        Ok(facts(&self.proving(circuit)?.verifying()))
    }

    fn verifying_key(&self, circuit: &CheckedCircuit) -> Result<KeyFacts, Error> {
        Ok(facts(&*self.verifying(circuit)?))
    }

    fn assign<V: AsRef<[u8]> + Sync>(
        &self,
        circuit: &CheckedCircuit,
        witness: &Witness<V>,
        pool: Option<&ThreadPool>,
    ) -> Result<Assigned, Error> {
        let start = Instant::now();
        let columns = within(pool, || columns(circuit, witness))?;
        let took = start.elapsed();
        Ok(Assigned { columns, took })
    }

    fn prove_assigned(
        &self,
        circuit: &CheckedCircuit,
        witness: Assigned,
        pool: Option<&ThreadPool>,
    ) -> Result<Proof, Error> {
        self.prove(circuit, witness, Box::new(|_| None), pool)
    }

    fn verify_batch(
        &self,
        circuit: &CheckedCircuit,
        proofs: &[(&[u8], &[u8])],
    ) -> Result<Vec<Verdict>, Error> {
        let keys = self.verifying(circuit)?;
        let results = keys.verify_batch(proofs, ProofFormat::Evm).into_iter();
        results.map(verdict).collect()
    }

    fn contract(&self, circuit: &CheckedCircuit) -> Result<Option<Contract>, Error> {
        let keys = self.verifying(circuit)?;
        let contract = keys.contract()?;
        Ok(Some(Contract {
            solidity: contract.source,
            abi: CONTRACT_ABI.to_owned(),
            solc_version: SOLC_VERSION.to_owned(),
            solc_settings: SOLC_SETTINGS.to_owned(),
            cost: ContractCost {
                code_bytes: contract.code_bytes,
                code_bytes_max: CONTRACT_BYTES_MAX,
                calldata_bytes: contract.calldata_bytes,
                gas: contract.gas,
                params_digest: keys.params().digest().to_string(),
                forgeable: S::Origin::FORGEABLE,
            },
        }))
    }
}

impl<S: ParamsSource> WarmKeys for Halo2Kzg<S> {
    fn make_room(&self, circuit: &CheckedCircuit, others_max: u64) {
        self.proving.make_room(&circuit.digest(), others_max);
    }

    fn warm(&self) -> Vec<CircuitDigest> {
        self.proving.digests()
    }

    fn warm_bytes(&self) -> u64 {
        self.proving.bytes()
    }
}

fn facts<O: Origin>(keys: &VerifyingKeys<O>) -> KeyFacts {
    let shape = keys.circuit().shape();
    KeyFacts {
        key_digest: KeyDigest(keys.digest()),
        pinned_sha256: keys.pinned_sha256(),
        proof_bytes: keys.proof_bytes(ProofFormat::Evm),
        memory_bytes: estimate(shape).key_bytes,
        verifying_bytes: verifying_bytes(shape),
    }
}

/// The verdict on a proof. What went wrong for another reason than the proof stays an error.
fn verdict(result: Result<(), crate::Error>) -> Result<Verdict, Error> {
    let reason = match result {
        Ok(()) => return Ok(Verdict::Valid),
        Err(crate::Error::Invalid) => Reason::Proof,
        Err(crate::Error::ProofLength { expected, found }) => {
            Reason::ProofLength { expected, found }
        }
        Err(crate::Error::Refused(refusal)) => Reason::PublicInputs {
            code: refusal.code.to_owned(),
            detail: refusal.to_string(),
        },
        Err(error) => return Err(error.into()),
    };
    Ok(Verdict::Invalid { reason })
}

/// Works on a pool's threads, or where the caller is.
fn within<T: Send>(pool: Option<&ThreadPool>, work: impl FnOnce() -> T + Send) -> T {
    match pool {
        Some(pool) => pool.install(work),
        None => work(),
    }
}

impl fmt::Debug for Assigned {
    /// Shows no value.
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Assigned").finish_non_exhaustive()
    }
}

impl From<crate::Error> for Error {
    fn from(error: crate::Error) -> Self {
        use crate::Error as Kzg;
        match error {
            Kzg::Backend { found } => Self::Backend {
                found,
                expected: "halo2-kzg over bn254-scalar",
            },
            Kzg::K { k, max } => Self::K { k, min: 1, max },
            Kzg::Refused(refusal) => Self::Refused(refusal),
            Kzg::NonCanonical { what, index } => Self::NonCanonical { what, index },
            Kzg::Panicked { during, message } => Self::Panicked { during, message },
            Kzg::ProofLength { expected, found } => Self::ProofLength { expected, found },
            Kzg::Halo2 { during, source } => Self::Halo2 {
                during,
                source: Box::new(source),
            },
            Kzg::Params { .. } | Kzg::NoParams { .. } | Kzg::ParamsSize { .. } => Self::Params {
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
