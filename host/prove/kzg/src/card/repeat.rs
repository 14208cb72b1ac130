//! A proof that can begin again after a fault of the card.
//!
//! The plugin computes a second phase only once, for the challenges that follow the first. So a repeated proof blinds
//! its first phase with the same random values, and meets the same challenges. The proof that failed is never seen.

use std::sync::OnceLock;

use aureole_backend::{JobWitness, Proof, SecondPhase};
use aureole_ir::{CheckedCircuit, FieldElement, Phases, Witness};
use aureole_plonk::{OsRandomness, Randomness};
use zeroize::Zeroizing;

use crate::{Error, Origin, warm::WarmKey};

/// The challenges of the first phase, and the witness that the plugin gave for them.
type Answer = (Vec<FieldElement>, Option<JobWitness<'static>>);

pub(crate) struct RepeatableProof<'a> {
    witnesses: Vec<JobWitness<'a>>,
    second: Option<SecondPhase<'a>>,
    answer: OnceLock<Answer>,
    /// The random bytes that were drawn before the answer, call by call.
    drawn: Vec<Zeroizing<Vec<u8>>>,
}

/// The operating system's randomness, after the bytes of an earlier attempt.
struct Replay<'a> {
    drawn: &'a mut Vec<Zeroizing<Vec<u8>>>,
    calls: usize,
    answer: &'a OnceLock<Answer>,
}

impl<'a> RepeatableProof<'a> {
    pub(crate) fn new(witnesses: Vec<JobWitness<'a>>, second: SecondPhase<'a>) -> Self {
        Self {
            witnesses,
            second: Some(second),
            answer: OnceLock::new(),
            drawn: Vec::new(),
        }
    }

    /// Makes one attempt. On the processor it is the last, so the witnesses are freed as early as without a card.
    pub(crate) fn attempt<O: Origin>(
        &mut self,
        circuit: &CheckedCircuit,
        key: &WarmKey<O>,
    ) -> Result<Proof, Error> {
        let witnesses = match key.key.is_on_card() {
            true => Vec::from_iter(
                self.witnesses
                    .iter()
                    .map(|it| JobWitness::borrowed(it.get())),
            ),
            false => std::mem::take(&mut self.witnesses),
        };
        let has_failed_before = !self.drawn.is_empty();
        if circuit.circuit().phases() == Phases::ONE || !(key.key.is_on_card() || has_failed_before)
        {
            let second = Box::new(|drawn: &[FieldElement]| self.second.take()?(drawn));
            return key.prove(circuit, witnesses, second, None);
        }
        let (second, answer) = (&mut self.second, &self.answer);
        let second = Box::new(|drawn: &[FieldElement]| {
            let (challenges, witness) = answer.get_or_init(|| {
                let witness = second.take().and_then(|second| second(drawn));
                let kept = |it: Witness| JobWitness::owned(it.map_values(Zeroizing::new));
                (drawn.to_vec(), witness.map(kept))
            });
            let witness = witness.as_ref().filter(|_| challenges == drawn)?.get();
            Some(Witness {
                advice_rows: witness.advice_rows.clone(),
                advice_values: witness.advice_values.as_ref().to_vec(),
                denominators: witness.denominators.clone(),
                public_inputs: witness.public_inputs.clone(),
            })
        });
        let mut replay = Replay {
            drawn: &mut self.drawn,
            calls: 0,
            answer,
        };
        key.prove(circuit, witnesses, second, Some(&mut replay))
    }
}

impl Randomness for Replay<'_> {
    fn fill(&mut self, bytes: &mut [u8]) -> Result<(), aureole_plonk::Error> {
        match self
            .drawn
            .get(self.calls)
            .filter(|it| it.len() == bytes.len())
        {
            Some(earlier) => bytes.copy_from_slice(earlier),
            None => OsRandomness.fill(bytes)?,
        }
        if self.calls == self.drawn.len() && self.answer.get().is_none() {
            self.drawn.push(Zeroizing::new(bytes.to_vec()));
        }
        self.calls += 1;
        Ok(())
    }
}
