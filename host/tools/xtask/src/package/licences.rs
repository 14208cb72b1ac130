//! The licences of the libraries that are compiled into a package: most ask that their text goes with it.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt::Write as _;
use std::fs;
use std::path::{Path, PathBuf};

use anyhow::Context as _;

use crate::shell;

/// How the names of files begin that hold a licence or the notice that one asks for.
const NAMES: [&str; 6] = [
    "LICENSE",
    "LICENCE",
    "COPYING",
    "COPYRIGHT",
    "NOTICE",
    "UNLICENSE",
];

/// A program or a module, as cargo builds it.
pub(super) struct Build {
    /// The crate's folder in the checkout.
    pub(super) folder: &'static str,
    pub(super) features: &'static str,
    pub(super) target: &'static str,
}

pub(super) const PROVER: Build = Build {
    folder: "host/prove/wasm",
    features: "modules",
    target: crate::prover::TARGET,
};

pub(super) const VERIFIER: Build = Build {
    folder: "host/verify/wasm",
    features: "",
    target: crate::verifier::TARGET,
};

pub(super) const ZKIR: Build = Build {
    folder: "plugins/zkir",
    features: "",
    target: "wasm32-unknown-unknown",
};

struct Library {
    /// Its licence as an SPDX expression.
    licence: String,
    folder: PathBuf,
}

/// Gathers each text once, below the libraries that it came with.
///
/// # Errors
/// If cargo does not know the libraries, or a text cannot be read.
pub(super) fn gather(workspace: &Path, builds: &[Build]) -> anyhow::Result<String> {
    let mut libraries = BTreeMap::new();
    for build in builds {
        libraries.extend(compiled_in(workspace, build)?);
    }
    let mut texts: BTreeMap<String, BTreeSet<String>> = BTreeMap::new();
    let mut every = String::from(
        "This package contains the following libraries. Their licences follow, each below the libraries that it \
         came with.\n\n",
    );
    for (name, library) in libraries {
        writeln!(every, "{name}: {}", library.licence)?;
        for licence in licences(&library.folder)? {
            texts.entry(licence).or_default().insert(name.clone());
        }
    }
    for (text, names) in texts {
        let names: Vec<String> = names.into_iter().collect();
        let line = "-".repeat(80);
        write!(every, "\n{line}\n{}\n{line}\n\n{text}\n", names.join(", "))?;
    }
    Ok(every)
}

/// The crates of others that a build links, by name and version.
fn compiled_in(workspace: &Path, build: &Build) -> anyhow::Result<BTreeMap<String, Library>> {
    let folder = workspace.join(build.folder);
    let flags = |platform| {
        [
            "--locked",
            "--features",
            build.features,
            platform,
            build.target,
        ]
    };
    // The metadata alone would also have the dependencies that other members' features turn on.
    let mut tree = shell::cargo(&folder);
    tree.args(["tree", "--edges=normal", "--prefix=none", "--format=<{p} "]);
    let tree = shell::output(tree.args(flags("--target")))?;
    let metadata = shell::metadata(&folder, &flags("--filter-platform"))?;
    let packages = metadata["packages"].as_array();
    let mut libraries = BTreeMap::new();
    for package in packages.context("cargo listed no packages")? {
        let text = |field: &str| package[field].as_str().unwrap_or_default();
        let (name, version) = (text("name"), text("version"));
        // The crates of this repository have no source.
        if !package["source"].is_null() && tree.contains(&format!("<{name} v{version} ")) {
            let library = Library {
                licence: text("license").to_owned(),
                folder: Path::new(text("manifest_path")).with_file_name(""),
            };
            libraries.insert(format!("{name} {version}"), library);
        }
    }
    Ok(libraries)
}

/// The texts of a library's licences.
fn licences(folder: &Path) -> anyhow::Result<Vec<String>> {
    let mut found = Vec::new();
    for entry in fs::read_dir(folder).with_context(|| format!("{}", folder.display()))? {
        let path = entry?.path();
        let name = path.file_name().unwrap_or_default().to_string_lossy();
        let name = name.to_uppercase();
        if path.is_file() && NAMES.iter().any(|begin| name.starts_with(begin)) {
            let text = fs::read(&path).with_context(|| format!("{}", path.display()))?;
            found.push(String::from_utf8_lossy(&text).trim().to_owned());
        }
    }
    Ok(found)
}
