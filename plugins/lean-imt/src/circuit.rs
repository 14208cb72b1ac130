//! The circuit: a public value is a leaf of the tree that has a public root and a public last index.
//!
//! ```text
//!   region      row   column 0      column 1      column 2      column 3
//!   positions    i    index >> i    last >> i     the same?     alone?
//!   order i      0    node          sibling       index >> i
//!                1    left          right         index >> (i + 1)
//!   hash         ..   left, right                                           -> hash
//!   parent i     0    node          hash          alone?        parent      -> node of the next height
//! ```
//!
//! The statement: the prover knew an index up to the last one, and siblings that lead from the leaf
//! at that index to the root.
//!
//! - A node is alone, and handed up as it is, if it has the last index of its height and that is even. The
//!   circuit decides this itself, so a node between leaf and root cannot pass for a leaf.
//! - Both indices end in the constant zero after as many bits as the tree is deep.
//! - A sibling is free, which is what a path is. Everything else is copied from where it was first witnessed.

use std::fmt;

use aureole_sdk::bn254::{Cell, Fr, PoseidonConfig};
use ff::Field;
use halo2_gadgets::utilities::{bool_check, ternary};
use halo2_proofs::{
    circuit::{Layouter, SimpleFloorPlanner, Value},
    plonk::{
        Advice, Circuit, Column, ConstraintSystem, Constraints, Error, Expression, Instance,
        Selector,
    },
    poly::Rotation,
};

/// What the prover knows.
#[derive(Clone)]
pub struct Opening {
    /// The leaf.
    pub leaf: Fr,
    /// Its index.
    pub index: u32,
    /// The index of the tree's last leaf.
    pub last: u32,
    /// The node beside the path at each height, from the leaves up. At a height without one, any value.
    pub siblings: Vec<Fr>,
}

/// A public value is a leaf of a tree.
#[derive(Clone)]
pub struct LeanImtCircuit {
    leaf: Value<Fr>,
    index: Value<u32>,
    last: Value<u32>,
    /// As many as the circuit has heights.
    siblings: Vec<Value<Fr>>,
}

/// The columns and gates of [`LeanImtCircuit`].
#[derive(Clone, Debug)]
pub struct LeanImtConfig {
    columns: [Column<Advice>; 4],
    poseidon: PoseidonConfig,
    positions: Selector,
    order: Selector,
    parent: Selector,
    public: Column<Instance>,
}

/// Where the path is at one height.
struct Position {
    index: Cell,
    last: Cell,
    is_alone: Option<Cell>,
}

// === impl LeanImtCircuit ===

impl LeanImtCircuit {
    /// The circuit without a witness, for trees of up to 2^depth leaves.
    #[must_use]
    pub fn new(depth: u32) -> Self {
        Self {
            leaf: Value::unknown(),
            index: Value::unknown(),
            last: Value::unknown(),
            siblings: (0..depth).map(|_| Value::unknown()).collect(),
        }
    }

    /// The same circuit with a witness; it is not checked here, the constraints do that.
    #[must_use]
    pub fn with_opening(mut self, opening: &Opening) -> Self {
        self.leaf = Value::known(opening.leaf);
        self.index = Value::known(opening.index);
        self.last = Value::known(opening.last);
        for (slot, sibling) in self.siblings.iter_mut().zip(&opening.siblings) {
            *slot = Value::known(*sibling);
        }
        self
    }

    /// Both indices at every height, from the leaves to above the root.
    fn positions(
        &self,
        config: &LeanImtConfig,
        layouter: &mut impl Layouter<Fr>,
    ) -> Result<Vec<Position>, Error> {
        let [index_column, last_column, same_column, alone_column] = config.columns;
        layouter.assign_region(
            || "positions",
            |mut region| {
                let mut positions = Vec::new();
                for height in 0..self.siblings.len() {
                    config.positions.enable(&mut region, height)?;
                    let at = |index: u32| index.checked_shr(height as u32).unwrap_or(0);
                    let (index, last) = (self.index.map(at), self.last.map(at));
                    let both = index.zip(last);
                    let same = both.map(|(index, last)| Fr::from(index == last));
                    let alone = both.map(|(index, last)| Fr::from(index == last && index % 2 == 0));
                    let element = |index: Value<u32>| index.map(|index| Fr::from(u64::from(index)));
                    region.assign_advice(|| "the same", same_column, height, || same)?;
                    positions.push(Position {
                        index: region.assign_advice(
                            || "index",
                            index_column,
                            height,
                            || element(index),
                        )?,
                        last: region.assign_advice(
                            || "last index",
                            last_column,
                            height,
                            || element(last),
                        )?,
                        is_alone: Some(region.assign_advice(
                            || "alone",
                            alone_column,
                            height,
                            || alone,
                        )?),
                    });
                }
                let end = self.siblings.len();
                region.assign_advice_from_constant(|| "the same", same_column, end, Fr::ONE)?;
                let mut zero = |column| {
                    region.assign_advice_from_constant(|| "no bits left", column, end, Fr::ZERO)
                };
                positions.push(Position {
                    index: zero(index_column)?,
                    last: zero(last_column)?,
                    is_alone: None,
                });
                Ok(positions)
            },
        )
    }

    /// Puts node and sibling in their order.
    fn order(
        &self,
        config: &LeanImtConfig,
        layouter: &mut impl Layouter<Fr>,
        height: usize,
        node: &Cell,
        [index, above]: [&Cell; 2],
    ) -> Result<[Cell; 2], Error> {
        let [first, second, third, _] = config.columns;
        let sibling = self.siblings.get(height).copied().unwrap_or_default();
        let is_right = self.index.map(|index| index >> height & 1 == 1);
        let pair = node.value().copied().zip(sibling).zip(is_right);
        let pair = pair.map(|((node, sibling), is_right)| match is_right {
            true => [sibling, node],
            false => [node, sibling],
        });
        layouter.assign_region(
            || format!("order {height}"),
            |mut region| {
                config.order.enable(&mut region, 0)?;
                node.copy_advice(|| "node", &mut region, first, 0)?;
                region.assign_advice(|| "sibling", second, 0, || sibling)?;
                index.copy_advice(|| "index", &mut region, third, 0)?;
                above.copy_advice(|| "index above", &mut region, third, 1)?;
                Ok([
                    region.assign_advice(|| "left", first, 1, || pair.map(|[left, _]| left))?,
                    region.assign_advice(|| "right", second, 1, || pair.map(|[_, right]| right))?,
                ])
            },
        )
    }
}

// === impl LeanImtConfig ===

impl LeanImtConfig {
    /// The hash, or the node itself if it is alone.
    fn parent(
        &self,
        layouter: &mut impl Layouter<Fr>,
        height: usize,
        node: &Cell,
        hash: &Cell,
        is_alone: &Cell,
    ) -> Result<Cell, Error> {
        let [first, second, third, fourth] = self.columns;
        let values = node.value().zip(hash.value()).zip(is_alone.value());
        let parent = values.map(
            |((node, hash), is_alone)| match bool::from(is_alone.is_zero()) {
                true => *hash,
                false => *node,
            },
        );
        layouter.assign_region(
            || format!("parent {height}"),
            |mut region| {
                self.parent.enable(&mut region, 0)?;
                node.copy_advice(|| "node", &mut region, first, 0)?;
                hash.copy_advice(|| "hash", &mut region, second, 0)?;
                is_alone.copy_advice(|| "alone", &mut region, third, 0)?;
                region.assign_advice(|| "parent", fourth, 0, || parent)
            },
        )
    }
}

// A witness is private: the debug forms show none of it.
impl fmt::Debug for Opening {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Opening").finish_non_exhaustive()
    }
}

impl fmt::Debug for LeanImtCircuit {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("LeanImtCircuit")
            .field("depth", &self.siblings.len())
            .finish_non_exhaustive()
    }
}

impl Circuit<Fr> for LeanImtCircuit {
    type Config = LeanImtConfig;
    type FloorPlanner = SimpleFloorPlanner;

    fn without_witnesses(&self) -> Self {
        Self {
            leaf: Value::unknown(),
            index: Value::unknown(),
            last: Value::unknown(),
            siblings: vec![Value::unknown(); self.siblings.len()],
        }
    }

    fn configure(meta: &mut ConstraintSystem<Fr>) -> LeanImtConfig {
        let columns = [(); 4].map(|()| meta.advice_column());
        for column in columns {
            meta.enable_equality(column);
        }
        let constants = meta.fixed_column();
        meta.enable_constant(constants);
        let public = meta.instance_column();
        meta.enable_equality(public);
        let [first, second, third, fourth] = columns;
        let poseidon = PoseidonConfig::new(meta, [first, second, third]);

        let one = || Expression::Constant(Fr::ONE);
        let positions = meta.selector();
        meta.create_gate("positions", |meta| {
            let selector = meta.query_selector(positions);
            let mut cell = |column, rotation| meta.query_advice(column, rotation);
            // What is left of an index when the bits above are taken from it is its lowest bit.
            let mut bit = |column| {
                cell(column, Rotation::cur()) - cell(column, Rotation::next()) * Fr::from(2)
            };
            let (bit, last_bit) = (bit(first), bit(second));
            let same = cell(third, Rotation::cur());
            let same_above = cell(third, Rotation::next());
            let is_alone = cell(fourth, Rotation::cur());
            let difference = bit.clone() - last_bit.clone();
            let equal_bits = one() - difference.clone() * difference;
            Constraints::with_selector(
                selector,
                [
                    ("the index's bit is boolean", bool_check(bit.clone())),
                    (
                        "the last index's bit is boolean",
                        bool_check(last_bit.clone()),
                    ),
                    (
                        "the indices are the same if they were above and their bits are",
                        same_above.clone() * equal_bits - same.clone(),
                    ),
                    (
                        "the index is not beyond the last one",
                        same_above * bit.clone() * (one() - last_bit),
                    ),
                    (
                        "a node is alone if it is the last one and on the left",
                        same * (one() - bit) - is_alone,
                    ),
                ],
            )
        });

        let order = meta.selector();
        meta.create_gate("order", |meta| {
            let selector = meta.query_selector(order);
            let node = meta.query_advice(first, Rotation::cur());
            let sibling = meta.query_advice(second, Rotation::cur());
            let index = meta.query_advice(third, Rotation::cur());
            let left = meta.query_advice(first, Rotation::next());
            let right = meta.query_advice(second, Rotation::next());
            let above = meta.query_advice(third, Rotation::next());
            let is_right = index - above * Fr::from(2);
            Constraints::with_selector(
                selector,
                [
                    (
                        "left is the node, or the sibling if the node is on the right",
                        ternary(is_right, sibling.clone(), node.clone()) - left.clone(),
                    ),
                    ("right is the other one", node + sibling - left - right),
                ],
            )
        });

        let parent = meta.selector();
        meta.create_gate("parent", |meta| {
            let selector = meta.query_selector(parent);
            let node = meta.query_advice(first, Rotation::cur());
            let hash = meta.query_advice(second, Rotation::cur());
            let is_alone = meta.query_advice(third, Rotation::cur());
            let parent = meta.query_advice(fourth, Rotation::cur());
            let expected = ternary(is_alone, node, hash);
            Constraints::with_selector(
                selector,
                [("the hash, or the node if it is alone", expected - parent)],
            )
        });

        LeanImtConfig {
            columns,
            poseidon,
            positions,
            order,
            parent,
            public,
        }
    }

    fn synthesize(
        &self,
        config: LeanImtConfig,
        mut layouter: impl Layouter<Fr>,
    ) -> Result<(), Error> {
        let positions = self.positions(&config, &mut layouter)?;
        let [column, ..] = config.columns;
        let leaf = layouter.assign_region(
            || "leaf",
            |mut region| region.assign_advice(|| "leaf", column, 0, || self.leaf),
        )?;

        let mut node = leaf.clone();
        for (height, pair) in positions.windows(2).enumerate() {
            if let [here, above] = pair
                && let Some(is_alone) = &here.is_alone
            {
                let indices = [&here.index, &above.index];
                let [left, right] = self.order(&config, &mut layouter, height, &node, indices)?;
                let hash = config.poseidon.hash(&mut layouter, [&left, &right])?;
                node = config.parent(&mut layouter, height, &node, &hash, is_alone)?;
            }
        }

        let last = &positions.first().ok_or(Error::Synthesis)?.last;
        for (row, cell) in [&node, last, &leaf].into_iter().enumerate() {
            layouter.constrain_instance(cell.cell(), config.public, row)?;
        }
        Ok(())
    }
}
