//! The patches and packages as cargo applies them, in workspaces of their own.

use std::{path::Path, process::Command};

use aureole_servers::Need;

fn judge(step: &str) -> anyhow::Result<()> {
    let folder = Path::new(env!("CARGO_TARGET_TMPDIR")).join("judge");
    let judged = Command::new("library/judge.sh")
        .arg(folder.join(step))
        .arg(step)
        .output()?;
    let [printed, errors] = [&judged.stdout, &judged.stderr].map(|it| String::from_utf8_lossy(it));
    assert!(judged.status.success(), "{printed}\n{errors}");
    Ok(())
}

#[test]
fn an_unchanged_program_gets_our_prover_and_the_same_proof_by_the_patch() -> anyhow::Result<()> {
    judge("small")
}

#[test]
fn the_packages_give_stocks_proofs_also_on_arm_and_wasm() -> anyhow::Result<()> {
    Need::Arm.require()?;
    Need::Node.require()?;
    judge("packages")
}

#[test]
fn the_patch_gives_upstreams_proofs_on_32_bit_arm_without_adx_and_on_a_phones_stack()
-> anyhow::Result<()> {
    Need::Arm.require()?;
    judge("processors")
}

mod suite_downstream {
    use super::*;

    #[test]
    fn the_suites_of_others_pass_on_our_prover_and_its_memory_stays_flat() -> anyhow::Result<()> {
        Need::Node.require()?;
        judge("suites")
    }
}
