//! The commands of `docs/member.md` lead from a list to a verified vote, and to a contract that pays once.

use std::fs;

use anyhow::Context as _;
use aureole_servers::forge;

use crate::author::{block, follow, ran};

const PAGE: &str = "docs/member.md";

fn root(output: &str) -> anyhow::Result<&str> {
    let root = output.lines().find_map(|line| line.strip_prefix("root "));
    Ok(root.context("no root was printed")?.trim())
}

#[test]
fn a_members_vote_verifies_under_the_groups_root_and_a_stranger_has_no_path() -> anyhow::Result<()>
{
    let (_node, author, output) = follow(PAGE, "worked example", false)?;
    let manifest = fs::read_to_string(author.path().join("vote.json"))?;
    assert!(manifest.contains(root(&output)?), "{manifest}");

    let run = |line: &str| author.run(&line.split(' ').collect::<Vec<_>>());
    run("member identity stranger.secret")?.text()?;
    let refusal = run("member input stranger.secret --group group --scope 1 --message 1")?.stderr;
    assert!(refusal.contains("no path for this secret"), "{refusal}");
    Ok(())
}

#[test]
fn the_contract_accepts_a_claim_once_and_only_in_its_scope() -> anyhow::Result<()> {
    let (_node, author, output) = follow(PAGE, "for Ethereum", true)?;
    let check = block(PAGE, "```solidity\n")?.replace("ROOT", root(&output)?);
    let check = check.replace("LAST_INDEX", "1").replace("SCOPE", "7");
    let verify = "if (!VERIFIER.verify";
    author.edit("app/src/App.sol", verify, &format!("{check}{verify}"))?;
    let app = author.path().join("app");
    let tested = ran(forge(&app)?.arg("test"))?.text()?;
    assert!(
        tested.contains("[PASS] test_AProofIsAcceptedOnce"),
        "{tested}"
    );

    author.edit("app/src/App.sol", "[3] != 7", "[3] != 8")?;
    assert!(
        ran(forge(&app)?.arg("test"))?
            .stdout
            .contains("[FAIL: InvalidProof()]")
    );
    Ok(())
}
