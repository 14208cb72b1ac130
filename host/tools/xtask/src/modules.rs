//! `cargo xtask modules`: builds the WebAssembly and the PTX that the program and the npm packages contain, below `target`.
//!
//! That takes many minutes, so everyday builds take the committed modules, which `cargo xtask release` renews.

use std::fs;
use std::path::{Path, PathBuf};

use anyhow::Context as _;
use sha2::{Digest as _, Sha256};

use crate::{prover, ptx, shell, tidy, verifier, wasm};

/// Makes builds and tests take the modules of this folder in place of the committed ones.
pub(crate) const VARIABLE: &str = "AUREOLE_MODULES";

/// Below it, each part has the same path as in the checkout.
pub(crate) const FOLDER: &str = "target/modules";

const ZKIR: &str = "zkir.wasm";

/// The digest of the sources that `zkir.wasm` was built from. Its bytes depend on the machine's compiler for C, so it
/// is built only if they have changed.
const ZKIR_RECORD: &str = "zkir.sources";

const ZKIR_SOURCES: [&str; 5] = [
    "plugins/ir/src/",
    "plugins/zkir/src/",
    "plugins/zkir/Cargo.",
    "rust-toolchain.toml",
    "wit/",
];

/// A folder with committed modules.
#[derive(Clone, Copy, Debug, PartialEq, Eq, clap::ValueEnum)]
pub(crate) enum Part {
    /// The first-party plugins
    Plugins,
    /// The verifier for browsers and Node
    Verifier,
    /// The prover for browsers and Node
    Prover,
    /// The adapter that each plugin from circom contains
    Circom,
    /// The kernels for GPUs
    Gpu,
}

/// Builds these parts, or all if the list is empty. The others are copied as they are committed.
pub(crate) fn build(workspace: &Path, parts: &[Part]) -> anyhow::Result<PathBuf> {
    let root = workspace.join(FOLDER);
    if root.exists() {
        fs::remove_dir_all(&root)?;
    }
    for file in files(workspace)? {
        copy(&workspace.join(&file), &root.join(file))?;
    }
    for part in Part::ALL
        .into_iter()
        .filter(|it| parts.is_empty() || parts.contains(it))
    {
        let out = root.join(part.folder());
        match part {
            Part::Plugins => plugins(workspace, &out)?,
            Part::Verifier => verifier::build(workspace, &out)?,
            Part::Prover => prover::build(workspace, &out)?,
            Part::Circom => circom_adapter(workspace, &out.join("adapter.wasm"))?,
            Part::Gpu => ptx::build(workspace, &out)?,
        }
    }
    // An npm package cannot have links. git stores the two equal files once.
    let [from, to] = [Part::Plugins, Part::Prover].map(|it| root.join(it.folder()).join(ZKIR));
    copy(&from, &to)?;
    Ok(root)
}

/// The files of all parts.
pub(crate) fn files(workspace: &Path) -> anyhow::Result<Vec<String>> {
    let mut files = tidy::tracked(workspace)?;
    files.retain(|file| {
        Part::ALL
            .iter()
            .any(|it| Path::new(file).starts_with(it.folder()))
    });
    Ok(files)
}

pub(crate) fn copy(from: &Path, to: &Path) -> anyhow::Result<()> {
    fs::create_dir_all(to.with_file_name(""))?;
    fs::copy(from, to).with_context(|| format!("could not copy {}", from.display()))?;
    Ok(())
}

fn plugins(workspace: &Path, out: &Path) -> anyhow::Result<()> {
    let built = workspace.join("target/plugins");
    shell::run(wasm::aureole_build(workspace)?.arg("first-party"))?;
    for entry in fs::read_dir(out)? {
        let name = entry?.file_name();
        if name != ZKIR && name != ZKIR_RECORD {
            copy(&built.join(&name), &out.join(name))?;
        }
    }
    let sources = zkir_sources(workspace)?;
    if fs::read_to_string(out.join(ZKIR_RECORD))?.trim() != sources {
        shell::run(wasm::aureole_build(workspace)?.arg("zkir"))?;
        copy(&workspace.join("target/zkir").join(ZKIR), &out.join(ZKIR))?;
        fs::write(out.join(ZKIR_RECORD), sources + "\n")?;
    }
    Ok(())
}

fn circom_adapter(workspace: &Path, out: &Path) -> anyhow::Result<()> {
    const TARGET: &str = "wasm32-unknown-unknown";
    shell::step("building the adapter for circom");
    let no_randomness = r#"--cfg=getrandom_backend="unsupported""#;
    let mut cargo = wasm::cargo(workspace, TARGET, "adapter", &[no_randomness])?;
    shell::run(cargo.arg("--package=aureole-circom-adapter"))?;
    let built = format!("target/{TARGET}/adapter/aureole_circom_adapter.wasm");
    copy(&workspace.join(built), out)
}

fn zkir_sources(workspace: &Path) -> anyhow::Result<String> {
    let mut files = tidy::tracked(workspace)?;
    files.retain(|file| {
        !file.ends_with(".md") && ZKIR_SOURCES.iter().any(|it| file.starts_with(it))
    });
    files.sort();
    let mut digest = Sha256::new();
    for file in files {
        digest.update(
            fs::read(workspace.join(&file)).with_context(|| format!("could not read {file}"))?,
        );
    }
    let digits: Vec<_> = digest
        .finalize()
        .iter()
        .map(|it| format!("{it:02x}"))
        .collect();
    Ok(digits.concat())
}

// === impl Part ===

impl Part {
    const ALL: [Self; 5] = [
        Self::Plugins,
        Self::Verifier,
        Self::Prover,
        Self::Circom,
        Self::Gpu,
    ];

    pub(crate) const fn folder(self) -> &'static str {
        match self {
            Self::Plugins => "plugins/bundled",
            Self::Verifier => "host/verify/page/web",
            Self::Prover => "host/prove/page/web",
            Self::Circom => "host/circom/module",
            Self::Gpu => "host/gpu/device/module",
        }
    }
}
