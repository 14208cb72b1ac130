//! The component that a node runs also proves on a user's device, under the same key.

use std::fs;
use std::path::Path;
use std::process::Command;

use anyhow::Context as _;
use aureole_handmade::{assembled, attacks};
use aureole_servers::Need;
use aureole_tests::midnight::{self, Midnight};
use aureole_tests::{Application, Node, Options, cli, fixture, plugin, verify_on_chain};
use halo2_axiom::halo2curves::bn256::Bn256;
use halo2_axiom::poly::{commitment::Params as _, kzg::commitment::ParamsKZG};
use serde_json::json;
use sha2::{Digest as _, Sha256};

/// Writes `own.params` for 2^11 rows, more than the repository has of a real ceremony. Returns their fingerprint.
pub(crate) fn own_ceremony(folder: &Path) -> anyhow::Result<String> {
    let mut file = Vec::new();
    ParamsKZG::<Bn256>::setup(11, rand_core::OsRng).write(&mut file)?;
    fs::write(folder.join("own.params"), &file)?;
    Ok(hex::encode(Sha256::digest(&file[file.len() - 128..])))
}

#[tokio::test]
async fn the_package_answers_as_a_node_does_and_keeps_its_limits() -> anyhow::Result<()> {
    let (app, node) = (
        Application::new(&[])?,
        Node::with_plugins(&["range"]).await?,
    );
    node.upload(fixture("workload")?).await?;
    let write = |name: &str, bytes: Vec<u8>| fs::write(app.path().join(name), bytes);
    write("workload.wasm", fixture("workload")?)?;
    write("fingerprint", own_ceremony(app.path())?.into())?;
    write(
        "imports.wasm",
        assembled(r#"(component (import "wasi:http/types@0.2.0" (instance)))"#),
    )?;
    let mut expected = Vec::new();
    for attack in attacks() {
        let code = match (attack.name, attack.code) {
            // These attack the clean-up, which a device never runs, or the log, which it does not keep.
            ("endless-post-return" | "log-storm" | "text-that-is-none", _) | (_, None) => continue,
            // There a table just stops growing, and this plugin tries for ever.
            ("table-bomb", _) => "plugin.timeout",
            (_, Some(code)) => code,
        };
        write(&format!("{}.wasm", attack.name), attack.build())?;
        expected.push((attack.name, code));
    }
    write("attacks.json", serde_json::to_vec(&expected)?)?;
    app.run(Some(&node), &["answers.mjs"])
}

#[test]
fn released_plugins_in_rust_and_c_keep_their_keys_and_their_contracts_accept_the_calldata()
-> anyhow::Result<()> {
    let app = Application::new(&[])?;
    let archive = concat!(
        env!("CARGO_MANIFEST_DIR"),
        "/released/0672a703/components.tar.xz"
    );
    let mut tar = Command::new("tar");
    midnight::run(
        tar.args(["-xf", archive, "./components"])
            .current_dir(app.path()),
    )?;
    app.run(None, &["components.mjs", "components"])?;
    // `shuffle` has challenges, and a second phase.
    for name in ["preimage-evm", "shuffle"] {
        let folder = app.path().join("components").join(name);
        let contract = serde_json::from_slice(&fs::read(folder.join("contract.json"))?)?;
        verify_on_chain(&folder, &contract, "proof")?;
    }
    Ok(())
}

mod suite_browser {
    use super::*;

    #[tokio::test]
    async fn every_bundled_plugin_proves_in_chromium_under_a_nodes_key() -> anyhow::Result<()> {
        let app = Application::new(&[])?;
        let (ceremony, params) = (own_ceremony(app.path())?, app.path().join("params"));
        let import = ["params", "import", "own.params", "--trust", &ceremony];
        cli::aureole_with(&params, None, app.path(), import)?.text()?;
        let node = Node::start_with(Options {
            config: format!("ceremony_dir = {:?}\n", params.join("bn254")),
            ..Options::default()
        })?;
        let mut plugins = json!({});
        for name in
            "lean-imt liabilities member member-evm merkle preimage preimage-evm range".split(' ')
        {
            let mut params = node
                .upload(plugin(name)?)
                .await?
                .default_params
                .context("no parameters")?;
            if ["lean-imt", "member-evm"].contains(&name) {
                params["$ceremony"] = json!(ceremony);
            }
            let key = node.circuit(name, params.clone()).await?.key_digest;
            plugins[name] = json!({"params": params, "key": key});
        }
        fs::write(app.path().join("plugins.json"), plugins.to_string())?;
        app.run(None, &["vite.mjs"])
    }

    #[test]
    fn sites_prove_under_strict_policies_and_without_threads_or_name_the_missing_file()
    -> anyhow::Result<()> {
        Application::new(&[])?.run(None, &["sites.mjs"])
    }

    #[test]
    fn sites_prove_and_verify_under_each_bundler() -> anyhow::Result<()> {
        Application::new(&[])?.run(None, &["bundlers.mjs"])
    }

    #[test]
    fn sites_prove_and_verify_in_webkit() -> anyhow::Result<()> {
        Need::WebKit.require()?;
        Application::new(&[])?.run(None, &["webkit.mjs"])
    }

    #[test]
    fn sites_need_no_feature_that_the_oldest_browsers_lack() -> anyhow::Result<()> {
        Application::new(&[])?.run(None, &["oldest.mjs"])
    }

    #[test]
    fn midnights_verifier_accepts_a_wallets_proofs_of_output_and_sign() -> anyhow::Result<()> {
        let app = Application::new(&[
            "@midnight-ntwrk/ledger-v8@8.1.0",
            "@midnight-ntwrk/zkir-v2@2.1.0",
        ])?;
        let theirs = Midnight::open(&app.path().join("midnight"))?;
        // This also cuts the parameters for that circuit's k.
        midnight::run(&mut theirs.peer("keys", &midnight::request("zswap-sign")))?;
        app.run(None, &["midnight.mjs", "midnight"])?;
        for name in ["output", "sign"] {
            let file = |ending| theirs.folder.join(name).with_extension(ending);
            theirs.judge(&file("request"), &fs::read(file("answer"))?)?;
        }
        Ok(())
    }
}
