//! The peer: a wallet on Zakura's `sensei`, with assembly and its tables.

#[path = "../wallet/wallet.rs"]
mod wallet;

fn main() {
    wallet::run(
        |version| orchard::circuit::ProvingKey::build(version).unwrap(),
        |key| assert!(key.prepare_proving()),
        |key| assert!(key.prepare_batch_validation()),
    );
}
