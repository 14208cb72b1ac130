//! Prints the proofs of Orchard bundles, made with a seeded generator, after Orchard has verified them.

use std::io::Write as _;

use orchard::{
    Anchor,
    builder::{Builder, BundleType},
    bundle::BundleVersion,
    circuit::{OrchardCircuitVersion, ProvingKey, VerifyingKey},
    keys::{FullViewingKey, Scope, SpendingKey},
    value::NoteValue,
};
use rand::{SeedableRng as _, rngs::StdRng};

fn main() {
    let (circuit, version) = (
        OrchardCircuitVersion::FixedPostNu6_2,
        BundleVersion::orchard_v2(),
    );
    let key = measure::call("key", 0, || ProvingKey::build(circuit));
    let (verifying, mut rng) = (VerifyingKey::build(circuit), StdRng::seed_from_u64(7));
    let wallet = FullViewingKey::from(&SpendingKey::from_bytes([1; 32]).unwrap());
    // The second proof makes the key's tables, and the third shows their effect.
    for actions in [2, 2, 2, 16_u32] {
        let mut builder = Builder::new(
            BundleType::DEFAULT,
            version,
            version.default_flags(),
            Anchor::empty_tree(),
        )
        .unwrap();
        for index in 0..actions {
            let to = wallet.address_at(index, Scope::External);
            builder
                .add_output(None, to, NoteValue::from_raw(5000), [0; 512])
                .unwrap();
        }
        let (bundle, _) = builder.build::<i64>(&mut rng).unwrap().unwrap();
        let proved = measure::call(&format!("{actions} actions"), 1, || {
            bundle.create_proof(&key, &mut rng).unwrap()
        });
        let signed = proved.apply_signatures(&mut rng, [0; 32], &[]).unwrap();
        signed.verify_proof(&verifying).unwrap();
        std::io::stdout()
            .write_all(signed.authorization().proof().as_ref())
            .unwrap();
    }
}
