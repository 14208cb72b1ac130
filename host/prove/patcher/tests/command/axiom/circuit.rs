//! A circuit with a table, copies, a constant, a gate of any degree and up to two phases.

use std::sync::atomic::{AtomicUsize, Ordering::Relaxed};

use halo2_axiom::{
    arithmetic::Field as _,
    circuit::{Layouter, SimpleFloorPlanner, Value},
    halo2curves::bn256::Fr,
    plonk::*,
};

/// Each call of `configure` makes the gates in another order than the call before it.
pub static CALLS: AtomicUsize = AtomicUsize::new(0);

/// The public input is a power of the constant three. A second phase multiplies three by a challenge.
pub struct Power<const PHASES: usize, const EXPONENT: u64>;

impl<const PHASES: usize, const EXPONENT: u64> Circuit<Fr> for Power<PHASES, EXPONENT> {
    type Config = (
        [Column<Advice>; 2],
        Column<Instance>,
        Column<Fixed>,
        [Selector; 2],
        Option<(Column<Advice>, Challenge)>,
    );
    type FloorPlanner = SimpleFloorPlanner;
    #[cfg(feature = "usual")]
    type Params = ();

    fn without_witnesses(&self) -> Self {
        Self
    }

    fn configure(meta: &mut ConstraintSystem<Fr>) -> Self::Config {
        let [base, power] = [(); 2].map(|()| meta.advice_column());
        let [table, constants] = [(); 2].map(|()| meta.fixed_column());
        let ([on, also], public) = ([(); 2].map(|()| meta.selector()), meta.instance_column());
        meta.enable_equality(base);
        meta.enable_equality(power);
        meta.enable_equality(public);
        meta.enable_constant(constants);
        let product = (1..EXPONENT).fold(base.cur::<Fr>(), |product, _| product * base.cur());
        let mut gates = vec![
            on.expr() * (product - power.next()),
            also.expr() * base.cur(),
        ];
        let second = (PHASES > 1).then(|| {
            let column = meta.advice_column_in(SecondPhase);
            let challenge = meta.challenge_usable_after(FirstPhase);
            gates.push(on.expr() * (base.cur::<Fr>() * challenge.expr() - column.cur()));
            (column, challenge)
        });
        gates.rotate_left(CALLS.fetch_add(1, Relaxed) % 2);
        for gate in gates {
            meta.create_gate("", |_| [gate]);
        }
        meta.lookup_any("", |_| vec![(base.cur(), table.cur())]);
        ([base, power], public, table, [on, also], second)
    }

    fn synthesize(
        &self,
        config: Self::Config,
        mut layouter: impl Layouter<Fr>,
    ) -> Result<(), Error> {
        let (([base, power], public, table, [on, also], second), three) = (config, Fr::from(3));
        let cell = layouter.assign_region(
            || "",
            |mut region| {
                on.enable(&mut region, 0)?;
                also.enable(&mut region, 2)?;
                for row in 0..8 {
                    region.assign_fixed(table, row, Fr::from(row as u64));
                }
                let base = region.assign_advice(base, 0, Value::known(three));
                region.constrain_constant(base.cell(), three)?;
                if let Some((column, challenge)) = second {
                    let value = region.get_challenge(challenge).map(|it| it * three);
                    value.map(|value| region.assign_advice(column, 0, Value::known(value)));
                }
                let value = Value::known(three.pow([EXPONENT]));
                Ok(region.assign_advice(power, 1, value).cell())
            },
        )?;
        layouter.constrain_instance(cell, public, 0);
        Ok(())
    }
}
