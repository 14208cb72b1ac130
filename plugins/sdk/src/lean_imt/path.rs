//! The gadget: a path leads from a leaf to the root of a tree with a given last index.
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
//! It shows that the prover knew an index up to the last one, and siblings that lead from the leaf
//! at that index to the root.
//!
//! - A node is alone, and handed up as it is, if it has the last index of its height and that is even. The
//!   circuit decides this itself, so a node between leaf and root cannot pass for a leaf.
//! - Both indices end in the constant zero after as many bits as the tree is deep.
//! - A sibling is free, which is what a path is. Everything else is copied from where it was first witnessed.

use std::fmt;

use halo2_proofs::{
    circuit::{AssignedCell, Layouter, Value},
    plonk::{Advice, Column, ConstraintSystem, Constraints, Error, Expression, Selector},
    poly::Rotation,
};

use crate::CircuitField;

type Cell<F> = AssignedCell<F, F>;

/// A leaf's place in a tree, as a circuit's witness.
#[derive(Clone)]
pub struct Path<F> {
    index: Value<u32>,
    last: Value<u32>,
    /// As many as the circuit has heights.
    siblings: Vec<Value<F>>,
}

/// The gates of a [`Path`].
#[derive(Clone, Debug)]
pub struct PathConfig {
    columns: [Column<Advice>; 4],
    positions: Selector,
    order: Selector,
    parent: Selector,
}

/// A [`Path`] whose indices are in the circuit.
pub struct AssignedPath<'a, F: CircuitField> {
    path: &'a Path<F>,
    config: &'a PathConfig,
    positions: Vec<Position<F>>,
    last: Cell<F>,
}

/// Where the path is at one height.
struct Position<F: CircuitField> {
    index: Cell<F>,
    last: Cell<F>,
    is_alone: Option<Cell<F>>,
}

// === impl Path ===

impl<F: CircuitField> Path<F> {
    /// A path without values, for trees of up to 2^depth leaves. The depth is at most 32.
    #[must_use]
    pub fn unknown(depth: u32) -> Self {
        Self {
            index: Value::unknown(),
            last: Value::unknown(),
            siblings: vec![Value::unknown(); depth as usize],
        }
    }

    /// The same path with values, which only the constraints check. There is one sibling for each height, from
    /// the leaves up; at a height without one, any value.
    #[must_use]
    pub fn with_values(mut self, index: u32, last: u32, siblings: &[F]) -> Self {
        self.index = Value::known(index);
        self.last = Value::known(last);
        for (slot, sibling) in self.siblings.iter_mut().zip(siblings) {
            *slot = Value::known(*sibling);
        }
        self
    }

    /// The number of heights.
    #[must_use]
    pub fn depth(&self) -> u32 {
        self.siblings.len() as u32
    }

    /// Puts both indices into the circuit.
    ///
    /// # Errors
    /// When the circuit has no column for constants, or too few rows.
    pub fn assign<'a>(
        &'a self,
        config: &'a PathConfig,
        layouter: &mut impl Layouter<F>,
    ) -> Result<AssignedPath<'a, F>, Error> {
        let positions = self.positions(config, layouter)?;
        let last = positions.first().ok_or(Error::Synthesis)?.last.clone();
        Ok(AssignedPath {
            path: self,
            config,
            positions,
            last,
        })
    }

    /// Both indices at every height, from the leaves to above the root.
    fn positions(
        &self,
        config: &PathConfig,
        layouter: &mut impl Layouter<F>,
    ) -> Result<Vec<Position<F>>, Error> {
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
                    let same = both.map(|(index, last)| F::from(u64::from(index == last)));
                    let alone = both
                        .map(|(index, last)| F::from(u64::from(index == last && index % 2 == 0)));
                    let element = |index: Value<u32>| index.map(|index| F::from(u64::from(index)));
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
                region.assign_advice_from_constant(|| "the same", same_column, end, F::ONE)?;
                let mut zero = |column| {
                    region.assign_advice_from_constant(|| "no bits left", column, end, F::ZERO)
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
        config: &PathConfig,
        layouter: &mut impl Layouter<F>,
        height: usize,
        node: &Cell<F>,
        [index, above]: [&Cell<F>; 2],
    ) -> Result<[Cell<F>; 2], Error> {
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

// === impl AssignedPath ===

impl<F: CircuitField> AssignedPath<'_, F> {
    /// The index of the tree's last leaf. Make it public: with another last index, an inner node passes for a leaf.
    #[must_use]
    pub fn last_index(&self) -> &AssignedCell<F, F> {
        &self.last
    }

    /// The root above a leaf. `hash` constrains the hash of two cells.
    ///
    /// # Errors
    /// When the circuit has too few rows, or `hash` fails.
    pub fn root<L: Layouter<F>>(
        &self,
        layouter: &mut L,
        leaf: &AssignedCell<F, F>,
        hash: impl Fn(&mut L, [&AssignedCell<F, F>; 2]) -> Result<AssignedCell<F, F>, Error>,
    ) -> Result<AssignedCell<F, F>, Error> {
        let mut node = leaf.clone();
        for (height, pair) in self.positions.windows(2).enumerate() {
            if let [here, above] = pair
                && let Some(is_alone) = &here.is_alone
            {
                let indices = [&here.index, &above.index];
                let [left, right] =
                    self.path
                        .order(self.config, layouter, height, &node, indices)?;
                let hash = hash(layouter, [&left, &right])?;
                node = self
                    .config
                    .parent(layouter, height, &node, &hash, is_alone)?;
            }
        }
        Ok(node)
    }
}

// === impl PathConfig ===

impl PathConfig {
    /// Adds the gates to a circuit. Other gates may use the same columns on other rows. The circuit also needs a
    /// column for constants: see `ConstraintSystem::enable_constant`.
    pub fn new<F: CircuitField>(
        meta: &mut ConstraintSystem<F>,
        columns: [Column<Advice>; 4],
    ) -> Self {
        for column in columns {
            meta.enable_equality(column);
        }
        let [first, second, third, fourth] = columns;
        let one = || Expression::Constant(F::ONE);
        let positions = meta.selector();
        meta.create_gate("positions", |meta| {
            let selector = meta.query_selector(positions);
            let mut cell = |column, rotation| meta.query_advice(column, rotation);
            // What is left of an index when the bits above are taken from it is its lowest bit.
            let mut bit = |column| {
                cell(column, Rotation::cur()) - cell(column, Rotation::next()) * F::from(2)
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
            let is_right = index - above * F::from(2);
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

        Self {
            columns,
            positions,
            order,
            parent,
        }
    }

    /// The hash, or the node itself if it is alone.
    fn parent<F: CircuitField>(
        &self,
        layouter: &mut impl Layouter<F>,
        height: usize,
        node: &Cell<F>,
        hash: &Cell<F>,
        is_alone: &Cell<F>,
    ) -> Result<Cell<F>, Error> {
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

/// Zero for 0 and 1.
fn bool_check<F: CircuitField>(value: Expression<F>) -> Expression<F> {
    value.clone() * (Expression::Constant(F::ONE) - value)
}

/// `yes` if the boolean `condition` is 1, else `no`.
fn ternary<F: CircuitField>(
    condition: Expression<F>,
    yes: Expression<F>,
    no: Expression<F>,
) -> Expression<F> {
    condition.clone() * yes + (Expression::Constant(F::ONE) - condition) * no
}

// A witness is private: the debug forms show none of it.
impl<F> fmt::Debug for Path<F> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Path")
            .field("depth", &self.siblings.len())
            .finish_non_exhaustive()
    }
}

impl<F: CircuitField> fmt::Debug for AssignedPath<'_, F> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("AssignedPath").finish_non_exhaustive()
    }
}
