//! Poseidon as circomlib has it, which Ethereum contracts and circom circuits hash with.
//!
//! The state has three elements: zero, left, right. After 4 full, 57 partial and 4 more full rounds the first
//! one is the hash. Each round adds constants, takes fifth powers (a partial round only of the first element), and
//! multiplies the state by a matrix.
//!
//! The chip of `halo2_gadgets` needs an even number of partial rounds, so this one is separate. It has one round on
//! each row.

mod constants;

use ff::Field;
use halo2_proofs::{
    circuit::{AssignedCell, Layouter, Value},
    plonk::{
        Advice, Column, ConstraintSystem, Constraints, Error, Expression, Fixed, Selector,
        VirtualCells,
    },
    poly::Rotation,
};

use super::Fr;
use constants::{MATRIX, ROUNDS};

/// Elements of the state.
const WIDTH: usize = 3;
const FULL_ROUNDS: usize = 8;
const PARTIAL_ROUNDS: usize = 57;

/// A cell whose value a circuit copies.
pub type Cell = AssignedCell<Fr, Fr>;

type State = [Fr; WIDTH];

/// A chip that computes [`poseidon`] in a circuit. A hash takes 66 rows.
#[derive(Clone, Debug)]
pub struct PoseidonConfig {
    state: [Column<Advice>; 3],
    constants: [Column<Fixed>; WIDTH],
    full: Selector,
    partial: Selector,
}

/// The hash of two elements: `poseidon([left, right])` in circomlibjs, `poseidon2` in the npm package
/// `poseidon-lite`.
#[must_use]
pub fn poseidon([left, right]: [Fr; 2]) -> Fr {
    let rounds = 0..FULL_ROUNDS + PARTIAL_ROUNDS;
    let [hash, ..] = rounds.fold([Fr::ZERO, left, right], round);
    hash
}

fn is_full(index: usize) -> bool {
    !(FULL_ROUNDS / 2..FULL_ROUNDS / 2 + PARTIAL_ROUNDS).contains(&index)
}

fn round(mut state: State, index: usize) -> State {
    for (element, constant) in state.iter_mut().zip(&ROUNDS[index]) {
        *element += constant;
    }
    let powers = if is_full(index) { WIDTH } else { 1 };
    for element in state.iter_mut().take(powers) {
        *element *= element.square().square();
    }
    MATRIX.map(|row| row.iter().zip(&state).map(|(a, b)| *a * b).sum())
}

// === impl PoseidonConfig ===

impl PoseidonConfig {
    /// Adds the chip's gates to a circuit. Other gates may use the same columns on other rows. The circuit also needs
    /// a column for constants: see `ConstraintSystem::enable_constant`.
    pub fn new(meta: &mut ConstraintSystem<Fr>, state: [Column<Advice>; 3]) -> Self {
        for column in state {
            meta.enable_equality(column);
        }
        let constants = [(); WIDTH].map(|()| meta.fixed_column());
        let (full, partial) = (meta.selector(), meta.selector());
        let config = Self {
            state,
            constants,
            full,
            partial,
        };
        config.gate(meta, "full round", full, WIDTH);
        config.gate(meta, "partial round", partial, 1);
        config
    }

    /// A gate for rounds that take the fifth power of so many elements.
    fn gate(
        &self,
        meta: &mut ConstraintSystem<Fr>,
        name: &'static str,
        selector: Selector,
        powers: usize,
    ) {
        meta.create_gate(name, |cells| {
            let selector = cells.query_selector(selector);
            let element = |cells: &mut VirtualCells<'_, Fr>, index: usize| {
                let constant = cells.query_fixed(self.constants[index]);
                let sum = cells.query_advice(self.state[index], Rotation::cur()) + constant;
                if index < powers {
                    fifth_power(&sum)
                } else {
                    sum
                }
            };
            let state = [0, 1, 2].map(|index| element(cells, index));
            let constraints = MATRIX.iter().zip(self.state).map(|(row, column)| {
                let terms = row.iter().zip(&state);
                let next = cells.query_advice(column, Rotation::next());
                terms.fold(-next, |sum, (factor, element)| {
                    sum + element.clone() * *factor
                })
            });
            Constraints::with_selector(selector, constraints.collect::<Vec<_>>())
        });
    }

    /// The hash of two cells, which it copies.
    ///
    /// # Errors
    /// When the circuit has no column for constants, or too few rows.
    pub fn hash(
        &self,
        layouter: &mut impl Layouter<Fr>,
        [left, right]: [&Cell; 2],
    ) -> Result<Cell, Error> {
        layouter.assign_region(
            || "hash",
            |mut region| {
                let [zero, first, second] = self.state;
                region.assign_advice_from_constant(|| "zero", zero, 0, Fr::ZERO)?;
                left.copy_advice(|| "left", &mut region, first, 0)?;
                right.copy_advice(|| "right", &mut region, second, 0)?;

                let pair = left.value().zip(right.value());
                let mut state = pair.map(|(left, right)| [Fr::ZERO, *left, *right]);
                let mut hash = None;
                for (row, constants) in ROUNDS.iter().enumerate() {
                    let selector = if is_full(row) {
                        self.full
                    } else {
                        self.partial
                    };
                    selector.enable(&mut region, row)?;
                    for (column, constant) in self.constants.iter().zip(constants) {
                        let constant = Value::known(*constant);
                        region.assign_fixed(|| "round constant", *column, row, || constant)?;
                    }
                    state = state.map(|state| round(state, row));
                    for (index, column) in self.state.into_iter().enumerate() {
                        let element = state.map(|state| state[index]);
                        let cell = region.assign_advice(|| "state", column, row + 1, || element)?;
                        if index == 0 {
                            hash = Some(cell);
                        }
                    }
                }
                hash.ok_or(Error::Synthesis)
            },
        )
    }
}

fn fifth_power(value: &Expression<Fr>) -> Expression<Fr> {
    let square = value.clone() * value.clone();
    square.clone() * square * value.clone()
}
