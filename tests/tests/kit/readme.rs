//! A newcomer follows the README, the first proof and the tutorial.

use std::path::Path;

use anyhow::Context as _;
use aureole_servers::Need;
use aureole_tests::{KEY, Node, Options};

use crate::author::{Author, block, checkout, ran};
use crate::guide::worked_example;

/// Runs a script in the author's folder, and expects the verdict `valid` in its output.
fn follow(author: &Author, script: &str) -> anyhow::Result<()> {
    let mut shell = author.program(Path::new("/bin/sh"))?;
    let said = ran(shell.args(["-euc", script]))?.text()?;
    assert!(said.lines().any(|line| line == "valid"), "{said}");
    Ok(())
}

#[test]
fn curl_uploads_a_plugin_submits_an_input_and_fetches_the_proof() -> anyhow::Result<()> {
    // This node has no plugins, so the proofs depend on the uploads.
    let node = Node::start()?;
    let author = Author::new(None)?;
    std::os::unix::fs::symlink(checkout()?.join("plugins"), author.path().join("plugins"))?;
    std::fs::create_dir(author.path().join(".aureole"))?;
    author.write(".aureole/admin.key", KEY)?;
    let write_input = include_str!("../../../docs/first-proof.md")
        .lines()
        .find(|line| line.ends_with("> input.json"))
        .context("the page writes an input")?;
    for (page, before) in [("README.md", ""), ("docs/first-proof.md", write_input)] {
        let calls = block(page, "<!-- with curl -->\n```sh\n")?;
        let calls = calls.replace("http://127.0.0.1:8080", node.url());
        follow(&author, &format!("{before}\n{calls}"))?;
    }
    Ok(())
}

#[test]
fn the_tutorial_works_straight_after_the_readme() -> anyhow::Result<()> {
    let node = Node::start_with(Options {
        first_party: true,
        ..Options::default()
    })?;
    let author = Author::new(Some(node.url()))?;
    let example = "aureole prove range --example";
    assert!(include_str!("../../../README.md").contains(example));
    let own = block("README.md", "```sh\naureole plugin new")?;
    follow(
        &author,
        &format!("{example}\naureole plugin new{own}aureole verify product-proof"),
    )?;
    follow(&author, &worked_example("tutorial.md")?)
}

mod suite_core {
    use super::*;

    #[test]
    fn the_first_script_needs_no_build_and_the_program_accepts_its_proof() -> anyhow::Result<()> {
        let author = Author::new(None)?;
        let script = checkout()?.join(block("README.md", "```sh\nnode ")?.trim());
        let said = ran(author.program(&Need::Node.require()?)?.arg(script))?.text()?;
        assert!(
            said.starts_with("proof.json is valid. The prover"),
            "{said}"
        );
        follow(&author, "aureole verify proof.json")
    }
}
