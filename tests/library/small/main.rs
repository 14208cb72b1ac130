//! Prints a small circuit's proof, made with a seeded generator.

mod circuit;

use halo2_proofs::{
    pasta::EqAffine,
    plonk::{Error, create_proof, keygen_pk, keygen_vk},
    poly::commitment::Params,
    transcript::Blake2bWrite,
};
use rand::{SeedableRng as _, rngs::StdRng};

fn main() -> Result<(), Error> {
    let (params, circuit) = (Params::<EqAffine>::new(4), circuit::Square::of(3));
    let key = keygen_pk(&params, keygen_vk(&params, &circuit)?, &circuit)?;
    let (rng, mut proof) = (
        StdRng::seed_from_u64(7),
        Blake2bWrite::init(std::io::stdout()),
    );
    measure::call("proof", 1, || {
        create_proof(
            &params,
            &key,
            &[circuit],
            &[&[&[9.into()]]],
            rng,
            &mut proof,
        )
    })
}
