//! What a backend gets for one proof.

use std::fmt;

use aureole_ir::{CheckedCircuit, FieldElement, Phases, Witness};
use rayon::ThreadPool;
use zeroize::Zeroize as _;

use crate::{Error, WITNESSES_MAX};

/// Gets the challenges that were drawn after the first phase, and returns a witness with the columns of the second.
/// `None` stops the proof.
///
/// It is called once in each proof of a circuit with challenges, which is the moment to check the witness with
/// `check_drawn`. Without columns of the second phase, the witness is ignored.
pub type SecondPhase<'a> = Box<dyn FnOnce(&[FieldElement]) -> Option<Witness> + Send + 'a>;

/// The witnesses of one proof, and how to prove them.
pub struct ProofJob<'a> {
    /// In the order of their public inputs. A backend drops each as soon as it has read its values.
    pub witnesses: Vec<JobWitness<'a>>,
    /// For a circuit with challenges, which has one witness. By default it stops the proof.
    pub second: SecondPhase<'a>,
    /// The threads to work on, or rayon's global ones.
    pub pool: Option<&'a ThreadPool>,
    /// Prove with stock halo2, whichever prover the backend's options name.
    pub stock: bool,
}

/// A witness whose values any type may hold. Dropping it drops that holder and wipes the denominators.
#[derive(Debug)]
pub struct JobWitness<'a>(Witness<WitnessBytes<'a>>);

/// The holder of a witness's values.
pub struct WitnessBytes<'a>(Box<dyn AsRef<[u8]> + Send + Sync + 'a>);

/// Refuses a number of witnesses that no proof of the circuit can have, and returns it otherwise.
///
/// # Errors
/// [`Error::Witnesses`].
pub fn witness_count(circuit: &CheckedCircuit, count: usize) -> Result<u32, Error> {
    let reason = match u32::try_from(count) {
        Ok(1) => return Ok(1),
        Ok(2..=WITNESSES_MAX) if circuit.circuit().phases() != Phases::ONE => {
            "a circuit with challenges has one witness in each proof".to_owned()
        }
        Ok(count @ 2..=WITNESSES_MAX) => return Ok(count),
        _ => format!("it has 1 to {WITNESSES_MAX}"),
    };
    let count = count.try_into().unwrap_or(u64::MAX);
    Err(Error::Witnesses { count, reason })
}

/// Works on a pool's threads, or where the caller is.
pub fn within<T: Send>(pool: Option<&ThreadPool>, work: impl FnOnce() -> T + Send) -> T {
    match pool {
        Some(pool) => pool.install(work),
        None => work(),
    }
}

// === impl ProofJob ===

impl<'a> ProofJob<'a> {
    /// A job without a second phase, for the configured prover on rayon's global threads.
    #[must_use]
    pub fn new(witnesses: impl IntoIterator<Item = JobWitness<'a>>) -> Self {
        Self {
            witnesses: witnesses.into_iter().collect(),
            second: Box::new(|_| None),
            pool: None,
            stock: false,
        }
    }
}

impl fmt::Debug for ProofJob<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("ProofJob")
            .field("witnesses", &self.witnesses.len())
            .field("stock", &self.stock)
            .finish_non_exhaustive()
    }
}

// === impl JobWitness ===

impl<'a> JobWitness<'a> {
    /// Gives a witness away, so that its bytes are freed before the proof takes the most memory.
    #[must_use]
    pub fn owned<V: AsRef<[u8]> + Send + Sync + 'a>(witness: Witness<V>) -> Self {
        Self(witness.map_values(|values| WitnessBytes(Box::new(values))))
    }

    /// Lends a witness. Its values are not copied.
    #[must_use]
    pub fn borrowed<V: AsRef<[u8]>>(witness: &'a Witness<V>) -> Self {
        Self::owned(Witness::<&'a [u8]> {
            advice_rows: witness.advice_rows.clone(),
            advice_values: witness.advice_values.as_ref(),
            denominators: witness.denominators.clone(),
            public_inputs: witness.public_inputs.clone(),
        })
    }

    /// The witness.
    #[must_use]
    pub fn get(&self) -> &Witness<WitnessBytes<'a>> {
        &self.0
    }
}

impl Drop for JobWitness<'_> {
    fn drop(&mut self) {
        for denominator in &mut self.0.denominators {
            denominator.value.0.zeroize();
        }
    }
}

// === impl WitnessBytes ===

impl AsRef<[u8]> for WitnessBytes<'_> {
    fn as_ref(&self) -> &[u8] {
        (*self.0).as_ref()
    }
}

impl fmt::Debug for WitnessBytes<'_> {
    /// Shows no value.
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("WitnessBytes").finish_non_exhaustive()
    }
}
