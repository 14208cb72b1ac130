//! What each proving module does with a circuit: check the witness, prove, and verify.

use aureole_backend::{JobWitness, KeyDigest, SecondPhase, circuit_limits};
use aureole_check::{Unsatisfied, Values, check, check_drawn, explain};
use aureole_ir::{Annotations, CheckedCircuit, Circuit, FieldElement, Phases, Shape, Witness};
use zeroize::Zeroizing;

use crate::Problem;
use crate::host::{self, Answer, ask};
use crate::limits::{K_MAX, MEMORY_BYTES_MAX};

type SecretWitness = Witness<Zeroizing<Vec<u8>>>;

/// The keys of one circuit in a proof system.
pub trait Keys: Sized {
    /// The estimated memory for the keys and one proof.
    fn memory_bytes(shape: &Shape) -> u64;

    /// Makes the keys from a file of public parameters. Only Midnight's verifying key is given.
    fn new(circuit: &CheckedCircuit, setup: &[u8], verifying_key: &[u8]) -> Result<Self, Problem>;

    /// The verifying key's digest, and the key itself if a proof file needs it.
    fn identity(&self) -> (KeyDigest, Vec<u8>);

    /// Makes a proof, blinded by the platform's generator.
    fn prove(
        &self,
        circuit: &CheckedCircuit,
        witness: JobWitness<'_>,
        second: SecondPhase<'_>,
    ) -> Result<Vec<u8>, Problem>;

    /// Whether the upstream verifier accepts a proof.
    fn verifies(&self, circuit: &CheckedCircuit, public_inputs: &[u8], proof: &[u8]) -> bool;
}

/// The state of a proving module.
#[derive(Debug)]
pub struct Prover<K> {
    circuit: Option<CheckedCircuit>,
    keys: Option<K>,
}

impl<K> Default for Prover<K> {
    fn default() -> Self {
        Self {
            circuit: None,
            keys: None,
        }
    }
}

impl<K: Keys> Prover<K> {
    /// Answers one request.
    pub fn answer(&mut self, request: &[&[u8]]) -> Answer {
        match (request, &self.circuit, &self.keys) {
            ([b"open", circuit, threads], None, _) => {
                self.circuit = Some(admit::<K>(circuit)?);
                // This thread is one of the pool's, so a pool of one starts no other.
                let pool = rayon::ThreadPoolBuilder::new().num_threads(host::parse(threads)?);
                let started = pool.use_current_thread().build_global();
                started.map_err(|error| Problem::new("internal", error))?;
                Ok(Vec::new())
            }
            ([b"keys", setup, verifying_key], Some(circuit), None) => {
                let (digest, key) = self
                    .keys
                    .insert(K::new(circuit, setup, verifying_key)?)
                    .identity();
                Ok(vec![digest.to_string().into(), key])
            }
            ([b"check"], Some(circuit), _) => {
                let first = witness(circuit, &[b"witness"])?;
                complete(
                    circuit,
                    &first,
                    &circuit.circuit().phases().early_placeholders(),
                )?;
                Ok(vec![first.public_inputs])
            }
            ([b"prove"], Some(circuit), Some(keys)) => prove(circuit, keys),
            ([b"verify", signals, proof], Some(circuit), Some(keys)) => {
                let inputs = public_inputs_of(circuit, signals);
                let is_valid = inputs.is_some_and(|inputs| keys.verifies(circuit, &inputs, proof));
                Ok(vec![is_valid.to_string().into()])
            }
            _ => Err(Problem::protocol()),
        }
    }
}

/// The public inputs for the words that a contract's calldata begins with, if their number is right.
fn public_inputs_of(circuit: &CheckedCircuit, signals: &[u8]) -> Option<Vec<u8>> {
    let inputs = circuit.circuit().public_inputs.iter();
    let columns = Vec::from_iter(
        inputs.flat_map(|input| std::iter::repeat_n(input.column, input.rows as usize)),
    );
    let mut places = Vec::from_iter(0..columns.len());
    places.sort_by_key(|place| columns[*place]);
    let mut flat = vec![[0; 32]; places.len()];
    for (place, word) in places.into_iter().zip(signals.as_chunks().0) {
        flat[place] = *word;
        flat[place].reverse();
    }
    (signals.len() == 32 * flat.len()).then(|| flat.into_flattened())
}

/// Checks a circuit, and refuses one that is too large for a browser before any work is spent on it.
fn admit<K: Keys>(bytes: &[u8]) -> Result<CheckedCircuit, Problem> {
    const ADVICE: &str = "a node can prove larger circuits";
    let circuit = Circuit::decode(bytes)?;
    if circuit.k > K_MAX {
        let message = format!(
            "the circuit has 2^{} rows, and the limit here is 2^{K_MAX}; {ADVICE}",
            circuit.k
        );
        return Err(Problem::new("circuit.k", message));
    }
    let circuit = circuit.check(&circuit_limits(K_MAX))?;
    let [needed, limit] = [K::memory_bytes(circuit.shape()), MEMORY_BYTES_MAX].map(|it| it >> 20);
    if needed > limit {
        let message = format!(
            "the circuit needs about {needed} MiB, and the limit here is {limit} MiB; {ADVICE}"
        );
        return Err(Problem::new("limits.cost", message));
    }
    Ok(circuit)
}

/// Returns the public inputs and the verified proof.
fn prove(circuit: &CheckedCircuit, keys: &impl Keys) -> Answer {
    let first = witness(circuit, &[b"witness"])?;
    let public_inputs = first.public_inputs.clone();
    let proof = if circuit.circuit().phases() == Phases::ONE {
        ask(&[b"stage", b"check"]);
        complete(circuit, &first, &[])?;
        ask(&[b"stage", b"prove"]);
        keys.prove(circuit, JobWitness::owned(first), Box::new(|_| None))?
    } else {
        // This witness is complete only in the middle of the proof, and is checked there.
        let mut stopped = Ok(());
        let second = |drawn: &[FieldElement]| {
            complete(circuit, &first, drawn)
                .map_err(|problem| stopped = Err(problem))
                .ok()
        };
        ask(&[b"stage", b"prove"]);
        let proof = keys.prove(circuit, JobWitness::borrowed(&first), Box::new(second));
        stopped.and(proof)?
    };
    ask(&[b"stage", b"verify"]);
    match keys.verifies(circuit, &public_inputs, &proof) {
        true => Ok(vec![public_inputs, proof]),
        false => Err(Problem::new(
            "proof.invalid",
            "the proof that was made does not verify under the circuit's verifying key",
        )),
    }
}

/// Has the plugin compute one phase of the witness.
fn witness(circuit: &CheckedCircuit, request: &[&[u8]]) -> Result<SecretWitness, Problem> {
    let bytes = ask(request).pop().ok_or_else(Problem::protocol)?;
    let witness = Witness::decode(&bytes)?.map_values(Zeroizing::new);
    circuit.check_witness(&witness)?;
    Ok(witness)
}

/// Checks the whole witness for these challenges. Returns it if it has a second phase, and an empty one otherwise.
fn complete(
    circuit: &CheckedCircuit,
    first: &SecretWitness,
    drawn: &[FieldElement],
) -> Result<Witness, Problem> {
    let phases = circuit.circuit().phases();
    let mut joined = None;
    if phases.has_second() {
        let challenges = Vec::from_iter(drawn.iter().flat_map(|value| value.0));
        let second = witness(circuit, &[b"witness", &challenges])?;
        joined = Some(
            circuit
                .join_phases(first, &second)?
                .map_values(Zeroizing::new),
        );
    }
    let whole = joined.as_ref().unwrap_or(first);
    let checked = match phases == Phases::ONE {
        true => check(circuit, whole),
        false => check_drawn(circuit, whole, drawn),
    };
    checked.map_err(|unnamed| {
        let found = named(circuit, whole, drawn).unwrap_or(unnamed);
        Problem::new(found.code(), found.detail())
    })?;
    let joined = joined.map(|it| it.map_values(|mut values| std::mem::take(&mut *values)));
    Ok(joined.unwrap_or_default())
}

/// A witness's failures with the names of their regions, if the plugin gives those.
fn named(
    circuit: &CheckedCircuit,
    witness: &SecretWitness,
    drawn: &[FieldElement],
) -> Option<Unsatisfied> {
    let regions = Annotations::decode(&ask(&[b"annotate"]).pop()?).ok()?;
    let challenges = circuit
        .circuit()
        .phases()
        .values(drawn, Phases::placeholder);
    explain(
        &circuit.with_challenges(&challenges),
        &regions,
        witness,
        Values::Hidden,
    )
    .err()
}
