//! Orchard's bundles on `orchard`.

mod bundles;

fn main() {
    bundles::prove(orchard::circuit::ProvingKey::build, |_| ());
}
