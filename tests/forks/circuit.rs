//! An author's circuit, for any fork: `result = secret^2 + 5`, and the secret is below 16.
//!
//! It has what a key depends on: selectors that combine, a lookup, copies, a constant and a minimum degree.

use halo2_proofs::circuit::{Layouter, Value, floor_planner::V1};
#[cfg(feature = "pse")]
use halo2_proofs::halo2curves::bn256::Fr as F;
#[cfg(not(feature = "pse"))]
use halo2_proofs::pasta::Fp as F;
#[cfg(feature = "front")]
use halo2_proofs::plonk::ErrorFront as Error;
use halo2_proofs::plonk::*;
use halo2_proofs::poly::Rotation;

#[derive(Default)]
pub struct MyCircuit(Option<F>);

impl MyCircuit {
    pub fn new(secret: F) -> Self {
        Self(Some(secret))
    }
}

impl Circuit<F> for MyCircuit {
    type Config = (Column<Advice>, Column<Instance>, TableColumn, [Selector; 3]);
    type FloorPlanner = V1;

    fn without_witnesses(&self) -> Self {
        Self(None)
    }

    fn configure(meta: &mut ConstraintSystem<F>) -> Self::Config {
        let (advice, instance) = (meta.advice_column(), meta.instance_column());
        let (table, constants) = (meta.lookup_table_column(), meta.fixed_column());
        let on = [meta.selector(), meta.selector(), meta.complex_selector()];
        meta.enable_equality(advice);
        meta.enable_equality(instance);
        meta.enable_constant(constants);
        meta.set_minimum_degree(6);
        meta.create_gate("square", |cells| {
            let [a, b] = [0, 1].map(|row| cells.query_advice(advice, Rotation(row)));
            [cells.query_selector(on[0]) * (a.square() - b)]
        });
        meta.create_gate("sum", |cells| {
            let [a, b, c] = [0, 1, 2].map(|row| cells.query_advice(advice, Rotation(row)));
            [cells.query_selector(on[1]) * (a + b - c) * F::from(3)]
        });
        meta.lookup(
            #[cfg(feature = "pse")]
            "small",
            |cells| {
                vec![(
                    cells.query_selector(on[2]) * cells.query_advice(advice, Rotation::cur()),
                    table,
                )]
            },
        );
        (advice, instance, table, on)
    }

    fn synthesize(
        &self,
        (advice, instance, table, on): Self::Config,
        mut layouter: impl Layouter<F>,
    ) -> Result<(), Error> {
        // No halo2 asks for advice values while it makes a key.
        let secret = || Value::known(self.0.expect("a witness"));
        layouter.assign_table(
            || "small",
            |mut rows| {
                (0..16).try_for_each(|n| {
                    rows.assign_cell(|| "", table, n as usize, || Value::known(F::from(n)))
                })
            },
        )?;
        let square = layouter.assign_region(
            || "square",
            |mut region| {
                on[0].enable(&mut region, 0)?;
                on[2].enable(&mut region, 0)?;
                region.assign_advice(|| "", advice, 0, secret)?;
                region.assign_advice(|| "", advice, 1, || secret() * secret())
            },
        )?;
        let sum = layouter.assign_region(
            || "sum",
            |mut region| {
                on[1].enable(&mut region, 0)?;
                let a = square.copy_advice(|| "", &mut region, advice, 0)?;
                let b = region.assign_advice_from_constant(|| "", advice, 1, F::from(5))?;
                region.assign_advice(|| "", advice, 2, || a.value().copied() + b.value())
            },
        )?;
        layouter.constrain_instance(sum.cell(), instance, 0)
    }
}
