//! Runs a node's sandbox, prover and verifier on this machine, without a node.

use std::time::Duration;

use anyhow::Context as _;
use aureole_store::Depot;
use aureole_worker_engine::{
    ChildCommand, GpuSettings, Gpus, Provers, ProversConfig, Sandboxes, SandboxesConfig, Setup,
    cores, memory_bytes,
};

use crate::cache::{cache_dir, imported_dir, or_temporary, params_dir};

/// The time for a key or a proof that the user keeps. A user who wants less presses Ctrl-C.
const PATIENCE: Duration = Duration::from_secs(24 * 60 * 60);

/// Bytes of large circuits' proving keys in the user's cache, as on a worker.
const KEY_FILES_BYTES: u64 = 4 << 30;

/// What keys and proofs are made for.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Purpose {
    /// To see what a node would do, with its default limits. Proofs for Ethereum need no imported parameters and
    /// could be forged.
    Trial,
    /// To be kept: the limits are those of this machine, and proofs for Ethereum use a ceremony's parameters.
    Real,
}

/// What a node has, in a temporary folder.
#[derive(Debug)]
pub(crate) struct Workbench {
    pub(crate) depot: Depot,
    pub(crate) sandboxes: Sandboxes,
    pub(crate) provers: Provers,
    /// Proves nothing: no proof is judged by its maker.
    pub(crate) verifier: Provers,
    _folder: tempfile::TempDir,
}

// === impl Workbench ===

impl Workbench {
    pub(crate) fn open(purpose: Purpose) -> anyhow::Result<Self> {
        let folder = tempfile::tempdir().context("could not create a temporary folder")?;
        let depot = Depot::open_temporary(&folder.path().join("depot"))?;
        let command = ChildCommand::current().context("could not find the path of this program")?;
        let k_min = setting("AUREOLE_GPU_K_MIN")?.unwrap_or(Gpus::K_MIN);
        let provers = |gpus: Gpus| {
            let mut config =
                ProversConfig::new(command.clone(), or_temporary(params_dir())?, cores());
            config.ceremony_dir = or_temporary(imported_dir())?;
            config.limits.memory_bytes = memory_bytes();
            config.address_bytes = config.address_bytes.saturating_add(memory_bytes());
            if let Ok(cache) = cache_dir() {
                (config.keys_dir, config.key_files_bytes) =
                    (cache.join("proving-keys"), KEY_FILES_BYTES);
            }
            let code_dir = cache_dir().unwrap_or_else(|_| folder.path().to_owned());
            config.gpus = GpuSettings::new(gpus, k_min, code_dir.join("gpu-code"));
            match purpose {
                Purpose::Trial => config.setup = Setup::Unsafe,
                Purpose::Real => {
                    (config.keygen_timeout, config.prove_timeout) = (PATIENCE, PATIENCE);
                    config.verify_timeout = PATIENCE;
                    // The one circuit's key is made once, whatever its size.
                    config.key_cache_bytes = u64::MAX;
                    // No next proof comes, and its tables would take longer than this one.
                    config.prepares_next = false;
                }
            }
            anyhow::Ok(Provers::new(config, depot.clone().into()))
        };
        let sandboxes = |code_dir| {
            let mut config = SandboxesConfig::new(command.clone(), code_dir);
            // Safe to show: the user who reads the panic message wrote the input.
            config.show_panics = true;
            Sandboxes::new(config, depot.clone().into())
        };
        // Compiling takes longer than most proofs: the code is kept for the next command, where the user
        // has a place for it.
        let kept = cache_dir().ok().map(|cache| sandboxes(cache.join("code")));
        let sandboxes = match kept {
            Some(Ok(kept)) => kept,
            _ => sandboxes(folder.path().join("code"))?,
        };
        Ok(Self {
            sandboxes,
            provers: provers(setting("AUREOLE_GPUS")?.unwrap_or_default())?,
            verifier: provers(Gpus::None)?,
            depot: depot.clone(),
            _folder: folder,
        })
    }
}

/// A variable that has the value of a worker's setting. A word needs no quotes.
fn setting<T: serde::de::DeserializeOwned>(variable: &str) -> anyhow::Result<Option<T>> {
    let Some(text) = std::env::var_os(variable) else {
        return Ok(None);
    };
    let text = text.to_string_lossy();
    let value = serde_json::from_str(&text).unwrap_or_else(|_| serde_json::json!(text));
    let read = serde_json::from_value(value).map(Some);
    read.with_context(|| format!("{variable} is `{text}`"))
}
