//! A plugin that proves an age of at least 18, and makes the mistake that its parameters ask for.

use aureole_sdk::{Element, Fp, Plugin, Problem, PublicInput, schemars};
use halo2_proofs::{
    circuit::{Layouter, SimpleFloorPlanner, Value},
    plonk::{Advice, Circuit, Column, ConstraintSystem, Error, Instance, Selector, TableColumn},
    poly::Rotation,
};
use serde::{Deserialize, Serialize};

#[derive(Clone, Copy, Debug, Default, PartialEq, Serialize, Deserialize, schemars::JsonSchema)]
#[schemars(crate = "schemars")]
pub(crate) enum Mistake {
    #[default]
    None,
    /// The 18 is plain advice.
    Least,
    /// The range check's selector is never enabled.
    Lookup,
    /// Only the circuit of `assign` has the range check.
    Shape,
    /// The age is copied into a second row, where the selector of the sum is forgotten.
    Repeated,
}

#[derive(Clone, Copy, Debug, Default, Serialize, Deserialize, schemars::JsonSchema)]
#[schemars(crate = "schemars")]
pub(crate) struct Params {
    pub(crate) mistake: Mistake,
    /// `assign` refuses a minor.
    pub(crate) refuses: bool,
    /// The salt is computed from the rest of the input. Otherwise it is the constant 5.
    pub(crate) salted: bool,
    /// The salt's cell is named for the field `name`.
    pub(crate) named: bool,
}

#[derive(Deserialize, schemars::JsonSchema)]
#[schemars(crate = "schemars")]
pub(crate) struct Input {
    /// The first is the age. A second one is added to the salt.
    ages: Vec<Element<Fp>>,
    /// Its length is added to the salt.
    name: Option<String>,
}

/// Publishes the age plus a salt.
#[derive(Clone)]
pub(crate) struct Adult(Params, Fp, Fp);

impl Circuit<Fp> for Adult {
    type Config = (
        [Column<Advice>; 3],
        [Selector; 2],
        TableColumn,
        Column<Instance>,
    );
    type FloorPlanner = SimpleFloorPlanner;

    fn without_witnesses(&self) -> Self {
        self.clone()
    }

    fn configure(meta: &mut ConstraintSystem<Fp>) -> Self::Config {
        let (columns, table) = (
            [(); 3].map(|()| meta.advice_column()),
            meta.lookup_table_column(),
        );
        let (sum, range) = (meta.selector(), meta.complex_selector());
        let (public, constants) = (meta.instance_column(), meta.fixed_column());
        for column in columns {
            meta.enable_equality(column);
        }
        meta.enable_equality(public);
        meta.enable_constant(constants);
        meta.create_gate("sum", |meta| {
            let [a, b, c] = columns.map(|it| meta.query_advice(it, Rotation::cur()));
            [meta.query_selector(sum) * (a + b - c)]
        });
        meta.lookup(|meta| {
            vec![(
                meta.query_selector(range) * meta.query_advice(columns[1], Rotation::cur()),
                table,
            )]
        });
        (columns, [sum, range], table, public)
    }

    fn synthesize(
        &self,
        ([a, b, c], [sum, range], table, public): Self::Config,
        mut layouter: impl Layouter<Fp>,
    ) -> Result<(), Error> {
        let (&Self(params, age, salt), least) = (self, Fp::from(18));
        layouter.assign_table(
            || "years",
            |mut rows| {
                (0..100).try_for_each(|it| {
                    rows.assign_cell(|| "", table, it, || Value::known(Fp::from(it as u64)))
                })
            },
        )?;
        let total = layouter.assign_region(
            || "adult",
            |mut region| {
                let first = region.assign_advice(|| "age", a, 0, || Value::known(age))?;
                let second = match params.salted {
                    true => region.assign_advice(
                        || if params.named { "/name" } else { "salt" },
                        b,
                        0,
                        || Value::known(salt),
                    )?,
                    false => region.assign_advice_from_constant(|| "salt", b, 0, salt)?,
                };
                let total = region.assign_advice(|| "total", c, 0, || Value::known(age + salt))?;
                match params.mistake {
                    Mistake::Least => {
                        region.assign_advice(|| "least", a, 1, || Value::known(least))?
                    }
                    _ => region.assign_advice_from_constant(|| "least", a, 1, least)?,
                };
                region.assign_advice(|| "years", b, 1, || Value::known(age - least))?;
                first.copy_advice(|| "age", &mut region, c, 1)?;
                sum.enable(&mut region, 0)?;
                sum.enable(&mut region, 1)?;
                if params.mistake != Mistake::Lookup {
                    range.enable(&mut region, 1)?;
                }
                for (cell, column) in [(&first, a), (&second, b), (&total, c)] {
                    if params.mistake == Mistake::Repeated {
                        cell.copy_advice(|| "again", &mut region, column, 2)?;
                    }
                }
                Ok(total)
            },
        )?;
        layouter.constrain_instance(total.cell(), public, 0)
    }
}

impl Plugin for Adult {
    const NAME: &'static str = "adult";
    const VERSION: &'static str = "0.1.0";
    const SUMMARY: &'static str = "";
    const PUBLIC_INPUTS: &'static [(&'static str, &'static str)] = &[("total", "")];
    const EXAMPLES: &'static [&'static str] = &[r#"{"ages": [42]}"#];

    type Params = Params;
    type Input = Input;
    type Circuit = Self;

    fn public_inputs(_: &Params) -> Vec<PublicInput> {
        vec![PublicInput::new("total", 0, 1)]
    }

    fn shape(params: &Params) -> Self {
        let mistake = if params.mistake == Mistake::Shape {
            Mistake::Lookup
        } else {
            params.mistake
        };
        Self(Params { mistake, ..*params }, Fp::zero(), Fp::from(5))
    }

    fn assign(params: &Params, input: Input) -> Result<(Self, Vec<Fp>), Problem> {
        let ages = Vec::from_iter(input.ages.into_iter().map(Element::get));
        if params.refuses && ages[0] < Fp::from(18) {
            return Err(Problem::new("/ages/0", "must be at least 18"));
        }
        // With a name, the plugin ignores a second age.
        let more = input
            .name
            .map(|it| Fp::from(it.len() as u64))
            .or(ages.get(1).copied());
        let salt = Fp::from(5) + more.filter(|_| params.salted).unwrap_or_default();
        Ok((Self(*params, ages[0], salt), vec![ages[0] + salt]))
    }
}
