//! Replaces `halo2_gadgets::poseidon::{Pow5Chip, Pow5Config}`: the same circuit and keys, and faster witnesses.
//!
//! The stock chip computes each x^5 as a power with an exponent of 256 bits, in 512 multiplications. This one keeps
//! its gates and its sponge, and fills the rows of a permutation with three multiplications for each x^5.
//!
//! [`hash`] computes the same hash outside a circuit.

mod native;
#[cfg(test)]
mod tests;

use std::{array, sync::Arc};

use halo2_gadgets::poseidon::{
    self as stock, PaddedWord, PoseidonInstructions, PoseidonSpongeInstructions, StateWord,
    primitives::{Absorbing, Domain, Mds, Spec, Squeezing},
};
use halo2_proofs::{
    arithmetic::Field,
    circuit::{AssignedCell, Chip, Layouter, Region, Value},
    plonk::{Advice, Column, ConstraintSystem, Error, Fixed, Selector},
};

pub use self::native::hash;

/// The columns and constants of a [`Pow5Chip`].
#[derive(Clone, Debug)]
pub struct Pow5Config<F: Field, const WIDTH: usize, const RATE: usize> {
    stock: Arc<stock::Pow5Chip<F, WIDTH, RATE>>,
    state: [Column<Advice>; WIDTH],
    partial_sbox: Column<Advice>,
    /// The constants of a row's first round, and of its second.
    constant_columns: [[Column<Fixed>; WIDTH]; 2],
    full: Selector,
    partial: Selector,
    /// A row has one full round or two partial ones. Full rows stand before and after these.
    partial_rows: std::ops::Range<usize>,
    constants: Arc<[[F; WIDTH]]>,
    matrix: Mds<F, WIDTH>,
}

/// The chip for `halo2_gadgets::poseidon::{Hash, Sponge}`.
#[derive(Debug)]
pub struct Pow5Chip<F: Field, const WIDTH: usize, const RATE: usize>(Pow5Config<F, WIDTH, RATE>);

// === impl Pow5Config ===

impl<F: Field, const WIDTH: usize, const RATE: usize> Pow5Config<F, WIDTH, RATE> {
    /// Fills the region of one permutation, and returns its last row.
    fn fill(
        &self,
        region: &mut Region<'_, F>,
        input: &[StateWord<F>; WIDTH],
    ) -> Result<[StateWord<F>; WIDTH], Error> {
        let mut cells = input.clone().map(AssignedCell::from);
        // One value that changes in place: WebAssembly would copy a `Value` for each sum and product.
        let mut words = Value::known([F::ZERO; WIDTH]);
        for (at, cell) in cells.iter().enumerate() {
            let copy =
                cell.copy_advice(|| format!("load state_{at}"), region, self.state[at], 0)?;
            words = words.zip(copy.value()).map(|(mut words, word)| {
                words[at] = *word;
                words
            });
        }
        let mut round = 0;
        for row in 0..self.partial_rows.end + self.partial_rows.start {
            let is_partial = self.partial_rows.contains(&row);
            let (selector, rounds, powers) = if is_partial {
                (self.partial, 2, 1)
            } else {
                (self.full, 1, WIDTH)
            };
            selector.enable(region, row)?;
            for (nth, columns) in self.constant_columns[..rounds].iter().enumerate() {
                let constants = &self.constants[round];
                for (at, constant) in constants.iter().enumerate() {
                    let name = || format!("round_{round} rc_{at}");
                    region.assign_fixed(name, columns[at], row, || Value::known(*constant))?;
                }
                words.as_mut().map(|words| {
                    for (word, constant) in words.iter_mut().zip(constants) {
                        *word += constant;
                    }
                    for word in &mut words[..powers] {
                        *word *= word.square().square();
                    }
                });
                if is_partial && nth == 0 {
                    let name = || format!("round_{round} partial_sbox");
                    region.assign_advice(name, self.partial_sbox, row, || {
                        words.as_ref().map(|it| it[0])
                    })?;
                }
                words.as_mut().map(|words| *words = self.mix(words));
                round += 1;
            }
            for (at, cell) in cells.iter_mut().enumerate() {
                let name = || format!("round_{round} state_{at}");
                *cell = region.assign_advice(name, self.state[at], row + 1, || {
                    words.as_ref().map(|it| it[at])
                })?;
            }
        }
        Ok(cells.map(StateWord::from))
    }

    fn mix(&self, words: &[F; WIDTH]) -> [F; WIDTH] {
        array::from_fn(|line| {
            let term = |at: usize| words[at] * self.matrix[line][at];
            (1..WIDTH).fold(term(0), |sum, at| sum + term(at))
        })
    }
}

// === impl Pow5Chip ===

impl<F: Field, const WIDTH: usize, const RATE: usize> Pow5Chip<F, WIDTH, RATE> {
    /// Adds the gates of [`stock::Pow5Chip::configure`] to a circuit.
    pub fn configure<S: Spec<F, WIDTH, RATE>>(
        meta: &mut ConstraintSystem<F>,
        state: [Column<Advice>; WIDTH],
        partial_sbox: Column<Advice>,
        rc_a: [Column<Fixed>; WIDTH],
        rc_b: [Column<Fixed>; WIDTH],
    ) -> Pow5Config<F, WIDTH, RATE> {
        // The stock chip's selectors are private. A copy of the system hands out the same ones.
        let mut copy = meta.clone();
        let (full, partial) = (copy.selector(), copy.selector());
        let config = stock::Pow5Chip::configure::<S>(meta, state, partial_sbox, rc_a, rc_b);
        let (constants, matrix, _) = S::constants();
        let first = S::full_rounds() / 2;
        Pow5Config {
            stock: Arc::new(stock::Pow5Chip::construct(config)),
            state,
            partial_sbox,
            constant_columns: [rc_a, rc_b],
            full,
            partial,
            partial_rows: first..first + S::partial_rounds() / 2,
            constants: constants.into(),
            matrix,
        }
    }

    /// The chip for one hash.
    pub fn construct(config: Pow5Config<F, WIDTH, RATE>) -> Self {
        Self(config)
    }
}

impl<F: Field, const WIDTH: usize, const RATE: usize> Chip<F> for Pow5Chip<F, WIDTH, RATE> {
    type Config = Pow5Config<F, WIDTH, RATE>;
    type Loaded = ();

    fn config(&self) -> &Self::Config {
        &self.0
    }

    fn loaded(&self) -> &() {
        &()
    }
}

impl<F: Field, S: Spec<F, WIDTH, RATE>, const WIDTH: usize, const RATE: usize>
    PoseidonInstructions<F, S, WIDTH, RATE> for Pow5Chip<F, WIDTH, RATE>
{
    type Word = StateWord<F>;

    fn permute(
        &self,
        layouter: &mut impl Layouter<F>,
        input: &[Self::Word; WIDTH],
    ) -> Result<[Self::Word; WIDTH], Error> {
        layouter.assign_region(|| "permute state", |mut it| self.0.fill(&mut it, input))
    }
}

impl<F, S, D, const WIDTH: usize, const RATE: usize>
    PoseidonSpongeInstructions<F, S, D, WIDTH, RATE> for Pow5Chip<F, WIDTH, RATE>
where
    F: Field,
    S: Spec<F, WIDTH, RATE>,
    D: Domain<F, RATE>,
{
    fn initial_state(&self, layouter: &mut impl Layouter<F>) -> Result<[Self::Word; WIDTH], Error> {
        PoseidonSpongeInstructions::<F, S, D, WIDTH, RATE>::initial_state(&*self.0.stock, layouter)
    }

    fn add_input(
        &self,
        layouter: &mut impl Layouter<F>,
        state: &[Self::Word; WIDTH],
        input: &Absorbing<PaddedWord<F>, RATE>,
    ) -> Result<[Self::Word; WIDTH], Error> {
        let chip = &*self.0.stock;
        PoseidonSpongeInstructions::<F, S, D, WIDTH, RATE>::add_input(chip, layouter, state, input)
    }

    fn get_output(state: &[Self::Word; WIDTH]) -> Squeezing<Self::Word, RATE> {
        Squeezing::init_full(array::from_fn(|at| state[at].clone()))
    }
}
