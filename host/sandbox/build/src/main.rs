//! `cargo xtask plugins`: builds the plugins of this repository, as an author builds one of theirs.
//!
//! A plugin is a package of a folder (`plugins/`, or `tests/fixtures/` for those that tests need)
//! with a `cdylib`, so no list has to be maintained. One plugin is in C: its module is committed,
//! because not every machine has a compiler for it, and compiled again where there is one.
//!
//! This is a separate program, so that other xtask commands need not compile its dependencies.

mod zkir;

use std::fmt;
use std::fs;
use std::path::{Path, PathBuf};
use std::process::Command;

use anyhow::{Context as _, bail, ensure};
use aureole_build::{
    Component, Locked, Package, Workspace, lower_wide_arithmetic, raise_wide_arithmetic,
};

/// One plugin as it can be uploaded.
#[derive(Clone, Debug)]
struct BuiltPlugin {
    /// The package without `aureole-`.
    name: String,
    /// Its length.
    bytes: usize,
    /// Its SHA-256, in hex: the name the platform gives it.
    sha256: String,
}

fn main() -> anyhow::Result<()> {
    let workspace = Path::new(env!("CARGO_MANIFEST_DIR")).join("../../..");
    let workspace = fs::canonicalize(workspace).context("this checkout has been moved")?;
    let mut arguments = std::env::args().skip(1);
    while let Some(what) = arguments.next() {
        match what.as_str() {
            "first-party" => first_party(&workspace)?,
            "fixtures" => fixtures(&workspace, &[])?,
            "short" => {
                with_committed(&workspace, &[&OF_AXIOM[..], &["aureole-circuits"]].concat())?
            }
            "benches" => with_committed(&workspace, &OF_AXIOM)?,
            "bundle" => bundle(&workspace)?,
            "zkir" => eprintln!(
                "    {}",
                BuiltPlugin::write(&zkir::build(&workspace)?, &workspace.join(BUNDLED))?
            ),
            "lower" => lower(&arguments.next().context("`lower` needs a module's file")?)?,
            _ => bail!(
                "unknown argument `{what}`: give first-party, fixtures, short, benches, bundle, zkir or lower"
            ),
        }
    }
    Ok(())
}

/// Inlines the 128-bit products in a module's file with instructions that browsers have, for `cargo xtask verifier`.
fn lower(path: &str) -> anyhow::Result<()> {
    let module = fs::read(path).with_context(|| format!("could not read {path}"))?;
    let lowered = raise_wide_arithmetic(&module)
        .and_then(|raised| lower_wide_arithmetic(&raised))
        .map_err(anyhow::Error::from_boxed)?;
    fs::write(path, lowered).with_context(|| format!("could not write {path}"))
}

/// Builds the first-party plugins, says how large they are, and holds the components that the program
/// carries to them.
fn first_party(workspace: &Path) -> anyhow::Result<()> {
    build(workspace, "plugins", "target/plugins", &[])?;
    let built = workspace.join("target/plugins");
    check_bundled(workspace)?;
    eprintln!("    {}", build_in_c(workspace, &built)?);
    Ok(())
}

fn fixtures(workspace: &Path, without: &[&str]) -> anyhow::Result<()> {
    build(
        workspace,
        "tests/fixtures",
        "target/plugins/fixtures",
        without,
    )
}

/// The fixtures for halo2-axiom, which take minutes to compile. Only the tests of `tests/long.txt` need them.
const OF_AXIOM: [&str; 4] = [
    "aureole-base",
    "aureole-memory",
    "aureole-power",
    "aureole-shuffle",
];

/// Provides some of the fixtures, and the first-party plugins as they are committed.
fn with_committed(workspace: &Path, without: &[&str]) -> anyhow::Result<()> {
    fixtures(workspace, without)?;
    for (committed, copy) in bundled(workspace)? {
        fs::copy(&committed, copy)
            .with_context(|| format!("could not copy {}", committed.display()))?;
    }
    build_in_c(workspace, &workspace.join("target/plugins")).map(drop)
}

impl fmt::Display for BuiltPlugin {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Self {
            name,
            bytes,
            sha256,
            ..
        } = self;
        write!(
            f,
            "{name:<12} {:>7} KiB  sha256:{sha256}",
            bytes.div_ceil(1024)
        )
    }
}

/// Builds every plugin of a folder into `out` as `NAME.wasm`, except the packages in `without`.
///
/// # Errors
/// If cargo fails, or a module does not implement the world in `wit/`.
fn build(workspace: &Path, folder: &str, out: &str, without: &[&str]) -> anyhow::Result<()> {
    eprintln!("building the plugins of {folder}/");
    let cargo = Workspace::open(workspace)?.with_target_dir(workspace.join("target/guest"));
    let mut packages = cargo.plugins_in(&workspace.join(folder))?;
    packages.retain(|package| !without.contains(&package.name.as_str()));
    let for_evm: Vec<Package> = packages.iter().filter_map(Package::for_evm).collect();
    for packages in [packages, for_evm] {
        if packages.is_empty() {
            continue;
        }
        for component in cargo.build(&packages, Locked::Yes)? {
            let built = BuiltPlugin::write(&component, &workspace.join(out))?;
            eprintln!("    {built}");
        }
    }
    Ok(())
}

/// The components that the program carries. They are committed, so that building it takes no compiler for
/// WebAssembly.
const BUNDLED: &str = "plugins/bundled";

/// Writes the committed components anew.
fn bundle(workspace: &Path) -> anyhow::Result<()> {
    build(workspace, "plugins", "target/plugins", &[])?;
    for (committed, built) in bundled(workspace)? {
        fs::copy(&built, &committed)
            .with_context(|| format!("could not copy {}", built.display()))?;
    }
    Ok(())
}

/// Holds the committed components to those that were just built from their sources.
///
/// # Errors
/// If one has other bytes: a component's digest is its identity.
fn check_bundled(workspace: &Path) -> anyhow::Result<()> {
    let read =
        |path: &Path| fs::read(path).with_context(|| format!("could not read {}", path.display()));
    for (committed, built) in bundled(workspace)? {
        ensure!(
            read(&committed)? == read(&built)?,
            "{} is not what its sources give: if the plugin was to change, raise its version and run \
             `cargo xtask plugins --bundle`",
            committed.display()
        );
    }
    Ok(())
}

/// Each committed component, and where it is built. `zkir` has a build of its own.
fn bundled(workspace: &Path) -> anyhow::Result<Vec<(PathBuf, PathBuf)>> {
    let mut components = Vec::new();
    for entry in fs::read_dir(workspace.join(BUNDLED))? {
        let committed = entry?.path();
        if let Some(name) = committed.file_name()
            && name != "zkir.wasm"
            && Path::new(name)
                .extension()
                .is_some_and(|kind| kind == "wasm")
        {
            let built = workspace.join("target/plugins").join(name);
            components.push((committed, built));
        }
    }
    Ok(components)
}

/// The plugin in C.
const IN_C: &str = "cubic-c";
/// How its `build.sh` says that it found no compiler.
const NO_COMPILER: i32 = 3;

/// Encodes the plugin in C into `out`, after holding its module against its sources where a
/// compiler for them is found. Says which it was on standard error.
///
/// # Errors
/// If the sources do not compile, or the compiler that made the module makes another one.
fn build_in_c(workspace: &Path, out: &Path) -> anyhow::Result<BuiltPlugin> {
    let folder = workspace.join("plugins").join(IN_C);
    let module = folder.join("cubic.wasm");
    let rebuilt = workspace.join("target").join("cubic.wasm");
    let script = Command::new("sh")
        .arg(folder.join("build.sh"))
        .arg(&rebuilt)
        .output()
        .context("could not start sh")?;
    let said = String::from_utf8_lossy(&script.stderr);
    let read =
        |path: &Path| fs::read(path).with_context(|| format!("could not read {}", path.display()));
    let committed = read(&module)?;
    if script.status.code() == Some(NO_COMPILER) {
        eprintln!(
            "    {IN_C}: the committed module, not compiled here: {}",
            said.trim()
        );
    } else {
        ensure!(script.status.success(), "{IN_C} does not compile: {said}");
        let compiler = |path: &Path| -> anyhow::Result<String> {
            let origin = String::from_utf8(read(&path.with_extension("wasm.origin"))?)?;
            let line = origin.lines().next().unwrap_or_default();
            Ok(line.trim_start_matches("compiler").trim().to_owned())
        };
        let (here, there) = (compiler(&rebuilt)?, compiler(&module)?);
        let same = read(&rebuilt)? == committed;
        ensure!(
            same || here != there,
            "{} is not what its sources give: run `sh build.sh cubic.wasm` there",
            module.display()
        );
        let found = if same {
            "the same bytes"
        } else {
            "other bytes"
        };
        eprintln!("    {IN_C}: compiled here to {found} (here {here}, committed {there})");
    }
    BuiltPlugin::write(&Component::from_module(IN_C, committed)?, out)
}

// === impl BuiltPlugin ===

impl BuiltPlugin {
    fn write(component: &Component, out: &Path) -> anyhow::Result<Self> {
        let package = &component.package;
        let name = package
            .strip_prefix("aureole-")
            .unwrap_or(package)
            .to_owned();
        let path = out.join(format!("{name}.wasm"));
        component.write(&path)?;
        Ok(Self {
            sha256: component.sha256(),
            bytes: component.bytes.len(),
            name,
        })
    }
}
