//! The statement of `circuit.rs` for halo2-axiom over Pasta, with a lookup and two selectors that can share a column.
//!
//! Each variant but 0 adds something that would get another key.

use halo2_proofs::circuit::{Layouter, SimpleFloorPlanner, Value};
use halo2_proofs::halo2curves::pasta::Fp;
use halo2_proofs::plonk::*;
use halo2_proofs::poly::Rotation;

#[derive(Default)]
pub struct MyCircuit(Value<Fp>, u8);

impl MyCircuit {
    pub fn new(secret: Fp) -> Self {
        Self(Value::known(secret), 0)
    }

    pub fn variant(variant: u8) -> Self {
        Self(Value::unknown(), variant)
    }
}

impl Circuit<Fp> for MyCircuit {
    type Config = (Column<Advice>, Column<Instance>, TableColumn, [Selector; 3]);
    type FloorPlanner = SimpleFloorPlanner;
    type Params = u8;

    fn without_witnesses(&self) -> Self {
        Self::variant(self.1)
    }

    fn params(&self) -> u8 {
        self.1
    }

    fn configure(meta: &mut ConstraintSystem<Fp>) -> Self::Config {
        Self::configure_with_params(meta, 0)
    }

    fn configure_with_params(meta: &mut ConstraintSystem<Fp>, variant: u8) -> Self::Config {
        let (advice, instance) = (meta.advice_column(), meta.instance_column());
        let (table, constants) = (meta.lookup_table_column(), meta.fixed_column());
        let on = [meta.selector(), meta.selector(), meta.complex_selector()];
        meta.enable_equality(advice);
        meta.enable_equality(instance);
        meta.enable_constant(constants);
        let [a, b, c] = [0, 1, 2].map(|row| advice.query_cell::<Fp>(Rotation(row)));
        meta.create_gate("square", |_| {
            [on[0].expr() * (a.clone().square() - b.clone())]
        });
        meta.create_gate("sum", |_| [on[1].expr() * (a.clone() + b.clone() - c)]);
        meta.lookup("small", |_| vec![(on[2].expr() * a.clone(), table)]);
        match variant {
            1 => _ = meta.challenge_usable_after(FirstPhase),
            2 => _ = meta.advice_column_in(SecondPhase),
            3 => _ = meta.lookup_any("memory", |_| vec![(a, b)]),
            4 => meta.create_gate("next", |_| [on[0].expr() * constants.next()]),
            5 => meta.create_gate("fifth", |_| [on[0].expr() * a.square().square() * b]),
            _ => {}
        }
        (advice, instance, table, on)
    }

    fn synthesize(
        &self,
        (advice, instance, table, on): Self::Config,
        mut layouter: impl Layouter<Fp>,
    ) -> Result<(), Error> {
        layouter.assign_table(
            || "small",
            |mut rows| {
                (0..16).try_for_each(|n| {
                    rows.assign_cell(|| "", table, n as usize, || Value::known(Fp::from(n)))
                })
            },
        )?;
        let result = layouter.assign_region(
            || "all",
            |mut region| {
                for (selector, row) in on.iter().zip([0, 1, 0]) {
                    selector.enable(&mut region, row)?;
                }
                let (square, five) = (self.0 * self.0, Value::known(Fp::from(5)));
                let values = [self.0, square, five, square + five];
                let cells =
                    [0, 1, 2, 3].map(|row| region.assign_advice(advice, row, values[row]).cell());
                region.constrain_constant(cells[2], Fp::from(5))?;
                Ok(cells[3])
            },
        )?;
        layouter.constrain_instance(result, instance, 0);
        Ok(())
    }
}
