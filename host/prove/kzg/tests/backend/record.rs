//! An author's halo2-axiom circuit as data, recorded as plugins record it.

use aureole_axiom::{Axiom, from_axiom};
use aureole_ir::{Backend, CheckedCircuit, Limits, PublicInput, Witness};
use aureole_sdk::{K, record};
use halo2_axiom::{
    halo2curves::{bn256::Fr, ff::PrimeField as _},
    plonk::Circuit,
};

/// Records a circuit for 2^k rows whose instance columns have these lengths.
pub(crate) fn circuit<C: Circuit<Fr> + 'static>(
    circuit: &C,
    k: u32,
    instance: &[Vec<Fr>],
    compress_selectors: bool,
) -> CheckedCircuit {
    let public_inputs = (0..)
        .zip(instance)
        .filter(|(_, values)| !values.is_empty())
        .map(|(column, values)| {
            PublicInput::new(format!("p{column}"), column, values.len() as u32)
        });
    let circuit = Axiom::new(circuit.without_witnesses());
    let mut recorded =
        record::circuit_over(&circuit, K::Fixed(k), public_inputs.collect()).unwrap();

    recorded.backend = Backend::Halo2Kzg {
        compress_selectors,
        phases: recorded.phases(),
    };
    recorded.check(&Limits::default()).unwrap()
}

/// Records the values of a circuit that knows them.
pub(crate) fn witness<C: Circuit<Fr> + Clone + 'static>(
    circuit: &C,
    instance: &[Vec<Fr>],
) -> Witness {
    let recorded = self::circuit(circuit, K_MAX, instance, false);
    let instance = instance.iter().map(|values| {
        let values = values.iter().copied();
        values.map(from_axiom).collect()
    });
    let instance: Vec<Vec<_>> = instance.collect();
    record::witness_over(&Axiom::new(circuit.clone()), recorded.circuit(), &instance).unwrap()
}

/// More rows than any of these circuits has: a witness does not depend on their number.
const K_MAX: u32 = 12;

/// Values as 32 bytes each.
pub(crate) fn bytes<'a>(values: impl Iterator<Item = &'a Fr>) -> Vec<u8> {
    values.flat_map(|value| value.to_repr()).collect()
}
