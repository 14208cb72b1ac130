//! Circuits of two phases: the prover commits to some advice columns, draws challenges, and fills the others.
//!
//! To an expression a challenge is a constant. So a recorded circuit has a [placeholder](Phases::placeholder) among
//! its constants for each challenge, and code that only evaluates the circuit needs to know nothing of phases.

use sha2::{Digest as _, Sha256};

use crate::refusal::{self, Refusal};
use crate::{CheckedCircuit, FieldElement, Witness};

/// Advice columns of a circuit with two phases: as many as the default limit on all columns.
const COLUMNS_MAX: usize = 512;

/// Challenges of a circuit. Those of halo2-base's random linear combinations need one.
const CHALLENGES_MAX: usize = 64;

/// How each placeholder begins.
const MARK: &[u8; 16] = b"aureole challeng";

/// The phase of each advice column, and the phase after which each challenge is drawn. Phases count from 0.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash)]
pub struct Phases {
    /// A bit for each advice column, set if it belongs to the second phase.
    columns: [u64; COLUMNS_MAX / 64],
    /// A bit for each challenge, set if it is drawn after the second phase.
    late: u64,
    challenges: u8,
}

// === impl Phases ===

impl Phases {
    /// One phase and no challenges, as nearly all circuits have.
    pub const ONE: Self = Self {
        columns: [0; COLUMNS_MAX / 64],
        late: 0,
        challenges: 0,
    };

    /// Takes the phase of each advice column and of each challenge.
    ///
    /// # Errors
    /// A third phase, too many columns or challenges, or an order of phases that halo2-axiom does not allow.
    pub fn new(columns: &[u8], challenges: &[u8]) -> Result<Self, Refusal> {
        let refuse = |item, detail: &str| Err(Refusal::new(refusal::COLUMN, item, detail));
        let mut phases = Self::ONE;
        for (column, phase) in columns.iter().enumerate().filter(|(_, phase)| **phase > 0) {
            let item = format!("advice column {column}");
            match (phase, phases.columns.get_mut(column / 64)) {
                (2.., _) => {
                    let detail = "it belongs to a third phase, and circuits may have two";
                    return refuse(item, detail);
                }
                _ if column == 0 => return refuse(item, "it must belong to the first phase"),
                (_, Some(bits)) => *bits |= 1 << (column % 64),
                (_, None) => {
                    let detail = format!("circuits of two phases may have {COLUMNS_MAX} columns");
                    return refuse(item, &detail);
                }
            }
        }
        if challenges.len() > CHALLENGES_MAX {
            let (found, most) = (challenges.len() as u64, CHALLENGES_MAX as u64);
            return Err(Refusal::above(refusal::SIZE, "challenges", found, most));
        }
        for phase in challenges {
            if *phase > u8::from(phases.has_second()) {
                let item = format!("challenge {}", phases.challenges);
                return refuse(item, "it is drawn after a phase that has no advice column");
            }
            phases.late |= u64::from(*phase) << phases.challenges;
            phases.challenges += 1;
        }
        Ok(phases)
    }

    /// Whether some advice column belongs to the second phase.
    #[must_use]
    pub fn has_second(&self) -> bool {
        self.columns != Self::ONE.columns
    }

    /// The phase of an advice column.
    #[must_use]
    pub fn of_column(&self, column: usize) -> u8 {
        let bits = self.columns.get(column / 64).copied().unwrap_or(0);
        u8::from(bits >> (column % 64) & 1 == 1)
    }

    /// The phase of each advice column, up to the last one of the second phase.
    pub(crate) fn columns(&self) -> Vec<u8> {
        let last = (0..COLUMNS_MAX).rfind(|column| self.of_column(*column) == 1);
        let columns = 0..last.map_or(0, |last| last + 1);
        columns.map(|column| self.of_column(column)).collect()
    }

    /// For each challenge, the phase after which it is drawn.
    #[must_use]
    pub fn challenges(&self) -> Vec<u8> {
        let challenges = 0..self.challenges;
        challenges
            .map(|index| u8::from(self.late >> index & 1 == 1))
            .collect()
    }

    /// The constant that stands for a challenge in a recorded circuit. It is also the challenge's value when a
    /// witness is checked without a proof.
    #[must_use]
    pub fn placeholder(challenge: u8) -> FieldElement {
        // The hash keeps placeholders unrelated to each other. The last byte is zero, so it is below every modulus.
        let mut bytes: [u8; 32] = Sha256::digest([challenge]).into();
        bytes[..16].copy_from_slice(MARK);
        (bytes[16], bytes[31]) = (challenge, 0);
        FieldElement(bytes)
    }

    /// The challenge whose placeholder this constant is.
    #[must_use]
    pub fn placeholder_of(constant: &FieldElement) -> Option<u8> {
        let challenge = constant.0[16];
        (constant.0.starts_with(MARK) && *constant == Self::placeholder(challenge))
            .then_some(challenge)
    }

    /// The placeholders of the challenges that are drawn after the first phase.
    #[must_use]
    pub fn early_placeholders(&self) -> Vec<FieldElement> {
        let early = (0..).zip(self.challenges()).filter(|(_, at)| *at == 0);
        early.map(|(index, _)| Self::placeholder(index)).collect()
    }

    /// A value for each challenge: `early` in order for those that are drawn after the first phase, and what `other`
    /// returns for the rest.
    pub fn values(
        &self,
        early: &[FieldElement],
        mut other: impl FnMut(u8) -> FieldElement,
    ) -> Vec<FieldElement> {
        let mut early = early.iter().copied();
        let values = (0..).zip(self.challenges()).map(|(index, phase)| {
            let drawn = if phase == 0 { early.next() } else { None };
            drawn.unwrap_or_else(|| other(index))
        });
        values.collect()
    }

    /// Checks that the phases fit a circuit with so many advice columns.
    pub(crate) fn check(&self, advice_columns: u32) -> Result<(), Refusal> {
        // A challenge follows the commitment to at least one column.
        let needed = self.columns().len().max(usize::from(self.challenges > 0));
        if needed > advice_columns as usize {
            let detail =
                format!("they need {needed} advice columns, and there are {advice_columns}");
            return Err(Refusal::new(refusal::COLUMN, "phases", detail));
        }
        Ok(())
    }
}

// === impl CheckedCircuit ===

impl CheckedCircuit {
    /// Makes one witness of those of the two phases. The public inputs are those of the first.
    ///
    /// # Errors
    /// As [`check_witness`](Self::check_witness), or `witness.shape` if a phase fills a column of the other.
    pub fn join_phases<V: AsRef<[u8]>>(
        &self,
        first: &Witness<V>,
        second: &Witness<V>,
    ) -> Result<Witness, Refusal> {
        self.check_witness(first)?;
        self.check_witness(second)?;
        let phases = self.circuit().phases();
        let mut rest = [first, second].map(|phase| phase.advice_values.as_ref());
        let mut whole = Witness {
            advice_rows: Vec::new(),
            advice_values: Vec::with_capacity(rest[0].len() + rest[1].len()),
            denominators: [&*first.denominators, &second.denominators].concat(),
            public_inputs: first.public_inputs.clone(),
        };
        let rows = first.advice_rows.iter().zip(&second.advice_rows);
        for (column, rows) in rows.enumerate() {
            let (rows, values) = match (phases.of_column(column), rows) {
                (0, (rows, 0)) => (*rows, &mut rest[0]),
                (1, (0, rows)) => (*rows, &mut rest[1]),
                (phase, _) => {
                    let detail =
                        format!("it belongs to phase {phase}, and the other phase fills it");
                    let item = format!("advice column {column}");
                    return Err(Refusal::new(refusal::WITNESS_SHAPE, item, detail));
                }
            };
            let values = values.split_off(..32 * rows as usize).unwrap_or_default();
            whole.advice_rows.push(rows);
            whole.advice_values.extend_from_slice(values);
        }
        let denominators = &mut whole.denominators;
        denominators.sort_unstable_by_key(|cell| (cell.column, cell.row));
        Ok(whole)
    }
}
