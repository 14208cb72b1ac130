//! Plugin `large-pasta`: a chain of multiplications on all rows of three columns, with a copy from row to row.

use aureole_sdk::{
    Fp, K, Plugin, Problem, PublicInput,
    halo2_proofs::{
        circuit::{Layouter, SimpleFloorPlanner, Value},
        plonk::{
            Advice, Circuit, Column, ConstraintSystem, Constraints, Error, Instance, Selector,
        },
        poly::Rotation,
    },
};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

/// Each row has a number, its square and its cube. The next row begins with the cube, and the last cube is public.
#[derive(Clone, Copy, Debug)]
pub struct Cubes {
    rows: usize,
    start: Value<Fp>,
}

/// Chooses the circuit.
#[derive(Clone, Copy, Debug, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct Params {
    /// The circuit has 2^k rows.
    #[schemars(range(min = 5, max = 24))]
    pub k: u32,
}

/// What one proof is made from.
#[derive(Clone, Copy, Debug, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct Input {
    /// The first number.
    pub secret: u32,
}

impl Cubes {
    /// The circuit of 2^k rows with its witness, and its public input.
    pub fn new(k: u32, secret: u32) -> (Self, Fp) {
        let (rows, start) = (Self::shape(&Params { k }).rows, Fp::from(u64::from(secret)));
        let result = (0..rows).fold(start, |number, _| number.square() * number);
        (
            Self {
                rows,
                start: Value::known(start),
            },
            result,
        )
    }
}

impl Circuit<Fp> for Cubes {
    type Config = ([Column<Advice>; 3], Column<Instance>, Selector);
    type FloorPlanner = SimpleFloorPlanner;

    fn without_witnesses(&self) -> Self {
        Self {
            start: Value::unknown(),
            ..*self
        }
    }

    fn configure(meta: &mut ConstraintSystem<Fp>) -> Self::Config {
        let columns = [(); 3].map(|()| meta.advice_column());
        let (public, on) = (meta.instance_column(), meta.selector());
        meta.enable_equality(columns[0]);
        meta.enable_equality(columns[2]);
        meta.enable_equality(public);
        meta.create_gate("powers", |meta| {
            let [number, square, cube] =
                columns.map(|column| meta.query_advice(column, Rotation::cur()));
            Constraints::with_selector(
                meta.query_selector(on),
                [
                    number.clone().square() - square.clone(),
                    number * square - cube,
                ],
            )
        });
        (columns, public, on)
    }

    fn synthesize(
        &self,
        (columns, public, on): Self::Config,
        mut layouter: impl Layouter<Fp>,
    ) -> Result<(), Error> {
        let last = layouter.assign_region(
            || "chain",
            |mut region| {
                let mut last = region.assign_advice(|| "start", columns[2], 0, || self.start)?;
                for row in 1..=self.rows {
                    on.enable(&mut region, row)?;
                    let number = last
                        .copy_advice(|| "number", &mut region, columns[0], row)?
                        .value()
                        .copied();
                    let square = number * number;
                    region.assign_advice(|| "square", columns[1], row, || square)?;
                    last = region.assign_advice(|| "cube", columns[2], row, || square * number)?;
                }
                Ok(last.cell())
            },
        )?;
        layouter.constrain_instance(last, public, 0)
    }
}

impl Plugin for Cubes {
    const NAME: &'static str = "large-pasta";
    const VERSION: &'static str = env!("CARGO_PKG_VERSION");
    const SUMMARY: &'static str = env!("CARGO_PKG_DESCRIPTION");
    const PUBLIC_INPUTS: &'static [(&'static str, &'static str)] = &[("result", "the last cube")];

    type Params = Params;
    type Input = Input;
    type Circuit = Self;

    fn k(params: &Params) -> K {
        K::Fixed(params.k)
    }

    fn public_inputs(_: &Params) -> Vec<PublicInput> {
        vec![PublicInput::new("result", 0, 1)]
    }

    fn shape(params: &Params) -> Self {
        Self {
            rows: (1 << params.k) - 16,
            start: Value::unknown(),
        }
    }

    fn assign(params: &Params, input: Input) -> Result<(Self, Vec<Fp>), Problem> {
        let (circuit, result) = Self::new(params.k, input.secret);
        Ok((circuit, vec![result]))
    }
}

aureole_sdk::export!(Cubes);
