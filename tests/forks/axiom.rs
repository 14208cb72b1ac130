//! The statement of `circuit.rs` for halo2-axiom, whose regions have other methods.
//!
//! Its key depends on the minimum degree, for which version 0.4 has no getter.

use halo2_proofs::circuit::{Layouter, SimpleFloorPlanner, Value};
use halo2_proofs::halo2curves::bn256::Fr;
use halo2_proofs::plonk::*;
use halo2_proofs::poly::Rotation;

/// A new port takes the smallest k that fits. With this row that is 5, as in the verifier of `kzg.rs`.
const FIRST_ROW: usize = 16;

#[derive(Default)]
pub struct MyCircuit([Value<Fr>; 2]);

impl MyCircuit {
    pub fn new(secret: Fr) -> Self {
        Self([secret, secret.square() + Fr::from(5)].map(Value::known))
    }
}

impl Circuit<Fr> for MyCircuit {
    type Config = (Column<Advice>, Column<Instance>, Selector);
    type FloorPlanner = SimpleFloorPlanner;
    type Params = ();

    fn without_witnesses(&self) -> Self {
        Self::default()
    }

    fn configure(meta: &mut ConstraintSystem<Fr>) -> Self::Config {
        let (advice, instance) = (meta.advice_column(), meta.instance_column());
        let on = meta.selector();
        meta.enable_equality(advice);
        meta.enable_equality(instance);
        meta.set_minimum_degree(5);
        meta.create_gate("square", |cells| {
            let [a, b] = [0, 1].map(|row| cells.query_advice(advice, Rotation(row)));
            [cells.query_selector(on) * (a.square() + Expression::Constant(Fr::from(5)) - b)]
        });
        (advice, instance, on)
    }

    fn synthesize(
        &self,
        (advice, instance, on): Self::Config,
        mut layouter: impl Layouter<Fr>,
    ) -> Result<(), Error> {
        let [_, result] = layouter.assign_region(
            || "square",
            |mut region| {
                on.enable(&mut region, FIRST_ROW)?;
                Ok([0, 1].map(|row| {
                    region
                        .assign_advice(advice, FIRST_ROW + row, self.0[row])
                        .cell()
                }))
            },
        )?;
        layouter.constrain_instance(result, instance, 0);
        Ok(())
    }
}
