//! A circuit of many advice columns: each is the square of the one before it, plus one.

use halo2_axiom::{
    circuit::{Layouter, SimpleFloorPlanner, Value},
    halo2curves::{bn256::Fr, ff::Field as _},
    plonk::{Advice, Circuit, Column, ConstraintSystem, Error, Expression, Instance, Selector},
    poly::Rotation,
};

/// Rows are 2^k.
pub(crate) const K: u32 = 4;
/// Advice columns.
pub(crate) const COLUMNS: usize = 20;

/// The circuit. The value of the last column is public.
#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct Wide {
    pub(crate) secret: Option<Fr>,
}

#[derive(Clone, Debug)]
pub(crate) struct Config {
    columns: Vec<Column<Advice>>,
    public: Column<Instance>,
    on: Selector,
}

// === impl Wide ===

impl Wide {
    fn values(&self) -> Vec<Fr> {
        let first = self.secret.unwrap_or(Fr::ZERO);
        let next = |value: &Fr| Some(value.square() + Fr::ONE);
        std::iter::successors(Some(first), next)
            .take(COLUMNS)
            .collect()
    }

    /// The public input.
    pub(crate) fn instance(&self) -> Vec<Vec<Fr>> {
        vec![self.values().split_off(COLUMNS - 1)]
    }
}

impl Circuit<Fr> for Wide {
    type Config = Config;
    type FloorPlanner = SimpleFloorPlanner;
    type Params = ();

    fn without_witnesses(&self) -> Self {
        Self::default()
    }

    fn configure(meta: &mut ConstraintSystem<Fr>) -> Config {
        let config = Config {
            columns: (0..COLUMNS).map(|_| meta.advice_column()).collect(),
            public: meta.instance_column(),
            on: meta.selector(),
        };
        config
            .columns
            .iter()
            .for_each(|column| meta.enable_equality(*column));
        meta.enable_equality(config.public);
        meta.create_gate("squares", |cells| {
            let on = cells.query_selector(config.on);
            let columns = config.columns.iter();
            let values: Vec<Expression<Fr>> = columns
                .map(|column| cells.query_advice(*column, Rotation::cur()))
                .collect();
            let pairs = values.windows(2).map(|pair| {
                let square = pair[0].clone() * pair[0].clone();
                on.clone() * (square + Expression::Constant(Fr::ONE) - pair[1].clone())
            });
            pairs.collect::<Vec<_>>()
        });
        config
    }

    fn synthesize(&self, config: Config, mut layouter: impl Layouter<Fr>) -> Result<(), Error> {
        let last = layouter.assign_region(
            || "squares",
            |mut region| {
                config.on.enable(&mut region, 0)?;
                let mut last = None;
                for (column, value) in config.columns.iter().zip(self.values()) {
                    let value = match self.secret {
                        Some(_) => Value::known(value),
                        None => Value::unknown(),
                    };
                    last = Some(region.assign_advice(*column, 0, value).cell());
                }
                last.ok_or(Error::Synthesis)
            },
        )?;
        layouter.constrain_instance(last, config.public, 0);
        Ok(())
    }
}
