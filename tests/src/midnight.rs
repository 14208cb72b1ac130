//! Midnight's own files, verifier and client. Cargo and npm fetch them at their first use.

mod stand_in;

use std::fs;
use std::path::{Path, PathBuf};
use std::process::Command;
use std::time::Duration;

use anyhow::{Context as _, ensure};
use aureole_servers::Need;
use serde_json::Value;

pub use self::stand_in::{Seen, StandIn};
use crate::place::{binary, target_dir};
use crate::{http, once_compiled};

const PACKAGE: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/midnight");
const CLIENT: &str = "@midnight-ntwrk/midnight-js-http-client-proof-provider@4.1.1";

/// The bytes before the preimage in a body of `/prove`.
pub const PROVE_TAG: &[u8] =
    b"midnight:(proof-preimage-versioned,option(proving-data),option(fr-bls)):\x01";

/// The first request for a large contract takes minutes.
const REQUEST_WAIT: Duration = Duration::from_secs(600);

/// A folder with the built-in circuits and the parameters for k = 14, and the program of `tests/midnight`.
#[derive(Debug)]
pub struct Midnight {
    /// The folder.
    pub folder: PathBuf,
    /// Serves the same files as Midnight's server does, so that no test reaches that server.
    pub mirror: StandIn,
    peer: PathBuf,
}

impl Midnight {
    /// As [`Midnight::files`], and builds the program unless `AUREOLE_MIDNIGHT_PEER` names it.
    pub fn open(folder: &Path) -> anyhow::Result<Self> {
        let mut midnight = Self::files(folder)?;
        match std::env::var_os("AUREOLE_MIDNIGHT_PEER") {
            Some(peer) => midnight.peer = peer.into(),
            None => drop(run(cargo("build")
                .args(["--release", "--target-dir"])
                .arg(target_dir()?.join("midnight")))?),
        }
        Ok(midnight)
    }

    /// Fills the folder unless that was done. It does not build the program, which takes minutes.
    pub fn files(folder: &Path) -> anyhow::Result<Self> {
        let mirror = StandIn::start()?;
        fill(&mirror, folder)?;
        Ok(Self {
            mirror,
            folder: std::path::absolute(folder)?,
            peer: target_dir()?.join("midnight/release/aureole-midnight-peer"),
        })
    }

    /// The section of a gateway's configuration that serves these circuits.
    pub fn section(&self) -> String {
        format!(
            "[midnight]\nenabled = true\ncircuits_dir = {:?}\nmirror = {:?}\n",
            self.folder, self.mirror.url
        )
    }

    /// Imports the parameters for a k into a node's folder of parameters.
    pub fn import(&self, k: u32, params_dir: &Path) -> anyhow::Result<()> {
        let file = self.folder.join(format!("bls_midnight_2p{k}"));
        run(Command::new(binary()?)
            .args(["params", "import"])
            .arg(file)
            .env("AUREOLE_PARAMS_DIR", params_dir))
        .map(drop)
    }

    /// The program, with a verb and a request.
    pub fn peer(&self, verb: &str, request: &Path) -> Command {
        let mut command = Command::new(&self.peer);
        command.arg(verb).arg(&self.folder).arg(request);
        command
    }

    /// Fails unless Midnight's verifier accepts the answer to a request.
    pub fn judge(&self, request: &Path, answer: &[u8]) -> anyhow::Result<()> {
        self.judge_with("judge", request, answer)
    }

    /// The same with a verb of the program, which chooses the parameters.
    pub fn judge_with(&self, verb: &str, request: &Path, answer: &[u8]) -> anyhow::Result<()> {
        let file = tempfile::NamedTempFile::new()?;
        fs::write(&file, answer)?;
        run(self.peer(verb, request).stdin(file.reopen()?)).map(drop)
    }

    /// The command with which Midnight's npm client proves a transaction; see `client.mjs`.
    pub fn client(&self, url: &str) -> anyhow::Result<Command> {
        let mut node = Command::new(Need::Node.require()?);
        let packages = target_dir()?.join("midnight/npm");
        let script = packages.join("client.mjs");
        if !script.exists() {
            fs::create_dir_all(&packages)?;
            let install = [
                "install",
                "--ignore-scripts",
                "--no-audit",
                CLIENT,
                "--prefix",
            ];
            run(Command::new("npm").args(install).arg(&packages))?;
        }
        fs::copy(format!("{PACKAGE}/client.mjs"), &script)?;
        node.arg(script).arg(url).arg(&self.folder);
        Ok(node)
    }
}

/// The file with a valid body of `/prove` for a built-in circuit, such as `zswap-output`.
pub fn request(circuit: &str) -> PathBuf {
    format!("{PACKAGE}/requests/{circuit}.bin").into()
}

/// The ZKIR of a contract that chains so many SHA-256 hashes, and a request that names it `contract`.
pub fn hashes(count: u16) -> (Vec<u8>, Vec<u8>) {
    let number = |value: u16| match value {
        0..64 => vec![(value << 2) as u8],
        _ => (value << 2 | 1).to_le_bytes().to_vec(),
    };
    // Two inputs, and no communications commitment.
    let mut zkir = [b"midnight:ir-source[v2]:\x08\0", &number(count)[..]].concat();
    for step in 0..count {
        // `persistent_hash` of twice 32 bytes, in four values: the inputs and the last hash.
        zkir.extend(b"\x11\xc2\x20\x01\x20\x01");
        zkir.extend([4, 0, 1, 2 * step, 2 * step + 1].map(number).concat());
    }
    let rest = b"\x08\x04\x08\0\0\0\x1c\0\x44midnight/contract\0\0";
    (zkir, [PROVE_TAG, rest].concat())
}

/// Sends a body to one of Midnight's routes of a gateway, and expects 200.
pub fn post(url: &str, route: &str, body: &[u8]) -> anyhow::Result<Vec<u8>> {
    let answer = http::send_within(
        REQUEST_WAIT,
        url,
        "POST",
        &format!("/midnight/{route}"),
        &[],
        body,
    )?;
    let text = String::from_utf8_lossy(&answer.body);
    ensure!(answer.status == 200, "{}: {text}", answer.status);
    Ok(answer.body)
}

/// Waits until a gateway has registered the plugin.
pub async fn ready(url: &str) -> anyhow::Result<()> {
    once_compiled("the plugin zkir", || async {
        Ok((http::get(url, "/midnight/ready")?.status == 200).then_some(()))
    })
    .await
}

/// Runs a command, expects success, and returns its output.
pub fn run(command: &mut Command) -> anyhow::Result<Vec<u8>> {
    let output = command.output()?;
    let errors = String::from_utf8_lossy(&output.stderr);
    ensure!(output.status.success(), "{command:?}: {errors}");
    Ok(output.stdout)
}

/// Runs the package's tests, which compare the plugin `zkir` with Midnight's interpreter.
pub fn test_plugin() -> anyhow::Result<()> {
    run(cargo("test")
        .args(["--release", "--test", "zkir", "--target-dir"])
        .arg(target_dir()?.join("midnight")))
    .map(drop)
}

fn cargo(verb: &str) -> Command {
    let mut cargo = Command::new(env!("CARGO"));
    cargo.args([verb, "--locked"]).current_dir(PACKAGE);
    cargo
}

/// A file in one of Midnight's crates.
///
/// # Errors
/// If cargo cannot get the crate.
pub fn shipped(name: &str, path: &str) -> anyhow::Result<PathBuf> {
    let metadata: Value =
        serde_json::from_slice(&run(cargo("metadata").arg("--format-version=1"))?)?;
    let mut packages = metadata["packages"].as_array().into_iter().flatten();
    let package = packages.find(|package| package["name"] == name);
    let manifest = package.and_then(|package| package["manifest_path"].as_str());
    Ok(Path::new(manifest.context("a crate is missing")?).with_file_name(path))
}

/// Lays out the files of Midnight's crates in the mirror and in the folder. They lack release 10 of `dust`.
fn fill(mirror: &StandIn, folder: &Path) -> anyhow::Result<()> {
    fs::create_dir_all(folder)?;
    let lay = |source: &Path, served: &str, installed: &str| {
        let (served, installed) = (mirror.file(served), folder.join(installed));
        fs::create_dir_all(served.with_file_name(""))?;
        fs::copy(source, served)?;
        // The bench keeps its folder, with the keys for forgeable parameters.
        if !installed.exists() {
            fs::copy(source, installed)?;
        }
        anyhow::Ok(())
    };
    let zswap = shipped("midnight-zswap", "static")?;
    let dust = shipped("midnight-ledger", "static/dust")?;
    for (family, release, source) in [
        ("zswap", 9, &zswap),
        ("zswap", 10, &zswap),
        ("dust", 9, &dust),
    ] {
        for file in fs::read_dir(source)? {
            let name = file?.file_name().display().to_string();
            if name.ends_with(".bzkir") || name.ends_with(".verifier") {
                lay(
                    &source.join(&name),
                    &format!("{family}/{release}/{name}"),
                    &format!("{family}-{name}"),
                )?;
            }
        }
    }
    let params = shipped("midnight-transient-crypto", "static/bls_midnight_2p14")?;
    lay(&params, "bls_midnight_2p14", "bls_midnight_2p14")
}
