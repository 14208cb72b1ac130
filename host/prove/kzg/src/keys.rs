//! Verifying keys, and what identifies a key.

use std::{fmt, sync::Arc};

use aureole_backend::{Sieve, split_public_inputs};
use aureole_ir::{Backend, CheckedCircuit, CircuitDigest, Witness};
use halo2_axiom::{
    halo2curves::bn256::{Fr, G1Affine},
    plonk::VerifyingKey,
};
use rayon::prelude::*;
use sha2::{Digest, Sha256};

use crate::{
    Ceremony, Curve, Error, Origin, Params, ProofFormat, halo2,
    proof::length,
    rebuild::Field,
    stock::{StockKey, Verifier},
    values,
};

/// Begins the text that a key's digest is made of. If the meaning of a digest changes, this text must change.
const DOMAIN: &str = "aureole key v1";

/// A batch of up to so many proofs is verified with one pairing.
const SHARE_MIN: usize = 16;

/// Shared by all batches, because the next one is likely to have as many invalid proofs as the last.
static SIEVE: Sieve = Sieve::new();

/// A verifying key with its circuit and parameters.
///
/// `O` is the origin of the parameters: keys that were made with forgeable ones are of another type.
pub struct VerifyingKeys<O = Ceremony> {
    pub(crate) circuit: Arc<CheckedCircuit>,
    pub(crate) params: Arc<Params<O>>,
    pub(crate) key: Arc<StockKey>,
}

/// A witness as field elements: the columns that upstream proves.
pub(crate) struct Columns<F = Fr> {
    pub(crate) advice: Vec<Vec<F>>,
    pub(crate) instance: Vec<Vec<F>>,
}

/// Looks at a witness's shape and turns it into field elements.
pub(crate) fn columns<F: Field, V: AsRef<[u8]>>(
    circuit: &CheckedCircuit,
    witness: &Witness<V>,
) -> Result<Columns<F>, Error> {
    circuit.check_witness(witness)?;
    let rows = circuit.shape().rows as usize;
    Ok(Columns {
        advice: values::advice(witness, rows)?,
        instance: values::instance(circuit.circuit(), &witness.public_inputs)?,
    })
}

// === impl VerifyingKeys ===

impl<O: Origin> VerifyingKeys<O> {
    /// Runs stock `keygen_vk` on the rebuilt circuit.
    ///
    /// # Errors
    /// When circuit and parameters are not for each other, or upstream fails.
    pub fn new(circuit: Arc<CheckedCircuit>, params: Arc<Params<O>>) -> Result<Self, Error> {
        let key = Arc::new(StockKey::new(&circuit, &params)?);
        Ok(Self {
            circuit,
            params,
            key,
        })
    }

    /// Verifies one proof against flat public inputs, 32 bytes each.
    ///
    /// # Errors
    /// [`Error::ProofLength`], [`Error::Refused`] for other public inputs than the circuit has, or
    /// [`Error::Invalid`]. Lengths and encodings are looked at before anything is computed.
    pub fn verify(
        &self,
        public_inputs: &[u8],
        proof: &[u8],
        format: ProofFormat,
    ) -> Result<(), Error> {
        let mut results = self.verify_share(1, &[(public_inputs, proof)], format);
        results.pop().unwrap_or(Err(Error::Invalid))
    }

    /// Verifies many proofs with a pairing for each thread, and returns a result for each proof, in order.
    #[must_use]
    pub fn verify_batch(
        &self,
        proofs: &[(&[u8], &[u8])],
        format: ProofFormat,
    ) -> Vec<Result<(), Error>> {
        self.verify_batch_of(1, proofs, format)
    }

    /// As [`VerifyingKeys::verify_batch`], for proofs of so many witnesses each. The public inputs of a proof's
    /// witnesses follow one another.
    #[must_use]
    pub fn verify_batch_of(
        &self,
        witnesses: u32,
        proofs: &[(&[u8], &[u8])],
        format: ProofFormat,
    ) -> Vec<Result<(), Error>> {
        let share = proofs.len().div_ceil(rayon::current_num_threads());
        let shares = proofs.par_chunks(share.max(SHARE_MIN));
        let results = shares.flat_map_iter(|share| {
            let verify = || self.verify_share(witnesses, share, format);
            // halo2-axiom splits even a small sum among all threads of its pool, which adds work.
            let alone = || rayon::ThreadPoolBuilder::new().num_threads(1).build().ok();
            match (proofs.len() >= SHARE_MIN).then(alone).flatten() {
                Some(pool) => pool.install(verify),
                None => verify(),
            }
        });
        results.collect()
    }

    /// Reads each proof once. One pairing verifies them all, unless some are invalid.
    fn verify_share(
        &self,
        witnesses: u32,
        proofs: &[(&[u8], &[u8])],
        format: ProofFormat,
    ) -> Vec<Result<(), Error>> {
        let circuit = &*self.circuit;
        match &*self.key {
            StockKey::Bn254(key) => {
                let params = self.params.halo2();
                self.verify_with(
                    halo2::Verifier {
                        circuit,
                        params,
                        key,
                    },
                    witnesses,
                    proofs,
                    format,
                )
            }
            #[cfg(feature = "bls12-381")]
            StockKey::Bls12381(key) => self.verify_with((circuit, key), witnesses, proofs, format),
        }
    }

    fn verify_with(
        &self,
        verifier: impl Verifier,
        witnesses: u32,
        proofs: &[(&[u8], &[u8])],
        format: ProofFormat,
    ) -> Vec<Result<(), Error>> {
        let read = proofs.iter().map(|(public_inputs, proof)| {
            let parts = self.check(witnesses, public_inputs, proof, format)?;
            Ok((verifier.equation(&parts, proof, format)?, parts))
        });
        let read: Vec<Result<_, Error>> = read.collect();
        let equations = Vec::from_iter(read.iter().flatten().map(|(equation, _)| equation));
        let sifted = SIEVE.sift(equations.len(), |group| {
            verifier.all_hold(&equations[group])
        });
        let mut sifted = sifted.unwrap_or_default().into_iter();
        let results = read.into_iter().map(|read| {
            let (equation, parts) = read?;
            // After a panic of upstream, each proof gets its own result.
            if !sifted
                .next()
                .map_or_else(|| verifier.all_hold(&[&equation]), Ok)?
            {
                return Err(Error::Invalid);
            }
            let mut parts = parts.into_iter();
            parts.try_for_each(|inputs| {
                crate::accumulator::decide(self.circuit.circuit(), &self.params, inputs)
            })
        });
        results.collect()
    }

    /// Checks lengths and encodings, and returns the public inputs of each witness.
    pub(crate) fn check<'a>(
        &self,
        witnesses: u32,
        public_inputs: &'a [u8],
        proof: &[u8],
        format: ProofFormat,
    ) -> Result<Vec<&'a [u8]>, Error> {
        check_length(proof, self.proof_bytes_of(witnesses, format))?;
        if !format.is_canonical(proof) {
            return Err(Error::Invalid);
        }
        Ok(split_public_inputs(
            &self.circuit,
            witnesses,
            public_inputs,
        )?)
    }

    /// Length of every proof of one witness under this key.
    #[must_use]
    pub fn proof_bytes(&self, format: ProofFormat) -> u64 {
        self.proof_bytes_of(1, format)
    }

    /// Length of every proof of so many witnesses.
    #[must_use]
    pub fn proof_bytes_of(&self, witnesses: u32, format: ProofFormat) -> u64 {
        self.key.proof_bytes(&self.circuit, witnesses, format)
    }

    /// Identity of the key. It includes the parameters, because their secret allows forged proofs.
    #[must_use]
    pub fn digest(&self) -> [u8; 32] {
        self.digest_for(self.circuit.digest())
    }

    /// The same for a key that was read with the [`outline`](crate::outline) of the circuit with this digest.
    #[must_use]
    pub fn digest_for(&self, circuit: CircuitDigest) -> [u8; 32] {
        digest(circuit, &self.params, &self.key)
    }

    /// SHA-256 of upstream's key: over BN254, of the text that halo2-axiom writes.
    #[must_use]
    pub fn pinned_sha256(&self) -> [u8; 32] {
        self.key.pinned_sha256()
    }

    /// The circuit.
    #[must_use]
    pub fn circuit(&self) -> &CheckedCircuit {
        &self.circuit
    }

    /// The parameters.
    #[must_use]
    pub fn params(&self) -> &Params<O> {
        &self.params
    }

    /// The key itself, for code that calls halo2-axiom.
    ///
    /// # Panics
    /// If it is not over BN254.
    #[must_use]
    pub fn halo2(&self) -> &VerifyingKey<G1Affine> {
        match &*self.key {
            StockKey::Bn254(key) => key,
            #[cfg(feature = "bls12-381")]
            StockKey::Bls12381(_) => unreachable!("halo2-axiom is called only for BN254"),
        }
    }
}

pub(crate) fn check_length(proof: &[u8], expected: u64) -> Result<(), Error> {
    match length(proof.len()) {
        found if found == expected => Ok(()),
        found => Err(Error::ProofLength { expected, found }),
    }
}

/// Refuses a circuit for another proof system or field than this crate's.
///
/// # Errors
/// [`Error::Backend`].
pub fn supports(circuit: &CheckedCircuit) -> Result<(), Error> {
    Curve::of(circuit.circuit()).map(drop)
}

/// Whether halo2-axiom combines the circuit's selectors.
pub(crate) fn compresses_selectors(circuit: &CheckedCircuit) -> bool {
    matches!(
        circuit.circuit().backend.base(),
        Backend::Halo2Kzg {
            compress_selectors: true,
            ..
        }
    )
}

/// SHA-256 over domain, proof system, label, k, the digests of circuit and parameters, and the
/// pinned verifying key.
fn digest<O: Origin>(circuit: CircuitDigest, params: &Params<O>, key: &StockKey) -> [u8; 32] {
    let (mut hasher, [backend, label]) = (Sha256::new(), params.curve().facts().in_digest);
    for text in [DOMAIN, backend, label] {
        hasher.update(u32::try_from(text.len()).unwrap_or(u32::MAX).to_le_bytes());
        hasher.update(text);
    }
    hasher.update(params.k().to_le_bytes());
    hasher.update(circuit.0);
    hasher.update(params.digest().0);
    hasher.update(key.pinned_sha256());
    hasher.finalize().into()
}

impl<O: Origin> fmt::Debug for VerifyingKeys<O> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("VerifyingKeys")
            .field("circuit", &self.circuit.digest())
            .field("params", &self.params)
            .finish_non_exhaustive()
    }
}
