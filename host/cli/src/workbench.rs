//! Runs a node's sandbox, prover and verifier on this machine, without a node.

use std::path::PathBuf;

use anyhow::Context as _;
use aureole_prover::{K_MAX, Values};
use aureole_store::{Depot, Digest, Secret};
use aureole_worker::{
    ChildCommand, Error, Provers, ProversConfig, Sandboxes, SandboxesConfig, Unsatisfied,
};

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
    pub(crate) fn open() -> anyhow::Result<Self> {
        let folder = tempfile::tempdir().context("could not create a temporary folder")?;
        let depot = Depot::open(&folder.path().join("depot"))?;
        let command = ChildCommand::current().context("could not find the path of this program")?;
        let cores = std::thread::available_parallelism().map_or(1, std::num::NonZero::get);
        let threads = u32::try_from(cores).unwrap_or(1);
        let provers = || {
            let mut config = ProversConfig::new(command.clone(), params_dir()?, threads);
            // Each command checks k against the limit of its own.
            config.limits.k_max = K_MAX;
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
            provers: provers()?,
            verifier: provers()?,
            depot: depot.clone(),
            _folder: folder,
        })
    }

    /// What a witness breaks, with the names of the regions it stands in: a failed proof knows
    /// gates and rows only. Nothing if the witness is good.
    pub(crate) async fn explain(
        &self,
        component: &Digest,
        params: &[u8],
        circuit: &Digest,
        witness: &Secret,
    ) -> Result<Option<Unsatisfied>, Error> {
        let names = self.sandboxes.annotate(component, params).await?.value;
        let mut session = self.provers.open(circuit).await?;
        let named = session.diagnose(&names, witness, Values::Hidden).await?;
        Ok(named.err())
    }
}

/// Where parameters are kept between calls: the user's cache.
///
/// # Errors
/// When the environment names neither a cache nor a home.
pub(crate) fn params_dir() -> anyhow::Result<PathBuf> {
    match std::env::var_os("AUREOLE_PARAMS_DIR") {
        Some(dir) => Ok(dir.into()),
        None => Ok(cache_dir()?.join("params")),
    }
}

/// What may be lost and is slow to make again, for all commands of a user.
fn cache_dir() -> anyhow::Result<PathBuf> {
    let cache = match (std::env::var_os("XDG_CACHE_HOME"), std::env::var_os("HOME")) {
        (Some(cache), _) => PathBuf::from(cache),
        (None, Some(home)) => PathBuf::from(home).join(".cache"),
        (None, None) => {
            anyhow::bail!(
                "set AUREOLE_PARAMS_DIR to a folder for public parameters: HOME is not set"
            )
        }
    };
    Ok(cache.join("aureole"))
}
