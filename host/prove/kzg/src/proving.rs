//! Proving keys and their proofs: by our prover, or by upstream's.

use std::{
    fmt,
    sync::Arc,
    time::{Duration, Instant},
};

use aureole_backend::{JobWitness, KeyFile, Options, Proof, ProverKind, Timings};
use aureole_ir::{CheckedCircuit, Witness};
use aureole_kernels::{Arithmetic, Bn254};
use aureole_openings::Shplonk;
use aureole_plonk::{Budget, Generators, OsRandomness, Randomness};
use halo2_axiom::{halo2curves::bn256::G1Affine, plonk::ProvingKey};

#[cfg(feature = "bls12-381")]
use crate::bls12_381;
use crate::{
    Ceremony, Error, Origin, Params, ProofFormat, SecondPhase, VerifyingKeys, halo2,
    keys::{Columns, check_length, columns},
    own::{self, Compiled},
    params::Points,
    rebuild::Field,
    stock::StockKey,
};

/// A proving key with its verifying key, circuit and parameters.
pub struct ProvingKeys<O = Ceremony> {
    pub(crate) verifying: VerifyingKeys<O>,
    pub(crate) key: Key,
}

pub(crate) enum Key {
    Own(Box<own::Key<Shplonk>>),
    Stock(Box<ProvingKey<G1Affine>>),
    #[cfg(feature = "bls12-381")]
    OwnBls12381(Box<own::Key<aureole_openings::Midnight>>),
    #[cfg(feature = "bls12-381")]
    StockBls12381(Box<bls12_381::StockProver>),
}

/// The points on a card, and its budget for tables.
type OnCard = Option<(Arc<Generators<Bn254>>, Budget)>;

impl<O: Origin> ProvingKeys<O> {
    /// Makes the key of our prover.
    ///
    /// # Errors
    /// As [`VerifyingKeys::new`].
    pub fn new(circuit: Arc<CheckedCircuit>, params: Arc<Params<O>>) -> Result<Self, Error> {
        Self::with_options(circuit, params, Options::new(0))
    }

    /// Makes the key of the prover that the options name, with their budget for tables.
    ///
    /// # Errors
    /// As [`VerifyingKeys::new`].
    pub fn with_options(
        circuit: Arc<CheckedCircuit>,
        params: Arc<Params<O>>,
        options: Options,
    ) -> Result<Self, Error> {
        Self::with_file(circuit, params, options, KeyFile::default(), None)
    }

    /// Makes the key of our prover over BN254 on a device, with so many bytes of its memory for tables. This call and the key's
    /// proofs [raise](aureole_kernels::device::Fault::raise) the device's faults.
    ///
    /// # Errors
    /// As [`VerifyingKeys::new`].
    pub fn on_device(
        circuit: Arc<CheckedCircuit>,
        params: Arc<Params<O>>,
        device: Arithmetic,
        table_bytes: u64,
    ) -> Result<Self, Error> {
        let generators = own::generators(device, params.halo2());
        let on_card = Some((generators, Budget::unshared(table_bytes)));
        Self::with_file(
            circuit,
            params,
            Options::new(0),
            KeyFile::default(),
            on_card,
        )
    }

    /// As [`ProvingKeys::with_options`]. Our prover's key is read from the file, or made and written there.
    pub(crate) fn with_file(
        circuit: Arc<CheckedCircuit>,
        params: Arc<Params<O>>,
        options: Options,
        file: KeyFile<'_>,
        on_card: OnCard,
    ) -> Result<Self, Error> {
        params.fit(&circuit)?;
        let (key, verifying) = Key::new(&circuit, &params.points, options, file, on_card)?;
        Ok(Self {
            verifying: VerifyingKeys {
                circuit,
                params,
                key: Arc::new(verifying),
            },
            key,
        })
    }

    /// Proves, on the rayon pool that the call is made in. The witness is not checked for satisfaction
    /// first, and the proof not verified afterwards: one of an unsatisfied witness is worthless.
    ///
    /// # Errors
    /// [`Error::Refused`] for a witness of another shape, [`Error::NoSecondPhase`] for a circuit with challenges,
    /// [`Error::Prover`] for a witness that fails a lookup.
    pub fn prove<V: AsRef<[u8]>>(
        &self,
        witness: &Witness<V>,
        format: ProofFormat,
    ) -> Result<Vec<u8>, Error> {
        self.prove_in_phases(witness, Box::new(|_| None), format)
    }

    /// As [`ProvingKeys::prove`], also for circuits with challenges: `witness` has the columns of the first phase.
    ///
    /// # Errors
    /// As [`ProvingKeys::prove`], or [`Error::NoSecondPhase`] if `second` stops the proof.
    pub fn prove_in_phases<V: AsRef<[u8]>>(
        &self,
        witness: &Witness<V>,
        second: SecondPhase<'_>,
        format: ProofFormat,
    ) -> Result<Vec<u8>, Error> {
        Ok(self
            .prove_all(vec![JobWitness::borrowed(witness)], second, format, None)?
            .bytes)
    }

    /// Makes one proof of the witnesses.
    ///
    /// `randomness` replaces the operating system's in our prover, for tests. A proof hides nothing from a reader
    /// who can predict it.
    ///
    /// # Errors
    /// As [`ProvingKeys::prove_in_phases`].
    pub fn prove_all(
        &self,
        witnesses: Vec<JobWitness<'_>>,
        second: SecondPhase<'_>,
        format: ProofFormat,
        randomness: Option<&mut dyn Randomness>,
    ) -> Result<Proof, Error> {
        let (keys, count) = (
            &self.verifying,
            u32::try_from(witnesses.len()).unwrap_or(u32::MAX),
        );
        let (circuit, params) = (keys.circuit(), keys.params());
        let proof = self
            .key
            .prove(circuit, params, witnesses, second, format, randomness)?;
        check_length(&proof.bytes, keys.proof_bytes_of(count, format))?;
        Ok(proof)
    }

    /// Identity of the key; the verifying key's is the same.
    #[must_use]
    pub fn digest(&self) -> [u8; 32] {
        self.verifying.digest()
    }

    /// The verifying key that belongs to it.
    #[must_use]
    pub fn verifying(&self) -> VerifyingKeys<O> {
        let VerifyingKeys {
            circuit,
            params,
            key,
        } = &self.verifying;
        VerifyingKeys {
            circuit: Arc::clone(circuit),
            params: Arc::clone(params),
            key: Arc::clone(key),
        }
    }
}

impl Key {
    fn new(
        circuit: &CheckedCircuit,
        points: &Points,
        options: Options,
        file: KeyFile<'_>,
        on_card: OnCard,
    ) -> Result<(Self, StockKey), Error> {
        let tables = Budget::from(options.table_bytes);
        Ok(match (points, options.prover) {
            (Points::Bn254(params, generators), ProverKind::Aureole) => {
                let make = || own::generators(Arithmetic::fastest(), params);
                let on_processor = || (Arc::clone(generators.get_or_init(make)), tables);
                let (generators, tables) = on_card.unwrap_or_else(on_processor);
                let (key, verifying) = own::Key::new(circuit, generators, tables, file)?;
                (Self::Own(Box::new(key)), StockKey::Bn254(verifying))
            }
            (Points::Bn254(params, _), ProverKind::Stock) => {
                let key = halo2::proving_key(circuit, params)?;
                let verifying = StockKey::Bn254(key.get_vk().clone());
                (Self::Stock(Box::new(key)), verifying)
            }
            #[cfg(feature = "bls12-381")]
            (Points::Bls12381(points), ProverKind::Aureole) => {
                let (key, verifying) = bls12_381::own_key(circuit, points, tables, file)?;
                (
                    Self::OwnBls12381(Box::new(key)),
                    StockKey::Bls12381(verifying),
                )
            }
            #[cfg(feature = "bls12-381")]
            (Points::Bls12381(points), ProverKind::Stock) => {
                let (key, verifying) = bls12_381::StockProver::new(circuit, points)?;
                (
                    Self::StockBls12381(Box::new(key)),
                    StockKey::Bls12381(verifying),
                )
            }
        })
    }

    /// See [`ProvingKeys::prove_all`]. Only halo2-axiom reads more of the parameters than a verifier does.
    pub(crate) fn prove<O: Origin>(
        &self,
        circuit: &CheckedCircuit,
        params: &Params<O>,
        witnesses: Vec<JobWitness<'_>>,
        second: SecondPhase<'_>,
        format: ProofFormat,
        randomness: Option<&mut dyn Randomness>,
    ) -> Result<Proof, Error> {
        let start = Instant::now();
        // A bad accumulator is the input's fault. In a finished proof it would count against the worker.
        for witness in &witnesses {
            crate::accumulator::decide(circuit.circuit(), params, &witness.get().public_inputs)?;
        }
        let mut system = OsRandomness;
        let job = Job {
            start,
            circuit,
            witnesses,
            second,
            format,
            randomness: randomness.map_or(&mut system as &mut dyn Randomness, |given| given),
        };
        let (values, bytes) = self.run(job, &params.points)?;
        let timings = Timings {
            keys: Duration::ZERO,
            values,
            prove: start.elapsed().saturating_sub(values),
        };
        Ok(Proof { bytes, timings })
    }

    fn run(&self, job: Job<'_>, points: &Points) -> Result<(Duration, Vec<u8>), Error> {
        let (circuit, format) = (job.circuit, job.format);
        match (self, points) {
            (Self::Own(key), _) => job.by_our_prover(key),
            (Self::Stock(key), Points::Bn254(params, _)) => job.by_upstream(|columns, second| {
                halo2::Prover {
                    circuit,
                    params,
                    key,
                }
                .prove(columns, second, format)
            }),
            #[cfg(feature = "bls12-381")]
            (Self::Stock(_), Points::Bls12381(_)) => Err(Error::backend_of(circuit.circuit())),
            #[cfg(feature = "bls12-381")]
            (Self::OwnBls12381(key), _) => job.by_our_prover(key),
            #[cfg(feature = "bls12-381")]
            (Self::StockBls12381(key), _) => {
                job.by_upstream(|columns, _| key.prove(circuit, &columns))
            }
        }
    }

    pub(crate) fn is_on_card(&self) -> bool {
        matches!(self, Self::Own(key) if key.is_on_card())
    }

    /// Makes the tables, and the mask of the next proof.
    pub(crate) fn prepare(&self) -> Result<(), Error> {
        match self {
            Self::Own(key) => key.prepare(),
            Self::Stock(_) => Ok(()),
            #[cfg(feature = "bls12-381")]
            Self::OwnBls12381(key) => key.prepare(),
            #[cfg(feature = "bls12-381")]
            Self::StockBls12381(_) => Ok(()),
        }
    }
}

/// One proof. Each prover returns the time until it had read the witnesses, and the proof's bytes.
struct Job<'a> {
    start: Instant,
    circuit: &'a CheckedCircuit,
    witnesses: Vec<JobWitness<'a>>,
    second: SecondPhase<'a>,
    format: ProofFormat,
    randomness: &'a mut dyn Randomness,
}

impl<'a> Job<'a> {
    fn by_our_prover<S: Compiled>(self, key: &own::Key<S>) -> Result<(Duration, Vec<u8>), Error> {
        let witnesses = key.assign(self.circuit, self.witnesses)?;
        let read = self.start.elapsed();
        Ok((
            read,
            key.prove(
                self.circuit,
                witnesses,
                self.second,
                self.format,
                self.randomness,
            )?,
        ))
    }

    fn by_upstream<F: Field>(
        self,
        prove: impl FnOnce(Vec<Columns<F>>, SecondPhase<'a>) -> Result<Vec<u8>, Error>,
    ) -> Result<(Duration, Vec<u8>), Error> {
        let each = self
            .witnesses
            .into_iter()
            .map(|it| columns(self.circuit, it.get()));
        let columns = each.collect::<Result<_, _>>()?;
        Ok((self.start.elapsed(), prove(columns, self.second)?))
    }
}

impl<O: Origin> fmt::Debug for ProvingKeys<O> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_tuple("ProvingKeys").field(&self.verifying).finish()
    }
}
