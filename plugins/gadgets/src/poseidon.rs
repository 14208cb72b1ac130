//! The Poseidon hash of each field, outside a circuit and inside.

use std::fmt;

use aureole_poseidon::{Pow5Chip, Pow5Config};
use aureole_sdk::bn254::{self, Fr, PoseidonConfig};
use aureole_sdk::{CircuitField, Fp};
use halo2_gadgets::poseidon::{
    Hash,
    primitives::{ConstantLength, P128Pow5T3},
};
use halo2_proofs::{
    circuit::Layouter,
    plonk::{Advice, Column, ConstraintSystem, Error},
};

use crate::Cell;

/// A field with its Poseidon: that of Zcash's Orchard over [`Fp`], and that of circomlib over [`Fr`].
///
/// Over [`Fp`] a message has one or more elements, and its length is a part of the hash. Over [`Fr`] it has two, so
/// nest hashes for more. Any other length fails to compile.
pub trait Poseidon: CircuitField {
    /// The chip's columns and gates.
    type Chip: Clone + fmt::Debug;

    /// The hash outside a circuit.
    fn poseidon<const N: usize>(message: [Self; N]) -> Self;

    /// Adds the chip to a circuit, with a column for constants.
    fn chip(meta: &mut ConstraintSystem<Self>, columns: [Column<Advice>; 4]) -> Self::Chip;

    /// The hash of some cells, which it copies.
    ///
    /// # Errors
    /// When the circuit has too few rows.
    fn hash_cells<const N: usize>(
        chip: &Self::Chip,
        layouter: &mut impl Layouter<Self>,
        message: [&Cell<Self>; N],
    ) -> Result<Cell<Self>, Error>;
}

impl Poseidon for Fp {
    type Chip = Pow5Config<Self, 3, 2>;

    fn poseidon<const N: usize>(message: [Self; N]) -> Self {
        aureole_poseidon::hash(message)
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

    fn hash_cells<const N: usize>(
        chip: &Self::Chip,
        layouter: &mut impl Layouter<Self>,
        message: [&Cell<Self>; N],
    ) -> Result<Cell<Self>, Error> {
        const { assert!(N > 0, "Poseidon needs at least one element") };
        let hash = Hash::<_, _, P128Pow5T3, ConstantLength<N>, 3, 2>::init(
            Pow5Chip::construct(chip.clone()),
            layouter.namespace(|| "hash"),
        )?;
        hash.hash(layouter.namespace(|| "hash"), message.map(Clone::clone))
    }
}

impl Poseidon for Fr {
    type Chip = PoseidonConfig;

    fn poseidon<const N: usize>(message: [Self; N]) -> Self {
        bn254::poseidon(pair(message))
    }

    fn chip(meta: &mut ConstraintSystem<Self>, columns: [Column<Advice>; 4]) -> Self::Chip {
        let [state @ .., _] = columns;
        let constants = meta.fixed_column();
        meta.enable_constant(constants);
        PoseidonConfig::new(meta, state)
    }

    fn hash_cells<const N: usize>(
        chip: &Self::Chip,
        layouter: &mut impl Layouter<Self>,
        message: [&Cell<Self>; N],
    ) -> Result<Cell<Self>, Error> {
        chip.hash(layouter, pair(message))
    }
}

fn pair<T: Copy, const N: usize>(message: [T; N]) -> [T; 2] {
    const {
        assert!(
            N == 2,
            "over BN254, Poseidon takes two elements: nest hashes"
        )
    };
    [message[0], message[1]]
}
