//! Foundry from npm: `forge` without a network, and a private `anvil`.

use std::env::consts::{ARCH, OS};
use std::net::{Ipv4Addr, TcpStream};
use std::path::{Path, PathBuf};
use std::process::Command;

use anyhow::{Context as _, ensure};
use serde_json::{Value, json};
use tempfile::TempDir;

use crate::child::Server;
use crate::{Need, free_port};

/// A chain with Ethereum's rules on a free loopback port. It ends when dropped.
#[derive(Debug)]
pub struct Anvil {
    port: u16,
    _server: Server,
    folder: TempDir,
}

/// A call of bytecode that was not deployed.
#[derive(Clone, Copy, Debug)]
pub struct Trial<'a> {
    /// The contract's code on the chain.
    pub code: &'a [u8],
    /// The calldata.
    pub data: &'a [u8],
    /// The ether that is sent along.
    pub wei: u64,
}

/// How a [`Trial`] ended.
#[derive(Clone, Copy, Debug)]
pub struct Outcome {
    /// Whether the code ended without an error.
    pub is_accepted: bool,
    /// Gas of the whole transaction, which may take [`Anvil::TRIAL_GAS`].
    pub gas: u64,
}

/// Posts a file to a URL, and prints the answer.
const POST: &str = "const body = require('node:fs').readFileSync(process.argv[2]);
    const headers = { 'content-type': 'application/json' };
    fetch(process.argv[1], { method: 'POST', headers, body }).then((it) => it.text()).then(console.log);";

/// The native program of an npm package. Killing the package's launcher would leave it running.
pub(crate) fn program(name: &str) -> PathBuf {
    let system = if OS == "macos" { "darwin" } else { OS };
    let processor = if ARCH == "aarch64" { "arm64" } else { "amd64" };
    let path = format!("node_modules/@foundry-rs/{name}-{system}-{processor}/bin/{name}");
    Need::Foundry.folder().join(path)
}

/// `forge` in a project.
///
/// # Errors
/// If Foundry is not installed.
pub fn forge(project: &Path) -> anyhow::Result<Command> {
    let mut forge = Command::new(Need::Foundry.require()?);
    forge
        .current_dir(project)
        .env("FOUNDRY_OFFLINE", "true")
        .env(
            "FOUNDRY_SOLC",
            concat!(env!("CARGO_MANIFEST_DIR"), "/src/solc.cjs"),
        )
        .env("NODE_PATH", Need::Foundry.folder().join("node_modules"));
    Ok(forge)
}

// === impl Anvil ===

impl Anvil {
    /// The first of anvil's accounts, which are funded and unlocked.
    pub const ACCOUNT: &str = "0xf39Fd6e51aad88F6F4ce6aB8827279cffFb92266";

    /// The gas limit of a trial.
    pub const TRIAL_GAS: u64 = 10_000_000;

    /// Starts the chain.
    ///
    /// # Errors
    /// If Foundry is not installed, or anvil does not start.
    pub fn start() -> anyhow::Result<Self> {
        Self::start_at("osaka")
    }

    /// Starts a chain with the rules of one of Ethereum's forks.
    ///
    /// # Errors
    /// As [`Anvil::start`].
    pub fn start_at(fork: &str) -> anyhow::Result<Self> {
        Need::Foundry.require()?;
        let (port, server, folder) = (free_port()?, Server::default(), tempfile::tempdir()?);
        let command = || {
            let mut anvil = Command::new(program("anvil"));
            anvil.args(["--hardfork", fork, "--port", &port.to_string()]);
            anvil.args(["--no-request-size-limit", "--quiet"]);
            anvil
        };
        let answers = || TcpStream::connect((Ipv4Addr::LOCALHOST, port)).is_ok();
        server.start(command, &folder.path().join("log"), answers)?;
        Ok(Self {
            port,
            _server: server,
            folder,
        })
    }

    /// Runs each trial on the chain's present state, which none changes.
    ///
    /// # Errors
    /// If Node.js is missing, or anvil refuses a request.
    pub fn run<'a>(
        &self,
        trials: impl IntoIterator<Item = Trial<'a>>,
    ) -> anyhow::Result<Vec<Outcome>> {
        let to = format!("0x{:040x}", 0xc0de);
        let requests = (0_u32..).zip(trials).map(|(id, trial)| {
            let call = json!({
                "from": Self::ACCOUNT, "to": to, "data": format!("0x{}", hex::encode(trial.data)),
                "value": format!("{:#x}", trial.wei), "gas": format!("{:#x}", Self::TRIAL_GAS),
            });
            let options = json!({
                "tracer": "callTracer", "tracerConfig": { "onlyTopCall": true },
                "stateOverrides": { &to: { "code": format!("0x{}", hex::encode(trial.code)) } },
            });
            json!({ "jsonrpc": "2.0", "id": id, "method": "debug_traceCall", "params": [call, "latest", options] })
        });
        let file = self.folder.path().join("requests.json");
        std::fs::write(&file, Value::from_iter(requests).to_string())?;
        let output = Command::new(Need::Node.require()?)
            .args(["-e", POST, &self.url()])
            .arg(file)
            .output()?;
        ensure!(
            output.status.success(),
            "{}",
            String::from_utf8_lossy(&output.stderr)
        );
        let mut answers: Vec<Value> = serde_json::from_slice(&output.stdout)?;
        answers.sort_by_key(|answer| answer["id"].as_u64());
        let outcomes = answers.iter().map(|answer| {
            let gas = answer["result"]["gasUsed"]
                .as_str()
                .with_context(|| format!("anvil answered {}", answer["error"]))?;
            Ok(Outcome {
                is_accepted: answer["result"]["error"].is_null(),
                gas: u64::from_str_radix(gas.trim_start_matches("0x"), 16)?,
            })
        });
        outcomes.collect()
    }

    /// Its JSON-RPC endpoint.
    #[must_use]
    pub fn url(&self) -> String {
        format!("http://127.0.0.1:{}", self.port)
    }
}
