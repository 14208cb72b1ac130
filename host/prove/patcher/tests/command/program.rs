//! Prints keys, proofs, verdicts and errors, which must be the same with the patch as without it.

mod circuit;
mod multiples;

use std::{marker::PhantomData, thread};

use circuit::Powers;
use halo2_gadgets::ecc::chip::constants::compute_lagrange_coeffs;
use halo2_proofs::{
    arithmetic::CurveAffine,
    circuit::{SimpleFloorPlanner, Value, floor_planner::V1},
    dev::TracingFloorPlanner,
    pasta::{
        EpAffine, EqAffine,
        group::ff::{FromUniformBytes, PrimeField as _},
    },
    plonk::*,
    poly::commitment::Params,
    transcript::{Blake2bRead, Blake2bWrite},
};
use rand::{SeedableRng, rngs::StdRng};

fn run<C: CurveAffine<ScalarExt: FromUniformBytes<64>>, P: FloorPlanner>(with_damage: bool) {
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

    // The second input has the bytes 0x80 and 0xff, where signed digits turn.
    let inputs = |first: u64| vec![C::ScalarExt::from(first), -C::ScalarExt::from(0x7f81)];
    let prove = |root, spare_regions| {
        let (circuits, mut proof) = (
            [(); 2].map(|()| circuit(root, spare_regions)),
            Blake2bWrite::init(Vec::new()),
        );
        let (public, rng): (&[&[_]], _) = (&[&inputs(27)[..]], StdRng::seed_from_u64(1));
        create_proof(&params, &key, &circuits, &[public; 2], rng, &mut proof)
            .map(|()| proof.finalize())
    };
    let verifies = |proof: &[u8], public: u64| {
        let (public, mut proof): (&[&[_]], _) = (&[&inputs(public)[..]], Blake2bRead::init(proof));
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

    let batch = |proofs: &[Vec<u8>], public: u64| {
        let mut batch = BatchVerifier::new();
        for proof in proofs {
            batch.add_proof(vec![vec![inputs(public)]; 2], proof.clone());
        }
        batch.finalize(&params, key.get_vk())
    };
    assert!(batch(&proofs[..2], 27) && !batch(&proofs[..1], 8));
    if with_damage {
        // After these, the patch commits to the inputs from a table.
        assert!((0..32).all(|_| !verifies(&[], 27)));
        assert!(verifies(&proofs[0], 27) && !verifies(&proofs[0], 8));
        // Upstream ignores bytes after a proof.
        assert!(batch(
            &[1, 32].map(|more| [&proofs[0][..], &vec![0; more]].concat()),
            27
        ));
        for (index, proof) in damaged::<C>(&proofs[0]).into_iter().enumerate() {
            assert!(!batch(&[proof], 27), "damage {index}");
        }
    }
}

/// The proof cut short, and with other bytes for its first or its last point.
fn damaged<C: CurveAffine>(proof: &[u8]) -> Vec<Vec<u8>> {
    let changes: [fn(&mut [u8]); 5] = [
        |point| point[31] ^= 0x80,
        |point| point[0] ^= 1,
        |point| point.fill(0),
        |point| point.fill(0xff),
        // The same x plus the prime, which only a reader that reduces would accept.
        |point| {
            let mut carry = 1;
            for (byte, more) in point.iter_mut().zip((-C::Base::from(1)).to_repr().as_ref()) {
                [*byte, carry] = (*byte as u16 + *more as u16 + carry as u16).to_le_bytes();
            }
        },
    ];
    let mut all = Vec::from([0, 33, proof.len() - 1].map(|length| proof[..length].to_vec()));
    for start in [0, proof.len() - 3 * 32] {
        all.extend(changes.map(|change| {
            let mut proof = proof.to_vec();
            change(&mut proof[start..start + 32]);
            proof
        }));
    }
    all
}

fn main() {
    multiples::print();
    run::<EqAffine, SimpleFloorPlanner>(true);
    run::<EqAffine, V1>(false);
    run::<EqAffine, TracingFloorPlanner<V1>>(false);
    run::<EpAffine, V1>(false);
    println!(
        "{:?}",
        compute_lagrange_coeffs(Params::<EpAffine>::new(1).get_g()[0], 3)
    );
}
