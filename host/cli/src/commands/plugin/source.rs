//! The input of the commands for authors: a component file, or a crate, which is built first.

use std::fs;
use std::path::{Path, PathBuf};

use anyhow::{Context as _, bail};
use aureole_build::{Component, Error, Locked, Package, Workspace};
use aureole_runtime::{Limits, ScanError, scan};
use clap::Args;

use super::{checkout, upgrade};
use crate::bundle::Chain;
use crate::print;

/// A component, or the crate of one.
#[derive(Clone, Debug, Args)]
pub(crate) struct Source {
    /// A component's FILE.wasm, or the folder of a plugin's crate, which is built first
    #[arg(value_name = "PATH", default_value = ".")]
    pub(crate) path: PathBuf,
    /// Aureole checkout to link the crate to, in place of the SDK that this program carries
    #[arg(long, value_name = "PATH")]
    pub(crate) sdk: Option<PathBuf>,
    /// Chain whose contracts are to verify the proofs. A crate with the feature `evm` is built with it
    #[arg(long = "for", value_name = "CHAIN")]
    pub(crate) chain: Option<Chain>,
}

/// A crate after its build.
pub(super) struct Built {
    pub(super) component: Component,
    /// The component's file.
    pub(super) path: PathBuf,
    pub(super) workspace: Workspace,
    pub(super) package: Package,
    /// The warnings of gadgets that are known to be unsound.
    pub(super) unsound: Vec<String>,
}

// === impl Source ===

impl Source {
    /// The component's bytes. A crate is built, and its component written as `build` does.
    pub(crate) fn component(&self) -> anyhow::Result<Vec<u8>> {
        self.component_for(self.chain)
    }

    /// The same for proofs that this chain's contracts verify.
    pub(crate) fn component_for(&self, chain: Option<Chain>) -> anyhow::Result<Vec<u8>> {
        match self.folder() {
            Some(folder) => Ok(build(folder, self.sdk.as_deref(), chain, Locked::No)?
                .component
                .bytes),
            None => fs::read(&self.path)
                .with_context(|| format!("could not read {}", self.path.display())),
        }
    }

    /// Whether the path is a file or a crate. A proof's folder often has the name of the node's plugin.
    #[cfg(feature = "evm")]
    pub(crate) fn is_local(&self) -> bool {
        let is_bare_name = self.path.file_name() == Some(self.path.as_os_str());
        match self.folder() {
            Some(folder) => !is_bare_name || folder.join("Cargo.toml").exists(),
            None => self.path.exists(),
        }
    }

    /// The crate's folder, unless this is a file.
    pub(crate) fn folder(&self) -> Option<&Path> {
        self.path.is_dir().then_some(&*self.path)
    }
}

/// Builds a crate's component and writes it to `target/plugin`.
pub(super) fn build(
    folder: &Path,
    sdk: Option<&Path>,
    chain: Option<Chain>,
    locked: Locked,
) -> anyhow::Result<Built> {
    let is_clone = checkout::repair(folder, sdk)?;
    build_with_sdk(folder, chain, locked).inspect_err(|_| {
        if let Some(advice) = upgrade::advice(folder, is_clone && locked == Locked::Yes) {
            print::remark(format_args!("note: {advice}"));
        }
    })
}

fn build_with_sdk(folder: &Path, chain: Option<Chain>, locked: Locked) -> anyhow::Result<Built> {
    let shown = folder.display();
    let mut workspace = Workspace::open(folder)?;
    if let Some(target_dir) = std::env::var_os("CARGO_TARGET_DIR") {
        let target_dir = std::path::absolute(&target_dir)
            .with_context(|| format!("CARGO_TARGET_DIR is {}", target_dir.display()))?;
        workspace = workspace.with_target_dir(target_dir);
    }
    let packages = workspace.plugins_in(folder)?;
    let [package] = &packages[..] else {
        let names: Vec<&str> = packages.iter().map(|package| &*package.name).collect();
        bail!(
            "{shown} holds several plugins ({}): name the folder of one",
            names.join(", ")
        );
    };
    let for_evm = chain.and_then(|Chain::Evm| package.for_evm());
    let package = for_evm.as_ref().unwrap_or(package);
    let prepared = workspace.prepare(package, &folder.join(checkout::PLACE), locked)?;
    for change in &prepared.changes {
        print::remark(format_args!(
            "note: the plugin follows the ported crate: {change}"
        ));
    }
    let warn = |warning: String| print::remark(format_args!("warning: {warning}"));
    if let Some(warning) = prepared.warning {
        warn(warning);
    }
    prepared.unsound.iter().cloned().for_each(warn);
    let build = |it: &Workspace| it.build_and_warn(std::slice::from_ref(package), locked, warn);
    let mut built = build(&workspace);
    if let Ok([component]) = built.as_deref()
        && let Err(refusal @ (ScanError::TooLarge { .. } | ScanError::TooComplex { .. })) =
            scan(&component.bytes, &Limits::default())
    {
        warn(format!(
            "{refusal}. So it is built again, optimised for size. To build only that one, add \
             `optimize-for-size = true` to Cargo.toml, below [package.metadata.aureole]"
        ));
        built = build(&workspace.clone().optimized_for_size());
    }
    if let Err(Error::Failed { .. }) = built
        && let Ok(Some(advice)) = workspace.advice_on_halo2(package, prepared.halo2.is_some())
    {
        print::remark(format_args!("note: {advice}"));
    }
    let built = built?;
    let Ok([component]) = <[Component; 1]>::try_from(built) else {
        bail!("cargo did not build {}", package.name);
    };
    // No answer means that no program was built here yet.
    if workspace.planners_differ(package).unwrap_or(false) {
        print::remark(format_args!(
            "warning: cargo builds halo2_proofs for {} and for the other programs of this workspace with different \
             floor planners, so their keys can differ. Give both the feature `floor-planner-v1-legacy-pdqsort`, or \
             neither; `cargo tree -e features -i halo2_proofs` shows which dependency asks for it",
            package.name
        ));
    }
    let path = workspace
        .components_dir()
        .join(format!("{}.wasm", component.package));
    component.write(&path)?;
    Ok(Built {
        component,
        path,
        workspace,
        package: package.clone(),
        unsound: prepared.unsound,
    })
}
