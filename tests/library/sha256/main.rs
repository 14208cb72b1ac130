//! Prints a proof of the SHA-256 of `halo2_gadgets`, at k = 17, after verifying it.

use halo2_gadgets::sha256::{BLOCK_SIZE, BlockWord, Sha256, Table16Chip, Table16Config};
use halo2_proofs::{
    circuit::{Layouter, SimpleFloorPlanner, Value},
    pasta::{EqAffine, Fp},
    plonk::{self, Circuit, ConstraintSystem, Error, SingleVerifier},
    poly::commitment::Params,
    transcript::{Blake2bRead, Blake2bWrite},
};
use rand::{SeedableRng as _, rngs::StdRng};

/// Both builds share this file, because stock needs minutes to make it.
const PARAMS: &str = "../params-17";

struct Blocks(usize);

impl Circuit<Fp> for Blocks {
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
        let words = (0_u32..).map(|index| BlockWord(Value::known(index.wrapping_mul(0x9e37_79b9))));
        let words: Vec<_> = words.take(self.0 * BLOCK_SIZE).collect();
        Sha256::digest(Table16Chip::construct(config), layouter, &words).map(drop)
    }
}

fn main() -> Result<(), Error> {
    if !std::fs::exists(PARAMS)? {
        let mut bytes = Vec::new();
        Params::<EqAffine>::new(17).write(&mut bytes)?;
        std::fs::write(PARAMS, bytes)?;
    }
    let params = Params::<EqAffine>::read(&mut &std::fs::read(PARAMS)?[..])?;
    let (circuit, rng, mut proof) = (
        Blocks(55),
        StdRng::seed_from_u64(7),
        Blake2bWrite::init(Vec::new()),
    );
    let key = measure::call("key and first proof", 1, || {
        let key = plonk::keygen_pk(&params, plonk::keygen_vk(&params, &circuit)?, &circuit)?;
        measure::call("55 blocks, first proof", 1, || {
            plonk::create_proof(&params, &key, &[circuit], &[&[]], rng, &mut proof)
        })
        .map(|()| key)
    })?;
    let (proof, strategy) = (proof.finalize(), SingleVerifier::new(&params));
    plonk::verify_proof(
        &params,
        key.get_vk(),
        strategy,
        &[&[]],
        &mut Blake2bRead::init(&proof[..]),
    )?;
    println!("same: {proof:x?}");
    Ok(())
}
