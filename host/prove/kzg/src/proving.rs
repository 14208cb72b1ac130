//! Proving keys and their proofs: by our prover, or by stock halo2-axiom.

use std::{
    fmt,
    sync::Arc,
    time::{Duration, Instant},
};

use aureole_backend::{JobWitness, KeyFile, Options, Proof, ProverKind, Timings};
use aureole_ir::{CheckedCircuit, Witness};
use aureole_kernels::{Arithmetic, Bn254};
use aureole_plonk::{Budget, Generators, OsRandomness, Randomness};
use halo2_axiom::{
    halo2curves::bn256::{Bn256, G1Affine},
    plonk::ProvingKey,
    poly::kzg::commitment::ParamsKZG,
};

use crate::{
    Ceremony, Error, Origin, Params, ProofFormat, SecondPhase, VerifyingKeys, halo2,
    keys::{check_length, columns},
    own,
};

/// A proving key with its verifying key, circuit and parameters.
pub struct ProvingKeys<O = Ceremony> {
    pub(crate) verifying: VerifyingKeys<O>,
    pub(crate) key: Key,
}

pub(crate) enum Key {
    Own(Box<own::Key>),
    Stock(Box<ProvingKey<G1Affine>>),
}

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

    /// Makes the key of our prover on a device, with so many bytes of its memory for tables. This call and the key's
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
        on_card: Option<(Arc<Generators<Bn254>>, Budget)>,
    ) -> Result<Self, Error> {
        let (key, verifying) = match options.prover {
            ProverKind::Aureole => {
                let on_processor = || (params.generators(), options.table_bytes.into());
                let (generators, tables) = on_card.unwrap_or_else(on_processor);
                let (key, verifying) =
                    own::Key::new(&circuit, params.halo2(), generators, tables, file)?;
                (Key::Own(Box::new(key)), verifying)
            }
            ProverKind::Stock => {
                let key = halo2::proving_key(&circuit, params.halo2())?;
                let verifying = key.get_vk().clone();
                (Key::Stock(Box::new(key)), verifying)
            }
        };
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
        let (circuit, params) = (keys.circuit(), keys.params().halo2());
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
    /// See [`ProvingKeys::prove_all`]. Our prover reads only the parameters' two points of the second group.
    pub(crate) fn prove(
        &self,
        circuit: &CheckedCircuit,
        params: &ParamsKZG<Bn256>,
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
        let (values, bytes) = match self {
            Self::Own(key) => {
                let (witnesses, mut system) = (key.assign(circuit, witnesses)?, OsRandomness);
                let randomness =
                    randomness.map_or(&mut system as &mut dyn Randomness, |given| given);
                (
                    start.elapsed(),
                    key.prove(circuit, witnesses, second, format, randomness)?,
                )
            }
            Self::Stock(key) => {
                let columns = witnesses
                    .into_iter()
                    .map(|witness| columns(circuit, witness.get()));
                let columns = columns.collect::<Result<_, _>>()?;
                let prover = halo2::Prover {
                    circuit,
                    params,
                    key,
                };
                (start.elapsed(), prover.prove(columns, second, format)?)
            }
        };
        let timings = Timings {
            keys: Duration::ZERO,
            values,
            prove: start.elapsed().saturating_sub(values),
        };
        Ok(Proof { bytes, timings })
    }

    pub(crate) fn is_on_card(&self) -> bool {
        matches!(self, Self::Own(key) if key.is_on_card())
    }

    /// Makes the tables, and the mask of the next proof.
    pub(crate) fn prepare(&self) -> Result<(), Error> {
        match self {
            Self::Own(key) => key.prepare(),
            Self::Stock(_) => Ok(()),
        }
    }
}

impl<O: Origin> fmt::Debug for ProvingKeys<O> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_tuple("ProvingKeys").field(&self.verifying).finish()
    }
}
