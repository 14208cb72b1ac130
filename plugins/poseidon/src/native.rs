//! The hash outside a circuit, with 536 multiplications for a permutation where `halo2_gadgets` takes 816.
//!
//! A partial round takes the fifth power of the first word only, and is linear in all else. So the partial rounds
//! keep the state in a [`Basis`] that changes with each round, and in which five of the matrix's nine entries are 0
//! or 1. The Poseidon paper's appendix on efficient implementation has the idea.

use std::{array, sync::LazyLock};

use halo2_gadgets::poseidon::primitives::{P128Pow5T3, Spec};
use halo2_proofs::{arithmetic::Field, pasta::Fp};

/// Full rounds before the partial ones, and as many after them.
const OUTER_ROUNDS: usize = 4;

static PERMUTATION: LazyLock<Permutation> = LazyLock::new(Permutation::new);

type State = [Fp; 3];

/// The words of a state besides the first.
type Rest = [Fp; 2];

struct Permutation {
    matrix: [State; 3],
    first_rounds: Vec<State>,
    partial_rounds: Vec<PartialRound>,
    /// The basis after the last partial round.
    basis: Basis,
    last_rounds: Vec<State>,
}

struct PartialRound {
    /// What is added to the first word before its power is taken.
    constant: Fp,
    /// The factors of the other words in the next first word.
    row: Rest,
    /// The factors of the power in the next other words.
    column: Rest,
}

/// The true state is `offset` plus the first word times `scale`, and the other words times `rest`.
struct Basis {
    offset: State,
    scale: Fp,
    /// The columns of a matrix.
    rest: [Rest; 2],
}

/// Poseidon over the Pallas base field: `halo2_gadgets`' `P128Pow5T3` with `ConstantLength`, as in Zcash's Orchard.
#[must_use]
pub fn hash<const N: usize>(message: [Fp; N]) -> Fp {
    const { assert!(N > 0, "Poseidon needs at least one element") };
    // The capacity word is the length times 2^64, and the padding is zero.
    let mut state = [Fp::ZERO, Fp::ZERO, Fp::from_raw([0, N as u64, 0, 0])];
    for pair in message.chunks(2) {
        for (word, element) in state.iter_mut().zip(pair) {
            *word += element;
        }
        state = PERMUTATION.apply(state);
    }
    state[0]
}

// === impl Permutation ===

impl Permutation {
    fn new() -> Self {
        let (mut first_rounds, matrix, _) = <P128Pow5T3 as Spec<Fp, 3, 2>>::constants();
        let last_rounds = first_rounds.split_off(first_rounds.len() - OUTER_ROUNDS);
        let partial_constants = first_rounds.split_off(OUTER_ROUNDS);

        let [[corner, top @ ..], [left_1, a, b], [left_2, c, d]] = matrix;
        // Every square part of an MDS matrix has an inverse.
        let over_corner = corner.invert().unwrap();
        let over_determinant = (a * d - b * c).invert().unwrap();
        let block = [[a, b], [c, d]];
        let inverse_block = [[d, -b], [-c, a]].map(|row| scaled(row, over_determinant));

        let mut basis = Basis {
            offset: [Fp::ZERO; 3],
            scale: Fp::ONE,
            rest: [[Fp::ONE, Fp::ZERO], [Fp::ZERO, Fp::ONE]],
        };
        let mut over_scale = Fp::ONE;
        // The matrix's first column without its corner, in the basis.
        let mut left = [left_1, left_2];
        let mut partial_rounds = Vec::new();
        for constants in partial_constants {
            let [first, second, third] = sum(basis.offset, &constants);
            let constant = first * over_scale;
            let power_scale = fifth_power(basis.scale);
            over_scale = over_corner * fifth_power(over_scale);
            left = times(&inverse_block, &left);
            partial_rounds.push(PartialRound {
                constant,
                row: scaled(times(&basis.rest, &top), over_scale),
                column: scaled(left, power_scale),
            });
            basis = Basis {
                offset: times(&matrix, &[Fp::ZERO, second, third]),
                scale: corner * power_scale,
                rest: basis.rest.map(|column| times(&block, &column)),
            };
        }
        Self {
            matrix,
            first_rounds,
            partial_rounds,
            basis,
            last_rounds,
        }
    }

    fn apply(&self, state: State) -> State {
        let [mut first, mut rest @ ..] = self.full_rounds(state, &self.first_rounds);
        for round in &self.partial_rounds {
            let power = fifth_power(first + round.constant);
            first = power + dot(&round.row, &rest);
            rest[0] += round.column[0] * power;
            rest[1] += round.column[1] * power;
        }
        self.full_rounds(self.basis.true_state(first, rest), &self.last_rounds)
    }

    fn full_rounds(&self, state: State, rounds: &[State]) -> State {
        rounds.iter().fold(state, |state, constants| {
            times(&self.matrix, &sum(state, constants).map(fifth_power))
        })
    }
}

// === impl Basis ===

impl Basis {
    fn true_state(&self, first: Fp, rest: Rest) -> State {
        let [second, third] = sum(
            scaled(self.rest[0], rest[0]),
            &scaled(self.rest[1], rest[1]),
        );
        sum([self.scale * first, second, third], &self.offset)
    }
}

fn fifth_power(word: Fp) -> Fp {
    // The trait's square has assembly, and the method of `Fp` does not.
    Field::square(&Field::square(&word)) * word
}

fn sum<const N: usize>(left: [Fp; N], right: &[Fp; N]) -> [Fp; N] {
    array::from_fn(|at| left[at] + right[at])
}

fn scaled(words: Rest, factor: Fp) -> Rest {
    words.map(|word| word * factor)
}

fn dot<const N: usize>(left: &[Fp; N], right: &[Fp; N]) -> Fp {
    (1..N).fold(left[0] * right[0], |sum, at| sum + left[at] * right[at])
}

fn times<const N: usize>(rows: &[[Fp; N]; N], words: &[Fp; N]) -> [Fp; N] {
    array::from_fn(|at| dot(&rows[at], words))
}
