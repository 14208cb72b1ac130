//! The peer: Orchard's bundles on Zakura, with assembly and its tables.

#[path = "../orchard-0.16/bundles.rs"]
mod bundles;

fn main() {
    bundles::prove(
        |version| orchard::circuit::ProvingKey::build(version).unwrap(),
        |key| assert!(key.prepare_proving()),
    );
}
