//! Prints keys, proofs, verdicts and errors, which must be the same with the patch as without it.

mod circuit;

use std::{marker::PhantomData, thread};

use circuit::Powers;
use halo2_gadgets::ecc::chip::constants::compute_lagrange_coeffs;
use halo2_proofs::{
    arithmetic::CurveAffine,
    circuit::{SimpleFloorPlanner, Value, floor_planner::V1},
    dev::TracingFloorPlanner,
    pasta::{EpAffine, EqAffine, group::ff::FromUniformBytes},
    plonk::*,
    poly::commitment::Params,
    transcript::{Blake2bRead, Blake2bWrite},
};
use rand::{SeedableRng, rngs::StdRng};

fn run<C: CurveAffine<ScalarExt: FromUniformBytes<64>>, P: FloorPlanner>() {
    let circuit = |root, spare_regions| Powers::<P> {
        root,
        spare_regions,
        planner: PhantomData,
    };
    let (params, empty) = (Params::<C>::new(4), circuit(Value::unknown(), 0));
    println!("{:?}", Params::get_g(&params));
    println!("{:?}", keygen_vk(&Params::<C>::new(3), &empty).err());
    let key = keygen_pk(&params, keygen_vk(&params, &empty).unwrap(), &empty).unwrap();
    let is_ours = format!("{key:?}").starts_with("ProvingKey { aureole: aureole");
    println!("key of {}", if is_ours { "aureole" } else { "upstream" });
    println!("{:?}", key.get_vk().pinned());

    let prove = |root, spare_regions| {
        let (circuits, mut proof) = (
            [(); 2].map(|()| circuit(root, spare_regions)),
            Blake2bWrite::init(Vec::new()),
        );
        let (public, rng): (&[&[_]], _) = (&[&[C::ScalarExt::from(27)]], StdRng::seed_from_u64(1));
        create_proof(&params, &key, &circuits, &[public; 2], rng, &mut proof)
            .map(|()| proof.finalize())
    };
    let verifies = |proof: &[u8], public: u64| {
        let (public, mut proof): (&[&[_]], _) =
            (&[&[C::ScalarExt::from(public)]], Blake2bRead::init(proof));
        verify_proof(
            &params,
            key.get_vk(),
            SingleVerifier::new(&params),
            &[public; 2],
            &mut proof,
        )
        .is_ok()
    };
    let proofs = thread::scope(|scope| {
        let threads = [0, 0, 1]
            .map(|spare_regions| scope.spawn(move || prove(Value::known(3), spare_regions)));
        threads.map(|thread| thread.join().unwrap().unwrap())
    });
    println!("{proofs:?}");
    assert!(verifies(&proofs[0], 27) && !verifies(&proofs[0], 8));
    assert!(!verifies(&prove(Value::known(2), 0).unwrap(), 27));
    println!(
        "{:?}",
        [Value::known(4), Value::unknown()].map(|root| prove(root, 0))
    );
}

fn main() {
    run::<EqAffine, SimpleFloorPlanner>();
    run::<EqAffine, V1>();
    run::<EqAffine, TracingFloorPlanner<V1>>();
    run::<EpAffine, V1>();
    println!(
        "{:?}",
        compute_lagrange_coeffs(Params::<EpAffine>::new(1).get_g()[0], 3)
    );
}
