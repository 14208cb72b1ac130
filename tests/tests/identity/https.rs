//! The API over TLS: its clients, and the files that operators have.

use std::fs;
use std::path::Path;
use std::process::{Command, Output};

use anyhow::{Context as _, ensure};
use aureole_client::{Client, Retries};
use aureole_grpc::v1::{self, plugins_client::PluginsClient};
use aureole_servers::{Need, free_address};
use aureole_tests::{KEY, Node, Options, binary, eventually, preimage_input};
use tonic::transport::{Certificate, Channel, ClientTlsConfig};

const PYTHON: &str = "import asyncio, json, aureole
node, given = aureole.Aureole(), json.load(open(INPUT))
assert node.proof(node.prove('preimage', given))
assert asyncio.run(aureole.AsyncAureole().prove('preimage', given)).state == 'done'";

const JAVASCRIPT: &str = "import { readFileSync } from 'node:fs';
import { Aureole } from './aureole.mjs';
const node = new Aureole();
const task = await node.submit({ plugin: 'preimage', input: JSON.parse(readFileSync(INPUT)) });
for await (const _ of node.watch(task));
if (!(await node.proof(task)).length) throw new Error('no proof');";

/// Makes two authorities, one below the other, and keys and certificates as other tools write them.
const FILES: &str = r#"
new() { n=$1; shift; openssl req -x509 -nodes -days 2 -subj /CN=$n -keyout $n.key -out $n.pem "$@"; }
own() { n=$1; shift; new $n -CA middle.pem -CAkey middle.key -addext basicConstraints=CA:FALSE \
    -addext subjectAltName=IP:127.0.0.1 "$@"; cat $n.pem middle.pem > $n.chain; }
ec='-newkey ec -pkeyopt ec_paramgen_curve'
new root $ec:P-256
new middle $ec:P-256 -CA root.pem -CAkey root.key
own rsa -newkey rsa:2048
own ec $ec:P-384
own p521 $ec:P-521
own k256 $ec:secp256k1
openssl rsa -in rsa.key -traditional -out pkcs1.key
{ openssl ecparam -name secp384r1; openssl ec -in ec.key; } > sec1.key
for part in rsa.pem middle.pem; do printf '\357\273\277'; sed 's/$/\r/' $part; done > windows.chain
iconv -t UTF-16 rsa.key > windows.key
cat middle.pem ec.key ec.pem > all.pem
openssl pkey -in ec.key -aes128 -passout pass:secret -out encrypted.key
openssl x509 -in ec.pem -outform der -out ec.der
head -c -90 ec.chain > cut.chain
"#;

fn with_https(config: String) -> anyhow::Result<Node> {
    Node::start_with(Options {
        config,
        https: true,
        ..Options::default()
    })
}

fn files() -> anyhow::Result<tempfile::TempDir> {
    Need::OpenSsl.require()?;
    let folder = tempfile::tempdir()?;
    let mut shell = Command::new("sh");
    let made = shell.args(["-ec", FILES]).current_dir(&folder).output()?;
    ensure!(made.status.success(), "{}", errors(&made));
    Ok(folder)
}

fn errors(output: &Output) -> String {
    String::from_utf8_lossy(&output.stderr).into_owned()
}

fn start_with_files(folder: &Path, certificate: &str, key: &str) -> anyhow::Result<Node> {
    let [certificate, key] = [certificate, key].map(|name| folder.join(name));
    let (certificate, key) = (certificate.display(), key.display());
    Node::start_with(Options {
        config: format!("[http]\ncertificate_file = '{certificate}'\nkey_file = '{key}'"),
        ..Options::default()
    })
}

fn trusting(file: &Path, url: &str) -> anyhow::Result<Client> {
    let builder = Client::builder(url).authorities(fs::read(file)?);
    Ok(builder.key(KEY).retries(Retries::NONE).build()?)
}

#[tokio::test]
async fn every_client_proves_with_the_authoritys_file_and_asks_for_it_without() -> anyhow::Result<()>
{
    let node = with_https(String::new())?.having(&["preimage"]).await?;
    let input = node.data_dir().join("input.json");
    fs::write(&input, preimage_input(7).to_string())?;
    let [input, proof] = [input, node.data_dir().join("proof")].map(|it| it.display().to_string());
    let [python, javascript] =
        [PYTHON, JAVASCRIPT].map(|it| it.replace("INPUT", &format!("'{input}'")));
    let clients = Path::new(env!("CARGO_MANIFEST_DIR")).join("../host/client");
    for (program, folder, arguments) in [
        (
            binary()?,
            ".",
            vec!["prove", "preimage", "--input", &input, "-o", &proof],
        ),
        (Need::Python.require()?, "python", vec!["-Bc", &python]),
        (
            Need::Node.require()?,
            "typescript",
            vec!["--input-type=module", "-e", &javascript],
        ),
    ] {
        let run = |file: &Path| {
            let mut command = Command::new(&program);
            command.args(&arguments).current_dir(clients.join(folder));
            command.envs([("AUREOLE_URL", node.url()), ("AUREOLE_KEY", KEY)]);
            command.env_remove("AUREOLE_KEY_FILE");
            command.env("AUREOLE_CA_FILE", file).output()
        };
        let trusted = run(&node.ca_file())?;
        ensure!(trusted.status.success(), "{}", errors(&trusted));
        for (file, cause) in [
            ("", "unknown authority; set AUREOLE_CA_FILE"),
            ("missing.pem", "AUREOLE_CA_FILE names missing.pem"),
            (&input, "no certificate in PEM form"),
        ] {
            let said = errors(&run(Path::new(file))?);
            ensure!(said.contains(cause), "{}: {said}", program.display());
        }
    }
    Ok(())
}

#[tokio::test]
async fn grpc_shares_the_port_and_a_client_without_tls_is_told_so() -> anyhow::Result<()> {
    let node = with_https(String::new())?;
    let list = async |channel: Channel| {
        let mut request = tonic::Request::new(v1::ListPluginsRequest::default());
        let bearer = format!("Bearer {KEY}").parse()?;
        request.metadata_mut().insert("authorization", bearer);
        anyhow::Ok(PluginsClient::new(channel).list_plugins(request).await?)
    };
    let authority = Certificate::from_pem(fs::read(node.ca_file())?);
    let secure = Channel::from_shared(node.url().to_owned())?;
    let secure = secure.tls_config(ClientTlsConfig::new().ca_certificate(authority))?;
    list(secure.connect_lazy()).await?;

    let plain = node.url().replace("https", "http");
    let refused = list(Channel::from_shared(plain.clone())?.connect_lazy()).await;
    let refused = refused.err().context("gRPC without TLS was served")?;
    ensure!(refused.to_string().contains("https://"), "{refused}");
    let refused = aureole_tests::client(&plain)?.plugins().await.err();
    let code = refused.as_ref().and_then(aureole_client::Error::code);
    ensure!(code == Some("request.plain_http"), "{refused:?}");
    Ok(())
}

#[tokio::test]
async fn midnights_port_can_use_the_same_certificate() -> anyhow::Result<()> {
    let address = free_address()?;
    let node = with_https(format!(
        "[midnight]\nlisten = '{address}'\ntls = true\nfetch = false"
    ))?;
    // The port has none of the API's routes, so any answer of the node will do.
    let wallet = trusting(&node.ca_file(), &format!("https://{address}"))?;
    let answer = wallet.plugins().await.err();
    let is_served = matches!(
        answer,
        Some(aureole_client::Error::Foreign { status: 404, .. })
    );
    ensure!(is_served, "{answer:?}");
    Ok(())
}

#[tokio::test]
async fn ordinary_files_serve_and_wrong_ones_are_refused_with_the_cause() -> anyhow::Result<()> {
    let folder = files()?;
    let folder = folder.path();
    for (certificate, key) in [
        ("rsa.chain", "pkcs1.key"),
        ("ec.chain", "sec1.key"),
        ("p521.chain", "p521.key"),
        ("windows.chain", "windows.key"),
        ("all.pem", "all.pem"),
    ] {
        let node = start_with_files(folder, certificate, key)?;
        let client = trusting(&folder.join("root.pem"), node.url())?;
        client.plugins().await.context(certificate)?;
    }
    for (certificate, key, cause) in [
        ("rsa.chain", "ec.key", "ec.key is not the key of"),
        ("ec.key", "ec.chain", "exchanged"),
        ("ec.chain", "ec.chain", "no whole private key"),
        ("ec.chain", "encrypted.key", "with a password"),
        ("k256.chain", "k256.key", "P-256 or P-384"),
        ("ec.der", "ec.key", "binary form"),
        ("cut.chain", "ec.key", "cut off"),
        ("ec.chain", "missing.key", "missing.key cannot be read"),
    ] {
        let refused = start_with_files(folder, certificate, key)
            .err()
            .context(cause)?;
        ensure!(format!("{refused:#}").contains(cause), "{refused:#}");
    }
    Ok(())
}

#[tokio::test]
async fn a_gateway_takes_files_behind_a_swapped_link_and_keeps_its_own_over_wrong_ones()
-> anyhow::Result<()> {
    let (first, second) = (files()?, files()?);
    let link = first.path().join("current");
    std::os::unix::fs::symlink(&first, &link)?;
    let node = start_with_files(&link, "ec.chain", "ec.key")?;

    fs::copy(link.join("cut.chain"), link.join("ec.chain"))?;
    eventually("a warning", || async {
        Ok(node.log()?.contains("cut off").then_some(()))
    })
    .await?;
    trusting(&link.join("root.pem"), node.url())?
        .plugins()
        .await?;

    std::os::unix::fs::symlink(&second, first.path().join("next"))?;
    fs::rename(first.path().join("next"), &link)?;
    let client = trusting(&link.join("root.pem"), node.url())?;
    eventually("the new certificate", || async {
        Ok(client.plugins().await.ok())
    })
    .await?;
    Ok(())
}
