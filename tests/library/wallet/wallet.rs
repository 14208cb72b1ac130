//! Times what a wallet does: a key and a proof, later proofs, and with the argument `verify`, verification.
//!
//! With the argument `once` it ends after the first proof, and with `warm` after the first one that has tables.

use orchard::{
    Anchor, Bundle,
    builder::{Builder, BundleType},
    bundle::{Authorized, BatchValidator, BundleVersion},
    circuit::{OrchardCircuitVersion, ProvingKey, VerifyingKey},
    keys::{FullViewingKey, Scope, SpendingKey},
    value::NoteValue,
};
use rand::{SeedableRng as _, rngs::StdRng};

const VERSION: BundleVersion = BundleVersion::ironwood_v3();

/// Only the proof is timed.
fn bundle(name: &str, actions: u32, key: &ProvingKey, rng: &mut StdRng) -> Bundle<Authorized, i64> {
    let wallet = FullViewingKey::from(&SpendingKey::from_bytes([1; 32]).unwrap());
    let (flags, anchor) = (VERSION.default_flags(), Anchor::empty_tree());
    let mut builder = Builder::new(BundleType::DEFAULT, VERSION, flags, anchor).unwrap();
    for index in 0..actions {
        let to = wallet.address_at(index, Scope::External);
        let value = NoteValue::from_raw(5000);
        builder.add_output(None, to, value, [0; 512]).unwrap();
    }
    let (bundle, _) = builder.build(&mut *rng).unwrap().unwrap();
    let proved = measure::call(name, 1, || bundle.create_proof(key, &mut *rng));
    proved.unwrap().apply_signatures(rng, [0; 32], &[]).unwrap()
}

/// The last two make a peer's tables. Ours are part of the second proof, which is in no row.
pub fn run(
    key: fn(OrchardCircuitVersion) -> ProvingKey,
    prepare_proving: fn(&ProvingKey),
    prepare_verifying: fn(&VerifyingKey),
) {
    let rng = &mut StdRng::seed_from_u64(7);
    let key = measure::call("key", 0, || key(VERSION.circuit_version()));
    let mut bundles = vec![bundle("first proof", 2, &key, rng)];
    if !measure::has_argument("once") {
        prepare_proving(&key);
        bundles.push(bundle("second proof", 2, &key, rng));
        let later: &[u32] = match measure::has_argument("verify") {
            true => &[2; 14],
            false if measure::has_argument("warm") => &[2],
            false => &[2, 2, 8],
        };
        let mut prove = |actions| bundle(&format!("{actions} actions"), actions, &key, rng);
        bundles.extend(later.iter().copied().map(&mut prove));
    }

    let verifying = key.verifying_key();
    if measure::has_argument("verify") {
        prepare_verifying(&verifying);
        for bundle in &bundles {
            measure::call("verification", 0, || bundle.verify_proof(&verifying)).unwrap();
            assert!(measure::call("batch", 0, || {
                let mut batch = BatchValidator::new(&verifying);
                for bundle in &bundles {
                    batch.add_bundle(bundle, [0; 32]).unwrap();
                }
                batch.validate(&mut *rng)
            }));
        }
    }
    for bundle in &bundles {
        bundle.verify_proof(&verifying).unwrap();
        println!("same: {:x?}", bundle.authorization().proof().as_ref());
    }
}
