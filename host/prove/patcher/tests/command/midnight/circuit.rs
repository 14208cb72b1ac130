//! A circuit with a gate, a trash argument, both kinds of lookup, fractions and copies, in several shapes.

use std::cell::Cell;

use ff::PrimeField;

use super::proofs::{
    circuit::{Layouter, SimpleFloorPlanner, Value},
    plonk::*,
    poly::Rotation,
    utils::rational::Rational,
};

#[derive(Clone, Copy, Debug, PartialEq)]
pub enum Shape {
    /// So many instance columns. The other shapes have two.
    Instances(usize),
    /// So many equal copies that the key's commitments scale the generators.
    Wide,
    Challenge,
    SecondPhase,
    Unblinded,
    FarRotation,
    ManyAdditive,
}

thread_local! {
    /// A type parameter would compile upstream's prover for each shape.
    pub static SHAPE: Cell<Shape> = Cell::new(Shape::Wide);
}

/// Each instance column must have the digit in its second row.
#[derive(Clone, Copy)]
pub struct Sample<F> {
    pub secret: Value<F>,
    /// It must be below four.
    pub digit: u64,
    pub rows: usize,
}

impl Shape {
    pub fn instances(self) -> usize {
        match self {
            Self::Instances(count) => count,
            _ => 2,
        }
    }
}

impl<F: PrimeField> Circuit<F> for Sample<F> {
    type Config = (
        Vec<Column<Advice>>,
        Vec<Column<Instance>>,
        Selector,
        TableColumn,
    );
    type FloorPlanner = SimpleFloorPlanner;
    #[cfg(feature = "circuit-params")]
    type Params = ();

    fn without_witnesses(&self) -> Self {
        *self
    }

    fn configure(cs: &mut ConstraintSystem<F>) -> Self::Config {
        let shape = SHAPE.get();
        let count = if shape == Shape::Wide { 16 } else { 4 };
        let mut advice = Vec::from_iter((0..count).map(|_| cs.advice_column()));
        match shape {
            Shape::Challenge => _ = cs.challenge_usable_after(FirstPhase),
            Shape::SecondPhase => advice.push(cs.advice_column_in(SecondPhase)),
            Shape::Unblinded => advice.push(cs.unblinded_advice_column()),
            _ => {}
        }
        let instance = Vec::from_iter((0..shape.instances()).map(|_| cs.instance_column()));
        advice.iter().for_each(|it| cs.enable_equality(*it));
        instance.iter().for_each(|it| cs.enable_equality(*it));
        // It stays empty, so its commitment is the point at infinity.
        let constants = cs.fixed_column();
        cs.enable_constant(constants);

        let (on, table) = (cs.complex_selector(), cs.lookup_table_column());
        // The first column has the largest set of points, so the releases open the sets in different orders.
        cs.create_gate("equal rows", |cells| {
            let far = if shape == Shape::FarRotation { 32 } else { 2 };
            let [a, b, c] = [0, 1, far].map(|at| cells.query_advice(advice[0], Rotation(at)));
            let mut all = vec![a.clone() - b, a - c];
            let digit = cells.query_advice(advice[2], Rotation::cur());
            for column in instance.iter().skip(1) {
                all.push(digit.clone() - cells.query_instance(*column, Rotation::next()));
            }
            Constraints::with_selector(on, all)
        });
        for _ in 0..if shape == Shape::ManyAdditive { 256 } else { 1 } {
            cs.create_gate("inverse", |cells| {
                let [a, b, c] = [0, 1, 3].map(|it| cells.query_advice(advice[it], Rotation::cur()));
                let all = vec![a.clone() * b - Expression::Constant(F::ONE), a - c];
                Constraints::with_additive_selector(on, all)
            });
        }
        cs.lookup("digit", |cells| {
            vec![(cells.query_advice(advice[2], Rotation::cur()), table)]
        });
        cs.lookup_any("copy", |cells| {
            let [a, b] = [0, 3].map(|it| cells.query_advice(advice[it], Rotation::cur()));
            vec![(cells.query_selector(on) * a, b)]
        });
        (advice, instance, on, table)
    }

    fn synthesize(
        &self,
        config: Self::Config,
        mut layouter: impl Layouter<F>,
    ) -> Result<(), Error> {
        let (advice, instance, on, table) = config;
        let known = |value: u64| move || Value::known(F::from(value));
        layouter.assign_table(
            || "digits",
            |mut rows| {
                (0..4).try_for_each(|it| rows.assign_cell(|| "", table, it, known(it as u64)))
            },
        )?;
        layouter.assign_region(
            || "rows",
            |mut region| {
                on.enable(&mut region, 0)?;
                let inverse = || self.secret.map(|it| Rational::Rational(F::ONE, it));
                region.assign_advice(|| "", advice[1], 0, inverse)?;
                // A later value replaces a fraction, with its denominator.
                region.assign_advice(|| "", advice[2], 0, inverse)?;
                region.assign_advice(|| "", advice[2], 0, known(self.digit))?;
                for row in 0..self.rows {
                    let cell = region.assign_advice(|| "", advice[0], row, || self.secret)?;
                    for column in &advice[3..] {
                        let copy = region.assign_advice(|| "", *column, row, || self.secret)?;
                        region.constrain_equal(cell.cell(), copy.cell())?;
                    }
                }
                if let Some(column) = instance.first() {
                    region.assign_advice_from_instance(|| "", *column, 1, advice[2], 1)?;
                }
                Ok(())
            },
        )
    }
}
