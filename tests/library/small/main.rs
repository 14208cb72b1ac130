//! Prints a small circuit's proofs, made with a seeded generator: without tables, and with them.

mod circuit;

use halo2_proofs::{
    pasta::EqAffine,
    plonk::{Error, create_proof, keygen_pk, keygen_vk},
    poly::commitment::Params,
    transcript::Blake2bWrite,
};
use rand::{SeedableRng as _, rngs::StdRng};

fn main() -> Result<(), Error> {
    if measure::has_argument("phone") {
        // Orchard's size, on a thread whose stack `RUST_MIN_STACK` sets.
        return std::thread::spawn(|| print_proofs(11)).join().unwrap();
    }
    print_proofs(4)
}

fn print_proofs(k: u32) -> Result<(), Error> {
    let (params, circuit) = (Params::<EqAffine>::new(k), circuit::Square::of(3));
    let key = keygen_pk(&params, keygen_vk(&params, &circuit)?, &circuit)?;
    let mut rng = StdRng::seed_from_u64(7);
    let mut prove = || {
        let mut proof = Blake2bWrite::init(Vec::new());
        create_proof(
            &params,
            &key,
            &[circuit],
            &[&[&[9.into()]]],
            &mut rng,
            &mut proof,
        )
        .unwrap();
        proof.finalize()
    };
    println!(
        "same: {:x?}",
        measure::call("two proofs", 2, || [prove(), prove()])
    );
    if measure::has_argument("flat") {
        measure::memory_is_flat(prove);
    }
    Ok(())
}
