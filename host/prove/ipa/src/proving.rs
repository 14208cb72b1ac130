//! Proving keys and their proofs: by our prover, or by stock halo2.

use std::{
    cell::Cell,
    collections::VecDeque,
    convert::Infallible,
    fmt,
    sync::Arc,
    time::{Duration, Instant},
};

use aureole_backend::{JobWitness, KeyFile, OsRandomness, Proof, Timings};
use aureole_ir::CheckedCircuit;
use aureole_kernels::{Field as _, Vesta};
use aureole_openings::Ipa;
use aureole_plonk::{Assignment, Generators, ProvingKey, Randomness, Selectors, Transcript as _};
use getrandom::rand_core::{Rng, TryRng, utils::next_word_via_fill};
use halo2_proofs::{
    plonk::{self, create_proof, keygen_pk},
    poly::commitment::Params,
};
use pasta_curves::{EqAffine, Fp};

use crate::{
    Error, KeyDigest, KeyFacts, estimate,
    keys::{self, layout_job},
    pinned::Pinned,
    rebuild::{Description, Job, Rebuilt, guard, run, supports},
    transcript::Transcript,
    values, verify,
};

/// A proving key with its facts.
pub struct ProvingKeys {
    key: Key,
    facts: KeyFacts,
}

enum Key {
    Own {
        key: Box<ProvingKey<Ipa>>,
        /// The hash of the verifying key, with which every transcript begins.
        hash: Fp,
    },
    Stock {
        key: Box<plonk::ProvingKey<EqAffine>>,
        params: Arc<Params<EqAffine>>,
        description: Arc<Description>,
    },
}

/// A caller's randomness as stock halo2 takes it.
struct AsRng<'a>(&'a mut dyn Randomness);

impl ProvingKeys {
    /// The key of our prover, from its file or new.
    pub(crate) fn new(
        circuit: &CheckedCircuit,
        generators: Arc<Generators<Vesta>>,
        table_bytes: u64,
        file: KeyFile<'_>,
    ) -> Result<Self, Error> {
        supports(circuit.circuit())?;
        let (key, text) = guard("keygen_pk", || {
            let (key, commitments) =
                Ipa::key(circuit, generators, table_bytes.into(), Some(&file), None);
            let pinned = Pinned {
                circuit,
                selectors: Selectors::new(circuit),
                commitments: &commitments,
            };
            (Box::new(key), pinned.to_string())
        })?;
        let mut hasher = blake2b_simd::Params::new()
            .hash_length(64)
            .personal(b"Halo2-Verify-Key")
            .to_state();
        hasher
            .update(&(text.len() as u64).to_le_bytes())
            .update(text.as_bytes());
        Ok(Self {
            key: Key::Own {
                key,
                hash: Fp::from_wide(hasher.finalize().as_array()),
            },
            facts: keys::facts(circuit, format_args!("{text}"))?,
        })
    }

    /// Runs stock `keygen_vk` and `keygen_pk` on the rebuilt circuit.
    pub(crate) fn stock(
        circuit: &CheckedCircuit,
        params: Arc<Params<EqAffine>>,
    ) -> Result<Self, Error> {
        let description = Arc::new(Description::new(circuit.circuit())?);
        let key = keys::verifying_key(circuit, &description, &params)?;
        let mut facts = keys::facts(circuit, format_args!("{:?}", key.pinned()))?;
        facts.memory_bytes = estimate::stock(circuit.shape(), 1).key_bytes;
        let job = layout_job(circuit, &description)?;
        let key = Box::new(run("keygen_pk", job, || keygen_pk(&params, key, &Rebuilt))?);
        Ok(Self {
            key: Key::Stock {
                key,
                params,
                description,
            },
            facts,
        })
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

    /// The facts of this key.
    #[must_use]
    pub fn facts(&self) -> KeyFacts {
        self.facts
    }

    /// Bytes the key takes in memory, without parameters and tables.
    #[must_use]
    pub fn memory_bytes(&self) -> u64 {
        self.facts.memory_bytes
    }

    /// Makes the tables, and the masks of the next proof.
    pub(crate) fn prepare(&self) -> Result<(), Error> {
        match &self.key {
            Key::Own { key, .. } => guard("create_proof", || Ipa::prepare(key))?.map_err(refused),
            Key::Stock { .. } => Ok(()),
        }
    }

    /// Makes one proof of the witnesses, on the threads that it is called on. `circuit` is the key's.
    ///
    /// `randomness` replaces the operating system's, for tests that compare the provers. A proof hides nothing from
    /// a reader who can predict it.
    ///
    /// # Errors
    /// [`Error::Refused`] for a witness of another shape, [`Error::Halo2`] for one that fails a lookup.
    pub fn prove(
        &self,
        circuit: &CheckedCircuit,
        witnesses: Vec<JobWitness<'_>>,
        randomness: Option<&mut dyn Randomness>,
    ) -> Result<Proof, Error> {
        let (start, mut transcript) = (Instant::now(), Transcript::new());
        let expected = self
            .facts
            .proof_bytes_of(u32::try_from(witnesses.len()).unwrap_or(u32::MAX));
        let values = match (&self.key, randomness) {
            (Key::Own { key, hash }, randomness) => {
                let assign = |witness: JobWitness<'_>| {
                    Assignment::new(key.arithmetic(), circuit, witness.get())
                };
                let witnesses = witnesses
                    .into_iter()
                    .map(assign)
                    .collect::<Result<_, _>>()
                    .map_err(refused)?;
                let values = start.elapsed();
                let prove = || {
                    transcript.common_scalar(*hash)?;
                    let mut system = aureole_plonk::OsRandomness;
                    let randomness =
                        randomness.map_or(&mut system as &mut dyn Randomness, |given| given);
                    Ipa::prove(
                        key,
                        witnesses,
                        &mut |_| Err(aureole_plonk::Error::NoSecondPhase),
                        &mut transcript,
                        randomness,
                    )
                };
                guard("create_proof", prove)?.map_err(refused)?;
                values
            }
            (
                Key::Stock {
                    key,
                    params,
                    description,
                },
                randomness,
            ) => {
                let mut rng: Box<dyn Rng> = match randomness {
                    Some(given) => Box::new(AsRng(given)),
                    None => Box::new(OsRandomness::new()),
                };
                let (advice, instances) = stock_values(circuit, witnesses)?;
                let values = start.elapsed();
                let job = Job {
                    description: Arc::clone(description),
                    layout: None,
                    advice: Cell::new(advice),
                };
                verify::with_slices(&instances, |instances| {
                    let circuits = vec![Rebuilt; instances.len()];
                    run("create_proof", job, || {
                        create_proof(
                            params,
                            key,
                            &circuits,
                            instances,
                            &mut *rng,
                            &mut transcript.0,
                        )
                    })
                })?;
                values
            }
        };
        let bytes = transcript.0.finalize();
        if bytes.len() as u64 != expected {
            return Err(Error::ProofLength {
                expected,
                found: bytes.len() as u64,
            });
        }
        let timings = Timings {
            keys: Duration::ZERO,
            values,
            prove: start.elapsed().saturating_sub(values),
        };
        Ok(Proof { bytes, timings })
    }
}

type Columns = Vec<Vec<Fp>>;

/// The advice and the instance columns of each witness.
fn stock_values(
    circuit: &CheckedCircuit,
    witnesses: Vec<JobWitness<'_>>,
) -> Result<(VecDeque<Columns>, Vec<Columns>), Error> {
    let columns = witnesses.into_iter().map(|witness| {
        let witness = witness.get();
        circuit.check_witness(witness)?;
        Ok((
            values::advice(witness)?,
            values::instance(circuit.circuit(), &witness.public_inputs)?,
        ))
    });
    columns.collect()
}

pub(crate) fn refused(error: aureole_plonk::Error) -> Error {
    match error {
        aureole_plonk::Error::Refused(refusal) => Error::Refused(refusal),
        error => Error::Halo2 {
            during: "create_proof",
            source: error.into(),
        },
    }
}

impl TryRng for AsRng<'_> {
    type Error = Infallible;

    fn try_next_u32(&mut self) -> Result<u32, Infallible> {
        next_word_via_fill(self)
    }

    fn try_next_u64(&mut self) -> Result<u64, Infallible> {
        next_word_via_fill(self)
    }

    fn try_fill_bytes(&mut self, bytes: &mut [u8]) -> Result<(), Infallible> {
        // halo2's random functions cannot return an error. The panic becomes one.
        assert!(
            self.0.fill(bytes).is_ok(),
            "the source of randomness failed"
        );
        Ok(())
    }
}

impl fmt::Debug for ProvingKeys {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("ProvingKeys")
            .field("facts", &self.facts)
            .finish_non_exhaustive()
    }
}
