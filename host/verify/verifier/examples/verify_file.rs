//! The example that `docs/verifying.md` quotes.

use aureole_proof_file::ProofFile;
use aureole_verify::{Computed, Outcome, Recipient};

fn main() -> Result<(), Box<dyn std::error::Error>> {
    let file = ProofFile::read(&std::fs::read("proof.json")?)?;
    let recipient = Recipient {
        expect: vec!["lo=18".parse()?],
        ..Recipient::default()
    };
    let verdict = aureole_verify::verify(&file, &recipient, &Computed)?;
    assert_eq!(verdict.outcome, Outcome::Verified);
    Ok(())
}
