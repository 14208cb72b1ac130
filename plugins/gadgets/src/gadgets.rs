//! The columns and gates of all gadgets, and the way of a value into and out of a circuit.
//!
//! ```text
//!   gate         column 0   column 1   column 2   column 3
//!   bit          rest       bit                               rest = 2 * (the rest below) + bit
//!   difference   left       right      offset     result      result = left - right + offset
//!   choice       bit        if 1       if 0       result
//! ```
//!
//! Plugins' keys depend on these gates, on their names and on the order of all assignments. Change none of them.

use std::fmt;

use aureole_sdk::Element;
use halo2_proofs::{
    circuit::{AssignedCell, Layouter, Value},
    plonk::{Advice, Column, ConstraintSystem, Constraints, Error, Expression, Instance, Selector},
    poly::Rotation,
};

use crate::Poseidon;

/// A cell with any element of the field.
pub type Cell<F> = AssignedCell<F, F>;

/// The columns and gates of [`Gadgets`]. It can be a circuit's whole `Config`.
#[derive(Clone, Debug)]
pub struct GadgetConfig<F: Poseidon> {
    pub(crate) advice: [Column<Advice>; 4],
    pub(crate) bit: Selector,
    pub(crate) difference: Selector,
    pub(crate) choice: Selector,
    poseidon: F::Chip,
    public: Column<Instance>,
}

/// Lays out gadgets. Each method fails with halo2's error if the circuit has too few rows.
pub struct Gadgets<'a, F: Poseidon, L> {
    pub(crate) config: &'a GadgetConfig<F>,
    pub(crate) layouter: &'a mut L,
}

// === impl GadgetConfig ===

impl<F: Poseidon> GadgetConfig<F> {
    /// Adds four advice columns, an instance column, a column for constants, and the gates.
    pub fn new(meta: &mut ConstraintSystem<F>) -> Self {
        let advice = [(); 4].map(|()| meta.advice_column());
        for column in advice {
            meta.enable_equality(column);
        }
        let public = meta.instance_column();
        meta.enable_equality(public);
        let poseidon = F::chip(meta, advice);

        let bit = meta.selector();
        meta.create_gate("bit", |meta| {
            let rest = meta.query_advice(advice[0], Rotation::cur());
            let below = meta.query_advice(advice[0], Rotation::next());
            let digit = meta.query_advice(advice[1], Rotation::cur());
            let is_bit = digit.clone() * (Expression::Constant(F::ONE) - digit.clone());
            let sum = below * F::from(2) + digit - rest;
            Constraints::with_selector(
                meta.query_selector(bit),
                [("0 or 1", is_bit), ("the bits make the number", sum)],
            )
        });

        let difference = meta.selector();
        meta.create_gate("difference", |meta| {
            let [left, right, offset, result] =
                advice.map(|column| meta.query_advice(column, Rotation::cur()));
            Constraints::with_selector(
                meta.query_selector(difference),
                [("left - right + offset", left - right + offset - result)],
            )
        });

        let choice = meta.selector();
        meta.create_gate("choice", |meta| {
            let [condition, if_one, if_zero, result] =
                advice.map(|column| meta.query_advice(column, Rotation::cur()));
            let chosen = condition * (if_one - if_zero.clone()) + if_zero;
            Constraints::with_selector(
                meta.query_selector(choice),
                [("the chosen value", chosen - result)],
            )
        });

        Self {
            advice,
            bit,
            difference,
            choice,
            poseidon,
            public,
        }
    }

    /// The advice columns. Your own gates may use them on other rows.
    #[must_use]
    pub fn advice(&self) -> [Column<Advice>; 4] {
        self.advice
    }
}

// === impl Gadgets ===

impl<'a, F: Poseidon, L: Layouter<F>> Gadgets<'a, F, L> {
    /// Begins to lay out gadgets.
    pub fn new(config: &'a GadgetConfig<F>, layouter: &'a mut L) -> Self {
        Self { config, layouter }
    }

    /// The layouter, for your own regions.
    pub fn layouter(&mut self) -> &mut L {
        self.layouter
    }

    /// A cell whose value the prover chooses. Make one for each part of the input and use it everywhere, because no
    /// constraint ties two such cells together.
    ///
    /// `pointer` is the value's place in the input, such as `/secret`. The search for missing constraints finds the
    /// cell by that name.
    pub fn input(
        &mut self,
        pointer: &str,
        value: Value<impl Into<Element<F>>>,
    ) -> Result<Cell<F>, Error> {
        let column = self.config.advice[0];
        let value = value.map(|value| value.into().get());
        self.layouter.assign_region(
            || format!("input {pointer}"),
            |mut region| region.assign_advice(|| pointer, column, 0, || value),
        )
    }

    /// An [`input`](Self::input) for each entry of a list.
    ///
    /// # Panics
    /// If the list has another length. Give it an array's type, or refuse other lengths in `assign`.
    pub fn input_list(
        &mut self,
        pointer: &str,
        list: Value<&impl AsRef<[Element<F>]>>,
        length: usize,
    ) -> Result<Vec<Cell<F>>, Error> {
        let list = list.map(|list| {
            let list = list.as_ref();
            assert!(list.len() == length, "{pointer} must have {length} entries");
            list
        });
        (0..length)
            .map(|at| self.input(&format!("{pointer}/{at}"), list.map(|list| list[at])))
            .collect()
    }

    /// A cell with a value that is a part of the circuit and of its key.
    pub fn constant(&mut self, value: F) -> Result<Cell<F>, Error> {
        let column = self.config.advice[0];
        self.layouter.assign_region(
            || "constant",
            |mut region| region.assign_advice_from_constant(|| "constant", column, 0, value),
        )
    }

    /// Requires that two cells have the same value.
    pub fn assert_equal(&mut self, left: &Cell<F>, right: &Cell<F>) -> Result<(), Error> {
        self.layouter.assign_region(
            || "equal",
            |mut region| region.constrain_equal(left.cell(), right.cell()),
        )
    }

    /// The [Poseidon] hash of some cells. Over BN254 there must be two.
    ///
    /// A hash hides its message only if a part of that is random and secret.
    pub fn hash<const N: usize>(&mut self, message: [&Cell<F>; N]) -> Result<Cell<F>, Error> {
        F::hash_cells(&self.config.poseidon, self.layouter, message)
    }

    /// Makes these cells the public inputs, in this order. That ends the layout.
    pub fn expose(self, cells: &[&Cell<F>]) -> Result<(), Error> {
        for (row, cell) in cells.iter().enumerate() {
            self.layouter
                .constrain_instance(cell.cell(), self.config.public, row)?;
        }
        Ok(())
    }
}

impl<F: Poseidon, L> fmt::Debug for Gadgets<'_, F, L> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Gadgets").finish_non_exhaustive()
    }
}
