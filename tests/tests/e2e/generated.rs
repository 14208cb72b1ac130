//! The manual's commands generate clients from a node's OpenAPI document, and each client gets a proof.

use std::fs;
use std::path::Path;
use std::process::Command;

use anyhow::{Context as _, ensure};
use aureole_servers::Need;
use aureole_tests::{KEY, Node, http, plugin_path};

const MANUAL: &str = include_str!("../../../docs/clients.md");

fn run(command: &mut Command) -> anyhow::Result<()> {
    let output = command.env("NO_PROXY", "127.0.0.1").output()?;
    let said = [output.stdout, output.stderr].concat();
    ensure!(
        output.status.success(),
        "{}",
        String::from_utf8_lossy(&said)
    );
    Ok(())
}

/// Generates a client into `src/client` of a new folder, and runs a program of `tests/generated` there.
/// `interpreter` gets that new folder.
fn proves(
    generator: &str,
    program: &str,
    interpreter: impl FnOnce(&Path) -> anyhow::Result<Command>,
) -> anyhow::Result<()> {
    let tool = Need::Generator.require()?;
    let (node, folder) = (Node::start()?, tempfile::tempdir()?);
    let sources = folder.path().join("src");
    fs::create_dir(&sources)?;
    fs::write(
        sources.join("openapi.json"),
        http::get(node.url(), "/openapi.json")?.body,
    )?;
    let start = format!("openapi-generator-cli generate -g {generator} ");
    let line = MANUAL.lines().find(|line| line.starts_with(&start));
    let arguments = line.context("the manual lacks the command")?.split(' ');
    run(Command::new(tool)
        .args(arguments.skip(1))
        .current_dir(&sources))?;
    run(interpreter(folder.path())?
        .arg(
            Path::new(env!("CARGO_MANIFEST_DIR"))
                .join("generated")
                .join(program),
        )
        .args([node.url(), KEY])
        .arg(std::path::absolute(plugin_path("preimage")?)?)
        .current_dir(sources.join("client")))
}

#[test]
fn a_generated_python_client_gets_a_proof() -> anyhow::Result<()> {
    proves("python", "prove.py", |_| {
        let mut python = Command::new(Need::Generator.folder().join("bin/python"));
        python.env("PYTHONPATH", ".");
        Ok(python)
    })
}

#[test]
fn a_generated_go_client_gets_a_proof() -> anyhow::Result<()> {
    let mut go = Command::new(Need::Go.require()?);
    proves("go", "prove.go", |folder| {
        go.env("GOPATH", format!("{}:{}", folder.display(), Need::GOPATH));
        go.envs([("GO111MODULE", "off"), ("CGO_ENABLED", "0")])
            .arg("run");
        Ok(go)
    })
}

#[test]
fn a_generated_typescript_client_compiles_strictly_and_gets_a_proof() -> anyhow::Result<()> {
    let node = Command::new(Need::Node.require()?);
    proves("typescript-fetch", "prove.mjs", |folder| {
        let tsc = Need::Generator.folder().join("npm/node_modules/.bin/tsc");
        let arguments = "--strict --module commonjs --target es2022 src/client/index.ts";
        run(Command::new(tsc)
            .args(arguments.split(' '))
            .current_dir(folder))?;
        Ok(node)
    })
}
