//! Proves circuits with challenges, and several witnesses, with stock halo2-axiom.
//!
//! halo2-axiom draws challenges while it synthesises a circuit. So it gets one that writes the first phase's
//! columns, has them committed to, asks its caller for the second phase, and writes those columns.

use std::{cell::Cell, panic::resume_unwind, sync::Arc};

use aureole_backend::SecondPhase;
use aureole_ir::{CheckedCircuit, FieldElement, Phases};
use halo2_axiom::{
    circuit::{Layouter, Region, SimpleFloorPlanner, Value},
    halo2curves::{bn256::Fr, ff::PrimeField as _},
    plonk::{self, Circuit, ConstraintSystem},
};
use zeroize::Zeroize as _;

use crate::{
    Error,
    keys::columns,
    rebuild::{Description, Handles, Rebuilt},
};

/// A circuit with its first phase's values, for one proof.
pub(crate) struct InPhases<'a> {
    circuit: &'a CheckedCircuit,
    description: Arc<Description<Fr>>,
    first: Cell<Vec<Vec<Fr>>>,
    second: Cell<Option<SecondPhase<'a>>>,
    /// Why the proof was stopped.
    stopped: Cell<Option<Error>>,
}

// === impl InPhases ===

impl<'a> InPhases<'a> {
    pub(crate) fn new(
        circuit: &'a CheckedCircuit,
        first: Vec<Vec<Fr>>,
        second: Option<SecondPhase<'a>>,
    ) -> Result<Self, Error> {
        Ok(Self {
            circuit,
            description: Arc::new(Description::without_layout(circuit)?),
            first: Cell::new(first),
            second: Cell::new(second),
            stopped: Cell::new(None),
        })
    }

    /// Why the proof was stopped, if it was.
    pub(crate) fn stopped(&self) -> Option<Error> {
        self.stopped.take()
    }

    fn assign(&self, handles: &Handles, region: &mut Region<'_, Fr>) -> Result<(), Error> {
        self.write(0, self.first.take(), handles, region);
        if self.circuit.circuit().phases() == Phases::ONE {
            return Ok(());
        }
        let second = self.second.take().ok_or(Error::NoSecondPhase)?;
        region.next_phase();
        // Those of the second phase are still unknown.
        let mut drawn = Vec::new();
        for challenge in handles.challenges.iter().filter(|it| it.phase() == 0) {
            let value = region.get_challenge(*challenge);
            let _ = value.map(|value| drawn.push(FieldElement(value.to_repr())));
        }
        let mut second = second(&drawn).ok_or(Error::NoSecondPhase)?;
        if self.circuit.circuit().phases().has_second() {
            let columns = columns(self.circuit, &second);
            second.advice_values.zeroize();
            self.write(1, columns?.advice, handles, region);
        }
        Ok(())
    }

    /// Writes the columns of one phase.
    fn write(
        &self,
        phase: u8,
        advice: Vec<Vec<Fr>>,
        handles: &Handles,
        region: &mut Region<'_, Fr>,
    ) {
        let rows = self.circuit.shape().rows_usable as usize;
        let columns = handles.advice.iter().zip(advice);
        for (column, values) in columns.filter(|(column, _)| column.column_type().phase() == phase)
        {
            for (row, value) in values.into_iter().take(rows).enumerate() {
                region.assign_advice(*column, row, Value::known(value));
            }
        }
    }
}

impl Circuit<Fr> for &InPhases<'_> {
    type Config = Handles;
    type FloorPlanner = SimpleFloorPlanner;
    type Params = Arc<Description<Fr>>;

    fn without_witnesses(&self) -> Self {
        self
    }

    fn params(&self) -> Self::Params {
        Arc::clone(&self.description)
    }

    fn configure(meta: &mut ConstraintSystem<Fr>) -> Handles {
        Rebuilt::configure(meta)
    }

    fn configure_with_params(meta: &mut ConstraintSystem<Fr>, params: Self::Params) -> Handles {
        Rebuilt::configure_with_params(meta, params)
    }

    fn synthesize(
        &self,
        handles: Handles,
        mut layouter: impl Layouter<Fr>,
    ) -> Result<(), plonk::Error> {
        layouter.assign_region(
            || "",
            |mut region| {
                if let Err(error) = self.assign(&handles, &mut region) {
                    // halo2-axiom would panic at an error, and the panic would be printed.
                    self.stopped.set(Some(error));
                    resume_unwind(Box::new(()));
                }
                Ok(())
            },
        )
    }
}
