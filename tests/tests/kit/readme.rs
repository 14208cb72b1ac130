//! A newcomer follows the README and then the tutorial, in one folder and with one node.

use std::path::Path;

use aureole_tests::{Node, Options};

use crate::author::{Author, ran};
use crate::guide::worked_example;

#[test]
fn the_tutorial_works_straight_after_the_readme() -> anyhow::Result<()> {
    let node = Node::start_with(Options {
        first_party: true,
        ..Options::default()
    })?;
    let author = Author::new(Some(node.url()))?;
    let follow = |script: &str| {
        let mut shell = author.program(Path::new("/bin/sh"))?;
        ran(shell.args(["-euc", script]))?.text()
    };
    // The README's other blocks build the program, or start nodes.
    let readme: String = include_str!("../../../README.md")
        .split("```")
        .filter_map(|block| block.strip_prefix("sh\n"))
        .filter(|block| block.contains("aureole prove"))
        .collect();
    assert!(readme.contains("aureole plugin new"), "{readme}");
    for script in [readme, worked_example("tutorial.md")?] {
        let said = follow(&script)?;
        assert!(said.lines().any(|line| line == "valid"), "{said}");
    }
    Ok(())
}
