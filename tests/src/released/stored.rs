//! A released node whose blobs are in an object store, with stored verifying keys, proofs of many inputs,
//! sums for bills, and the proof files that its users hold.

use std::fs;
use std::path::Path;
use std::time::Duration;

use anyhow::{Context as _, ensure};
use aureole_servers::Minio;
use serde_json::{Value, json};

use super::ethereum::{self, PARAMS};
use super::{Caller, ReleasedData, lost};
use crate::{KEY, Node, Options, cli, eventually, params_dir, plugin, preimage_input};

/// Every circuit counts as large, so its verifying key is stored.
const CONFIG: &str = "ceremony_dir = \"data/params/bn254\"\n[limits]\nlarge_key_cells = 0\n";

/// Each proof's name, and the arguments of `aureole prove` that make it.
const PROOFS: [(&str, &str); 6] = [
    ("member", "member --example"),
    ("liabilities", "liabilities --example"),
    ("one", "preimage --example"),
    ("one-evm", "preimage-evm --example"),
    ("many", "preimage --inputs inputs.jsonl --together"),
    ("many-evm", "preimage-evm --inputs inputs.jsonl --together"),
];

/// Fills an empty folder with such a node's data, objects and proofs.
///
/// # Errors
/// When a command fails.
pub async fn record_stored(kept: &ReleasedData) -> anyhow::Result<()> {
    let (minio, folder) = (Minio::start()?, kept.path());
    let mut node = Node::start_with(options(&minio.section("node")))?;
    ethereum::import(&node.data_dir().join(PARAMS))?;
    ethereum::import(&folder.join(PARAMS))?;
    let moved = node.data_dir().join("blobs.moved");
    let has_moved = || async { Ok(moved.exists().then_some(())) };
    eventually("blobs to go to the object store", has_moved).await?;
    for name in ["member", "liabilities", "preimage", "preimage-evm"] {
        node.upload(plugin(name)?).await?;
    }
    let inputs = [1, 2, 3].map(|number| preimage_input(number).to_string());
    fs::write(folder.join("inputs.jsonl"), inputs.join("\n"))?;
    let mut verdicts = json!({});
    for (name, arguments) in PROOFS {
        prove(&node, folder, name, arguments)?;
        verdicts[name] = verify(folder, name)?;
    }
    let has_key = folder.join("one-evm/verifying-key.hex").is_file();
    ensure!(has_key, "the node stored no verifying key");
    let facts = json!({"seen": seen(&node)?, "verdicts": verdicts});
    fs::write(folder.join("facts.json"), format!("{facts:#}\n"))?;

    node.stop(Duration::from_secs(60))?;
    // Without the copies on its disk, a later build must read every blob from the store.
    for cache in ["depot", "code"] {
        fs::remove_dir_all(node.data_dir().join(cache))?;
    }
    fs::rename(node.data_dir(), folder.join("data"))?;
    save_objects(&minio, folder)
}

/// Copies all objects into the folder `objects` below this one.
pub(super) fn save_objects(minio: &Minio, folder: &Path) -> anyhow::Result<()> {
    fs::create_dir(folder.join("objects"))?;
    let listing = String::from_utf8(minio.request("GET", Minio::BUCKET, b"")?)?;
    let keys = listing.split("<Key>").skip(1);
    for key in keys.filter_map(|rest| rest.split('<').next()) {
        let object = minio.request("GET", &format!("{}/{key}", Minio::BUCKET), b"")?;
        fs::write(folder.join("objects").join(key.replace('/', "+")), object)?;
    }
    Ok(())
}

/// Starts a store with the objects that [`save_objects`] copied.
pub(super) fn store_with_objects(folder: &Path) -> anyhow::Result<Minio> {
    let minio = Minio::start()?;
    for object in folder.join("objects").read_dir()? {
        let object = object?;
        let key = object.file_name().display().to_string().replace('+', "/");
        let path = format!("{}/{key}", Minio::BUCKET);
        minio.request("PUT", &path, &fs::read(object.path())?)?;
    }
    Ok(minio)
}

/// Starts this build on what [`record_stored`] kept, as an upgrade does.
///
/// # Errors
/// When an answer or a verdict has changed, or an old component no longer proves the same.
pub fn check_stored(kept: &ReleasedData) -> anyhow::Result<()> {
    let (minio, folder) = (store_with_objects(kept.path())?, kept.path());
    // A new node gives its place to the old one.
    let mut node = Node::start_with(options(""))?;
    node.kill()?;
    fs::remove_dir_all(node.data_dir())?;
    fs::rename(folder.join("data"), node.data_dir())?;
    crate::place::share_code(&node.data_dir())?;
    let config = node.data_dir().with_file_name("node.toml");
    fs::write(
        &config,
        fs::read_to_string(&config)? + &minio.section("node"),
    )?;
    node.restart()?;

    let facts = kept.document("facts.json")?;
    let mut changed = lost(&facts["seen"], &seen(&node)?);
    for (name, arguments) in PROOFS {
        let (old, again) = (&facts["verdicts"][name], format!("again-{name}"));
        changed.extend(lost(old, &verify(folder, name)?));
        prove(&node, folder, &again, arguments)?;
        changed.extend(lost(old, &verify(folder, &again)?));
    }
    ensure!(changed.is_empty(), "{}", changed.join("\n"));
    Ok(())
}

fn options(store: &str) -> Options {
    Options {
        config: format!("{CONFIG}{store}"),
        unlimited: true,
        ..Options::default()
    }
}

/// All that the administrator sees, with the lines of the bill.
fn seen(node: &Node) -> anyhow::Result<Value> {
    let admin = Caller {
        url: node.url().to_owned(),
        key: KEY.to_owned(),
    };
    let mut seen = admin.everything()?;
    seen["bill"] = admin.document("admin/bill")?["lines"].take();
    ensure!(seen["bill"][0].is_object(), "the bill is empty");
    Ok(seen)
}

/// Writes one proof as a bundle, and one as a proof file.
fn prove(node: &Node, folder: &Path, name: &str, arguments: &str) -> anyhow::Result<()> {
    let run = |line: String| {
        let ran = cli::aureole(Some(node.url()), folder, line.split(' '))?;
        ran.json().context(line)
    };
    run(format!("prove {arguments} -o {name} --output json"))?;
    run(format!(
        "prove {arguments} --file {name}.json --output json"
    ))
    .map(drop)
}

/// Verifies both forms of a proof under the bundle's key, and returns that key and the public inputs.
fn verify(folder: &Path, name: &str) -> anyhow::Result<Value> {
    let bundle: Value = serde_json::from_slice(&fs::read(folder.join(name).join("bundle.json"))?)?;
    let key = bundle["key_digest"].as_str().context("no key digest")?;
    let params = match name.ends_with("-evm") {
        true => folder.join(PARAMS),
        false => params_dir()?,
    };
    // These proofs pass only for a named group or list.
    let group = ["root", "last_index", "scope", "total"].map(|input| {
        let value = bundle["public_inputs"][input][0].as_str()?;
        (name.ends_with("member") || name.ends_with("liabilities"))
            .then(|| format!(" --expect {input}={value}"))
    });
    let group = String::from_iter(group.into_iter().flatten());
    for proof in [name.to_owned(), format!("{name}.json")] {
        let line = format!("verify {proof} --key {key}{group}");
        let verdict = cli::aureole_with(&params, None, folder, line.split(' '))?;
        verdict.text().context(proof)?;
    }
    Ok(json!({"key": key, "public_inputs": bundle["public_inputs"]}))
}
