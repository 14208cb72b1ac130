//! Verifying keys, and what identifies a key.

use std::{
    cell::Cell,
    fmt::{self, Write as _},
    sync::Arc,
};

use aureole_ir::{CheckedCircuit, CircuitDigest};
use halo2_proofs::{
    plonk::{VerifyingKey, keygen_vk},
    poly::commitment::Params,
};
use pasta_curves::EqAffine;
use sha2::{Digest, Sha256};

use crate::{
    Error, KeyDigest, KeyFacts, estimate,
    proof_length::{Compiled, proof_bytes, witness_bytes},
    rebuild::{Description, FixedLayout, Job, Rebuilt, run},
};

/// What a key digest is a digest of; a change of meaning changes this text.
pub const KEY_DOMAIN: &str = "aureole key v1";

/// The proof system, as named in a key's digest.
const BACKEND: &str = "halo2-ipa vesta blake2b challenge255";

/// Part of every key's digest, which users have pinned. It only looks like versions: never update it.
const LABEL: &str = "halo2_proofs 0.4.1, pasta_curves 0.6.1";

/// The crates that verify proofs in this build, as receipts name them. A test compares them with the lock file.
pub const CRATES: &str = "halo2_proofs 0.4.2, pasta_curves 0.6.4";

/// How much of a pinned key is kept to find its column count: it stands in the first 600 bytes.
const PINNED_HEAD_BYTES: usize = 2048;

/// A verifying key, its parameters and its facts.
pub struct VerifyingKeys {
    pub(crate) params: Arc<Params<EqAffine>>,
    pub(crate) key: VerifyingKey<EqAffine>,
    facts: KeyFacts,
}

/// Takes a pinned key's text without keeping more than its head.
struct PinnedSink {
    hasher: Sha256,
    head: String,
    bytes: u64,
}

// === impl VerifyingKeys ===

impl VerifyingKeys {
    /// Runs stock `keygen_vk` on the rebuilt circuit.
    ///
    /// # Errors
    /// When the circuit is for another proof system, or halo2 fails.
    pub fn new(circuit: &CheckedCircuit, params: Arc<Params<EqAffine>>) -> Result<Self, Error> {
        let description = Arc::new(Description::new(circuit.circuit())?);
        let key = verifying_key(circuit, &description, &params)?;
        Self::of(circuit, params, key)
    }

    /// `key` is the circuit's.
    pub(crate) fn of(
        circuit: &CheckedCircuit,
        params: Arc<Params<EqAffine>>,
        key: VerifyingKey<EqAffine>,
    ) -> Result<Self, Error> {
        let facts = facts(circuit, format_args!("{:?}", key.pinned()))?;
        Ok(Self { params, key, facts })
    }

    /// Identity of the key.
    #[must_use]
    pub fn key_digest(&self) -> KeyDigest {
        self.facts.key_digest
    }

    /// Length of every proof under this key.
    #[must_use]
    pub fn proof_bytes(&self) -> u64 {
        self.facts.proof_bytes
    }

    /// The facts of this key and of the proving key that belongs to it.
    #[must_use]
    pub fn facts(&self) -> KeyFacts {
        self.facts
    }

    /// halo2's own full description of the key: two keys are one if these texts are equal.
    #[must_use]
    pub fn pinned(&self) -> String {
        format!("{:?}", self.key.pinned())
    }

    /// The key itself, for code that calls halo2.
    #[must_use]
    pub fn halo2(&self) -> &VerifyingKey<EqAffine> {
        &self.key
    }

    /// The parameters it was made with.
    #[must_use]
    pub fn params(&self) -> &Params<EqAffine> {
        &self.params
    }
}

impl fmt::Debug for VerifyingKeys {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("VerifyingKeys")
            .field("facts", &self.facts)
            .finish_non_exhaustive()
    }
}

/// Runs stock `keygen_vk` on the rebuilt circuit.
pub(crate) fn verifying_key(
    circuit: &CheckedCircuit,
    description: &Arc<Description>,
    params: &Params<EqAffine>,
) -> Result<VerifyingKey<EqAffine>, Error> {
    let job = layout_job(circuit, description)?;
    run("keygen_vk", job, || keygen_vk(params, &Rebuilt))
}

pub(crate) fn layout_job(
    circuit: &CheckedCircuit,
    description: &Arc<Description>,
) -> Result<Job, Error> {
    let layout = Some(FixedLayout::new(&circuit.circuit().layout)?);
    Ok(Job {
        description: Arc::clone(description),
        layout,
        advice: Cell::default(),
    })
}

/// The facts of the key with this text.
pub(crate) fn facts(
    circuit: &CheckedCircuit,
    pinned: fmt::Arguments<'_>,
) -> Result<KeyFacts, Error> {
    let mut sink = PinnedSink {
        hasher: Sha256::new(),
        head: String::new(),
        bytes: 0,
    };
    // The sink never refuses, so the only error would be of a `Debug` implementation in halo2.
    sink.write_fmt(pinned)
        .map_err(|_| Error::Pinned { field: "text" })?;
    let fixed_columns = sink.number("num_fixed_columns: ")?;
    let pinned_bytes = sink.bytes;

    let k = circuit.circuit().k;
    let system = &circuit.circuit().constraint_system;
    let degree = circuit.shape().degree.into();
    let pinned = sink.hasher.finalize().into();
    Ok(KeyFacts {
        key_digest: key_digest(k, circuit.digest(), pinned),
        pinned_sha256: pinned,
        proof_bytes: proof_bytes(
            system,
            Compiled {
                k,
                degree,
                fixed_columns,
            },
        )?,
        witness_bytes: witness_bytes(system, degree),
        memory_bytes: estimate(circuit.shape()).key_bytes,
        verifying_bytes: pinned_bytes,
    })
}

fn key_digest(k: u32, circuit: CircuitDigest, pinned: [u8; 32]) -> KeyDigest {
    let mut hasher = Sha256::new();
    for text in [KEY_DOMAIN, BACKEND, LABEL] {
        hasher.update(u32::try_from(text.len()).unwrap_or(u32::MAX).to_le_bytes());
        hasher.update(text);
    }
    hasher.update(k.to_le_bytes());
    hasher.update(circuit.0);
    hasher.update(pinned);
    KeyDigest(hasher.finalize().into())
}

// === impl PinnedSink ===

impl PinnedSink {
    /// The number after a label in the head.
    fn number(&self, label: &'static str) -> Result<u64, Error> {
        let after = self.head.split_once(label).map(|(_, after)| after);
        let digits = after.and_then(|after| after.split(|c: char| !c.is_ascii_digit()).next());
        digits
            .and_then(|digits| digits.parse().ok())
            .ok_or(Error::Pinned { field: label })
    }
}

impl fmt::Write for PinnedSink {
    fn write_str(&mut self, text: &str) -> fmt::Result {
        self.hasher.update(text);
        self.bytes = self
            .bytes
            .saturating_add(text.len().try_into().unwrap_or(u64::MAX));
        if self.head.len() < PINNED_HEAD_BYTES {
            self.head.push_str(text);
        }
        Ok(())
    }
}

#[cfg(test)]
#[allow(clippy::unwrap_used, reason = "a test stops at the first broken fact")]
mod tests {
    use super::*;

    #[test]
    fn crates_named_in_receipts_are_those_of_the_lock_file() {
        let lock = include_str!("../../../../Cargo.lock");
        for named in CRATES.split(", ") {
            let (name, version) = named.split_once(' ').unwrap();
            let entry = format!("name = \"{name}\"\nversion = \"{version}\"\n");
            assert!(lock.contains(&entry), "{named} is not in Cargo.lock");
        }
    }

    #[test]
    fn key_digest_depends_on_k_circuit_and_pinned_key() {
        let base = key_digest(5, CircuitDigest([1; 32]), [2; 32]);
        assert_ne!(base, key_digest(6, CircuitDigest([1; 32]), [2; 32]));
        assert_ne!(base, key_digest(5, CircuitDigest([3; 32]), [2; 32]));
        assert_ne!(base, key_digest(5, CircuitDigest([1; 32]), [3; 32]));
    }

    #[test]
    fn a_key_digest_is_the_released_one_whatever_the_lock_file_has() {
        assert_eq!(
            key_digest(5, CircuitDigest([1; 32]), [2; 32]).to_string(),
            "4d89bd8eff3191035e7d75f4f8504418f2b4a761da75aa35ae5da53e8caf69cd"
        );
    }

    #[test]
    fn a_pinned_text_without_the_column_count_is_an_error() {
        let mut sink = PinnedSink {
            hasher: Sha256::new(),
            head: String::new(),
            bytes: 0,
        };
        write!(sink, "PinnedVerificationKey {{ columns: 3 }}").unwrap();
        let error = sink.number("num_fixed_columns: ").unwrap_err();
        assert!(matches!(
            error,
            Error::Pinned {
                field: "num_fixed_columns: "
            }
        ));
    }
}
