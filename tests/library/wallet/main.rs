//! A wallet on `orchard`.

mod wallet;

fn main() {
    wallet::run(orchard::circuit::ProvingKey::build, |_| (), |_| ());
}
