//! The licences of the libraries that are compiled into a package: most ask that their text goes with it.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt::Write as _;
use std::fs;
use std::path::{Path, PathBuf};

use anyhow::{Context as _, ensure};

use super::OWN_LICENCES;
use crate::shell;

/// The file beside the program.
pub(super) const LIBRARIES: &str = "LICENSES-LIBRARIES";

/// The file of the image. It is committed, as are the next two, because docker and cargo build without this tool.
pub(crate) const OF_IMAGE: &str = "deployments/containers/LICENSES";

/// The file that the page `/verify` shows.
const OF_PAGE: &str = "host/verify/page/page/LICENSES";

/// The file that the page `/prove` links to.
const OF_PROVE_PAGE: &str = "host/cluster/gateway/prove/licences.txt";

const HEAD: &str = "\
You may use Aureole under the Apache License 2.0 or the MIT license, as you choose. Their texts come first.

This package also contains Rust's standard library and, in WebAssembly, wasi-libc, which offer the same choice,
and the libraries listed here. Each text stands once, below the libraries that it came with. Where a library offers
a choice and has an MIT text, we take that. A library that came without a text is listed with its authors, and the
standard text of its licence applies.

";

/// Stands for the licence of a crate whose manifest names only a file.
const UNNAMED: &str = "see its text below";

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

/// The first-party plugins. The others add no library to this one's.
const PLUGINS: Build = Build {
    folder: "plugins/merkle",
    ..ZKIR
};

struct Library {
    /// Its licence as an SPDX expression, or [`UNNAMED`].
    licence: String,
    /// Its authors and its repository.
    credit: String,
    folder: PathBuf,
}

/// Writes the committed files anew below `root`, and returns their paths.
pub(crate) fn write(workspace: &Path, root: &Path) -> anyhow::Result<Vec<String>> {
    let image = of_program(
        workspace,
        &["x86_64-unknown-linux-gnu", "aarch64-unknown-linux-gnu"],
    )?;
    for (file, text) in [
        (OF_IMAGE, image),
        (OF_PAGE, gather(workspace, &[VERIFIER])?),
        (OF_PROVE_PAGE, gather(workspace, &[PROVER, PLUGINS])?),
    ] {
        fs::create_dir_all(root.join(file).with_file_name(""))?;
        fs::write(root.join(file), text)?;
    }
    Ok(vec![OF_IMAGE.into(), OF_PAGE.into(), OF_PROVE_PAGE.into()])
}

/// The licences of the program for these targets, with the modules that it carries.
pub(super) fn of_program(workspace: &Path, targets: &[&'static str]) -> anyhow::Result<String> {
    let mut builds = vec![PLUGINS, PROVER, VERIFIER, ZKIR];
    builds.extend(targets.iter().map(|&target| Build {
        folder: "host/cli",
        features: "",
        target,
    }));
    gather(workspace, &builds)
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
    let (mut texts, mut places) = (Vec::new(), BTreeMap::new());
    let mut add = |name: &str, text: &str| {
        // Many copies of a text differ only in their spacing.
        let place = *places
            .entry(String::from_iter(text.split_whitespace()))
            .or_insert(texts.len());
        if place == texts.len() {
            let lines = Vec::from_iter(text.trim().lines().map(str::trim_end));
            texts.push((lines.join("\n"), BTreeSet::new()));
        }
        texts[place].1.insert(name.to_owned());
    };
    for file in OWN_LICENCES {
        add("Aureole", &fs::read_to_string(workspace.join(file))?);
    }
    let mut every = String::from(HEAD);
    for (
        name,
        Library {
            licence,
            credit,
            folder,
        },
    ) in libraries
    {
        writeln!(every, "{name}: {licence}")?;
        let mut files = files(&folder)?;
        if files.iter().all(|it| it.parent() != Some(&folder)) {
            ensure!(
                ["MIT", "Apache-2.0", "CC0-1.0"]
                    .iter()
                    .any(|it| licence.contains(it)),
                "{name} comes without the text of its licence `{licence}`: add that text in {}",
                file!()
            );
            writeln!(every, "    by {credit}")?;
        }
        if !licence.contains(" AND ")
            && files.contains(&folder.join("LICENSE-MIT"))
            && licence.contains("MIT")
        {
            files.remove(&folder.join("LICENSE-APACHE"));
        }
        for file in files {
            let text = fs::read(&file).with_context(|| format!("{}", file.display()))?;
            add(&name, &String::from_utf8_lossy(&text));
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
    tree.args([
        "tree",
        "--edges=normal,no-proc-macro",
        "--prefix=none",
        "--format=<{p} ",
    ]);
    let tree = shell::output(tree.args(flags("--target")))?;
    let metadata = shell::metadata(&folder, &flags("--filter-platform"))?;
    let packages = metadata["packages"].as_array();
    let mut libraries = BTreeMap::new();
    for package in packages.context("cargo listed no packages")? {
        let text = |field: &str| package[field].as_str().unwrap_or_default();
        let (name, version) = (text("name"), text("version"));
        // The crates of this repository have no source.
        if !package["source"].is_null() && tree.contains(&format!("<{name} v{version} ")) {
            let authors = package["authors"].as_array().into_iter().flatten();
            let mut credit =
                Vec::from_iter(authors.filter_map(|it| it.as_str()?.split(" <").next()));
            if credit.is_empty() {
                credit.push("its authors");
            }
            credit.extend(package["repository"].as_str());
            let library = Library {
                credit: credit.join(", "),
                licence: package["license"].as_str().unwrap_or(UNNAMED).to_owned(),
                folder: Path::new(text("manifest_path")).with_file_name(""),
            };
            libraries.insert(format!("{name} {version}"), library);
        }
    }
    Ok(libraries)
}

/// The files with licences below a folder. The C code that a crate carries has its own.
fn files(folder: &Path) -> anyhow::Result<BTreeSet<PathBuf>> {
    let mut found = BTreeSet::new();
    for entry in fs::read_dir(folder).with_context(|| format!("{}", folder.display()))? {
        let path = entry?.path();
        let name = path.file_name().unwrap_or_default().to_string_lossy();
        let name = name.to_uppercase();
        if path.is_dir() {
            if name != "TESTS" {
                found.extend(files(&path)?);
            }
        } else if NAMES.iter().any(|begin| name.starts_with(begin)) && !name.ends_with(".RS") {
            found.insert(path);
        }
    }
    Ok(found)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_verifier_has_our_licence_and_credits_a_library_that_ships_no_text() -> anyhow::Result<()>
    {
        let text = gather(&crate::workspace()?, &[VERIFIER])?;
        assert!(text.contains("The Aureole authors"));
        let mut lines = text.lines().skip_while(|it| !it.starts_with("halo2-base "));
        assert!(lines.nth(1).is_some_and(|it| it.starts_with("    by ")));
        Ok(())
    }
}
