//! SHA-256 by the gadget `Table16`. Stock `halo2_gadgets` has dropped it as unsound, so it only serves as a load.

use halo2_gadgets::sha256::{BLOCK_SIZE, BlockWord, Sha256, Table16Chip, Table16Config};
use halo2_proofs::{
    circuit::{Layouter, SimpleFloorPlanner, Value},
    plonk::{Circuit, ConstraintSystem, Error},
};
use pasta_curves::Fp;

use crate::{K, sdk::record};

/// Nearly as many as 2^17 rows hold.
const BLOCKS: usize = 55;

struct Hash;

impl Circuit<Fp> for Hash {
    type Config = Table16Config;
    type FloorPlanner = SimpleFloorPlanner;

    fn without_witnesses(&self) -> Self {
        Self
    }

    fn configure(system: &mut ConstraintSystem<Fp>) -> Table16Config {
        Table16Chip::configure(system)
    }

    fn synthesize(
        &self,
        config: Table16Config,
        mut layouter: impl Layouter<Fp>,
    ) -> Result<(), Error> {
        Table16Chip::load(config.clone(), &mut layouter)?;
        let word = |index: usize| BlockWord(Value::known((index as u32).wrapping_mul(0x9e37_79b9)));
        let message: Vec<_> = (0..BLOCKS * BLOCK_SIZE).map(word).collect();
        Sha256::digest(Table16Chip::construct(config), layouter, &message).map(drop)
    }
}

/// The circuit and its witness.
pub fn recorded() -> anyhow::Result<(aureole_ir::Circuit, aureole_ir::Witness)> {
    let circuit = record::circuit(&Hash, K::Fixed(17), Vec::new())?;
    let witness = record::witness(&Hash, &circuit, &[])?;
    Ok((circuit, witness))
}
