//! Collects a circuit's advice, and hands it to the prover at the end of each phase.

use aureole_ir::{CheckedCircuit, Phases, Shape};
use aureole_kernels::{self as kernels, Arithmetic, Field as _, Wiped, jobs};
use aureole_openings::Shplonk;
use halo2_axiom::{
    arithmetic::Field,
    circuit::Value,
    halo2curves::bn256::Fr,
    plonk::{
        Advice, Any, Assigned, Assignment, Challenge, Circuit, Column, Error, Fixed,
        FloorPlanner as _, Instance, Selector,
    },
};

use super::convert::{cast, stock_error};

/// Takes a phase's columns, and returns the challenges that follow it.
pub(crate) type EndPhase<'a> =
    &'a mut dyn FnMut(Vec<kernels::Column<Fr>>) -> Result<Vec<Fr>, aureole_plonk::Error>;

pub(crate) struct Witness<'a, F: Field> {
    shape: &'a Shape,
    phases: Phases,
    instance: &'a [&'a [F]],
    end_phase: EndPhase<'a>,
    /// The circuit holds references to these cells. No column is resized or freed before the synthesis ends.
    advice: Vec<Wiped<Option<Assigned<F>>>>,
    challenges: Vec<Value<F>>,
    phase: u8,
    /// The first error of a call that cannot return one.
    failure: Option<Error>,
}

impl<'a, F: Field> Witness<'a, F> {
    pub(crate) fn new(
        circuit: &'a CheckedCircuit,
        instance: &'a [&'a [F]],
        end_phase: EndPhase<'a>,
    ) -> Self {
        let (shape, phases) = (circuit.shape(), circuit.circuit().phases());
        Self {
            shape,
            phases,
            instance,
            end_phase,
            advice: jobs::map(0..shape.advice_columns, |_| {
                Wiped(vec![None; shape.rows as usize])
            }),
            challenges: vec![Value::unknown(); phases.challenges().len()],
            phase: 0,
            failure: None,
        }
    }

    /// A circuit that calls `next_phase` runs once. Any other runs once for each phase, as under stock.
    pub(crate) fn synthesize<C: Circuit<F>>(
        mut self,
        circuit: &C,
        config: &C::Config,
        constants: &[Column<Fixed>],
    ) -> Result<(), Error> {
        while !self.has_ended() {
            match C::FloorPlanner::synthesize(
                &mut self,
                circuit,
                config.clone(),
                constants.to_vec(),
            ) {
                Ok(()) => self.next_phase(),
                Err(error) => self.fail(error),
            }
        }
        self.failure.map_or(Ok(()), Err)
    }

    fn has_ended(&self) -> bool {
        self.failure.is_some() || self.phase > u8::from(self.phases.has_second())
    }

    fn fail(&mut self, error: Error) {
        self.failure.get_or_insert(error);
    }

    fn too_few_rows(&self) -> Error {
        Error::NotEnoughRowsAvailable {
            current_k: self.shape.k,
        }
    }

    fn commit(&mut self) -> Result<(), aureole_plonk::Error> {
        let (phases, phase) = (self.phases, self.phase);
        let integer = |value: F| cast::<Fr>(&value).integer();
        let columns = self.advice.iter().enumerate();
        let columns = columns.filter(|(index, _)| phases.of_column(*index) == phase);
        let columns: Result<_, _> = jobs::map(columns, |(_, cells)| {
            let numerator =
                |row: usize| cells[row].map_or([0; 4], |cell| integer(cell.numerator()));
            let mut denominators =
                (0..cells.len()).filter_map(|row| Some((row, integer(cells[row]?.denominator()?))));
            Shplonk::column(
                Arithmetic::fastest(),
                cells.len(),
                &numerator,
                &mut denominators,
            )
        });
        let drawn = (self.end_phase)(columns?)?;
        let challenges = self.challenges.iter_mut().zip(phases.challenges());
        for ((challenge, _), value) in challenges.filter(|(_, after)| *after == phase).zip(drawn) {
            *challenge = Value::known(*cast(&value));
        }
        self.phase += 1;
        Ok(())
    }
}

impl<F: Field> Assignment<F> for Witness<'_, F> {
    /// As in stock's release build, a value in a blinding row is accepted and later overwritten.
    #[allow(
        unsafe_code,
        reason = "stock's trait lets the circuit choose the reference's lifetime"
    )]
    fn assign_advice<'v>(
        &mut self,
        column: Column<Advice>,
        row: usize,
        to: Value<Assigned<F>>,
    ) -> Value<&'v Assigned<F>> {
        let mut known = None;
        to.map(|value| known = Some(value));
        let error = match (self.advice.get_mut(column.index()), known) {
            (None, _) => Error::BoundsFailure,
            (_, None) => Error::Synthesis,
            (Some(cells), Some(value)) if row < cells.len() => {
                // SAFETY: the row is in bounds, and the cell stays in place until the last phase has ended. The circuit
                // must not use the reference after that, or after it assigns the cell again. The trait cannot express
                // this, and stock's prover relies on the same. The only safe way would leak every cell of every proof.
                return Value::known(unsafe { &mut *cells.as_mut_ptr().add(row) }.insert(value));
            }
            _ => self.too_few_rows(),
        };
        self.fail(error);
        Value::unknown()
    }

    fn query_instance(&self, column: Column<Instance>, row: usize) -> Result<Value<F>, Error> {
        if row >= self.shape.rows_usable as usize {
            return Err(self.too_few_rows());
        }
        let value = self
            .instance
            .get(column.index())
            .and_then(|values| values.get(row));
        value.copied().map(Value::known).ok_or(Error::BoundsFailure)
    }

    fn get_challenge(&self, challenge: Challenge) -> Value<F> {
        self.challenges
            .get(challenge.index())
            .copied()
            .unwrap_or_else(Value::unknown)
    }

    fn next_phase(&mut self) {
        if self.has_ended() {
            return;
        }
        if let Err(error) = self.commit() {
            self.fail(stock_error(error));
        }
    }

    // The rest is in the key already, or only names things.

    fn enable_selector<A: FnOnce() -> AR, AR: Into<String>>(
        &mut self,
        _: A,
        _: &Selector,
        _: usize,
    ) -> Result<(), Error> {
        Ok(())
    }

    fn fill_from_row(
        &mut self,
        _: Column<Fixed>,
        _: usize,
        _: Value<Assigned<F>>,
    ) -> Result<(), Error> {
        Ok(())
    }

    fn assign_fixed(&mut self, _: Column<Fixed>, _: usize, _: Assigned<F>) {}

    fn copy(&mut self, _: Column<Any>, _: usize, _: Column<Any>, _: usize) {}

    fn annotate_column<A: FnOnce() -> AR, AR: Into<String>>(&mut self, _: A, _: Column<Any>) {}

    fn enter_region<NR: Into<String>, N: FnOnce() -> NR>(&mut self, _: N) {}

    fn exit_region(&mut self) {}

    fn push_namespace<NR: Into<String>, N: FnOnce() -> NR>(&mut self, _: N) {}

    fn pop_namespace(&mut self, _: Option<String>) {}
}
