//! Runs the caller's circuit: once for its layout, and for each proof's advice.
//!
//! The files in `record/` are links to the SDK's recorder.
#![allow(
    dead_code,
    unreachable_pub,
    reason = "the SDK uses and exports more of its recorder"
)]

mod assignment;
mod debug;
mod handles;
mod layout;
mod tokens;

use aureole_ir::{self as ir, CheckedCircuit, Shape};
use aureole_kernels::{self as kernels, Arithmetic, Wiped};
use aureole_openings::{Ipa, library};
use ff::PrimeField;
use halo2_proofs::{
    circuit::Value,
    plonk::{
        Advice, Assigned, Circuit, Column, ConstraintSystem, Error, FloorPlanner as _, Instance,
    },
};
use rayon::prelude::*;

use self::{
    assignment::{Listening, Recorder, known},
    handles::Handles,
    layout::Layout,
};
use super::convert::{Scalar, integer, stock_error};

/// The largest k that a circuit's check takes.
const K_MAX: u32 = 25;

/// What a proof needs of its circuit's recording.
pub(crate) struct Recorded {
    pub(crate) shape: Shape,
    handles: Handles,
}

/// Collects advice, and refuses what stock's prover refuses.
struct Witness<'a, F: PrimeField> {
    recorded: &'a Recorded,
    instance: &'a [&'a [F]],
    advice: Vec<Wiped<Option<Assigned<F>>>>,
}

/// Reads the gates, lookups and columns that `configure` made. The error is the reason to leave the circuit to stock.
pub(crate) fn system<F: PrimeField>(
    stock: &ConstraintSystem<F>,
) -> Result<ir::ConstraintSystem, String> {
    // This also compares the number of random rows with stock's.
    debug::parse(stock).map_err(|error| format!("unknown form of constraint system: {error}"))
}

impl Recorded {
    /// The error is the reason to leave the circuit to stock.
    pub(crate) fn new<F: PrimeField, C: Circuit<F>>(
        system: ir::ConstraintSystem,
        circuit: &C,
        config: C::Config,
        k: u32,
    ) -> Result<(Self, CheckedCircuit), String> {
        let handles = Handles::new(&system);
        let mut layout = Layout::new(&handles);
        C::FloorPlanner::synthesize(
            &mut Listening(&mut layout),
            circuit,
            config,
            handles.constants(),
        )
        .map_err(|error| error.to_string())?;
        let kind = (ir::Backend::Halo2Ipa, ir::Field::PallasBase);
        let circuit = library::check(kind, k, system, layout.finish().0)?;
        let shape = circuit.shape().clone();
        Ok((Self { shape, handles }, circuit))
    }

    /// The advice columns of one witness. A cell that the circuit leaves out is zero.
    pub(crate) fn advice<F: PrimeField, C: Circuit<F>>(
        &self,
        arithmetic: Arithmetic,
        circuit: &C,
        config: C::Config,
        instance: &[&[F]],
    ) -> Result<Vec<kernels::Column<Scalar>>, Error> {
        let advice =
            vec![Wiped(vec![None; self.shape.rows as usize]); self.handles.advice_columns()];
        let mut witness = Witness {
            recorded: self,
            instance,
            advice,
        };
        C::FloorPlanner::synthesize(
            &mut Listening(&mut witness),
            circuit,
            config,
            self.handles.constants(),
        )?;
        witness.finish(arithmetic)
    }
}

impl<F: PrimeField> Witness<'_, F> {
    fn check_row(&self, row: usize) -> Result<(), Error> {
        let shape = &self.recorded.shape;
        match row < shape.rows_usable as usize {
            true => Ok(()),
            false => Err(Error::NotEnoughRowsAvailable { current_k: shape.k }),
        }
    }

    fn finish(self, arithmetic: Arithmetic) -> Result<Vec<kernels::Column<Scalar>>, Error> {
        let columns = self.advice.into_par_iter().map(|cells| {
            let numerator =
                |row: usize| cells[row].map_or([0; 4], |cell| integer(&cell.numerator()));
            let mut denominators = (0..cells.len())
                .filter_map(|row| Some((row, integer(&cells[row]?.denominator()?))));
            Ipa::column(arithmetic, cells.len(), &numerator, &mut denominators).map_err(stock_error)
        });
        columns.collect()
    }
}

impl<F: PrimeField> Recorder<F> for Witness<'_, F> {
    fn instance(&self, column: Column<Instance>, row: usize) -> Result<Value<F>, Error> {
        self.check_row(row)?;
        let values = self.instance[self.recorded.handles.instance(column)?];
        values
            .get(row)
            .copied()
            .map(Value::known)
            .ok_or(Error::BoundsFailure)
    }

    fn advice(
        &mut self,
        column: Column<Advice>,
        row: usize,
        value: impl FnOnce() -> Value<Assigned<F>>,
    ) -> Result<(), Error> {
        self.check_row(row)?;
        let value = known(value()).ok_or(Error::Synthesis)?;
        self.advice[self.recorded.handles.advice(column)?][row] = Some(value);
        Ok(())
    }
}
