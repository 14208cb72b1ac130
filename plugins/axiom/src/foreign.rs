//! Constraint systems that `halo2_proofs` cannot express. They become data directly.

#[cfg(not(target_arch = "wasm32"))]
use aureole_sdk::ir;
use halo2_axiom::plonk::ConstraintSystem;

use crate::field::AxiomFr as Fr;
use crate::record::{column_of, simple_in};

/// Whether the system has a computed table or reads a fixed column on another row. A simple selector in a lookup
/// counts too: `halo2_proofs` would panic, and the platform's rules refuse it by name.
pub(crate) fn is_foreign(system: &ConstraintSystem<Fr>) -> bool {
    let lookups = || system.lookups().iter();
    let mut tables = lookups().flat_map(|lookup| lookup.table_expressions());
    system.fixed_queries().iter().any(|(_, at)| at.0 != 0)
        || tables.any(|table| column_of(table).is_none())
        || !simple_in(lookups().flat_map(|lookup| lookup.input_expressions())).is_empty()
}

/// halo2-axiom's mock prover for the circuit, as long as that lives.
#[cfg(not(target_arch = "wasm32"))]
pub(crate) fn mock<C: halo2_axiom::plonk::Circuit<Fr> + 'static>(
    circuit: &std::rc::Rc<C>,
) -> aureole_sdk::wrapper::Mock {
    let circuit = std::rc::Rc::downgrade(circuit);
    Box::new(move |k, instance| {
        let circuit = circuit
            .upgrade()
            .ok_or_else(|| vec!["the circuit was dropped".to_owned()])?;
        let element = |value: &ir::FieldElement| Fr::from_raw(value.to_limbs());
        let instance = instance
            .iter()
            .map(|values| values.iter().map(element).collect());
        halo2_axiom::dev::MockProver::run(k, &*circuit, instance.collect())
            .map_err(|error| vec![error.to_string()])?
            .verify()
            .map_err(|failures| failures.iter().map(ToString::to_string).collect())
    })
}
