//! Turns an R1CS into polynomials that take few rows of the gate. No pass knows a template by its name.

mod expand;
mod powers;
mod substitute;
mod windows;
mod words;

use aureole_circom_check::{R1cs, Scalar};

use self::powers::Power;
use crate::system::System;

/// A pass, which may use the fifth powers of the R1CS.
pub(crate) type Pass<F> = fn(&mut System<F>, &[Power]);

/// The passes after [`expand`], in their order.
pub(crate) fn passes<F: Scalar>() -> [Pass<F>; 6] {
    [
        powers::join,
        |system, _| substitute::constants(system),
        |system, _| substitute::aliases(system),
        |system, _| words::join(system),
        // Only the rounds of a hash with fifth powers have the form that this pass shortens.
        |system, powers| {
            if !powers.is_empty() {
                windows::cancel(system);
            }
        },
        |system, _| substitute::short_constraints(system),
    ]
}

pub(crate) fn simplify<F: Scalar>(r1cs: &R1cs) -> System<F> {
    let (mut system, powers) = expand(r1cs);
    for pass in passes() {
        pass(&mut system, &powers);
    }
    system
}

/// The R1CS as polynomials, and its fifth powers.
pub(crate) fn expand<F: Scalar>(r1cs: &R1cs) -> (System<F>, Vec<Power>) {
    let mut system = System::new(r1cs);
    let powers = powers::find(r1cs, &mut system);
    expand::expand(r1cs, &powers, &mut system);
    (system, powers)
}
