//! Pasta's `Fp` in the SDK and in the wrapped halo2, and the circuits that cannot keep their key over it.

pub(crate) use aureole_sdk::Fp as Fr;
use aureole_sdk::ff::PrimeField as _;
use aureole_sdk::{ir, wrapper};
pub(crate) use halo2_axiom::halo2curves::pasta::Fp as AxiomFr;
use halo2_axiom::plonk::ConstraintSystem;

use crate::record::column_of;

/// The same element for `halo2-axiom`.
#[must_use]
pub fn to_axiom(value: Fr) -> AxiomFr {
    AxiomFr::from_raw(ir::FieldElement(value.to_repr()).to_limbs())
}

/// The same element for the SDK.
#[must_use]
pub fn from_axiom(value: AxiomFr) -> Fr {
    Fr::from_raw(ir::FieldElement(cheapest_bytes(&value)).to_limbs())
}

/// The integer: this field keeps its Montgomery form private.
#[inline]
pub(crate) fn cheapest_bytes(value: &AxiomFr) -> [u8; 32] {
    halo2_axiom::halo2curves::ff::PrimeField::to_repr(value)
}

/// What the system has beyond Zcash's halo2, which makes the keys over Pasta.
pub(crate) fn refusal(system: &ConstraintSystem<AxiomFr>) -> Option<String> {
    let computed = system.lookups().iter().find(|lookup| {
        let mut tables = lookup.table_expressions().iter();
        tables.any(|table| column_of(table).is_none())
    });
    let rotated = system.fixed_queries().iter().find(|(_, at)| at.0 != 0);
    let (found, remedy) = if !system.challenge_phase().is_empty() {
        (
            "the circuit has a challenge".to_owned(),
            "compute it with a hash in the circuit",
        )
    } else if let Some(column) = system.advice_column_phase().iter().position(|it| *it > 0) {
        (
            format!("advice column {column} is in a later phase"),
            "use `advice_column`",
        )
    } else if let Some(lookup) = computed {
        (
            format!(
                "the lookup `{}` has a table that is not a fixed column",
                lookup.name()
            ),
            "use `lookup_table_column`",
        )
    } else {
        let (column, at) = rotated?;
        (
            format!(
                "fixed column {} is read at rotation {}",
                column.index(),
                at.0
            ),
            "put the shifted values into another column",
        )
    };
    Some(format!(
        "{found}, which is not supported over Pasta: {remedy}, or move the circuit to BN254"
    ))
}

/// halo2-axiom makes its key for at most the degree in `MAX_DEGREE`, and Zcash's halo2 for the true `degree`.
pub(crate) fn capped_degree(system: &ConstraintSystem<AxiomFr>, degree: usize) -> Option<String> {
    (wrapper::needs_gates() && system.degree() < degree).then(|| {
        format!(
            "the circuit has degree {degree}, and halo2-axiom would make its key for degree {}: set MAX_DEGREE to \
             {degree} for your verifier, and below [env] in your repository's .cargo/config.toml",
            system.degree()
        )
    })
}
