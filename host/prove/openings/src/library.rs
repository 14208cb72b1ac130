//! What the libraries for halo2 and its forks share: the choice between our prover and stock's.

use std::fmt;

use aureole_ir::{
    Backend, CheckedCircuit, Circuit, ConstraintSystem, Field, Layout, Midnight, PublicInput,
};

/// The code that makes a proof.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum Prover {
    /// Aureole's prover.
    Aureole,
    /// Stock halo2's prover, for this reason.
    Stock(String),
}

impl fmt::Display for Prover {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Aureole => f.write_str("aureole"),
            Self::Stock(reason) => write!(f, "stock ({reason})"),
        }
    }
}

/// Checks all that our prover assumes of a circuit.
///
/// # Errors
/// The reason to leave the circuit to stock halo2.
pub fn check(
    (backend, field): (Backend, Field),
    k: u32,
    mut constraint_system: ConstraintSystem,
    layout: Layout,
) -> Result<CheckedCircuit, String> {
    // No proof depends on a name, so none may fail the check.
    constraint_system
        .gates
        .iter_mut()
        .for_each(|gate| gate.name = "gate".into());
    let (trash, ceremony) = match backend {
        Backend::Midnight(it) => (it.trash_arguments, Some(Midnight::CEREMONY.into())),
        _ => (0, None),
    };
    // Stock halo2 takes public inputs on any usable row.
    let usable = 2_u32
        .saturating_pow(k)
        .saturating_sub(constraint_system.blinding_factors() + u32::from(trash) + 1);
    let public_inputs = (0..constraint_system.instance_columns)
        .map(|column| PublicInput::new(format!("column-{column}"), column, usable))
        .collect();
    let circuit = Circuit {
        backend,
        field,
        k,
        constraint_system,
        layout,
        public_inputs,
        accumulator: None,
        ceremony,
    };
    circuit
        .check_for_library(&crate::limits::CIRCUIT)
        .map_err(|refusal| refusal.to_string())
}
