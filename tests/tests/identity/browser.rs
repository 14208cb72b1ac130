//! The authority's file for browsers vouches for the API's hosts, and for no other site. OpenSSL is the judge.

use std::fs;
use std::path::Path;
use std::process::Command;

use anyhow::ensure;
use aureole_client::{Client, Retries};
use aureole_servers::Need;
use aureole_tests::{KEY, Node, Options, cli};

const BROWSERS: &str = "D/admin/browser-ca.pem";

fn run(folder: &Path, line: &str) -> anyhow::Result<String> {
    cli::aureole(None, folder, line.split(' '))?.text()
}

fn openssl(folder: &Path, line: &str) -> anyhow::Result<bool> {
    let mut command = Command::new(Need::OpenSsl.require()?);
    let output = command.args(line.split(' ')).current_dir(folder).output()?;
    Ok(output.status.success())
}

/// Whether a file of authorities vouches for a server that also sends the unlimited authority.
fn vouches(folder: &Path, trusted: &str, server: &str) -> anyhow::Result<bool> {
    let strictly = "verify -x509_strict -no-CApath -purpose sslserver -untrusted D/ca.pem";
    openssl(folder, &format!("{strictly} -CAfile {trusted} {server}"))
}

/// Whether browsers accept a certificate for this name from a holder of `ca.key`.
fn can_sign(folder: &Path, name: &str) -> anyhow::Result<bool> {
    let new = "req -x509 -nodes -newkey ec -pkeyopt ec_paramgen_curve:P-256 -keyout site.key -out site.pem \
               -subj /O=site -CA D/ca.pem -CAkey D/ca.key -addext basicConstraints=CA:FALSE";
    ensure!(openssl(
        folder,
        &format!("{new} -addext subjectAltName={name}")
    )?);
    ensure!(vouches(folder, "D/ca.pem", "site.pem")?, "{name}");
    vouches(folder, BROWSERS, "site.pem")
}

#[test]
fn the_file_covers_exactly_the_hosts_also_after_new_hosts_and_a_new_authority() -> anyhow::Result<()>
{
    let folder = tempfile::tempdir()?;
    let folder = folder.path();
    let said = run(
        folder,
        "cluster init --dir D --coordinators dev:7400 --https 10.0.0.1:8080",
    )?;
    ensure!(said.contains(BROWSERS), "{said}");
    let api = "D/coordinator-1/tls/api.pem";
    let is_limited = || {
        ensure!(vouches(folder, BROWSERS, api)?);
        for name in [
            "DNS:bank.example",
            "DNS:bank.dev",
            "DNS:coordinator.aureole.internal",
            "IP:10.0.0.2",
            "IP:::2",
        ] {
            ensure!(!can_sign(folder, name)?, "{name}");
        }
        Ok(())
    };
    is_limited()?;
    ensure!(can_sign(folder, "DNS:dev")? && !can_sign(folder, "DNS:a.proofs.example")?);

    run(
        folder,
        "cluster certificate --dir D --role gateway --name g -o elsewhere --https *.proofs.example",
    )?;
    ensure!(vouches(folder, BROWSERS, "elsewhere/api.pem")?);
    is_limited()?;
    // A renewal asks nothing of browsers.
    let before = fs::read(folder.join(BROWSERS))?;
    run(
        folder,
        "cluster certificate --dir D --role gateway --name g -o elsewhere",
    )?;
    ensure!(fs::read(folder.join(BROWSERS))? == before);

    for step in ["new", "renew", "drop"] {
        ensure!(vouches(folder, BROWSERS, "elsewhere/api.pem")?, "{step}");
        run(folder, &format!("cluster authority {step} --dir D --force"))?;
        is_limited()?;
    }
    ensure!(!vouches(folder, BROWSERS, "elsewhere/api.pem")?);
    ensure!(can_sign(folder, "DNS:a.proofs.example")?);

    // A cluster of an earlier release has no such file, and gets it with its next certificate.
    fs::remove_file(folder.join(BROWSERS))?;
    run(
        folder,
        "cluster certificate --dir D --role admin --name admin -o D/admin",
    )?;
    is_limited()
}

#[tokio::test]
async fn a_client_with_the_file_for_browsers_reaches_the_api() -> anyhow::Result<()> {
    let node = Node::start_with(Options {
        https: true,
        ..Options::default()
    })?;
    let file = node.data_dir().join("../made/admin/browser-ca.pem");
    let client = Client::builder(node.url()).authorities(fs::read(file)?);
    client
        .key(KEY)
        .retries(Retries::NONE)
        .build()?
        .plugins()
        .await?;
    Ok(())
}
