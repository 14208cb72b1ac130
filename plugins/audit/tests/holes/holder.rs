//! A plugin whose holder is in a tree, is old enough, and publishes the hash of a key. The circuit gets the index as
//! bits and the key as limbs.

use aureole_sdk::{Element, Fp, Plugin, Problem, PublicInput, ff::Field, ff::PrimeField, schemars};
use halo2_proofs::{
    circuit::{AssignedCell, Layouter, SimpleFloorPlanner, Value},
    plonk::{
        Advice, Circuit, Column, ConstraintSystem, Constraints, Error, Expression, Instance,
        Selector,
    },
    poly::Rotation,
};
use serde::{Deserialize, Serialize};

type Cell = AssignedCell<Fp, Fp>;
type Row = [Expression<Fp>; 3];

pub(crate) const DEPTH: usize = 4;
const AGE_BITS: usize = 8;

#[derive(Clone, Copy, Debug, PartialEq, Serialize, Deserialize, schemars::JsonSchema)]
#[schemars(crate = "schemars")]
pub(crate) enum Mistake {
    None,
    /// The running sum of `age - min_age` need not end in zero.
    OpenRest,
    /// A side in the path need not be 0 or 1.
    AnySide,
    /// The key's hash starts at plain advice.
    AnyStart,
}

#[derive(Clone, Debug, Serialize, Deserialize, schemars::JsonSchema)]
#[schemars(crate = "schemars")]
pub(crate) struct Params {
    pub(crate) mistake: Mistake,
    /// The bits of each limb of the key.
    pub(crate) width: usize,
    pub(crate) limbs: usize,
    pub(crate) highest_first: bool,
    /// The years by which the age must exceed the limit.
    pub(crate) margin: u8,
    /// Where the refusal of a minor points.
    pub(crate) blamed: String,
    /// Whether the age is in the tree's leaf. Otherwise it is in the key's hash, so the plugin accepts other ages.
    pub(crate) age_in_tree: bool,
}

#[derive(Clone, Default, Deserialize, schemars::JsonSchema)]
#[schemars(crate = "schemars")]
pub(crate) struct Input {
    age: u8,
    index: u8,
    /// Decimal or hexadecimal, of any length.
    key: String,
    min_age: u8,
    root: Option<Element<Fp>>,
    siblings: Vec<Element<Fp>>,
}

#[derive(Clone)]
pub(crate) struct Holder(Params, Input, Vec<Fp>);

#[derive(Clone)]
pub(crate) struct Config {
    columns: [Column<Advice>; 3],
    public: Column<Instance>,
    hash: Selector,
    swap: Selector,
    side: Selector,
    difference: Selector,
    bit: Selector,
}

/// It is no secure hash, but the solver cannot invert it.
fn hash<T: Clone + std::ops::Add<Output = T> + std::ops::Mul<Output = T>>(left: T, right: T) -> T {
    let fifth = |base: T| (0..4).fold(base.clone(), |power, _| power * base.clone());
    fifth(left.clone() + right.clone() + right.clone()) + fifth(left.clone()) + left * right
}

pub(crate) fn root(leaf: u8, index: u8, siblings: &[Fp]) -> Fp {
    let levels = siblings.iter().enumerate();
    levels.fold(number(leaf), |node, (height, sibling)| {
        match index >> height & 1 {
            0 => hash(node, *sibling),
            _ => hash(*sibling, node),
        }
    })
}

fn number(value: u8) -> Fp {
    Fp::from(u64::from(value))
}

/// The key's limbs in the circuit's order, if it fits them.
fn limbs(params: &Params, key: &str) -> Option<Vec<Fp>> {
    let (digits, radix) = key
        .strip_prefix("0x")
        .map_or((key, 10), |digits| (digits, 16));
    let mut bits = vec![0; params.width * params.limbs];
    for digit in digits.chars() {
        let mut carry = digit.to_digit(radix)?;
        for bit in &mut bits {
            carry += *bit * radix;
            *bit = carry & 1;
            carry >>= 1;
        }
        (carry == 0).then_some(())?;
    }
    let limb = |bits: &[u32]| {
        bits.iter()
            .rfold(Fp::ZERO, |sum, bit| sum.double() + number(*bit as u8))
    };
    let mut limbs = Vec::from_iter(bits.chunks(params.width).map(limb));
    if params.highest_first {
        limbs.reverse();
    }
    Some(limbs)
}

impl Config {
    fn load(&self, layouter: &mut impl Layouter<Fp>, name: &str, value: Fp) -> Result<Cell, Error> {
        layouter.assign_region(
            || "load",
            |mut region| region.assign_advice(|| name, self.columns[0], 0, || Value::known(value)),
        )
    }

    fn constant(&self, layouter: &mut impl Layouter<Fp>, value: Fp) -> Result<Cell, Error> {
        layouter.assign_region(
            || "constant",
            |mut region| {
                region.assign_advice_from_constant(|| "constant", self.columns[0], 0, value)
            },
        )
    }

    fn hash(
        &self,
        layouter: &mut impl Layouter<Fp>,
        left: &Cell,
        right: &Cell,
    ) -> Result<Cell, Error> {
        let [a, b, c] = self.columns;
        layouter.assign_region(
            || "hash",
            |mut region| {
                self.hash.enable(&mut region, 0)?;
                left.copy_advice(|| "left", &mut region, a, 0)?;
                right.copy_advice(|| "right", &mut region, b, 0)?;
                region.assign_advice(
                    || "hash",
                    c,
                    0,
                    || hash(left.value().copied(), right.value().copied()),
                )
            },
        )
    }
}

impl Circuit<Fp> for Holder {
    type Config = Config;
    type FloorPlanner = SimpleFloorPlanner;

    fn without_witnesses(&self) -> Self {
        self.clone()
    }

    fn configure(meta: &mut ConstraintSystem<Fp>) -> Config {
        let columns = [(); 3].map(|()| meta.advice_column());
        let (public, constants) = (meta.instance_column(), meta.fixed_column());
        columns
            .iter()
            .for_each(|column| meta.enable_equality(*column));
        meta.enable_equality(public);
        meta.enable_constant(constants);
        let mut gate = |name,
                        constraints: fn(Row, Row) -> Vec<Expression<Fp>>,
                        reads_next: &[usize]| {
            let selector = meta.selector();
            meta.create_gate(name, |meta| {
                let here = [0, 1, 2].map(|at| meta.query_advice(columns[at], Rotation::cur()));
                let next = [0, 1, 2].map(|at| match reads_next.contains(&at) {
                    true => meta.query_advice(columns[at], Rotation::next()),
                    false => Expression::Constant(Fp::ZERO),
                });
                Constraints::with_selector(meta.query_selector(selector), constraints(here, next))
            });
            selector
        };
        fn is_bit(value: Expression<Fp>) -> Vec<Expression<Fp>> {
            vec![value.clone() * (Expression::Constant(Fp::ONE) - value)]
        }
        let swap = |[node, sibling, side]: Row, [left, right, _]: Row| {
            let shift = side * (sibling.clone() - node.clone());
            vec![node + shift.clone() - left, sibling - shift - right]
        };
        Config {
            columns,
            public,
            hash: gate(
                "hash",
                |[left, right, parent], _| vec![hash(left, right) - parent],
                &[],
            ),
            swap: gate("swap", swap, &[0, 1]),
            side: gate("side", |[.., side], _| is_bit(side), &[]),
            difference: gate(
                "difference",
                |[age, limit, margin], [.., rest]| vec![age - limit - margin - rest],
                &[2],
            ),
            bit: gate(
                "bit",
                |[.., rest], [.., half]| is_bit(rest - half * Fp::from(2)),
                &[2],
            ),
        }
    }

    fn synthesize(&self, config: Config, mut layouter: impl Layouter<Fp>) -> Result<(), Error> {
        let (Self(params, input, limbs), layouter) = (self, &mut layouter);
        let [a, b, c] = config.columns;
        let age = config.load(layouter, "age", number(input.age))?;
        let limit = config.load(layouter, "limit", number(input.min_age))?;
        let one = config.constant(layouter, Fp::ONE)?;

        let mut node = if params.age_in_tree {
            age.clone()
        } else {
            one.clone()
        };
        for height in 0..DEPTH {
            let sibling = Value::known(
                input
                    .siblings
                    .get(height)
                    .map_or(Fp::ZERO, |sibling| sibling.get()),
            );
            let side = Value::known(number(input.index >> height & 1));
            let [left, right] = layouter.assign_region(
                || "swap",
                |mut region| {
                    config.swap.enable(&mut region, 0)?;
                    if params.mistake != Mistake::AnySide {
                        config.side.enable(&mut region, 0)?;
                    }
                    let here = node
                        .copy_advice(|| "node", &mut region, a, 0)?
                        .value()
                        .copied();
                    region.assign_advice(|| format!("sibling {height}"), b, 0, || sibling)?;
                    region.assign_advice(|| format!("side {height}"), c, 0, || side)?;
                    let shift = side * (sibling - here);
                    Ok([
                        region.assign_advice(|| "left", a, 1, || here + shift)?,
                        region.assign_advice(|| "right", b, 1, || sibling - shift)?,
                    ])
                },
            )?;
            node = config.hash(layouter, &left, &right)?;
        }

        layouter.assign_region(
            || "old enough",
            |mut region| {
                config.difference.enable(&mut region, 0)?;
                age.copy_advice(|| "age", &mut region, a, 0)?;
                limit.copy_advice(|| "limit", &mut region, b, 0)?;
                region.assign_advice_from_constant(|| "margin", c, 0, number(params.margin))?;
                let mut rest = number(input.age) - number(input.min_age) - number(params.margin);
                let mut cell = region.assign_advice(|| "rest", c, 1, || Value::known(rest))?;
                for row in 1..=AGE_BITS {
                    config.bit.enable(&mut region, row)?;
                    rest = (rest - number(rest.is_odd().unwrap_u8())) * Fp::TWO_INV;
                    cell = region.assign_advice(|| "rest", c, row + 1, || Value::known(rest))?;
                }
                match params.mistake {
                    Mistake::OpenRest => Ok(()),
                    _ => region.constrain_constant(cell.cell(), Fp::ZERO),
                }
            },
        )?;

        let mut tag = match params.mistake {
            Mistake::AnyStart => config.load(layouter, "start", Fp::TWO_INV)?,
            _ => config.constant(layouter, Fp::TWO_INV)?,
        };
        for (at, limb) in limbs.iter().enumerate() {
            let limb = config.load(layouter, &format!("limb {at}"), *limb)?;
            tag = config.hash(layouter, &tag, &limb)?;
        }
        tag = config.hash(layouter, &tag, if params.age_in_tree { &one } else { &age })?;
        for (row, cell) in [node, limit, tag].iter().enumerate() {
            layouter.constrain_instance(cell.cell(), config.public, row)?;
        }
        Ok(())
    }
}

impl Plugin for Holder {
    const NAME: &'static str = "holder";
    const VERSION: &'static str = "0.1.0";
    const SUMMARY: &'static str = "";
    const PUBLIC_INPUTS: &'static [(&'static str, &'static str)] =
        &[("root", ""), ("min_age", ""), ("tag", "")];

    type Params = Params;
    type Input = Input;
    type Circuit = Self;

    fn public_inputs(_: &Params) -> Vec<PublicInput> {
        ["root", "min_age", "tag"]
            .map(|name| PublicInput::new(name, 0, 1))
            .into()
    }

    fn shape(params: &Params) -> Self {
        Self(
            params.clone(),
            Input::default(),
            vec![Fp::ZERO; params.limbs],
        )
    }

    fn assign(params: &Params, input: Input) -> Result<(Self, Vec<Fp>), Problem> {
        let limbs =
            limbs(params, &input.key).ok_or_else(|| Problem::new("/key", "must fit the limbs"))?;
        if input.age.checked_sub(params.margin) < Some(input.min_age) {
            return Err(Problem::new(&params.blamed, "the holder is too young"));
        }
        let siblings = Vec::from_iter(input.siblings.iter().map(|sibling| sibling.get()));
        let (leaf, last) = if params.age_in_tree {
            (input.age, 1)
        } else {
            (1, input.age)
        };
        let root = root(leaf, input.index, &siblings);
        if siblings.len() != DEPTH
            || input.index >> DEPTH > 0
            || input.root.map(Element::get) != Some(root)
        {
            return Err(Problem::new("/siblings", "must lead to the root"));
        }
        let tag = limbs
            .iter()
            .copied()
            .chain([number(last)])
            .fold(Fp::TWO_INV, hash);
        let public = vec![root, number(input.min_age), tag];
        Ok((Self(params.clone(), input, limbs), public))
    }
}
