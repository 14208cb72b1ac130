//! Contracts in a real EVM. solc compiles them, and the EVM of Ethereum's JavaScript developers runs them.
//!
//! Both are npm packages. The first use installs them below `target/`.

use std::io::Write as _;
use std::path::PathBuf;
use std::process::{Command, Stdio};

use anyhow::{Context as _, ensure};
use serde_json::{Value, json};

/// The EVM; solc is added in the version that a contract needs.
const PACKAGES: &str = "@ethereumjs/common@10.2.0 @ethereumjs/evm@10.2.0 @ethereumjs/util@10.2.0";
/// The program that runs contracts.
const PROGRAM: &str = include_str!("evm.mjs");

/// A contract to compile.
#[derive(Clone, Copy, Debug)]
pub struct Solidity<'a> {
    /// The source. Its contract whose name ends in `Halo2Verifier` is deployed.
    pub source: &'a str,
    /// The version of solc.
    pub solc: &'a str,
    /// solc's settings, in JSON.
    pub settings: &'a str,
}

/// A contract that was deployed and called.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Deployed {
    /// Its ABI.
    pub abi: Value,
    /// The size of its code.
    pub code_bytes: u64,
    /// The result of each call.
    pub calls: Vec<Call>,
}

/// The result of a call.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Call {
    /// The contract accepted it.
    Accepted {
        /// Gas of the whole transaction.
        gas: u64,
        /// What it returned, in hex.
        returned: String,
    },
    /// The contract stopped with an error, and the transaction has no effect.
    Failed {
        /// `revert`, or another error of the EVM.
        error: String,
    },
}

// === impl Solidity ===

impl Solidity<'_> {
    /// A `node_modules` folder with this version of solc.
    ///
    /// # Errors
    /// If npm cannot install it.
    pub fn packages(solc: &str) -> anyhow::Result<PathBuf> {
        Ok(installed(solc)?.join("node_modules"))
    }

    /// Compiles and deploys the contract, and calls it with each calldata.
    ///
    /// # Errors
    /// If Node.js or a package is missing, the source does not compile, or the deployment fails.
    pub fn deploy(&self, calls: &[Vec<u8>]) -> anyhow::Result<Deployed> {
        let settings: Value = serde_json::from_str(self.settings)?;
        let calls: Vec<String> = calls.iter().map(hex::encode).collect();
        let input = json!({"source": self.source, "settings": settings, "calls": calls});
        let mut node = Command::new(crate::Need::Node.require()?)
            .arg("evm.mjs")
            .current_dir(installed(self.solc)?)
            .stdin(Stdio::piped())
            .stdout(Stdio::piped())
            .stderr(Stdio::piped())
            .spawn()
            .context("could not start Node.js: install `node` and `npm`")?;
        let mut stdin = node.stdin.take().context("node has no standard input")?;
        stdin.write_all(input.to_string().as_bytes())?;
        drop(stdin);
        let output = node.wait_with_output()?;
        let errors = String::from_utf8_lossy(&output.stderr);
        ensure!(output.status.success(), "the contract failed: {errors}");
        let output: Value = serde_json::from_slice(&output.stdout)?;
        let calls = output["calls"]
            .as_array()
            .context("node printed no calls")?;
        Ok(Deployed {
            abi: output["abi"].clone(),
            code_bytes: output["codeBytes"]
                .as_u64()
                .context("node printed no size")?,
            calls: calls.iter().map(Call::read).collect(),
        })
    }
}

// === impl Call ===

impl Call {
    fn read(call: &Value) -> Self {
        let text = |name: &str| call[name].as_str().unwrap_or_default().to_owned();
        match call["gas"].as_u64() {
            Some(gas) => Self::Accepted {
                gas,
                returned: text("returned"),
            },
            None => Self::Failed {
                error: text("error"),
            },
        }
    }

    /// Gas of the transaction, if the contract accepted the call.
    #[must_use]
    pub fn gas(&self) -> Option<u64> {
        match self {
            Self::Accepted { gas, .. } => Some(*gas),
            Self::Failed { .. } => None,
        }
    }

    /// Whether the contract itself refused the call.
    #[must_use]
    pub fn is_reverted(&self) -> bool {
        matches!(self, Self::Failed { error } if error == "revert")
    }
}

/// The folder with the packages. They are installed if necessary.
fn installed(solc: &str) -> anyhow::Result<PathBuf> {
    let compiler = format!("solc@{solc}");
    let packages = Vec::from_iter(PACKAGES.split(' ').chain([&*compiler]));
    crate::npm_folder(&format!("evm/{solc}"), &packages, &[("evm.mjs", PROGRAM)])
}
