//! `aureole apply` makes a node match a file, changes nothing twice, and removes only what the file says.

use std::fs;

use aureole_client::rest::{PluginState, Sharing};
use aureole_ledger::Digest;
use aureole_tests::cli::{self, CommandOutput};
use aureole_tests::{Node, Options, plugin};
use serde_json::Value;
use tempfile::TempDir;

const CEREMONY: &[u8] =
    include_bytes!("../../../host/prove/kzg/tests/data/powersOfTau28_hez_final_08.ptau");

/// An operator's folder, with `merkle.wasm` and the signing key `key`.
pub(crate) struct Operator {
    pub(crate) folder: TempDir,
    pub(crate) digest: String,
    pub(crate) signer: String,
    url: String,
}

impl Operator {
    pub(crate) fn new() -> anyhow::Result<Self> {
        let (folder, component) = (tempfile::tempdir()?, plugin("merkle")?);
        fs::write(folder.path().join("merkle.wasm"), &component)?;
        // These tests are not about the search that `plugin publish` runs.
        let accepted = "[[accepted]]\nrule = 'not_searched'\nregion = '/leaves'\nplaces = 1\nreason = 'first-party'";
        fs::write(folder.path().join("audit.toml"), accepted)?;
        let key = cli::aureole(
            None,
            folder.path(),
            "--output json plugin key new key".split(' '),
        )?
        .json()?;
        Ok(Self {
            folder,
            digest: Digest::of(&component).to_string(),
            signer: key["public_key"].as_str().unwrap_or_default().to_owned(),
            url: format!("http://127.0.0.1:{}", aureole_servers::free_port()?),
        })
    }

    /// Starts the node that later commands call.
    pub(crate) fn start(&mut self, require_signature: bool) -> anyhow::Result<Node> {
        let config = format!(
            "[plugins]\ntrusted_signers = ['{}']\nrequire_signature = {require_signature}\n",
            self.signer
        );
        let node = Node::start_with(Options {
            config,
            ..Options::default()
        })?;
        self.url = node.url().to_owned();
        Ok(node)
    }

    pub(crate) fn write(&self, name: &str, content: impl AsRef<[u8]>) -> anyhow::Result<()> {
        Ok(fs::write(self.folder.path().join(name), content)?)
    }

    pub(crate) fn run(&self, line: &str) -> anyhow::Result<CommandOutput> {
        cli::aureole(Some(&self.url), self.folder.path(), line.split_whitespace())
    }

    /// Expects a command to fail with these words, and to show no password.
    pub(crate) fn fails(&self, line: &str, words: &str) -> anyhow::Result<()> {
        let output = self.run(line)?;
        let said = output.stdout + &output.stderr;
        assert_eq!(output.code, Some(1), "{said}");
        assert!(
            said.contains(words) && !said.contains("swordfish"),
            "expected `{words}`: {said}"
        );
        Ok(())
    }

    /// Applies a file, and expects these statuses of its entries.
    pub(crate) fn applies(&self, file: &str, flags: &str, expected: &[&str]) -> anyhow::Result<()> {
        self.write("cluster.toml", file)?;
        let output = self.run(&format!("--output json apply cluster.toml {flags}"))?;
        assert_eq!(
            output.code,
            Some(expected.contains(&"failed").into()),
            "{output:?}"
        );
        let report: Value = serde_json::from_str(&output.stdout)?;
        let entries = report["entries"].as_array().into_iter().flatten();
        let statuses: Vec<_> = entries.filter_map(|it| it["status"].as_str()).collect();
        assert_eq!(statuses, expected, "{report:#}");
        Ok(())
    }

    fn entry(&self, source: &str) -> String {
        format!(
            "[[plugin]]\nsource = '{source}'\nsha256 = '{}'\n",
            self.digest
        )
    }
}

/// Serves a file until the test ends, and returns its URL.
async fn serve(content: Vec<u8>) -> anyhow::Result<String> {
    let listener = tokio::net::TcpListener::bind("127.0.0.1:0").await?;
    let url = format!("http://{}/file?token=swordfish", listener.local_addr()?);
    let router = axum::Router::new().fallback(move || std::future::ready(content.clone()));
    tokio::spawn(axum::serve(listener, router).into_future());
    Ok(url)
}

#[tokio::test]
async fn a_file_is_planned_then_applied_once_and_removes_only_what_it_names() -> anyhow::Result<()>
{
    let mut operator = Operator::new()?;
    let node = operator.start(false)?;
    let (client, merkle) = (node.client()?, operator.entry("merkle.wasm"));
    let file = format!(
        "{merkle}share = ['zeta', 'acme']\ncircuits = [{{depth = 2}}, '{{\"depth\": 3.0}}']\n\
         [[tenant]]\nname = 'acme'\nweight = 7\nquotas = {{live_tasks = 5, core_seconds = 900}}\n\
         [[tenant]]\nname = 'zeta'\nsuspended = true\n"
    );
    let trail = client.audit().await?;
    operator.applies(&file, "--dry-run", &["planned"; 5])?;
    assert!(client.plugins().await?.plugins.is_empty());
    assert_eq!(client.audit().await?, trail);

    operator.applies(&file, "", &["changed"; 5])?;
    assert!(client.tenant("zeta").await?.suspended);
    let trail = client.audit().await?;
    let from_windows = format!("\u{feff}{}", file.replace('\n', "\r\n"));
    operator.applies(&from_windows, "", &["unchanged"; 5])?;
    assert_eq!(client.audit().await?, trail);

    operator.run("plugin sign merkle.wasm --key key")?.text()?;
    let less = format!("{merkle}[[tenant]]\nname = 'acme'\nquotas.live_tasks = 'unlimited'");
    operator.applies(&less, "--dry-run", &["planned"; 2])?;
    operator.applies(&less, "", &["changed"; 2])?;
    let acme = client.tenant("acme").await?;
    assert_eq!(
        (
            acme.weight,
            acme.quotas.live_tasks,
            acme.quotas.core_seconds
        ),
        (7, None, Some(900))
    );
    let shown = client.plugins().await?.plugins.remove(0);
    assert_eq!(shown.signer, Some(format!("ed25519:{}", operator.signer)));
    let with = vec!["acme".into(), "zeta".into()];
    assert_eq!(shown.sharing, Some(Sharing::Shared { with }));

    let retired = format!("{merkle}retired = true");
    for (file, state) in [
        (&retired, PluginState::Retired),
        (&merkle, PluginState::Ready),
    ] {
        operator.applies(file, "--dry-run", &["planned"])?;
        operator.applies(file, "", &["changed"])?;
        operator.applies(file, "", &["unchanged"])?;
        assert_eq!(client.plugins().await?.plugins[0].state, state);
    }
    Ok(())
}

#[tokio::test(flavor = "multi_thread")]
async fn a_download_needs_its_digest_and_signature_and_a_failed_entry_stops_no_other()
-> anyhow::Result<()> {
    let mut operator = Operator::new()?;
    let node = operator.start(true)?;
    operator.write(
        "cluster.toml",
        operator.entry(&serve(plugin("range")?).await?),
    )?;
    operator.fails("apply cluster.toml", "the source has the SHA-256")?;
    let merkle = operator.entry(&serve(plugin("merkle")?).await?);
    operator.write("cluster.toml", &merkle)?;
    operator.fails("apply cluster.toml", "plugin.unsigned")?;
    assert!(node.client()?.plugins().await?.plugins.is_empty());

    operator.run("plugin sign merkle.wasm --key key")?.text()?;
    fs::remove_file(operator.folder.path().join("key"))?;
    let file = format!(
        "{merkle}signature = 'merkle.wasm.aureole-sig'\ncircuits = [{{depth = 999}}, {{depth = 2}}]"
    );
    operator.applies(&file, "", &["changed", "failed", "changed"])?;
    operator.run("plugin upload merkle.wasm")?.text()?;
    Ok(())
}

#[tokio::test(flavor = "multi_thread")]
async fn a_ceremony_is_imported_once_and_only_under_its_own_name() -> anyhow::Result<()> {
    let mut operator = Operator::new()?;
    let node = Node::start_with(Options {
        own_params: true,
        ..Options::default()
    })?;
    node.url().clone_into(&mut operator.url);
    let source = serve(CEREMONY.to_vec()).await?;
    let file = |name| format!("[[ceremony]]\nname = '{name}'\nk = 8\nsource = '{source}'");
    operator.applies(&file("pse-80"), "--params-dir . --dry-run", &["failed"])?;
    operator.applies(&file("pse-80"), "--params-dir .", &["failed"])?;
    operator.applies(&file("hermez"), "--params-dir . --dry-run", &["planned"])?;
    operator.fails("apply cluster.toml", "--params-dir")?;
    operator.applies(&file("hermez"), "--params-dir .", &["changed"])?;
    operator.applies(&file("hermez"), "--params-dir .", &["unchanged"])?;
    let folder = operator.folder.path();
    let listed = cli::aureole_with(folder, None, folder, ["params", "list"])?.text()?;
    assert!(listed.contains("2^8 rows  hermez"), "{listed}");

    // A ceremony that the cluster has needs no folder.
    let flag = format!("--params-dir {}", node.data_dir().join("params").display());
    operator.applies(&file("hermez"), &flag, &["changed"])?;
    let imported = async || Ok(node.client()?.ceremonies().await?.ceremonies.pop());
    assert_eq!(
        aureole_tests::eventually("the import", imported).await?.k,
        8
    );
    operator.applies(&file("hermez"), "--dry-run", &["unchanged"])
}

#[test]
fn a_mistake_in_the_file_is_named_before_any_node_is_called() -> anyhow::Result<()> {
    let operator = Operator::new()?;
    let merkle = operator.entry("merkle.wasm");
    let forged = format!(
        "{merkle}signature = 'ed25519:{}:{}'",
        operator.signer,
        "07".repeat(64)
    );
    for (file, words) in [
        ("", "cluster.toml has no entries"),
        ("# [[tenant]]\nplugin = []", "cluster.toml has no entries"),
        ("[[plugins]]", "line 1: unknown field `plugins`"),
        ("[[plugin]]\nsource = 'a.wasm'", "missing field `sha256`"),
        ("[[tenant]]\nname = 'Acme'", "line 2: a tenant id"),
        (
            "[[tenant]]\nname = 'a'\nquotas.live_tasks = -1",
            "line 3: a quota",
        ),
        (
            &operator.entry("ftp://me:swordfish@localhost/a"),
            "line 2: expected a path",
        ),
        (
            "[[plugin]]\nsource = 'oci://team/merkle:1'",
            "line 2: expected oci://",
        ),
        (
            &format!("{merkle}share = 'acme'"),
            "line 4: `share` must be",
        ),
        (&merkle.repeat(2), "twice"),
        (
            &format!("{merkle}retired = true\ndefault = true"),
            "cannot be the default",
        ),
        (&forged, "does not match"),
    ] {
        operator.write("cluster.toml", file)?;
        operator.fails("apply cluster.toml", words)?;
    }
    Ok(())
}
