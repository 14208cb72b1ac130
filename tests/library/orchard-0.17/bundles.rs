//! Prints the proofs of Orchard bundles, made with a seeded generator, after Orchard has verified them.

use orchard::{
    Anchor,
    builder::{Builder, BundleType},
    bundle::BundleVersion,
    circuit::{ProvingKey, VerifyingKey},
    keys::{FullViewingKey, Scope, SpendingKey},
    value::NoteValue,
};
use rand::{SeedableRng as _, rngs::StdRng};

const VERSION: BundleVersion = BundleVersion::ironwood_v3();

fn outputs(count: u32) -> Builder {
    let wallet = FullViewingKey::from(&SpendingKey::from_bytes([1; 32]).unwrap());
    let (flags, anchor) = (VERSION.default_flags(), Anchor::empty_tree());
    let mut builder = Builder::new(BundleType::DEFAULT, VERSION, flags, anchor).unwrap();
    for index in 0..count {
        let to = wallet.address_at(index, Scope::External);
        builder
            .add_output(None, to, NoteValue::from_raw(5000), [0; 512])
            .unwrap();
    }
    builder
}

pub fn prove() {
    let rng = &mut StdRng::seed_from_u64(7);
    let [first, second, third, large] =
        [2, 2, 2, 16].map(|actions| outputs(actions).build::<i64>(&mut *rng).unwrap().unwrap().0);
    let (first, key) = measure::call("key and first proof", 1, || {
        let key = measure::call("key", 0, || ProvingKey::build(VERSION.circuit_version()));
        (
            measure::call("2 actions, first proof", 1, || {
                first.create_proof(&key, &mut *rng)
            }),
            key,
        )
    });
    let proved = [
        first,
        measure::call("2 actions, second proof", 1, || {
            second.create_proof(&key, &mut *rng)
        }),
        measure::call("2 actions", 1, || third.create_proof(&key, &mut *rng)),
        measure::call("16 actions", 1, || large.create_proof(&key, &mut *rng)),
    ];
    let signed = proved.map(|it| {
        it.unwrap()
            .apply_signatures(&mut *rng, [0; 32], &[])
            .unwrap()
    });

    let (mut pczt, _) = outputs(2).build_for_pczt(&mut *rng).unwrap();
    pczt.finalize_io([0; 32], &mut *rng).unwrap();
    measure::call("a PCZT of 2 actions", 1, || {
        pczt.create_proof(&key, &mut *rng)
    })
    .unwrap();
    let extracted = pczt.extract::<i64>().unwrap().unwrap();
    let extracted = extracted.apply_binding_signature([0; 32], rng).unwrap();

    let verifying = VerifyingKey::build(VERSION.circuit_version());
    for bundle in signed.iter().chain([&extracted]) {
        bundle.verify_proof(&verifying).unwrap();
        println!("same: {:x?}", bundle.authorization().proof().as_ref());
    }
}
