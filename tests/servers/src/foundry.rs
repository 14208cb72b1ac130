//! Foundry from npm: `forge` without a network, and a private `anvil`.

use std::env::consts::{ARCH, OS};
use std::net::{Ipv4Addr, TcpStream};
use std::path::{Path, PathBuf};
use std::process::Command;

use tempfile::TempDir;

use crate::child::Server;
use crate::{Need, free_port};

/// A chain with Ethereum's rules on a free loopback port. It ends when dropped.
#[derive(Debug)]
pub struct Anvil {
    port: u16,
    _server: Server,
    _folder: TempDir,
}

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

    /// Starts the chain.
    ///
    /// # Errors
    /// If Foundry is not installed, or anvil does not start.
    pub fn start() -> anyhow::Result<Self> {
        Need::Foundry.require()?;
        let (port, server, folder) = (free_port()?, Server::default(), tempfile::tempdir()?);
        let command = || {
            let mut anvil = Command::new(program("anvil"));
            anvil.args(["--hardfork", "osaka", "--port", &port.to_string()]);
            anvil
        };
        let answers = || TcpStream::connect((Ipv4Addr::LOCALHOST, port)).is_ok();
        server.start(command, &folder.path().join("log"), answers)?;
        Ok(Self {
            port,
            _server: server,
            _folder: folder,
        })
    }

    /// Its JSON-RPC endpoint.
    #[must_use]
    pub fn url(&self) -> String {
        format!("http://127.0.0.1:{}", self.port)
    }
}
