//! Orchard's bundles on `orchard`.

mod bundles;

fn main() {
    bundles::prove();
}
