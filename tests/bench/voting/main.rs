//! The other side of the bench `delegation`. For an empty line, this program makes a proof. For a proof in hex, it runs
//! the crate's verifier. It prints an empty line after each success.

#[path = "../../library/voting/note.rs"]
mod note;

use std::io::stdin;

use voting_circuits::delegation::{
    create_delegation_proof, prepare_delegation_proving, verify_delegation_proof,
};
use voting_crypto_deps::{halo2_proofs, orchard};

/// The allocator of the platform's programs.
#[global_allocator]
static ALLOCATOR: aureole_allocator::Allocator = aureole_allocator::Allocator;

fn main() -> anyhow::Result<()> {
    anyhow::ensure!(prepare_delegation_proving()?, "Zakura made no tables");
    for line in stdin().lines() {
        let (proof, bundle) = (hex::decode(line?)?, note::delegation());
        if proof.is_empty() {
            create_delegation_proof(bundle.circuit, &bundle.instance)?;
        } else {
            verify_delegation_proof(&proof, &bundle.instance).map_err(anyhow::Error::msg)?;
        }
        println!();
    }
    Ok(())
}
