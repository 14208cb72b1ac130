//! SHA-256 by the gadget `Table16`. Stock `halo2_gadgets` has dropped it as unsound, so it only serves as a load.
//!
//! The SDK's recorder is compiled here against the fork that has the gadget.
#![allow(
    dead_code,
    unexpected_cfgs,
    unused_imports,
    reason = "the product uses more of its code"
)]

#[path = "../../../../../plugins/sdk/src"]
#[allow(
    unfulfilled_lint_expectations,
    reason = "the SDK's public types are private here"
)]
mod sdk {
    pub(crate) mod phases;
    pub(crate) mod record;
    pub(crate) mod wrapper;
}

use halo2_gadgets::sha256::{BLOCK_SIZE, BlockWord, Sha256, Table16Chip, Table16Config};
use halo2_proofs::{
    circuit::{Layouter, SimpleFloorPlanner, Value},
    plonk::{Circuit, ConstraintSystem, Error},
};
use pasta_curves::Fp;

use crate::sdk::{phases, record, wrapper};

/// What the SDK's recorder needs of the rest of the SDK.
trait CircuitField: ff::PrimeField<Repr = [u8; 32]> + ff::FromUniformBytes<64> + Ord {
    const FIELD: aureole_ir::Field = aureole_ir::Field::PallasBase;
    const BACKEND: aureole_ir::Backend = aureole_ir::Backend::Halo2Ipa;
}

impl CircuitField for Fp {}

enum K {
    Auto,
    Fixed(u32),
}

/// The hash of so many blocks. 2^17 rows hold a few more than 55.
struct Hash(usize);

impl Circuit<Fp> for Hash {
    type Config = Table16Config;
    type FloorPlanner = SimpleFloorPlanner;

    fn without_witnesses(&self) -> Self {
        Self(self.0)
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
        let message = Vec::from_iter(message(self.0).map(|word| BlockWord(Value::known(word))));
        Sha256::digest(Table16Chip::construct(config), layouter, &message).map(drop)
    }
}

/// The words that are hashed.
pub fn message(blocks: usize) -> impl Iterator<Item = u32> {
    (0..blocks * BLOCK_SIZE).map(|index| (index as u32).wrapping_mul(0x9e37_79b9))
}

/// The circuit and its witness.
pub fn recorded(blocks: usize) -> anyhow::Result<(aureole_ir::Circuit, aureole_ir::Witness)> {
    let circuit = record::circuit(&Hash(blocks), K::Fixed(17), Vec::new())?;
    let witness = record::witness(&Hash(blocks), &circuit, &[])?;
    Ok((circuit, witness))
}

/// The circuit's regions.
pub fn regions(blocks: usize) -> anyhow::Result<aureole_ir::Annotations> {
    Ok(record::annotations(&Hash(blocks))?)
}
