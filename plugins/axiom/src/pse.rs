//! What differs among the versions and features of PSE's fork, and what it has beyond halo2-axiom.

use aureole_sdk::wrapper;
use halo2_axiom::plonk::{Circuit, ConstraintSystem};

use crate::field::AxiomFr as Fr;

/// The error of `synthesize`: `ErrorFront` in version 0.4, and `Error` before.
pub(crate) type Error = <() as Version>::Error;

pub(crate) trait Version {
    type Error;
}

#[allow(
    unused_imports,
    reason = "the inner import hides the outer one in versions that have the name"
)]
const _: () = {
    use halo2_axiom::plonk::Error as ErrorFront;
    const _: () = {
        use halo2_axiom::plonk::*;
        impl Version for () {
            type Error = ErrorFront;
        }
    };
};

/// The methods that `Circuit` has only with the feature `circuit-params`, and which then take precedence. Turning
/// that feature on would break circuits that were written without it.
#[allow(dead_code, reason = "unused with that feature")]
pub(crate) trait NoParams: Circuit<Fr> {
    fn params(&self) {}

    fn configure_with_params(system: &mut ConstraintSystem<Fr>, (): ()) -> Self::Config {
        Self::configure(system)
    }
}

impl<C: Circuit<Fr>> NoParams for C {}

/// Why the system cannot be proved as its author meant it.
pub(crate) fn refusal(system: &ConstraintSystem<Fr>) -> Option<String> {
    let has_unblinded = || {
        let text = format!("{system:?}");
        let list = text.split_once("unblinded_advice_columns: [");
        list.is_some_and(|(_, list)| !list.starts_with(']'))
    };
    if let Some(shuffle) = system.shuffles().first() {
        return Some(format!(
            "the circuit has the shuffle `{}`, and shuffles are not supported: write it as a running product with a \
             challenge",
            shuffle.name()
        ));
    }
    (wrapper::needs_gates() && has_unblinded()).then(|| {
        "the circuit has an unblinded advice column, and the prover blinds all: use `advice_column`".to_owned()
    })
}
