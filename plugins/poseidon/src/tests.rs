//! Compares the chip and the hash with those of `halo2_gadgets`.
#![allow(clippy::unwrap_used, reason = "a test that cannot go on fails")]

use aureole_sdk::{Fp, K, record};
use halo2_gadgets::poseidon::primitives::{self, ConstantLength, P128Pow5T3};
use halo2_proofs::{circuit::SimpleFloorPlanner, plonk::Circuit};

use super::*;

/// Records a hash of two permutations with the chip of a module.
macro_rules! recorded {
    ($chip:ident) => {{
        struct Hashing;

        impl Circuit<Fp> for Hashing {
            type Config = (Column<Advice>, $chip::Pow5Config<Fp, 3, 2>);
            type FloorPlanner = SimpleFloorPlanner;

            fn without_witnesses(&self) -> Self {
                Self
            }

            fn configure(meta: &mut ConstraintSystem<Fp>) -> Self::Config {
                // The chip's selectors are not the circuit's first.
                meta.complex_selector();
                let [state @ .., sbox] = [(); 4].map(|()| meta.advice_column());
                let [a, b] = [(); 2].map(|()| [(); 3].map(|()| meta.fixed_column()));
                meta.enable_constant(b[0]);
                let chip = $chip::Pow5Chip::configure::<P128Pow5T3>(meta, state, sbox, a, b);
                (state[0], chip)
            }

            fn synthesize(
                &self,
                (column, chip): Self::Config,
                mut layouter: impl Layouter<Fp>,
            ) -> Result<(), Error> {
                let message = [2, 3, 5].map(|word| {
                    let word = || Value::known(-Fp::from(word));
                    let assign = |mut it: Region<'_, Fp>| it.assign_advice(|| "", column, 0, word);
                    layouter.assign_region(|| "word", assign).unwrap()
                });
                let hash = stock::Hash::<_, _, P128Pow5T3, ConstantLength<3>, 3, 2>::init(
                    $chip::Pow5Chip::construct(chip),
                    layouter.namespace(|| "hash"),
                )?;
                hash.hash(layouter, message).map(drop)
            }
        }

        let circuit = record::circuit(&Hashing, K::Auto, Vec::new()).unwrap();
        let witness = record::witness(&Hashing, &circuit, &[]).unwrap();
        (
            circuit.digest(),
            witness,
            record::annotations(&Hashing).unwrap(),
        )
    }};
}

#[test]
fn the_circuit_its_witness_and_its_names_are_those_of_the_stock_chip() {
    assert!(recorded!(crate) == recorded!(stock));
}

#[test]
fn the_hash_of_a_message_of_any_length_is_the_stock_one() {
    fn compare<const N: usize>() {
        let mut messages = vec![[Fp::ZERO; N], [-Fp::ONE; N]];
        for seed in 0..20 {
            messages.push(array::from_fn(|at| hash([seed, at as u64].map(Fp::from))));
        }
        for message in messages {
            let stock = primitives::Hash::<_, P128Pow5T3, ConstantLength<N>, 3, 2>::init();
            assert_eq!(hash(message), stock.hash(message));
        }
    }
    compare::<1>();
    compare::<2>();
    compare::<3>();
    compare::<4>();
    compare::<7>();
}
