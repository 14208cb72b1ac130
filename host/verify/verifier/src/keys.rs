//! Has stock halo2 make verifying keys, keeps them, and checks proofs with them.
//!
//! A key is kept under a digest of everything that it was made of. The verifier computes that digest from the bytes
//! themselves, and never takes one that a file names.

use std::io;
use std::sync::Arc;

use aureole_backend::Verdict as Holds;
use aureole_ipa::PastaParams;
use aureole_ir::CheckedCircuit;
use sha2::{Digest as _, Sha256};

use crate::cache::Cache;
use crate::{Error, Reason, ReasonCode};

/// A proof's public inputs, 32 bytes each, and the proof.
pub(crate) type Claim<'a> = (&'a [u8], &'a [u8]);

/// Why a proof does not hold. A valid one has no fault.
pub(crate) type Fault = Option<Reason>;

/// A verifying key of either proof system.
pub(crate) struct Key {
    /// The digest that recipients name.
    pub(crate) digest: String,
    halo2: Halo2Key,
}

enum Halo2Key {
    Ipa(Box<aureole_ipa::VerifyingKeys>),
    #[cfg(feature = "evm")]
    Kzg(aureole_kzg::VerifyingKeys),
}

/// A writer that only hashes.
struct Hashing(Sha256);

// === impl Cache ===

impl Cache<Key> {
    /// The key of a circuit over Pasta.
    pub(crate) fn pasta(
        &self,
        circuit: &CheckedCircuit,
        params: Arc<PastaParams>,
    ) -> Result<Arc<Key>, Error> {
        let mut id = Hashing(id("pasta", circuit));
        params.write(&mut id).map_err(Error::key)?;
        self.get_or(id.0.finalize().into(), || {
            let keys = aureole_ipa::VerifyingKeys::new(circuit, params).map_err(Error::key)?;
            let bytes = keys.facts().verifying_bytes + params_bytes(circuit);
            let key = Key {
                digest: keys.key_digest().to_string(),
                halo2: Halo2Key::Ipa(Box::new(keys)),
            };
            Ok((key, bytes))
        })
    }

    /// The key of a circuit with KZG, made with its ceremony's parameters.
    #[cfg(feature = "evm")]
    pub(crate) fn of_ceremony(
        &self,
        circuit: &CheckedCircuit,
        params: Arc<aureole_kzg::Params>,
    ) -> Result<Arc<Key>, aureole_kzg::Error> {
        let id = id("ceremony", circuit).chain_update(params.digest().0);
        self.get_or(id.finalize().into(), || {
            let keys = aureole_kzg::VerifyingKeys::new(Arc::new(circuit.clone()), params)?;
            let bytes = aureole_kzg::verifying_key_bytes(circuit.shape()) + params_bytes(circuit);
            Ok((Key::of_kzg(keys, circuit.digest()), bytes))
        })
    }

    /// The key of a circuit with KZG, read from a file's bytes. `circuit` may be the outline of the `whole` one.
    #[cfg(feature = "evm")]
    pub(crate) fn stored(
        &self,
        circuit: &CheckedCircuit,
        whole: aureole_ir::CircuitDigest,
        stored: &[u8],
    ) -> Result<Arc<Key>, aureole_kzg::Error> {
        let id = id("stored", circuit).chain_update(whole.0);
        self.get_or(id.chain_update(stored).finalize().into(), || {
            let keys = aureole_kzg::VerifyingKeys::from_stored(circuit, stored)?;
            let bytes = aureole_kzg::verifying_key_bytes(circuit.shape());
            Ok((Key::of_kzg(keys, whole), bytes))
        })
    }
}

/// Begins a key's id. The circuit's digest covers its proof system. No `source` is the start of another.
fn id(source: &str, circuit: &CheckedCircuit) -> Sha256 {
    Sha256::new_with_prefix(source).chain_update(circuit.digest().0)
}

pub(crate) fn params_bytes(circuit: &CheckedCircuit) -> u64 {
    let point = match circuit.circuit().field {
        aureole_ir::Field::Bls12381Scalar => 96,
        _ => 64,
    };
    // Each row has a point in each of two bases.
    u64::from(circuit.shape().rows) * 2 * point
}

// === impl Key ===

impl Key {
    #[cfg(feature = "evm")]
    fn of_kzg(keys: aureole_kzg::VerifyingKeys, circuit: aureole_ir::CircuitDigest) -> Self {
        Self {
            digest: aureole_backend::KeyDigest(keys.digest_for(circuit)).to_string(),
            halo2: Halo2Key::Kzg(keys),
        }
    }

    /// Checks proofs of the key's circuit together, and returns a result for each, in order.
    pub(crate) fn verify(
        &self,
        circuit: &CheckedCircuit,
        witnesses: u32,
        claims: &[Claim<'_>],
    ) -> Vec<Result<Fault, Error>> {
        match &self.halo2 {
            Halo2Key::Ipa(keys) => with_ipa(keys, circuit, witnesses, claims),
            #[cfg(feature = "evm")]
            Halo2Key::Kzg(keys) => {
                let format = aureole_kzg::ProofFormat::of(circuit);
                let results = keys.verify_batch_of(witnesses, claims, format);
                results.into_iter().map(crate::evm::fault).collect()
            }
        }
    }
}

fn with_ipa(
    keys: &aureole_ipa::VerifyingKeys,
    circuit: &CheckedCircuit,
    witnesses: u32,
    claims: &[Claim<'_>],
) -> Vec<Result<Fault, Error>> {
    let fault = |holds| match holds {
        Holds::Valid => None,
        Holds::Invalid { reason } => Some(Reason::new(ReasonCode::Proof, reason.to_string())),
    };
    if let Ok(verdicts) = keys.verify_batch(circuit, witnesses, claims) {
        return verdicts.into_iter().map(fault).map(Ok).collect();
    }
    // halo2 has panicked. The proof that caused it must not cost the others their verdicts.
    let alone = |&(public_inputs, proof): &Claim<'_>| {
        let holds = keys.verify(circuit, witnesses, public_inputs, proof);
        holds.map(fault).map_err(Error::key)
    };
    claims.iter().map(alone).collect()
}

// === impl Hashing ===

impl io::Write for Hashing {
    fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
        self.0.update(bytes);
        Ok(bytes.len())
    }

    fn flush(&mut self) -> io::Result<()> {
        Ok(())
    }
}
