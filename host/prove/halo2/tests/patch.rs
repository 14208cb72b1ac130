//! The patch as cargo applies it, in a workspace of its own.

use std::{io, process::Command};

#[test]
fn an_unchanged_program_gets_our_prover_and_the_same_proof_by_the_patch() -> io::Result<()> {
    let judged = Command::new("../../../tests/library/judge.sh")
        .args([concat!(env!("CARGO_TARGET_TMPDIR"), "/patch"), "small"])
        .output()?;
    assert!(judged.status.success(), "{judged:#?}");
    Ok(())
}
