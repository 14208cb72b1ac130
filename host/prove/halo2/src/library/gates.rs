//! Compares the gates of a verifying key with those of a later call of `configure`.
//!
//! Stock proves with the verifying key's gates, so it does not mind a `configure` that walks a `HashMap`. The library
//! can only read that key's text, in which each selector has become a polynomial in a fixed column.

use aureole_ir::CheckedCircuit;
use aureole_plonk::Selectors;
use halo2_proofs::{
    arithmetic::CurveAffine,
    plonk::{ConstraintSystem, VerifyingKey},
};

/// Whether the key has these gates, queries, copied columns and lookups, in this order.
pub(super) fn are_those_of<C: CurveAffine>(
    vk: &VerifyingKey<C>,
    system: &ConstraintSystem<C::Scalar>,
    circuit: &CheckedCircuit,
) -> bool {
    let theirs = format!("{:?}", vk.pinned());
    let ours = without_selectors::<C::Scalar>(&format!("{:?}", system.pinned()), circuit);
    // In the key, the queries of the selectors' columns follow the circuit's own fixed queries.
    let parts = ours.as_deref().and_then(|ours| {
        let (first, second) = ours
            .split_once(" gates: ")?
            .1
            .split_once("], permutation: ")?;
        Some([first, second])
    });
    parts.is_some_and(|parts| parts.iter().all(|part| theirs.contains(part)))
}

/// Writes each `Selector(Selector(index, is_simple))` as stock's `keygen_vk` does.
fn without_selectors<F: ff::PrimeField>(text: &str, circuit: &CheckedCircuit) -> Option<String> {
    let (selectors, system) = (
        Selectors::new(circuit),
        &circuit.circuit().constraint_system,
    );
    let mut pieces = text.split("Selector(Selector(");
    let mut written = pieces.next()?.to_owned();
    for piece in pieces {
        let place = selectors.get(piece.split_once(',')?.0.parse().ok()?);
        let q = format!(
            "Fixed {{ query_index: {}, column_index: {}, rotation: Rotation(0) }}",
            system.fixed_queries.len() + place.column,
            system.fixed_columns as usize + place.column,
        );
        written += &"Product(".repeat(place.sharers as usize - 1);
        written += &q;
        for root in (1..=place.sharers).filter(|root| *root != place.root) {
            written += &format!(", Sum(Constant({:?}), Negated({q})))", F::from(root));
        }
        written += piece.split_once("))")?.1;
    }
    Some(written)
}
