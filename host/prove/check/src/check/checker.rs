//! Checks many witnesses of one circuit, and builds each fixed lookup table only once.

use std::{fmt, sync::OnceLock};

use aureole_backend::{JobWitness, OsRandomness};
use aureole_ir::{
    Annotations, CheckedCircuit, CircuitDigest, ConstraintSystem, Expression, FieldElement, Phases,
    Shape, Witness,
};
use getrandom::rand_core::Rng as _;

use super::{
    Cells, LocatedFailure, Table, check_copies, check_gate, check_lookup, check_shape, described,
    malformed, over_field, tables,
};
use crate::{Error, Unsatisfied, Values, expressions, values::Field};

/// The lookup tables of one circuit that are the same for every witness. The first check builds them.
#[non_exhaustive]
pub struct Checker {
    circuit: CircuitDigest,
    /// By lookup.
    tables: Vec<OnceLock<Table>>,
}

impl Checker {
    /// A checker for this circuit. It can check other circuits, but keeps nothing of them.
    #[must_use]
    pub fn new(circuit: &CheckedCircuit) -> Self {
        Self {
            circuit: circuit.digest(),
            tables: (0..circuit.shape().lookups)
                .map(|_| OnceLock::new())
                .collect(),
        }
    }

    /// The most bytes that a checker keeps for a circuit of this shape.
    #[must_use]
    pub fn bytes_max(shape: &Shape) -> u64 {
        size_of::<u64>() as u64 * u64::from(shape.rows) * u64::from(shape.lookups)
    }

    /// As [`check`](super::check), or with `drawn` as [`check_drawn`](super::check_drawn), for a witness that is
    /// proved next. A witness of the wrong shape may pass, because every backend refuses it.
    ///
    /// # Errors
    /// As [`check`](super::check).
    pub fn check<V: AsRef<[u8]>>(
        &self,
        circuit: &CheckedCircuit,
        witness: &Witness<V>,
        drawn: Option<&[FieldElement]>,
    ) -> Result<(), Unsatisfied> {
        let (shape, rows) = (circuit.shape(), &witness.advice_rows);
        let witness = JobWitness::borrowed(witness);
        // The circuit must bound the memory of the check.
        if circuit
            .check_public_inputs(&witness.get().public_inputs)
            .is_err()
            || rows.len() != shape.advice_columns as usize
            || rows.iter().any(|rows| *rows > shape.rows_usable)
        {
            check_shape(circuit, &witness)?;
        }
        let checked = self.explain(
            circuit,
            &witness,
            drawn,
            (&Annotations::default(), Values::Hidden),
        );
        checked.or_else(|failures| check_shape(circuit, &witness).and(Err(failures)))
    }

    /// Not generic, so the check is compiled once, in this crate and with its optimisation.
    pub(super) fn explain(
        &self,
        circuit: &CheckedCircuit,
        witness: &JobWitness<'_>,
        drawn: Option<&[FieldElement]>,
        shown: (&Annotations, Values),
    ) -> Result<(), Unsatisfied> {
        let system = drawn.map(|drawn| with_challenges(circuit, drawn));
        let system = system
            .as_ref()
            .unwrap_or(&circuit.circuit().constraint_system);
        over_field!(circuit, explain_over(self, circuit, system, witness, shown))
    }

    fn find<F: Field>(
        &self,
        circuit: &CheckedCircuit,
        system: &ConstraintSystem,
        cells: &Cells<F>,
    ) -> Result<Vec<LocatedFailure>, Error> {
        let mut found = Vec::new();
        for (index, gate) in (0..).zip(&system.gates) {
            found.extend(check_gate(system, cells, index, gate)?);
        }
        for (index, lookup) in (0..).zip(&system.lookups) {
            let slot = self.slot(circuit, index as usize);
            if let Some(table) = slot.and_then(OnceLock::get) {
                found.extend(check_lookup(system, cells, index, lookup, table)?);
                continue;
            }
            // Built outside of the lock: this thread may take up another check from its pool meanwhile.
            let table = Table::new(system, cells, lookup)?;
            found.extend(check_lookup(system, cells, index, lookup, &table)?);
            if let Some(slot) = slot {
                slot.get_or_init(|| table);
            }
        }
        found.extend(check_copies(circuit.circuit(), cells));
        Ok(found)
    }

    /// Where a lookup's table is kept, unless it depends on the witness or on a challenge.
    fn slot(&self, circuit: &CheckedCircuit, index: usize) -> Option<&OnceLock<Table>> {
        let system = &circuit.circuit().constraint_system;
        let lookup = system.lookups.get(index)?;
        let nodes =
            expressions::reachable(&system.expressions, lookup.computed_table.iter().copied());
        let mut nodes = nodes
            .iter()
            .filter_map(|node| system.expressions.get(*node as usize));
        if circuit.digest() != self.circuit
            || !tables::is_fixed(system, lookup)
            || nodes.any(|node| challenge_of(node).is_some())
        {
            return None;
        }
        // Lookups into the same table share the slot of the first.
        let first = (system.lookups.iter())
            .position(|it| it.table == lookup.table && it.computed_table == lookup.computed_table);
        self.tables.get(first?)
    }
}

impl fmt::Debug for Checker {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_tuple("Checker").field(&self.circuit).finish()
    }
}

fn explain_over<F: Field>(
    checker: &Checker,
    circuit: &CheckedCircuit,
    system: &ConstraintSystem,
    witness: &JobWitness<'_>,
    (annotations, values): (&Annotations, Values),
) -> Result<(), Unsatisfied> {
    let refused = |error: Error| malformed(error.code(), error.to_string());
    let cells = Cells::<F>::new(circuit, witness.get()).map_err(refused)?;
    let found = checker.find(circuit, system, &cells).map_err(refused)?;
    match found.is_empty() {
        true => Ok(()),
        false => Err(described(circuit, annotations, &cells, found, values)),
    }
}

fn challenge_of(node: &Expression) -> Option<usize> {
    match node {
        Expression::Constant(value) => Phases::placeholder_of(value).map(usize::from),
        _ => None,
    }
}

/// The constraint system with the drawn challenges, and random values for later ones.
fn with_challenges(circuit: &CheckedCircuit, drawn: &[FieldElement]) -> ConstraintSystem {
    let (circuit, mut randomness) = (circuit.circuit(), OsRandomness::new());
    let values = circuit.phases().values(drawn, |_| {
        let mut value = [0; 32];
        // The last byte stays zero, so the value is below the modulus.
        randomness.fill_bytes(&mut value[..31]);
        FieldElement(value)
    });
    let mut system = circuit.constraint_system.clone();
    for node in &mut system.expressions {
        if let Some(value) = challenge_of(node).and_then(|challenge| values.get(challenge))
            && value.is_canonical(circuit.field)
        {
            *node = Expression::Constant(*value);
        }
    }
    system
}
