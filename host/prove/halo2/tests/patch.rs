//! The patches and packages as cargo applies them, in workspaces of their own.

use std::{io, path::Path, process::Command};

fn judge(step: &str) -> io::Result<()> {
    let judged = Command::new("../../../tests/library/judge.sh")
        .arg(
            Path::new(env!("CARGO_TARGET_TMPDIR"))
                .join("judge")
                .join(step),
        )
        .arg(step)
        .output()?;
    assert!(judged.status.success(), "{judged:#?}");
    Ok(())
}

#[test]
fn an_unchanged_program_gets_our_prover_and_the_same_proof_by_the_patch() -> io::Result<()> {
    judge("small")
}

#[test]
fn the_suites_of_others_pass_on_our_prover_and_its_memory_stays_flat() -> io::Result<()> {
    judge("suites")
}

#[test]
fn the_packages_give_stocks_proofs_also_on_arm_and_wasm() -> io::Result<()> {
    judge("packages")
}
