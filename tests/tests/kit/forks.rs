//! A crate for another halo2 becomes a plugin as it is. `tests/forks/judge.sh` also takes PSE's fork, from git.

use crate::author::{Author, checkout, ran};

#[test]
fn each_forks_own_key_and_verifier_accept_the_proof_of_its_plugin() -> anyhow::Result<()> {
    let author = Author::new(None)?;
    let mut judge = author.program(&checkout()?.join("tests/forks/judge.sh"))?;
    let said = ran(judge.args(["zcash-0.3", "zcash-0.4", "zakura-2.2"]))?.text()?;
    assert_eq!(
        said.matches("its own verifier accepts").count(),
        3,
        "{said}"
    );
    Ok(())
}

#[test]
fn the_verifier_of_halo2_axiom_0_4_accepts_the_proof_of_its_plugin() -> anyhow::Result<()> {
    let author = Author::new(None)?;
    let mut judge = author.program(&checkout()?.join("tests/forks/judge.sh"))?;
    let said = ran(judge.arg("axiom-0.4.4"))?.text()?;
    assert!(said.contains("its own verifier accepts"), "{said}");
    Ok(())
}
