//! A proving key as a backend keeps it between proofs, and what nodes are told about keys.
//!
//! Our prover needs neither halo2-axiom's verifying key with its twiddles, nor its parameters, nor a copy of the
//! circuit. At k = 22 those take over 2 GiB, so only the key's commitments stay.

use std::{
    fmt,
    sync::{Arc, Mutex, PoisonError},
};

use aureole_backend::{Contract, ContractCost, JobWitness, KeyDigest, KeyFacts, Proof, StoredKey};
use aureole_ir::CheckedCircuit;
use aureole_plonk::Randomness;

use crate::{
    CONTRACT_ABI, CONTRACT_BYTES_MAX, Error, Origin, Params, ProofFormat, ProvingKeys,
    SOLC_SETTINGS, SOLC_VERSION, SecondPhase, VerifyingKeys,
    confirm::FoldedKey,
    cost,
    keys::check_length,
    proving::Key,
    stock::{StockKey, system_sha256},
    stored,
};

pub(crate) struct WarmKey<O> {
    pub(crate) key: Key,
    pub(crate) facts: KeyFacts,
    pub(crate) params: Arc<Params<O>>,
    commitments: Vec<u8>,
    /// Only a key over BN254 has one.
    system_sha256: Option<[u8; 32]>,
    /// The last contract, with its number of witnesses. A worker asks for it before each proof.
    contract: Mutex<Option<(u32, Contract)>>,
}

impl<O: Origin> WarmKey<O> {
    pub(crate) fn new(ProvingKeys { verifying, key }: ProvingKeys<O>) -> Self {
        let whole = &verifying.params;
        Self {
            params: match key {
                Key::Stock(_) => Arc::clone(whole),
                _ => Arc::new(whole.for_verifying(whole.k(), whole.digest())),
            },
            key,
            facts: facts(&verifying),
            commitments: verifying.key.commitments(),
            system_sha256: match &*verifying.key {
                StockKey::Bn254(key) => Some(system_sha256(key)),
                #[cfg(feature = "bls12-381")]
                StockKey::Bls12381(_) => None,
            },
            contract: Mutex::default(),
        }
    }

    /// Returns the verifying key, if it is that of stock halo2-axiom.
    pub(crate) fn confirmed_by(&self, stock: &FoldedKey) -> Result<StoredKey, Error> {
        if !self
            .system_sha256
            .is_some_and(|system| stock.confirms(&system, &self.commitments))
        {
            return Err(Error::StoredKey {
                fault: "differs from that of stock halo2-axiom: empty the worker's folder `proving-keys` and restart \
                        the worker, or set `prover = \"stock\"` in [worker]",
            });
        }
        Ok(StoredKey {
            digest: self.facts.key_digest,
            bytes: stored::join(&self.params, &self.commitments),
        })
    }

    pub(crate) fn prove(
        &self,
        circuit: &CheckedCircuit,
        witnesses: Vec<JobWitness<'_>>,
        second: SecondPhase<'_>,
        randomness: Option<&mut dyn Randomness>,
    ) -> Result<Proof, Error> {
        let count = u32::try_from(witnesses.len()).unwrap_or(u32::MAX);
        let proof = self.key.prove(
            circuit,
            &self.params,
            witnesses,
            second,
            ProofFormat::of(circuit),
            randomness,
        )?;
        check_length(&proof.bytes, self.facts.proof_bytes_of(count))?;
        Ok(proof)
    }

    pub(crate) fn contract(
        &self,
        circuit: &CheckedCircuit,
        witnesses: u32,
    ) -> Result<Contract, Error> {
        let last = || self.contract.lock().unwrap_or_else(PoisonError::into_inner);
        if let Some((_, kept)) = last().as_ref().filter(|(count, _)| *count == witnesses) {
            return Ok(kept.clone());
        }
        let keys =
            VerifyingKeys::from_commitments(circuit, Arc::clone(&self.params), &self.commitments)?;
        let written = contract(&keys, witnesses)?;
        *last() = Some((witnesses, written.clone()));
        Ok(written)
    }
}

impl<O> fmt::Debug for WarmKey<O> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_tuple("WarmKey").field(&self.facts).finish()
    }
}

pub(crate) fn facts<O: Origin>(keys: &VerifyingKeys<O>) -> KeyFacts {
    let (shape, format) = (keys.circuit().shape(), ProofFormat::of(keys.circuit()));
    KeyFacts {
        key_digest: KeyDigest(keys.digest()),
        pinned_sha256: keys.pinned_sha256(),
        proof_bytes: keys.proof_bytes(format),
        witness_bytes: keys.proof_bytes_of(2, format) - keys.proof_bytes(format),
        memory_bytes: cost::key_bytes(shape),
        verifying_bytes: cost::verifying_key_bytes(shape),
    }
}

pub(crate) fn contract<O: Origin>(
    keys: &VerifyingKeys<O>,
    witnesses: u32,
) -> Result<Contract, Error> {
    let contract = keys.contract_for(witnesses)?;
    Ok(Contract {
        verifying_key: keys.export(),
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
            forgeable: O::FORGEABLE,
        },
    })
}
