//! Builds a LeanIMT of 100,000 leaves over the field that its argument names. `docs/hashes.md` has its time.

#![allow(clippy::print_stdout, reason = "the root is the result")]

use aureole_member::{Group, Poseidon, to_hex};
use aureole_sdk::{Fp, bn254::Fr};

const LEAVES: u64 = 100_000;

fn main() {
    if std::env::args().any(|argument| argument == "bn254") {
        build::<Fr>();
    } else {
        build::<Fp>();
    }
}

fn build<F: Poseidon>() {
    if let Some(group) = Group::new((0..LEAVES).map(F::from).collect()) {
        println!("{}", to_hex(group.root()));
    }
}
