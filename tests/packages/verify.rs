//! Prints the packed verifier's outcome for a proof file, an optional key, and expected values.

use aureole_proof_file::ProofFile;
use aureole_verify::{Computed, Recipient, verify};

fn main() -> Result<(), Box<dyn std::error::Error>> {
    let mut arguments = std::env::args().skip(1);
    let path = arguments.next().ok_or("name a proof file")?;
    let file = ProofFile::read(&std::fs::read(path)?)?;
    let recipient = Recipient {
        key: arguments.next(),
        expect: arguments.map(|it| it.parse()).collect::<Result<_, _>>()?,
        ..Recipient::default()
    };
    println!("{:?}", verify(&file, &recipient, &Computed)?.outcome);
    Ok(())
}
