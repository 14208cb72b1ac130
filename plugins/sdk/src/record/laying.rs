//! Records the layout of a circuit with or without its witness.
//!
//! One type does both, because each recorder adds a copy of the circuit's code to a plugin.

use ff::PrimeField;
use halo2_proofs::{
    circuit::Value,
    plonk::{Advice, Any, Assigned, Column, Error, Fixed, Instance, Selector},
};

use super::assignment::Recorder;
use super::{Handles, Layout};

pub(super) struct Laying<'a, F> {
    pub(super) layout: Layout<'a>,
    pub(super) handles: &'a Handles,
    /// The instance columns, if the circuit has a witness.
    pub(super) instance: Option<&'a [Vec<F>]>,
}

impl<F: PrimeField> Recorder<F> for Laying<'_, F> {
    fn selector(&mut self, selector: &Selector, row: usize) -> Result<(), Error> {
        Recorder::<F>::selector(&mut self.layout, selector, row)
    }

    fn instance(&self, column: Column<Instance>, row: usize) -> Result<Value<F>, Error> {
        let Some(columns) = self.instance else {
            return Ok(Value::unknown());
        };
        let values = columns.get(self.handles.instance(column)?);
        let value = values.and_then(|it| it.get(row).copied());
        Ok(Value::known(value.unwrap_or(F::ZERO)))
    }

    fn advice(
        &mut self,
        column: Column<Advice>,
        row: usize,
        value: impl FnOnce() -> Value<Assigned<F>>,
    ) -> Result<(), Error> {
        // An assigned cell has a value only after this call, and the layout may depend on that value.
        if self.instance.is_some() {
            let _ = value();
        }
        self.layout
            .advice(column, row, Value::<Assigned<F>>::unknown)
    }

    fn fixed(
        &mut self,
        column: Column<Fixed>,
        row: usize,
        value: impl FnOnce() -> Value<Assigned<F>>,
    ) -> Result<(), Error> {
        self.layout.fixed(column, row, value)
    }

    fn copy(
        &mut self,
        left: (Column<Any>, usize),
        right: (Column<Any>, usize),
    ) -> Result<(), Error> {
        Recorder::<F>::copy(&mut self.layout, left, right)
    }

    fn fill(
        &mut self,
        column: Column<Fixed>,
        from_row: usize,
        value: Value<Assigned<F>>,
    ) -> Result<(), Error> {
        self.layout.fill(column, from_row, value)
    }
}
