//! Collects the advice of circuits with one phase, in memory that is overwritten afterwards.

use aureole_ir::Shape;
use aureole_kernels::{self as kernels, Arithmetic, Wiped, jobs};
use aureole_openings::Midnight;
use ff::Field;
use midnight_curves::Fq;

use super::convert::{cast, upstream_error};
use crate::{
    circuit::Value,
    plonk::{
        Advice, Any, Assignment, Challenge, Circuit, Column, ConstraintSystem, Error, Fixed,
        FloorPlanner as _, Instance, Selector,
    },
    utils::rational::Rational,
};

struct Witness<'a, F> {
    shape: &'a Shape,
    instance: &'a [&'a [F]],
    advice: Vec<Cells>,
}

struct Cells {
    numerators: Wiped<Fq>,
    /// Empty until the column gets a fraction.
    denominators: Wiped<Option<Fq>>,
}

/// The advice columns of each circuit. There is at least one circuit.
pub(super) fn advice<F: Field, C: Circuit<F>>(
    shape: &Shape,
    of_key: &ConstraintSystem<F>,
    circuits: &[C],
    instances: &[&[&[F]]],
) -> Result<Vec<Vec<kernels::Column<Fq>>>, Error> {
    #[cfg(feature = "circuit-params")]
    let config = C::configure_with_params(&mut ConstraintSystem::default(), circuits[0].params());
    #[cfg(not(feature = "circuit-params"))]
    let config = C::configure(&mut ConstraintSystem::default());
    let all = circuits.iter().zip(instances).map(|(circuit, &instance)| {
        let advice = jobs::map(0..shape.advice_columns, |_| Cells {
            numerators: Wiped(vec![Fq::ZERO; shape.rows as usize]),
            denominators: Wiped::default(),
        });
        let mut witness = Witness {
            shape,
            instance,
            advice,
        };
        let constants = of_key.constants.clone();
        C::FloorPlanner::synthesize(&mut witness, circuit, config.clone(), constants)?;
        jobs::map::<_, _, Result<Vec<_>, _>>(witness.advice, Cells::column)
    });
    all.collect()
}

impl Cells {
    fn set(&mut self, row: usize, value: &Rational<Fq>) {
        self.numerators[row] = value.numerator();
        if self.denominators.is_empty() && value.denominator().is_some() {
            self.denominators = Wiped(vec![None; self.numerators.len()]);
        }
        if let Some(denominator) = self.denominators.get_mut(row) {
            *denominator = value.denominator();
        }
    }

    fn column(self) -> Result<kernels::Column<Fq>, Error> {
        let integer = <Fq as kernels::Field>::integer;
        let denominators = self.denominators.iter().enumerate();
        let column = Midnight::column(
            Arithmetic::fastest(),
            self.numerators.len(),
            &|row| integer(self.numerators[row]),
            &mut denominators.filter_map(|(row, it)| Some((row, integer((*it)?)))),
        );
        column.map_err(upstream_error)
    }
}

impl<F> Witness<'_, F> {
    fn check_row(&self, row: usize) -> Result<(), Error> {
        match row < self.shape.rows_usable as usize {
            true => Ok(()),
            false => Err(Error::not_enough_rows_available(self.shape.k)),
        }
    }
}

impl<F: Field> Assignment<F> for Witness<'_, F> {
    fn assign_advice<V, VR, A, AR>(
        &mut self,
        _: A,
        column: Column<Advice>,
        row: usize,
        to: V,
    ) -> Result<(), Error>
    where
        V: FnOnce() -> Value<VR>,
        VR: Into<Rational<F>>,
    {
        self.check_row(row)?;
        let value: Rational<F> = to().into_field().assign()?;
        let cells = self.advice.get_mut(column.index());
        cells.ok_or(Error::BoundsFailure)?.set(row, cast(&value));
        Ok(())
    }

    fn query_instance(&self, column: Column<Instance>, row: usize) -> Result<Value<F>, Error> {
        self.check_row(row)?;
        let value = self.instance.get(column.index()).and_then(|it| it.get(row));
        Ok(Value::known(*value.ok_or(Error::BoundsFailure)?))
    }

    fn get_challenge(&self, _: Challenge) -> Value<F> {
        Value::unknown()
    }

    // The key has all the rest.

    fn enable_selector<A, AR>(&mut self, _: A, _: &Selector, _: usize) -> Result<(), Error> {
        Ok(())
    }

    fn assign_fixed<V, VR, A, AR>(
        &mut self,
        _: A,
        _: Column<Fixed>,
        _: usize,
        _: V,
    ) -> Result<(), Error> {
        Ok(())
    }

    fn copy(&mut self, _: Column<Any>, _: usize, _: Column<Any>, _: usize) -> Result<(), Error> {
        Ok(())
    }

    fn fill_from_row(
        &mut self,
        _: Column<Fixed>,
        _: usize,
        _: Value<Rational<F>>,
    ) -> Result<(), Error> {
        Ok(())
    }

    fn annotate_column<A, AR>(&mut self, _: A, _: Column<Any>) {}

    fn enter_region<NR, N>(&mut self, _: N) {}

    fn exit_region(&mut self) {}

    fn push_namespace<NR, N>(&mut self, _: N) {}

    fn pop_namespace(&mut self, _: Option<String>) {}
}
