//! Finds a constraint system's columns and constants without printing it.
//!
//! Each witness needs them, and the debug form has the constants only after all gates. halo2 also hands them to
//! floor planners. So `MockProver` runs a stand-in circuit whose planner keeps them and stops.

use std::any::Any;
use std::cell::Cell;
use std::iter::repeat_with;

use aureole_ir as ir;
use ff::Field;
use halo2_proofs::circuit::Layouter;
use halo2_proofs::dev::MockProver;
use halo2_proofs::plonk::{
    Assignment, Circuit, Column, ConstraintSystem, Error, Fixed, FloorPlanner,
};

use crate::CircuitField;

thread_local! {
    // halo2 calls `configure` and planners without a value that could hold these.
    static SYSTEM: Cell<Option<Box<dyn Any>>> = const { Cell::new(None) };
    static CONSTANTS: Cell<Option<Vec<Column<Fixed>>>> = const { Cell::new(None) };
}

/// The stand-in circuit, and its planner.
struct Probe;

/// A system with only the numbers of columns and the constants.
pub(super) fn of<F: CircuitField>(
    mut cs: ConstraintSystem<F>,
) -> Result<ir::ConstraintSystem, Error> {
    // A new column's index is the number of those before it.
    let mut columns = ir::ConstraintSystem {
        advice_columns: index::<F, _>(&cs.advice_column(), ConstraintSystem::advice_column),
        fixed_columns: index::<F, _>(&cs.fixed_column(), ConstraintSystem::fixed_column),
        instance_columns: index::<F, _>(&cs.instance_column(), ConstraintSystem::instance_column),
        ..ir::ConstraintSystem::default()
    };
    let k = cs.minimum_rows().next_power_of_two().ilog2();
    let instance = vec![Vec::<F>::new(); columns.instance_columns as usize + 1];
    SYSTEM.set(Some(Box::new(cs)));
    let stopped = MockProver::run(k, &Probe, instance).err();
    for column in CONSTANTS
        .take()
        .ok_or(stopped.unwrap_or(Error::Synthesis))?
    {
        columns
            .constants
            .push(index::<F, _>(&column, ConstraintSystem::fixed_column));
    }
    Ok(columns)
}

fn index<F: Field, C: PartialEq>(column: &C, add: fn(&mut ConstraintSystem<F>) -> C) -> u32 {
    let mut scratch = ConstraintSystem::default();
    repeat_with(|| add(&mut scratch))
        .take_while(|other| other != column)
        .count() as u32
}

impl<F: Field> Circuit<F> for Probe {
    type Config = ();
    type FloorPlanner = Self;
    #[cfg(feature = "circuit-params")]
    type Params = ();

    fn without_witnesses(&self) -> Self {
        Self
    }

    fn configure(meta: &mut ConstraintSystem<F>) {
        if let Some(Ok(system)) = SYSTEM.take().map(|system| system.downcast()) {
            *meta = *system;
        }
    }

    fn synthesize(&self, (): (), _: impl Layouter<F>) -> Result<(), Error> {
        Ok(())
    }
}

impl FloorPlanner for Probe {
    fn synthesize<F: Field, CS: Assignment<F>, C: Circuit<F>>(
        _: &mut CS,
        _: &C,
        _: C::Config,
        constants: Vec<Column<Fixed>>,
    ) -> Result<(), Error> {
        CONSTANTS.set(Some(constants));
        Err(Error::Synthesis)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn columns_are_counted_and_constants_keep_their_order() -> Result<(), Error> {
        let mut cs = ConstraintSystem::<crate::Fp>::default();
        assert_eq!(of(cs.clone())?, ir::ConstraintSystem::default());
        let fixed = [(); 3].map(|()| cs.fixed_column());
        let _ = (cs.advice_column(), cs.advice_column(), cs.instance_column());
        cs.enable_constant(fixed[2]);
        cs.enable_equality(fixed[1]);
        cs.enable_constant(fixed[0]);
        let found = of(cs)?;
        assert_eq!(
            (
                found.fixed_columns,
                found.advice_columns,
                found.instance_columns
            ),
            (3, 2, 1)
        );
        assert_eq!(found.constants, [2, 0]);
        Ok(())
    }
}
