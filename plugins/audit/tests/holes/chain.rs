//! A plugin that uses one gadget many times, and makes the mistake that its parameters ask for.

use aureole_sdk::{Element, Fp, K, Plugin, Problem, PublicInput, schemars};
use ff::PrimeField as _;
use halo2_proofs::{
    circuit::{AssignedCell, Layouter, SimpleFloorPlanner, Value},
    plonk::{
        Advice, Circuit, Column, ConstraintSystem, Constraints, Error, Instance, Selector,
        TableColumn,
    },
    poly::Rotation,
};
use serde::{Deserialize, Serialize};

#[derive(Clone, Copy, Debug, Default, PartialEq, Serialize, Deserialize, schemars::JsonSchema)]
#[schemars(crate = "schemars")]
pub(crate) enum Mistake {
    #[default]
    None,
    /// The state is assigned again. In the first step it is a constant.
    Copy,
    Selector,
    /// The step's word is not the input's, but one that only the witness builder computes.
    Hint,
}

#[derive(Clone, Debug, Default, Serialize, Deserialize, schemars::JsonSchema)]
#[schemars(crate = "schemars")]
pub(crate) struct Params {
    pub(crate) steps: usize,
    /// Each step looks up a function of two nibbles, in place of a product.
    pub(crate) by_table: bool,
    pub(crate) mistake: Mistake,
    /// The steps that have the mistake.
    pub(crate) at: Vec<usize>,
    /// Empty rows at the start of each region.
    pub(crate) shift: usize,
}

/// Folds private words into a public state.
#[derive(Clone)]
pub(crate) struct Chain(Params, Vec<Fp>);

fn mixed(state: Fp, word: Fp) -> Fp {
    Fp::from(u64::from(state.to_repr()[0] ^ word.to_repr()[0]) * 7 % 16)
}

impl Chain {
    fn has(&self, mistake: Mistake, step: usize) -> bool {
        self.0.mistake == mistake && self.0.at.contains(&step)
    }

    /// The state before each step, its word, and the state after it.
    fn rows(&self) -> impl Iterator<Item = [Fp; 3]> {
        self.1
            .iter()
            .enumerate()
            .scan(Fp::one(), |state, (step, word)| {
                let word = *word
                    * if self.has(Mistake::Hint, step) {
                        Fp::ROOT_OF_UNITY
                    } else {
                        Fp::one()
                    };
                let next = if self.0.by_table {
                    mixed(*state, word)
                } else {
                    *state * word
                };
                Some([std::mem::replace(state, next), word, next])
            })
    }
}

impl Circuit<Fp> for Chain {
    type Config = (
        [Column<Advice>; 3],
        [Selector; 2],
        [TableColumn; 3],
        Column<Instance>,
    );
    type FloorPlanner = SimpleFloorPlanner;

    fn without_witnesses(&self) -> Self {
        self.clone()
    }

    fn configure(meta: &mut ConstraintSystem<Fp>) -> Self::Config {
        let (columns, table) = (
            [(); 3].map(|()| meta.advice_column()),
            [(); 3].map(|()| meta.lookup_table_column()),
        );
        let (selectors, public, constants) = (
            [meta.selector(), meta.complex_selector()],
            meta.instance_column(),
            meta.fixed_column(),
        );
        for column in columns {
            meta.enable_equality(column);
        }
        meta.enable_equality(public);
        meta.enable_constant(constants);
        meta.create_gate("product", |meta| {
            let [state, word, next] = columns.map(|it| meta.query_advice(it, Rotation::cur()));
            Constraints::with_selector(meta.query_selector(selectors[0]), [state * word - next])
        });
        meta.lookup(|meta| {
            let inputs = columns.map(|it| {
                meta.query_selector(selectors[1]) * meta.query_advice(it, Rotation::cur())
            });
            inputs.into_iter().zip(table).collect()
        });
        (columns, selectors, table, public)
    }

    fn synthesize(
        &self,
        (columns, selectors, table, public): Self::Config,
        mut layouter: impl Layouter<Fp>,
    ) -> Result<(), Error> {
        layouter.assign_table(
            || "mix",
            |mut rows| {
                for row in 0..256 {
                    let [state, word] = [row / 16, row % 16].map(Fp::from);
                    for (column, value) in table.into_iter().zip([state, word, mixed(state, word)])
                    {
                        rows.assign_cell(|| "", column, row as usize, || Value::known(value))?;
                    }
                }
                Ok(())
            },
        )?;
        let mut last: Option<AssignedCell<Fp, Fp>> = None;
        for (step, values) in self.rows().enumerate() {
            let mut layouter = layouter.namespace(|| ["left", "right"][step % 2]);
            last = Some(layouter.assign_region(
                || format!("step {step}"),
                |mut region| {
                    region.assign_advice(|| "", columns[0], 0, || Value::known(Fp::zero()))?;
                    if !self.has(Mistake::Selector, step) {
                        selectors[usize::from(self.0.by_table)]
                            .enable(&mut region, self.0.shift + 1)?;
                    }
                    let [state, _, next] =
                        [(0, "state"), (1, "word"), (2, "next")].map(|(at, name)| {
                            region.assign_advice(
                                || name,
                                columns[at],
                                self.0.shift + 1,
                                || Value::known(values[at]),
                            )
                        });
                    match &last {
                        _ if self.has(Mistake::Copy, step) => {}
                        Some(last) => region.constrain_equal(state?.cell(), last.cell())?,
                        None => region.constrain_constant(state?.cell(), Fp::one())?,
                    }
                    next
                },
            )?);
        }
        layouter.constrain_instance(last.unwrap().cell(), public, 0)
    }
}

impl Plugin for Chain {
    const NAME: &'static str = "chain";
    const VERSION: &'static str = "0.1.0";
    const SUMMARY: &'static str = "";
    const PUBLIC_INPUTS: &'static [(&'static str, &'static str)] = &[("state", "")];

    type Params = Params;
    type Input = Vec<Element<Fp>>;
    type Circuit = Self;

    fn k(_: &Params) -> K {
        K::Auto
    }

    fn public_inputs(_: &Params) -> Vec<PublicInput> {
        vec![PublicInput::new("state", 0, 1)]
    }

    fn shape(params: &Params) -> Self {
        Self(params.clone(), vec![Fp::zero(); params.steps])
    }

    fn assign(params: &Params, words: Self::Input) -> Result<(Self, Vec<Fp>), Problem> {
        if words.len() != params.steps {
            return Err(Problem::new("", "must have one word for each step"));
        }
        let chain = Self(
            params.clone(),
            words.into_iter().map(Element::get).collect(),
        );
        let state = chain.rows().last().unwrap()[2];
        Ok((chain, vec![state]))
    }
}
