//! Keys: made from a checked circuit and parameters, they prove and verify.

use std::{fmt, fmt::Write as _, sync::Arc};

use aureole_ir::{Backend, CheckedCircuit, Field, Witness};
use halo2_axiom::{
    halo2curves::bn256::{Bn256, Fr, G1Affine},
    plonk::{
        Circuit as _, ConstraintSystem, ProvingKey, VerifyingKey, create_proof_from_advice,
        keygen_pk2, keygen_vk_custom, verify_proof,
    },
    poly::{
        VerificationStrategy,
        kzg::{
            commitment::KZGCommitmentScheme,
            multiopen::{ProverSHPLONK, VerifierSHPLONK},
            strategy::AccumulatorStrategy,
        },
    },
    transcript::{
        Blake2bRead, Blake2bWrite, Challenge255, EncodedChallenge, TranscriptReadBuffer,
        TranscriptWriterBuffer,
    },
};
use rand_core::OsRng;
use rayon::prelude::*;
use sha2::{Digest, Sha256};
use snark_verifier::{loader::native::NativeLoader, system::halo2::transcript::evm::EvmTranscript};

use crate::{
    Ceremony, Error, Origin, Params, ProofFormat,
    proof::{Parts, length},
    rebuild::{Description, Rebuilt, guard, run},
    values,
};

/// Begins the text that a key's digest is made of. If the meaning of a digest changes, this text must change.
const DOMAIN: &str = "aureole key v1";

/// The proof system, as named in a key's digest.
const BACKEND: &str = "halo2-kzg bn254 shplonk";

/// The crates whose code decides what a key means and what verifies under it; a test compares them
/// with the lock file.
const CRATES: &str = "halo2-axiom 0.5.3, halo2curves-axiom 0.7.3";

/// A batch of up to so many proofs is verified with one pairing.
const SHARE_MIN: usize = 16;

/// A verifying key with its circuit and parameters.
///
/// `O` is the origin of the parameters: keys that were made with forgeable ones are of another type.
pub struct VerifyingKeys<O = Ceremony> {
    circuit: Arc<CheckedCircuit>,
    params: Arc<Params<O>>,
    key: VerifyingKey<G1Affine>,
}

/// A proving key with its circuit and parameters.
pub struct ProvingKeys<O = Ceremony> {
    circuit: Arc<CheckedCircuit>,
    params: Arc<Params<O>>,
    key: ProvingKey<G1Affine>,
}

/// A witness as field elements: the columns that halo2-axiom proves.
pub(crate) struct Columns {
    advice: Vec<Vec<Fr>>,
    instance: Vec<Vec<Fr>>,
}

/// Looks at a witness's shape and turns it into field elements.
pub(crate) fn columns<V: AsRef<[u8]>>(
    circuit: &CheckedCircuit,
    witness: &Witness<V>,
) -> Result<Columns, Error> {
    circuit.check_witness(witness)?;
    let rows = circuit.shape().rows as usize;
    Ok(Columns {
        advice: values::advice(witness, rows)?,
        instance: values::instance(circuit.circuit(), &witness.public_inputs)?,
    })
}

/// Hashes the text of a pinned key.
struct PinnedSink(Sha256);

// === impl VerifyingKeys ===

impl<O: Origin> VerifyingKeys<O> {
    /// Runs stock `keygen_vk` on the rebuilt circuit.
    ///
    /// # Errors
    /// When circuit and parameters are not for each other, or halo2-axiom fails.
    pub fn new(circuit: Arc<CheckedCircuit>, params: Arc<Params<O>>) -> Result<Self, Error> {
        let (rebuilt, compress) = rebuilt(&circuit, &params)?;
        let key = run("keygen_vk", || {
            keygen_vk_custom(params.halo2(), &rebuilt, compress)
        })?;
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
        self.verify_together(&[(public_inputs, proof)], format)
    }

    /// Verifies many proofs with a pairing for each thread, and returns a result for each proof, in order.
    #[must_use]
    pub fn verify_batch(
        &self,
        proofs: &[(&[u8], &[u8])],
        format: ProofFormat,
    ) -> Vec<Result<(), Error>> {
        let share = proofs.len().div_ceil(rayon::current_num_threads());
        let shares = proofs.par_chunks(share.max(SHARE_MIN));
        let results = shares.flat_map_iter(|share| self.verify_share(share, format));
        results.collect()
    }

    /// Verifies proofs with one pairing. If some are invalid, halves are verified until those are found.
    fn verify_share(
        &self,
        proofs: &[(&[u8], &[u8])],
        format: ProofFormat,
    ) -> Vec<Result<(), Error>> {
        match (self.verify_together(proofs, format), proofs) {
            (Ok(()), _) => proofs.iter().map(|_| Ok(())).collect(),
            (Err(error), [_]) => vec![Err(error)],
            (Err(_), _) => {
                let (left, right) = proofs.split_at(proofs.len() / 2);
                let mut results = self.verify_share(left, format);
                results.extend(self.verify_share(right, format));
                results
            }
        }
    }

    /// Returns whether all proofs are valid. The equations of their commitments are added with random weights.
    fn verify_together(&self, proofs: &[(&[u8], &[u8])], format: ProofFormat) -> Result<(), Error> {
        if proofs.is_empty() {
            return Ok(());
        }
        let mut sum = AccumulatorStrategy::new(self.params.halo2());
        for (public_inputs, proof) in proofs {
            self.check(public_inputs, proof, format)?;
            let instance = values::instance(self.circuit.circuit(), public_inputs)?;
            sum = match format {
                ProofFormat::Halo2 => {
                    self.read::<Blake2bRead<_, _, Challenge255<_>>, _>(&instance, proof, sum)
                }
                ProofFormat::Evm => {
                    self.read::<EvmTranscript<_, NativeLoader, _, _>, _>(&instance, proof, sum)
                }
            }?;
        }
        let holds = guard("verify_proof", || {
            VerificationStrategy::<KZGCommitmentScheme<Bn256>, VerifierSHPLONK<'_, Bn256>>::finalize(
                sum,
            )
        })?;
        holds.then_some(()).ok_or(Error::Invalid)
    }

    /// Reads a proof, and adds the equation that its commitments must satisfy.
    fn read<'p, 'a, T, E>(
        &'p self,
        instance: &[Vec<Fr>],
        proof: &'a [u8],
        sum: AccumulatorStrategy<'p, Bn256>,
    ) -> Result<AccumulatorStrategy<'p, Bn256>, Error>
    where
        T: TranscriptReadBuffer<&'a [u8], G1Affine, E>,
        E: EncodedChallenge<G1Affine>,
    {
        let columns: Vec<&[Fr]> = instance.iter().map(Vec::as_slice).collect();
        let read = guard("verify_proof", || {
            verify_proof::<KZGCommitmentScheme<Bn256>, VerifierSHPLONK<_>, _, _, _>(
                self.params.halo2(),
                &self.key,
                sum,
                &[&columns],
                &mut T::init(proof),
            )
        })?;
        read.map_err(|_| Error::Invalid)
    }

    /// Checks lengths and encodings.
    pub(crate) fn check(
        &self,
        public_inputs: &[u8],
        proof: &[u8],
        format: ProofFormat,
    ) -> Result<(), Error> {
        check_length(proof, self.proof_bytes(format))?;
        Ok(self.circuit.check_public_inputs(public_inputs)?)
    }

    /// Length of every proof under this key.
    #[must_use]
    pub fn proof_bytes(&self, format: ProofFormat) -> u64 {
        Parts::of(&self.key).bytes(format)
    }

    /// Identity of the key. It includes the parameters, because their secret allows forged proofs.
    #[must_use]
    pub fn digest(&self) -> [u8; 32] {
        digest(&self.circuit, &self.params, &self.key)
    }

    /// SHA-256 of the key as halo2-axiom writes it.
    #[must_use]
    pub fn pinned_sha256(&self) -> [u8; 32] {
        pinned_sha256(&self.key)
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
    #[must_use]
    pub fn halo2(&self) -> &VerifyingKey<G1Affine> {
        &self.key
    }
}

// === impl ProvingKeys ===

impl<O: Origin> ProvingKeys<O> {
    /// Runs stock `keygen_pk` on the rebuilt circuit.
    ///
    /// # Errors
    /// As [`VerifyingKeys::new`].
    pub fn new(circuit: Arc<CheckedCircuit>, params: Arc<Params<O>>) -> Result<Self, Error> {
        let (rebuilt, compress) = rebuilt(&circuit, &params)?;
        let key = run("keygen_pk", || {
            keygen_pk2(params.halo2(), &rebuilt, compress)
        })?;
        Ok(Self {
            circuit,
            params,
            key,
        })
    }

    /// Proves, on the rayon pool that the call is made in. The witness is not checked for satisfaction
    /// first, and the proof not verified afterwards: one of an unsatisfied witness is worthless.
    ///
    /// # Errors
    /// [`Error::Refused`] for a witness of another shape. One that fails a lookup may be an
    /// [`Error::Panicked`].
    pub fn prove<V: AsRef<[u8]>>(
        &self,
        witness: &Witness<V>,
        format: ProofFormat,
    ) -> Result<Vec<u8>, Error> {
        self.prove_columns(columns(&self.circuit, witness)?, format)
    }

    /// As [`ProvingKeys::prove`], of what [`columns`] made of the circuit's witness.
    pub(crate) fn prove_columns(
        &self,
        Columns { advice, instance }: Columns,
        format: ProofFormat,
    ) -> Result<Vec<u8>, Error> {
        let proof = match format {
            ProofFormat::Halo2 => {
                self.prove_in::<Blake2bWrite<_, _, Challenge255<_>>, _>(&instance, advice)
            }
            ProofFormat::Evm => {
                self.prove_in::<EvmTranscript<_, NativeLoader, _, _>, _>(&instance, advice)
            }
        }?;
        check_length(&proof, Parts::of(self.key.get_vk()).bytes(format))?;
        Ok(proof)
    }

    fn prove_in<T, E>(&self, instance: &[Vec<Fr>], advice: Vec<Vec<Fr>>) -> Result<Vec<u8>, Error>
    where
        T: TranscriptWriterBuffer<Vec<u8>, G1Affine, E>,
        E: EncodedChallenge<G1Affine>,
    {
        let columns: Vec<&[Fr]> = instance.iter().map(Vec::as_slice).collect();
        let mut transcript = T::init(Vec::new());
        run("create_proof", || {
            create_proof_from_advice::<KZGCommitmentScheme<Bn256>, ProverSHPLONK<_>, _, _, _>(
                self.params.halo2(),
                &self.key,
                &columns,
                advice,
                OsRng,
                &mut transcript,
            )
        })?;
        Ok(transcript.finalize())
    }

    /// Identity of the key; the verifying key's is the same.
    #[must_use]
    pub fn digest(&self) -> [u8; 32] {
        digest(&self.circuit, &self.params, self.key.get_vk())
    }

    /// The verifying key that belongs to it.
    #[must_use]
    pub fn verifying(&self) -> VerifyingKeys<O> {
        VerifyingKeys {
            circuit: Arc::clone(&self.circuit),
            params: Arc::clone(&self.params),
            key: self.key.get_vk().clone(),
        }
    }

    /// The key itself, for code that calls halo2-axiom.
    #[must_use]
    pub fn halo2(&self) -> &ProvingKey<G1Affine> {
        &self.key
    }
}

fn check_length(proof: &[u8], expected: u64) -> Result<(), Error> {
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
    compresses_selectors(circuit).map(|_| ())
}

fn compresses_selectors(circuit: &CheckedCircuit) -> Result<bool, Error> {
    match (circuit.circuit().backend, circuit.circuit().field) {
        (Backend::Halo2Kzg { compress_selectors }, Field::Bn254Scalar) => Ok(compress_selectors),
        (backend, field) => Err(Error::Backend {
            found: format!("{} over {}", backend.name(), field.name()),
        }),
    }
}

/// The circuit for halo2-axiom, and whether its selectors are combined.
fn rebuilt<O: Origin>(
    circuit: &CheckedCircuit,
    params: &Params<O>,
) -> Result<(Rebuilt<Fr>, bool), Error> {
    let compress_selectors = compresses_selectors(circuit)?;
    if circuit.shape().k != params.k() {
        return Err(Error::ParamsSize {
            circuit: circuit.shape().k,
            params: params.k(),
        });
    }
    let description = Arc::new(Description::new(circuit)?);
    // halo2-axiom caps the degree by an environment variable, 5 without one, and says nothing.
    let most = guard("configure", || {
        let mut system = ConstraintSystem::default();
        Rebuilt::<Fr>::configure_with_params(&mut system, Arc::clone(&description));
        system.degree()
    })?;
    let most = u32::try_from(most).unwrap_or(u32::MAX);
    let needed = circuit.shape().degree;
    if most < needed {
        return Err(Error::MaxDegree {
            circuit: needed,
            most,
        });
    }
    Ok((Rebuilt(description), compress_selectors))
}

/// SHA-256 of the key as halo2-axiom writes it.
fn pinned_sha256(key: &VerifyingKey<G1Affine>) -> [u8; 32] {
    let mut pinned = PinnedSink(Sha256::new());
    // Writing to a hash cannot fail.
    let _ = write!(pinned, "{:?}", key.pinned());
    pinned.0.finalize().into()
}

/// SHA-256 over domain, proof system, crate versions, k, the digests of circuit and parameters, and the
/// pinned verifying key.
fn digest<O: Origin>(
    circuit: &CheckedCircuit,
    params: &Params<O>,
    key: &VerifyingKey<G1Affine>,
) -> [u8; 32] {
    let mut hasher = Sha256::new();
    for text in [DOMAIN, BACKEND, CRATES] {
        hasher.update(u32::try_from(text.len()).unwrap_or(u32::MAX).to_le_bytes());
        hasher.update(text);
    }
    hasher.update(circuit.shape().k.to_le_bytes());
    hasher.update(circuit.digest().0);
    hasher.update(params.digest().0);
    hasher.update(pinned_sha256(key));
    hasher.finalize().into()
}

// === impl PinnedSink ===

impl fmt::Write for PinnedSink {
    fn write_str(&mut self, text: &str) -> fmt::Result {
        self.0.update(text);
        Ok(())
    }
}

impl<O: Origin> fmt::Debug for VerifyingKeys<O> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("VerifyingKeys")
            .field("circuit", &self.circuit.digest())
            .field("params", &self.params)
            .finish_non_exhaustive()
    }
}

impl<O: Origin> fmt::Debug for ProvingKeys<O> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("ProvingKeys")
            .field("circuit", &self.circuit.digest())
            .field("params", &self.params)
            .finish_non_exhaustive()
    }
}

#[cfg(test)]
#[allow(clippy::unwrap_used, reason = "a test stops at the first broken fact")]
mod tests {
    use super::CRATES;

    #[test]
    fn crates_named_in_the_key_digest_are_those_of_the_lock_file() {
        let lock = include_str!("../../../Cargo.lock");
        for named in CRATES.split(", ") {
            let (name, version) = named.split_once(' ').unwrap();
            let entry = format!("name = \"{name}\"\nversion = \"{version}\"\n");
            assert!(lock.contains(&entry), "{named} is not in Cargo.lock");
        }
    }
}
