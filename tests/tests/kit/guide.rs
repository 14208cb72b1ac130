//! The author's guide is true: its worked example runs as it stands in `docs/tutorial.md`.

use std::fs;
use std::path::Path;

use anyhow::Context as _;
use aureole_tests::{Application, Node};
use serde_json::json;

use crate::author::{Author, block, checkout, ran};

/// The worked example of a page in `docs/`.
pub(crate) fn worked_example(page: &str) -> anyhow::Result<String> {
    let guide = fs::read_to_string(checkout()?.join("docs").join(page))?;
    let (_, rest) = guide
        .split_once("<!-- worked example -->\n```sh\n")
        .context("the guide has a worked example")?;
    let (script, _) = rest.split_once("```").context("the example ends")?;
    Ok(script.to_owned())
}

#[test]
fn the_tutorials_reader_forgets_a_copy_forges_a_proof_mends_it_and_uploads() -> anyhow::Result<()> {
    let node = Node::start()?;
    let author = Author::of("circles", Some(node.url()))?;
    let part = |name, kind| {
        block(
            "docs/tutorial.md",
            &format!("<!-- the {name} -->\n```{kind}\n"),
        )
    };
    let (mistake, finding) = (part("mistake", "rust")?, part("finding", "text")?);
    author.edit("circles/src/circuit.rs", "Ok(running)", &mistake)?;
    for (verb, mark) in [("test", "warning: "), ("fuzz", "SUSPICIOUS: ")] {
        let told = author.run(&["plugin", verb, "circles"])?;
        assert_eq!(told.code, Some(1), "{}", told.stderr);
        assert!(
            told.stdout.contains(&[mark, &finding].concat()),
            "{}",
            told.stdout
        );
        assert_eq!(
            told.stdout.matches("move apart").count(),
            1,
            "{}",
            told.stdout
        );
    }
    author
        .run(&["plugin", "build", "circles", "-o", "circles.wasm"])?
        .text()?;
    let registry = std::net::TcpListener::bind("127.0.0.1:0")?;
    let pushed = format!("circles --to oci://{}/circles", registry.local_addr()?);
    for what in ["circles", "circles.wasm", &pushed] {
        let line = format!("plugin publish {what}");
        let told = author.run(&Vec::from_iter(line.split(' ')))?;
        let says = |words| told.stderr.contains(words);
        assert!(
            told.code == Some(1) && says("can be forged") && says("move apart"),
            "{what}: {told:?}"
        );
    }
    registry.set_nonblocking(true)?;
    assert!(registry.accept().is_err(), "the registry was called");
    let listed = author.json(&["plugin", "list"])?;
    assert_eq!(listed["plugins"], json!([]));
    // A malformed file must not switch the search off.
    author.write("circles/audit.toml", "accepted = 1")?;
    let told = author.run(&["plugin", "publish", "circles"])?;
    assert!(
        told.code == Some(1) && told.stderr.contains("is malformed"),
        "{told:?}"
    );
    fs::remove_file(author.path().join("circles/audit.toml"))?;
    // The component's file comes without the crate's impossible example, which nothing can accept.
    let accept = ["--accept", "move apart", "--reason", "a trial"];
    author
        .run(&[&["plugin", "fuzz", "circles.wasm"], &accept[..]].concat())?
        .text()?;
    author.run(&["plugin", "publish", "circles.wasm"])?.text()?;

    author.write(
        "circles/examples/false.json",
        &part("false example", "json")?,
    )?;
    let script = format!("cd circles; {}", part("forgery", "sh")?);
    let said = ran(author.program(Path::new("/bin/sh"))?.args(["-uc", &script]))?.text()?;
    // `verify` gives the proof to upstream's verifier.
    let (_, verified) = said.split_once("\nvalid\n").context(said.clone())?;
    assert!(
        said.contains(&part("verdict", "text")?) && verified.contains("106"),
        "{said}"
    );

    let second_line = mistake
        .lines()
        .nth(1)
        .context("the mistake has two lines")?;
    author.edit(
        "circles/src/circuit.rs",
        second_line,
        &part("cure", "rust")?,
    )?;
    author.edit("circles/Cargo.toml", "0.1.0", "0.1.1")?;
    let script = format!(
        "aureole plugin key new publisher.key; cd circles; {}",
        part("upload", "sh")?
    );
    let said = ran(author
        .program(Path::new("/bin/sh"))?
        .args(["-euc", &script]))?
    .text()?;
    assert!(said.contains("3 * 5 * 7 is not 106: refuted"), "{said}");
    assert!(said.contains("circles@0.1.1  ready"), "{said}");
    Ok(())
}

#[test]
fn each_command_refuses_a_shape_with_fewer_constraints_than_assign() -> anyhow::Result<()> {
    let author = Author::of("circles", None)?;
    author.edit(
        "circles/src/plugin.rs",
        "shape(params.factors as usize)",
        "shape(params.factors as usize - 1)",
    )?;
    for line in [
        "check",
        "test",
        "fuzz",
        "publish",
        "prove -o proof --input input.json",
    ] {
        author.write("input.json", r#"{"factors": [3, 5, 7]}"#)?;
        let arguments = ["plugin"]
            .into_iter()
            .chain(line.split(' '))
            .chain(["circles"]);
        let told = author.run(&Vec::from_iter(arguments))?;
        let said = told.stdout + &told.stderr;
        let words = "`shape` and `assign` lay out different circuits: only `assign` enables selector 0 on row 2";
        assert!(
            told.code == Some(1) && said.contains(words),
            "{line}: {said}"
        );
    }
    Ok(())
}

#[test]
fn a_test_fails_for_an_entry_of_the_plugins_examples_that_is_out_of_date() -> anyhow::Result<()> {
    let author = Author::of("circles", None)?;
    author.edit(
        "circles/src/plugin.rs",
        r#"{"factors": ["3""#,
        r#"{"numbers": ["3""#,
    )?;
    for verb in ["test", "fuzz"] {
        let told = author.run(&["plugin", verb, "circles"])?;
        let said = told.stdout + &told.stderr;
        assert!(
            told.code == Some(1)
                && said.contains("EXAMPLES[0]")
                && said.contains("the fields are `factors`"),
            "{said}"
        );
    }
    Ok(())
}

#[test]
fn a_check_lists_what_a_node_looks_at() -> anyhow::Result<()> {
    let author = Author::of("circles", None)?;
    let checked = author.json(&["plugin", "check", "circles"])?;
    assert_eq!(checked["ok"], true, "{checked}");
    let steps: Vec<_> = checked["steps"]
        .as_array()
        .into_iter()
        .flatten()
        .filter_map(|step| step["step"].as_str())
        .collect();
    assert_eq!(
        steps,
        [
            "scan",
            "compile",
            "describe",
            "schemas",
            "parameters",
            "circuit",
            "keys",
            "determinism"
        ]
    );
    Ok(())
}

#[test]
fn a_crate_is_looked_at_by_its_folder() -> anyhow::Result<()> {
    let author = Author::of("circles", None)?;
    author.write("input.json", r#"{"factors": [3, 5, 7]}"#)?;
    for arguments in [
        &["plugin", "inspect", "circles"][..],
        &["plugin", "layout", "circles"],
        &["plugin", "fuzz", "circles", "--input", "input.json"],
    ] {
        let shown = author.json(arguments)?;
        assert_eq!(shown["plugin"], "circles@0.1.0", "{shown}");
    }
    Ok(())
}

#[test]
fn an_example_is_proved_by_name_with_its_parameters() -> anyhow::Result<()> {
    let author = Author::of("circles", None)?;
    let arguments = [
        "plugin",
        "prove",
        "circles",
        "--example",
        "other parameters are another circuit",
    ];
    let proved = author.json(&arguments)?;
    assert_eq!(
        proved["public_inputs"],
        json!({"product": "0x0000000000000000000000000000000000000000000000000000000000000018"})
    );
    let unknown = author.run(&["plugin", "prove", "circles", "--example", "none such"])?;
    assert!(
        unknown.stderr.contains("three factors of 30"),
        "{}",
        unknown.stderr
    );
    Ok(())
}

mod suite_main {
    use super::*;

    #[tokio::test]
    async fn the_guides_worked_example_ends_with_a_proof_from_a_node() -> anyhow::Result<()> {
        let node = Node::start()?;
        let author = Author::new(Some(node.url()))?;
        author.write("guide.sh", &worked_example("tutorial.md")?)?;
        let said = ran(author
            .program(Path::new("/bin/sh"))?
            .args(["-eu", "guide.sh"]))?
        .text()?;
        for word in [
            "a node with default limits takes it",
            "6 of 6 examples as expected\n",
            "circles@0.1.0  ready",
            "signer",
        ] {
            assert!(said.contains(word), "no {word:?} in {said}");
        }
        let verdicts = said.lines().filter(|line| *line == "valid").count();
        assert_eq!(verdicts, 2, "{said}");
        let plugin = node
            .client()?
            .plugin("circles", std::time::Duration::ZERO)
            .await?;
        assert!(
            plugin
                .signer
                .is_some_and(|signer| signer.starts_with("ed25519:"))
        );
        Ok(())
    }
}

mod suite_browser {
    use super::*;

    #[tokio::test]
    async fn the_tutorials_plugin_proves_in_the_manuals_vite_application_under_a_nodes_key()
    -> anyhow::Result<()> {
        let (node, author) = (Node::start()?, Author::of("circles", None)?);
        let component = author.path().join("circles.wasm").display().to_string();
        author
            .run(&["plugin", "build", "circles", "-o", &component])?
            .text()?;
        node.upload(fs::read(&component)?).await?;
        let key = node
            .circuit("circles", json!({"factors": 3}))
            .await?
            .key_digest;
        Application::new(&[])?.run(
            Some(&node),
            &["manual.mjs", &component, &key.context("no key")?],
        )
    }
}
