//! The commands of `docs/member.md` lead from a list to a verified vote, and to a contract that pays once.

use std::fs;
use std::path::Path;

use anyhow::Context as _;
use aureole_servers::forge;
use aureole_tests::{Node, Options};

use crate::author::{Author, checkout, ran};

/// The block of code that follows a text on the page.
fn block(after: &str) -> anyhow::Result<String> {
    let page = fs::read_to_string(checkout()?.join("docs/member.md"))?;
    let (_, rest) = page.split_once(after).context("the page has the block")?;
    Ok(rest.split("```").next().unwrap_or_default().to_owned())
}

/// Runs a block against a new node, and returns the output.
fn follow(marker: &str, unsafe_setup: bool) -> anyhow::Result<(Author, String)> {
    let node = Node::start_with(Options {
        first_party: true,
        unsafe_setup,
        ..Options::default()
    })?;
    let author = Author::new(Some(node.url()))?;
    author.write("page.sh", &block(&format!("<!-- {marker} -->\n```sh\n"))?)?;
    let output = ran(author
        .program(Path::new("/bin/sh"))?
        .args(["-eu", "page.sh"]))?
    .text()?;
    Ok((author, output))
}

fn root(output: &str) -> anyhow::Result<&str> {
    let root = output.lines().find_map(|line| line.strip_prefix("root "));
    Ok(root.context("no root was printed")?.trim())
}

#[test]
fn a_members_vote_verifies_under_the_groups_root_and_a_stranger_has_no_path() -> anyhow::Result<()>
{
    let (author, output) = follow("worked example", false)?;
    let manifest = fs::read_to_string(author.path().join("vote/bundle.json"))?;
    assert!(manifest.contains(root(&output)?), "{manifest}");

    let run = |line: &str| author.run(&line.split(' ').collect::<Vec<_>>());
    run("member identity stranger.secret")?.text()?;
    let refusal = run("member input stranger.secret --group group --scope 1 --message 1")?.stderr;
    assert!(refusal.contains("no path for this secret"), "{refusal}");
    Ok(())
}

#[test]
fn the_contract_accepts_a_claim_once_and_only_in_its_scope() -> anyhow::Result<()> {
    let (author, output) = follow("for Ethereum", true)?;
    let check = block("```solidity\n")?.replace("ROOT", root(&output)?);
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
