//! A new operator runs the README's command for a cluster, and follows its page. Each machine is a network namespace.
#![cfg(target_os = "linux")]

use std::fs::File;
use std::path::Path;
use std::process::{Child, Command, Stdio};

use anyhow::{Context as _, ensure};
use aureole_tests::{Net, binary, cli, eventually, params_dir, plugin, share_code};

/// A process that is killed when dropped.
struct Running(Child);

impl Drop for Running {
    fn drop(&mut self) {
        let _ = self.0.kill();
        let _ = self.0.wait();
    }
}

const README: &str = include_str!("../../../README.md");
const PAGE: &str = include_str!("../../../docs/operating/processes.md");

/// The first code in backticks that has these words.
fn shown(page: &'static str, words: &str) -> anyhow::Result<&'static str> {
    let mut spans = page.split('`');
    let code = spans.find(|span| span.contains(words));
    let code = code.with_context(|| format!("the page does not show `{words}`"))?;
    Ok(code.trim_start_matches("sh\n").trim())
}

#[tokio::test]
async fn the_readmes_cluster_makes_a_proof_and_gives_tokens_to_workers() -> anyhow::Result<()> {
    let (net, folder) = (Net::new(5)?, tempfile::tempdir()?);
    let url = format!("https://{}:8080", net.address(2));
    let run = |line: &str| {
        let words = line.trim_start_matches("aureole ").split(' ');
        let mut command = cli::command(&params_dir()?, Some(&url), folder.path())?;
        cli::run(command.env("AUREOLE_CA_FILE", "D/admin/ca.pem").args(words))
    };
    let mut init = shown(README, "cluster init --dir")?.to_owned();
    ensure!(init == shown(PAGE, "cluster init --dir")?, "{init}");
    for (host, name) in (1..).zip(["a:", "b:", "c:"]) {
        init = init.replace(name, &format!("{}:", net.address(host)));
    }
    run(&init)?.text()?;

    let names = "coordinator-1 coordinator-2 coordinator-3 worker-1 worker-2";
    // With `exec`, the node is the process that the test kills.
    let start = shown(PAGE, "aureole serve")?.replace("aureole serve", "exec \"$0\" serve");
    let mut processes = Vec::new();
    for (host, name) in (1..).zip(names.split(' ')) {
        let (original, own) = (
            folder.path().join("D").join(name),
            folder.path().join(format!("machine-{host}")),
        );
        ensure!(
            Command::new("cp")
                .arg("-r")
                .args([&original, &own])
                .status()?
                .success()
        );
        // Namespaces share their files, but another machine cannot read the original.
        std::fs::remove_dir_all(original)?;
        share_code(&own)?;
        let mut serve = net.command(host, Path::new("/bin/sh"));
        serve
            .args(["-euc", &start])
            .arg(binary()?)
            .current_dir(&own);
        serve.env("AUREOLE_PARAMS_DIR", params_dir()?);
        serve
            .stdout(Stdio::null())
            .stderr(File::create(own.with_extension("log"))?);
        processes.push(Running(serve.spawn()?));
    }
    eventually("the cluster's API", || async {
        Ok(run("plugin list --api-key-file D/admin/admin.key")?
            .text()
            .ok())
    })
    .await?;
    std::fs::write(folder.path().join("preimage.wasm"), plugin("preimage")?)?;
    for line in [
        "plugin upload preimage.wasm",
        "prove preimage --example -o proof",
    ] {
        run(&format!("{line} --api-key-file D/admin/admin.key"))?.text()?;
    }
    run("verify proof")?.text()?;

    let (new_token, _) = shown(PAGE, "cluster token new --dir")?
        .split_once(" > ")
        .context("the page writes the token into a file")?;
    let token = run(new_token)?.text()?;
    ensure!(
        token.starts_with("aureole-join-1.") && token.lines().count() == 1,
        "{token}"
    );
    let refused = run("cluster token new --role admin --dir D")?;
    ensure!(
        refused.code == Some(1) && refused.stderr.contains("cluster certificate"),
        "{refused:?}"
    );
    Ok(())
}
