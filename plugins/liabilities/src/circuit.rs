//! The circuit: a path from an account's leaf to the root and the total. `tree.rs` defines the hashes.
//!
//! Each height has three rows, and the gate stands on the middle one:
//!
//! ```text
//!   hash        sibling's hash   1 if the path is the right child
//!   left hash   right hash       both sums in one element
//!   sum         sibling's sum    parent's sum
//! ```
//!
//! The balance and each sibling's sum are range-checked. So no sum is negative, and none wraps around.
//! Two Poseidon chips stand side by side, which halves the rows and the time to verify.

use std::fmt;

use aureole_poseidon::{Pow5Chip, Pow5Config};
use aureole_sdk::Fp;
use halo2_gadgets::{
    poseidon::{
        Hash,
        primitives::{ConstantLength, P128Pow5T3},
    },
    utilities::{bool_check, decompose_running_sum::RunningSumConfig},
};
use halo2_proofs::{
    circuit::{AssignedCell, Layouter, SimpleFloorPlanner, Value},
    plonk::{
        Advice, Circuit, Column, ConstraintSystem, Constraints, Error, Expression, Instance,
        Selector,
    },
    poly::Rotation,
};

use crate::limits::SUM_BITS;
use crate::tree::{Node, leaf_tag, right_factor};

type Cell = AssignedCell<Fp, Fp>;
type Poseidon = Pow5Config<Fp, 3, 2>;

/// Bits of one word of a range check. Its gate then has a lower degree than Poseidon's.
const WORD_BITS: usize = 2;

/// Rows of the instance column. The account has two.
const ACCOUNT_ROW: usize = 0;
const BALANCE_ROW: usize = 2;
const TOTAL_ROW: usize = 3;
const DECIMALS_ROW: usize = 4;
const ROOT_ROW: usize = 5;

/// What the custodian knows, and the customer does not.
#[derive(Clone)]
pub struct Opening {
    /// What hides the leaf.
    pub salt: Fp,
    /// The leaf's index.
    pub index: u32,
    /// The node beside the path at each height, from the leaves up.
    pub siblings: Vec<Node>,
}

/// An account's balance is counted in a total.
#[derive(Clone)]
pub struct LiabilitiesCircuit {
    depth: u32,
    opening: Value<Opening>,
}

/// The columns and gates of [`LiabilitiesCircuit`].
#[derive(Clone, Debug)]
pub struct LiabilitiesConfig {
    /// The state of the first chip, which the gates of leaves and parents share.
    columns: [Column<Advice>; 3],
    /// The chip that hashes two hashes, and the one that adds the sums.
    chips: [Poseidon; 2],
    range: RunningSumConfig<Fp, WORD_BITS>,
    is_leaf: Selector,
    is_parent: Selector,
    public: Column<Instance>,
}

/// A node of the path.
struct NodeCells {
    hash: Cell,
    sum: Cell,
}

// === impl LiabilitiesCircuit ===

impl LiabilitiesCircuit {
    /// The circuit without a witness, for up to 2^depth accounts.
    #[must_use]
    pub fn new(depth: u32) -> Self {
        Self {
            depth,
            opening: Value::unknown(),
        }
    }

    /// The circuit with a witness; it is not checked here, the constraints do that.
    #[must_use]
    pub fn with_opening(opening: Opening) -> Self {
        Self {
            depth: opening.siblings.len() as u32,
            opening: Value::known(opening),
        }
    }
}

impl Circuit<Fp> for LiabilitiesCircuit {
    type Config = LiabilitiesConfig;
    type FloorPlanner = SimpleFloorPlanner;

    fn without_witnesses(&self) -> Self {
        Self::new(self.depth)
    }

    fn configure(meta: &mut ConstraintSystem<Fp>) -> LiabilitiesConfig {
        let constants = meta.fixed_column();
        meta.enable_constant(constants);
        let public = meta.instance_column();
        meta.enable_equality(public);
        let states = [(); 2].map(|()| [(); 3].map(|()| meta.advice_column()));
        let chips = states.map(|state| {
            let partial_sbox = meta.advice_column();
            let [rc_a, rc_b] = [(); 2].map(|()| [(); 3].map(|()| meta.fixed_column()));
            Pow5Chip::configure::<P128Pow5T3>(meta, state, partial_sbox, rc_a, rc_b)
        });
        let (is_word, words) = (meta.selector(), meta.advice_column());
        let range = RunningSumConfig::configure(meta, is_word, words);

        let ([columns, _], is_leaf, is_parent) = (states, meta.selector(), meta.selector());
        meta.create_gate("leaf", |meta| {
            let [balance, tagged] =
                [0, 1].map(|at| meta.query_advice(columns[at], Rotation::cur()));
            let tag = Expression::Constant(leaf_tag());
            let constraint = ("the balance has the leaf's tag", balance + tag - tagged);
            Constraints::with_selector(meta.query_selector(is_leaf), [constraint])
        });
        meta.create_gate("parent", |meta| {
            let mut row = |at| columns.map(|column| meta.query_advice(column, Rotation(at)));
            let [hash, sibling, is_right] = row(-1);
            let [left, right, sums] = row(0);
            let [sum, sibling_sum, parent_sum] = row(1);
            let left_of = |own: &Expression<Fp>, other: &Expression<Fp>| {
                own.clone() + is_right.clone() * (other.clone() - own.clone())
            };
            let left_sum = left_of(&sum, &sibling_sum);
            let right_sum = parent_sum.clone() - left_sum.clone();
            let constraints = [
                ("the side is a bit", bool_check(is_right.clone())),
                ("the left hash", left_of(&hash, &sibling) - left),
                ("the right hash", left_of(&sibling, &hash) - right),
                ("the parent's sum", sum + sibling_sum - parent_sum),
                ("both sums", left_sum + right_sum * right_factor() - sums),
            ];
            Constraints::with_selector(meta.query_selector(is_parent), constraints)
        });
        LiabilitiesConfig {
            columns,
            chips,
            range,
            is_leaf,
            is_parent,
            public,
        }
    }

    fn synthesize(
        &self,
        config: LiabilitiesConfig,
        mut layouter: impl Layouter<Fp>,
    ) -> Result<(), Error> {
        let opening = self.opening.as_ref();
        let (mut node, decimals) = config.leaf(&mut layouter, opening.map(|it| it.salt))?;
        for height in 0..self.depth {
            let sibling = opening.map(|it| it.siblings[height as usize]);
            let is_right = opening.map(|it| Fp::from(u64::from(it.index >> height & 1)));
            node = config.parent(&mut layouter, &node, sibling, is_right)?;
        }
        let root = config.hash(&mut layouter, 1, [node.hash, decimals])?;
        layouter.constrain_instance(node.sum.cell(), config.public, TOTAL_ROW)?;
        layouter.constrain_instance(root.cell(), config.public, ROOT_ROW)
    }
}

// === impl LiabilitiesConfig ===

impl LiabilitiesConfig {
    /// The account's leaf, and the cell of the decimal places.
    fn leaf(
        &self,
        layouter: &mut impl Layouter<Fp>,
        salt: Value<Fp>,
    ) -> Result<(NodeCells, Cell), Error> {
        let [a, b, c] = self.columns;
        let (account, [balance, decimals, tagged, salt]) = layouter.assign_region(
            || "leaf",
            |mut region| {
                self.is_leaf.enable(&mut region, 0)?;
                let mut public = |from, column, row| {
                    region.assign_advice_from_instance(|| "public", self.public, from, column, row)
                };
                let account = [public(ACCOUNT_ROW, a, 1)?, public(ACCOUNT_ROW + 1, b, 1)?];
                let (balance, decimals) = (public(BALANCE_ROW, a, 0)?, public(DECIMALS_ROW, c, 1)?);
                let tagged = balance.value().map(|balance| *balance + leaf_tag());
                let tagged = region.assign_advice(|| "tagged balance", b, 0, || tagged)?;
                let salt = region.assign_advice(|| "salt", c, 0, || salt)?;
                Ok((account, [balance, decimals, tagged, salt]))
            },
        )?;
        self.check_range(layouter, &balance)?;
        let account = self.hash(layouter, 0, account)?;
        let salted = self.hash(layouter, 0, [account, salt])?;
        let hash = self.hash(layouter, 1, [salted, tagged])?;
        Ok((NodeCells { hash, sum: balance }, decimals))
    }

    fn parent(
        &self,
        layouter: &mut impl Layouter<Fp>,
        node: &NodeCells,
        sibling: Value<Node>,
        is_right: Value<Fp>,
    ) -> Result<NodeCells, Error> {
        let [a, b, c] = self.columns;
        let (other_hash, other_sum) = (sibling.map(|it| it.hash), sibling.map(|it| it.sum));
        let (hash, sum) = (node.hash.value().copied(), node.sum.value().copied());
        let left_of = |own: Value<Fp>, other: Value<Fp>| own + is_right * (other - own);
        let sums = left_of(sum, other_sum) + left_of(other_sum, sum) * Value::known(right_factor());
        let [left, right, sums, other_sum, sum] = layouter.assign_region(
            || "parent",
            |mut region| {
                self.is_parent.enable(&mut region, 1)?;
                node.hash.copy_advice(|| "hash", &mut region, a, 0)?;
                node.sum.copy_advice(|| "sum", &mut region, a, 2)?;
                let mut put = |name: &'static str, column, row, value: Value<Fp>| {
                    region.assign_advice(|| name, column, row, || value)
                };
                put("sibling's hash", b, 0, other_hash)?;
                put("side", c, 0, is_right)?;
                Ok([
                    put("left hash", a, 1, left_of(hash, other_hash))?,
                    put("right hash", b, 1, left_of(other_hash, hash))?,
                    put("both sums", c, 1, sums)?,
                    put("sibling's sum", b, 2, other_sum)?,
                    put("parent's sum", c, 2, sum + other_sum)?,
                ])
            },
        )?;
        self.check_range(layouter, &other_sum)?;
        let children = self.hash(layouter, 0, [left, right])?;
        let hash = self.hash(layouter, 1, [children, sums])?;
        Ok(NodeCells { hash, sum })
    }

    fn check_range(&self, layouter: &mut impl Layouter<Fp>, sum: &Cell) -> Result<(), Error> {
        let words = SUM_BITS / WORD_BITS;
        layouter.assign_region(
            || "range check",
            |mut region| {
                let (range, sum) = (&self.range, sum.clone());
                range.copy_decompose(&mut region, 0, sum, true, SUM_BITS, words)?;
                Ok(())
            },
        )
    }

    fn hash(
        &self,
        layouter: &mut impl Layouter<Fp>,
        chip: usize,
        pair: [Cell; 2],
    ) -> Result<Cell, Error> {
        let chip = Pow5Chip::construct(self.chips[chip].clone());
        Hash::<_, _, P128Pow5T3, ConstantLength<2>, 3, 2>::init(
            chip,
            layouter.namespace(|| "hash"),
        )?
        .hash(layouter.namespace(|| "hash"), pair)
    }
}

// A witness is private: the debug forms show none of it.
impl fmt::Debug for Opening {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Opening").finish_non_exhaustive()
    }
}

impl fmt::Debug for LiabilitiesCircuit {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("LiabilitiesCircuit").finish_non_exhaustive()
    }
}
