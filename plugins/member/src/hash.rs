//! The hash of two elements in each field, outside a circuit and inside.

use std::fmt;

use aureole_poseidon::{Pow5Chip, Pow5Config};
use aureole_sdk::bn254::{self, Fr, PoseidonConfig};
use aureole_sdk::{CircuitField, Fp};
use halo2_gadgets::poseidon::{
    Hash,
    primitives::{self, ConstantLength, P128Pow5T3},
};
use halo2_proofs::{
    circuit::{AssignedCell, Layouter},
    plonk::{Advice, Column, ConstraintSystem, Error},
};

type Cell<F> = AssignedCell<F, F>;

/// A field with its Poseidon: that of Zcash's Orchard over [`Fp`], and that of circomlib over [`Fr`].
pub trait Poseidon: CircuitField {
    /// The chip's columns and gates.
    type Chip: Clone + fmt::Debug;

    /// The hash outside a circuit.
    fn poseidon(pair: [Self; 2]) -> Self;

    /// Adds the chip to a circuit, with a column for constants.
    fn chip(meta: &mut ConstraintSystem<Self>, columns: [Column<Advice>; 4]) -> Self::Chip;

    /// The hash of two cells, which it copies.
    ///
    /// # Errors
    /// When the circuit has too few rows.
    fn hash_cells(
        chip: &Self::Chip,
        layouter: &mut impl Layouter<Self>,
        pair: [&Cell<Self>; 2],
    ) -> Result<Cell<Self>, Error>;
}

impl Poseidon for Fp {
    type Chip = Pow5Config<Self, 3, 2>;

    fn poseidon(pair: [Self; 2]) -> Self {
        primitives::Hash::<_, P128Pow5T3, ConstantLength<2>, 3, 2>::init().hash(pair)
    }

    fn chip(meta: &mut ConstraintSystem<Self>, columns: [Column<Advice>; 4]) -> Self::Chip {
        let [state @ .., partial_sbox] = columns;
        let rc_a = [(); 3].map(|()| meta.fixed_column());
        let rc_b = [(); 3].map(|()| meta.fixed_column());
        // The chip leaves `rc_b` free on the rows where it needs constants.
        let [constants, ..] = rc_b;
        meta.enable_constant(constants);
        Pow5Chip::configure::<P128Pow5T3>(meta, state, partial_sbox, rc_a, rc_b)
    }

    fn hash_cells(
        chip: &Self::Chip,
        layouter: &mut impl Layouter<Self>,
        pair: [&Cell<Self>; 2],
    ) -> Result<Cell<Self>, Error> {
        let hash = Hash::<_, _, P128Pow5T3, ConstantLength<2>, 3, 2>::init(
            Pow5Chip::construct(chip.clone()),
            layouter.namespace(|| "hash"),
        )?;
        hash.hash(layouter.namespace(|| "hash"), pair.map(Clone::clone))
    }
}

impl Poseidon for Fr {
    type Chip = PoseidonConfig;

    fn poseidon(pair: [Self; 2]) -> Self {
        bn254::poseidon(pair)
    }

    fn chip(meta: &mut ConstraintSystem<Self>, columns: [Column<Advice>; 4]) -> Self::Chip {
        let [state @ .., _] = columns;
        let constants = meta.fixed_column();
        meta.enable_constant(constants);
        PoseidonConfig::new(meta, state)
    }

    fn hash_cells(
        chip: &Self::Chip,
        layouter: &mut impl Layouter<Self>,
        pair: [&Cell<Self>; 2],
    ) -> Result<Cell<Self>, Error> {
        chip.hash(layouter, pair)
    }
}
