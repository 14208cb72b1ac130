//! `cargo xtask semver`: has `cargo-semver-checks` compare each crate that users depend on with the newest release.
//!
//! Left to itself, the tool compiles the dependencies of each crate twice, in folders of their own. So this command
//! gives it rustdoc's JSON of both workspaces, made with the dependencies that clippy has checked already.

use std::fs;
use std::os::unix::fs::PermissionsExt as _;
use std::path::{Path, PathBuf};
use std::process::Command;

use anyhow::{Context as _, ensure};

use crate::shell;

/// The newest release.
const RELEASE: &str = "f8e5762a";

/// It must read the JSON of the toolchain in `rust-toolchain.toml`.
const TOOL: &str = "cargo-semver-checks@0.51.0";

/// Crates below these folders are parts of the program or of its tests. `docs/architecture.md` says so to users.
const INTERNAL: [&str; 6] = [
    "host/allocator",
    "host/cluster",
    "host/json",
    "host/prove/wasm",
    "host/tools",
    "tests",
];

/// JSON is an unstable output. If rustc saw this variable too, cargo would compile all dependencies again.
const RUSTDOC: &str = "#!/bin/sh\nRUSTC_BOOTSTRAP=1 exec rustdoc \"$@\" -Zunstable-options --output-format=json \
                       --document-private-items --document-hidden-items --cap-lints=allow\n";

/// The tool's own manifest asks for optimised dependencies with all checks, which take minutes longer to compile.
const QUICK_BUILD: [&str; 6] = [
    "profile.dev.package.'*'.opt-level=0",
    "profile.dev.package.'*'.debug-assertions=false",
    "profile.dev.package.'*'.overflow-checks=false",
    "profile.dev.package.'*'.codegen-units=1",
    "profile.dev.debug=false",
    "profile.dev.panic='abort'",
];

/// How much to do.
#[derive(Debug, clap::Args)]
pub(crate) struct Options {
    /// Only build `cargo-semver-checks`
    #[arg(long)]
    install: bool,
}

/// A library that a user's program can depend on.
struct Library {
    /// The id of its package.
    package: String,
    name: String,
}

/// Fails if a program that compiled with the release may no longer compile.
pub(crate) fn run(workspace: &Path, options: &Options) -> anyhow::Result<()> {
    let tool = install(workspace)?;
    if options.install {
        return Ok(());
    }
    let (sources, released) = released(workspace)?;
    shell::step("reading the interfaces of this checkout");
    let current = workspace.join("target/semver");
    document(workspace, workspace, &current)?;

    shell::step(&format!("comparing them with those of {RELEASE}"));
    let mut broken = Vec::new();
    for Library { name, .. } in public_libraries(&sources)? {
        let mut check = Command::new(&tool);
        check.args(["semver-checks", "--release-type=minor"]);
        for (flag, folder) in [
            ("--baseline-rustdoc", &released),
            ("--current-rustdoc", &current),
        ] {
            check.arg(flag).arg(folder.join(format!("{name}.json")));
        }
        if shell::run(&mut check).is_err() {
            broken.push(name);
        }
    }
    ensure!(
        broken.is_empty(),
        "a released interface changed in {}: add a method or a new type instead",
        broken.join(", ")
    );
    Ok(())
}

/// Builds the tool below `target/tools`, once. Optimising it would take longer than all its runs.
fn install(workspace: &Path) -> anyhow::Result<PathBuf> {
    let root = workspace.join("target/tools").join(TOOL);
    let tool = root.join("bin/cargo-semver-checks");
    if !tool.is_file() {
        shell::step(&format!("installing {TOOL}"));
        let mut install = shell::cargo(workspace);
        install.args(["install", "--locked", "--debug", "--quiet", TOOL]);
        install.args(QUICK_BUILD.map(|setting| format!("--config={setting}")));
        shell::run(install.arg("--root").arg(&root))?;
    }
    Ok(tool)
}

/// Returns the folders with the release's sources and with its JSON, and fills them once.
fn released(workspace: &Path) -> anyhow::Result<(PathBuf, PathBuf)> {
    let folder = workspace.join("target/released/semver").join(RELEASE);
    let (sources, documents) = (folder.join("sources"), folder.join("json"));
    if documents.is_dir() {
        return Ok((sources, documents));
    }
    shell::step(&format!("reading the interfaces of {RELEASE}"));
    let git = |arguments: &[&str]| {
        shell::output(Command::new("git").args(arguments).current_dir(workspace))
    };
    if git(&["cat-file", "-e", RELEASE]).is_err() {
        git(&["fetch", "--unshallow"]).context("this clone lacks the release's commit")?;
    }
    fs::create_dir_all(&sources)?;
    let archive = folder.join("sources.tar").display().to_string();
    git(&["archive", "--output", &archive, RELEASE])?;
    shell::run(
        Command::new("tar")
            .args(["-xf", &archive, "-C"])
            .arg(&sources),
    )?;
    fs::remove_file(archive)?;
    // In one target folder, cargo would take a crate of the release for ours if their versions were equal.
    let manifest = sources.join("Cargo.toml");
    let text = fs::read_to_string(&manifest)?;
    let version = text.lines().find(|line| line.starts_with("version = "));
    let version = version.context("the release's workspace has no version")?;
    let marked = format!("{}+released\"", version.trim_end_matches('"'));
    fs::write(&manifest, text.replacen(version, &marked, 1))?;
    document(workspace, &sources, &documents)?;
    Ok((sources, documents))
}

/// Writes the JSON of a workspace's public libraries into a folder.
fn document(workspace: &Path, sources: &Path, out: &Path) -> anyhow::Result<()> {
    let target = workspace.join("target");
    let (rustdoc, written) = (target.join("tools/rustdoc-json"), target.join("doc"));
    fs::write(&rustdoc, RUSTDOC)?;
    fs::set_permissions(&rustdoc, fs::Permissions::from_mode(0o755))?;
    // A crate that is gone must not keep the file of an earlier run.
    for folder in [out, &written].into_iter().filter(|folder| folder.exists()) {
        fs::remove_dir_all(folder)?;
    }
    let mut doc = shell::cargo(sources);
    doc.args(["doc", "--lib", "--no-deps", "--target-dir"]);
    // These two turn on the libraries' optional parts, and give the dependencies the features that clippy has checked.
    doc.arg(&target);
    doc.args(["--package=aureole-cli", "--package=aureole-features"]);
    for library in public_libraries(sources)? {
        doc.args(["--package", &library.package]);
    }
    shell::run(doc.env("RUSTDOC", rustdoc))?;
    Ok(fs::rename(written, out)?)
}

fn public_libraries(sources: &Path) -> anyhow::Result<Vec<Library>> {
    let metadata = shell::metadata(sources, &["--no-deps"])?;
    let packages = metadata["packages"].as_array().into_iter().flatten();
    let public = packages.filter_map(|package| {
        let target = package["targets"].as_array()?.iter().find(|target| {
            let file = Path::new(target["src_path"].as_str().unwrap_or_default());
            let is_internal = INTERNAL
                .iter()
                .any(|folder| file.starts_with(sources.join(folder)));
            file.ends_with("src/lib.rs") && !is_internal
        })?;
        Some(Library {
            package: package["id"].as_str()?.to_owned(),
            name: target["name"].as_str()?.to_owned(),
        })
    });
    let public = Vec::from_iter(public);
    ensure!(!public.is_empty(), "{} has no library", sources.display());
    Ok(public)
}
