//! The rules of `kzg-bls12-381`. Its contracts are written for such circuits alone.

use crate::refusal::{self, Refusal};
use crate::{Backend, Circuit, ColumnKind, Field};

pub(super) fn check(circuit: &Circuit) -> Result<(), Refusal> {
    if circuit.backend != Backend::KzgBls12381 {
        return Ok(());
    }
    let cs = &circuit.constraint_system;
    let is_read = |column| cs.advice_queries.iter().any(|it| it.column == column);
    let mut queries = cs.advice_queries.iter().chain(&cs.fixed_queries);
    let mut copied = cs.permutation.iter();
    let rules = [
        (
            circuit.field == Field::Bls12381Scalar,
            "the field `bls12-381-scalar`",
        ),
        (
            cs.selectors.is_empty() && cs.lookups.is_empty(),
            "no selectors and no lookups",
        ),
        (
            cs.constants.is_empty() && circuit.layout.fixed_fills.is_empty(),
            "no column of constants and no filled column",
        ),
        (
            !cs.gates.is_empty() && !cs.permutation.is_empty(),
            "a gate and a column with copies",
        ),
        (
            copied.all(|column| column.kind == ColumnKind::Advice),
            "copies in advice columns only",
        ),
        // A contract tests a commitment's point only where it opens it.
        (
            (0..cs.advice_columns).all(is_read),
            "a query of each advice column",
        ),
        (
            queries.all(|query| matches!(query.rotation, 0 | 1)),
            "queries of the current and the next row only",
        ),
        (
            cs.instance_columns <= 1 && cs.instance_queries.iter().all(|it| it.rotation == 0),
            "at most one instance column, which is read on the current row",
        ),
    ];
    match rules.into_iter().find(|(holds, _)| !holds) {
        Some((_, needed)) => Err(Refusal::new(
            refusal::NAME,
            "proof system",
            format!("`kzg-bls12-381` is for circuits from circom, and needs {needed}"),
        )),
        None => Ok(()),
    }
}
