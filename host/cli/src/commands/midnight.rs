//! `aureole midnight install`: puts Midnight's built-in circuits where a gateway reads them.

use std::fs::{self, File};
use std::path::{Path, PathBuf};

use anyhow::{Context as _, ensure};
use aureole_client::download;
use aureole_store::Digest;
use serde_json::json;

use super::Context;
use crate::{print, workbench};

/// The version of the circuits that ledger 8 uses.
const RELEASE: u32 = 9;

/// The folder and name of each file, and its published SHA-256 in [`RELEASE`].
#[rustfmt::skip]
const FILES: [(&str, &str, &str); 8] = [
    ("zswap", "spend.bzkir", "7cb5bbcf67cb212a3336fb439a77e8f32f0aa8a56185c8e1247d6cbfc7300205"),
    ("zswap", "spend.verifier", "544554effd7ae9fb9063be52a9ec2a986756301071fcd97bb4598fb45a335658"),
    ("zswap", "output.bzkir", "91dc8b401dd8385e8d29eaac018c70b578505f48c7952452ef319bc397fa1f1b"),
    ("zswap", "output.verifier", "72e8074856f2f5c504ade25a86a2b8902c64aeb9497c4c8e6b26dea842a0ab08"),
    ("zswap", "sign.bzkir", "37ea2094516e145a738126307cf92bd293f7cb524b1ccd49fa6f3225a9ec3a50"),
    ("zswap", "sign.verifier", "e39a727caa0de167e6dd6122a9e3b758fecf48f9093ab77c0309648de8ce07e1"),
    ("dust", "spend.bzkir", "904181287e75b0fb596ba5fcc116c882ee5d28e3115304c93ebd913722ce5841"),
    ("dust", "spend.verifier", "3f1569ebcab0655c5c145b28947c74edc4e3f5c6b276e4404b661cf0905b49d3"),
];

/// The largest download. These files have under 3 KB.
const FILE_BYTES_MAX: u64 = 1 << 20;

#[derive(Debug, clap::Subcommand)]
pub(crate) enum Midnight {
    /// Install or replace the circuits of shielded coins and fees. A running node uses them at once
    Install {
        /// A URL or folder with Midnight's layout, such as ~/.cache/midnight/zk-params
        #[arg(
            long,
            value_name = "SOURCE",
            default_value = "https://srs.midnight.network"
        )]
        from: String,
        /// The version of the circuits. Only the default, which ledger 8 uses, is checked against
        /// known digests
        #[arg(long, value_name = "N", default_value_t = RELEASE)]
        release: u32,
        /// The gateway's `midnight.circuits_dir` [default: where `aureole dev` looks]
        #[arg(long, value_name = "DIR")]
        to: Option<PathBuf>,
    },
}

pub(crate) async fn run(context: &Context, verb: Midnight) -> anyhow::Result<()> {
    let Midnight::Install { from, release, to } = verb;
    let to = to.map_or_else(installed_dir, Ok)?;
    // Nothing is replaced until all files have arrived.
    let staged = fs::create_dir_all(&to).and_then(|()| tempfile::tempdir_in(&to));
    let staged = staged.with_context(|| format!("could not write to {}", to.display()))?;
    let is_known = release == RELEASE;
    for (folder, name, digest) in FILES {
        let file = format!("{folder}/{release}/{name}");
        let copy = staged.path().join(format!("{folder}-{name}"));
        let fetched = fetch(&format!("{}/{file}", from.trim_end_matches('/')), &copy).await;
        fetched.with_context(|| format!("could not get {file}; --from takes another source"))?;
        ensure!(
            !is_known || Digest::of(&fs::read(&copy)?).to_string() == digest,
            "{file} is not the file that Midnight published; --from takes another source"
        );
    }
    for (folder, name, _) in FILES {
        let name = format!("{folder}-{name}");
        fs::rename(staged.path().join(&name), to.join(&name))?;
    }
    let document = json!({"folder": to, "release": release, "checked": is_known});
    print::result(context.output, &document, |_| {
        let note = if is_known { "" } else { ", unchecked" };
        print::line(format_args!(
            "installed Midnight's four circuits in {}{note}",
            to.display()
        ));
    })
}

/// Where this user's circuits are installed.
pub(super) fn installed_dir() -> anyhow::Result<PathBuf> {
    Ok(workbench::params_dir()?.join(aureole_node::Midnight::CIRCUITS))
}

async fn fetch(source: &str, copy: &Path) -> std::io::Result<()> {
    if !source.contains("://") {
        return fs::copy(source, copy).map(drop);
    }
    let mut file = File::options().create(true).append(true).open(copy)?.into();
    download::resume(source, &mut file, FILE_BYTES_MAX, |_, _| {}).await?;
    file.sync_all().await
}
