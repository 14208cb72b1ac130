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
use std::time::SystemTime;

use anyhow::{Context as _, bail, ensure};
use aureole_build::{Component, Locked, Package, Workspace, lower_wide_arithmetic};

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
    let cargo =
        || Workspace::open(&workspace).map(|it| it.with_target_dir(workspace.join("target/guest")));
    let mut arguments = std::env::args().skip(1);
    while let Some(what) = arguments.next() {
        match what.as_str() {
            "first-party" => first_party(&cargo()?)?,
            "fixtures" => fixtures(&cargo()?, &[])?,
            "bundled" => bundled(&workspace)?,
            // Builds for size take much less time.
            "short" => with_bundled(
                &cargo()?.optimized_for_size(),
                &[&OF_AXIOM[..], &["aureole-circuits"]].concat(),
            )?,
            "benches" => {
                with_bundled(&cargo()?, &OF_AXIOM)?;
                build(&cargo()?, "plugins/merkle", "target/plugins", &[])?;
            }
            "long" => with_bundled(&cargo()?, &[])?,
            "zkir" => eprintln!(
                "    {}",
                BuiltPlugin::write(&zkir::build(&workspace)?, &workspace.join("target/zkir"))?
            ),
            "lower" => lower(&arguments.next().context("`lower` needs a module's file")?)?,
            "edit" => {
                let mut next = || {
                    arguments.next().context(
                        "`edit` needs a file of edits, a crate's folder and a folder for the copy",
                    )
                };
                edit(&next()?, next()?.as_ref(), next()?.as_ref())?;
            }
            _ => bail!(
                "unknown argument `{what}`: give first-party, fixtures, bundled, short, benches, long, zkir, lower or edit"
            ),
        }
    }
    Ok(())
}

/// Inlines the 128-bit products in a module's file with instructions that browsers have, for `cargo xtask modules`.
fn lower(path: &str) -> anyhow::Result<()> {
    let module = fs::read(path).with_context(|| format!("could not read {path}"))?;
    let lowered = lower_wide_arithmetic(&module).map_err(anyhow::Error::from_boxed)?;
    fs::write(path, lowered).with_context(|| format!("could not write {path}"))
}

/// Copies a crate with edits, for `cargo xtask modules`. Unchanged files keep their dates, so cargo builds nothing again.
fn edit(edits: &str, original: &Path, copy: &Path) -> anyhow::Result<()> {
    let mut sources = aureole_releases::read(original)?;
    let document = fs::read_to_string(edits)?.parse()?;
    let (edited, _) = aureole_releases::edits::apply(&document, &sources, "", false)
        .with_context(|| format!("{edits} does not fit {}", original.display()))?;
    sources.extend(edited);
    sources.insert("Cargo.toml".into(), fs::read(original.join("Cargo.toml"))?);
    for (name, bytes) in sources {
        let path = copy.join(name);
        if fs::read(&path).ok().as_ref() != Some(&bytes) {
            fs::create_dir_all(path.with_file_name(""))?;
            fs::write(path, bytes)?;
        }
    }
    Ok(())
}

/// Builds the first-party plugins, and says how large they are.
fn first_party(cargo: &Workspace) -> anyhow::Result<()> {
    let workspace = cargo.root();
    build(cargo, "plugins", "target/plugins", &[])?;
    let built = workspace.join("target/plugins");
    eprintln!("    {}", build_in_c(workspace, &built)?);
    Ok(())
}

/// Everything that a fixture is made from, besides this program and the registry's crates.
const FIXTURE_SOURCES: [&str; 6] = [
    "tests/fixtures",
    "plugins",
    "wit",
    "Cargo.toml",
    "Cargo.lock",
    "rust-toolchain.toml",
];

/// Cargo keeps only one build of a `cdylib`, so it would compile a fixture for two fields twice at each run.
/// This does not call it while no source has changed.
fn fixtures(cargo: &Workspace, without: &[&str]) -> anyhow::Result<()> {
    let sources = FIXTURE_SOURCES.map(|path| cargo.root().join(path));
    let mut changed = last_change(&std::env::current_exe()?)?;
    for path in &sources {
        changed = changed.max(last_change(path)?);
    }
    let out = "target/plugins/fixtures";
    let (stamp, now) = (
        cargo.root().join(out).join(".built-from"),
        format!("{changed:?} without {without:?}"),
    );
    if fs::read_to_string(&stamp).is_ok_and(|before| before == now) {
        return Ok(());
    }
    // A build that is interrupted may have replaced some of the files.
    let _ = fs::remove_file(&stamp);
    build(cargo, "tests/fixtures", out, without)?;
    Ok(fs::write(stamp, now)?)
}

/// When a file, or anything in a folder, was last changed. A folder's own time shows removals.
fn last_change(path: &Path) -> std::io::Result<SystemTime> {
    let about = fs::symlink_metadata(path)?;
    let mut last = about.modified()?;
    if about.is_dir() && !path.ends_with("target") {
        for entry in fs::read_dir(path)? {
            last = last.max(last_change(&entry?.path())?);
        }
    }
    Ok(last)
}

/// The fixtures for halo2-axiom, which take minutes to compile. No suite that gates a change needs them.
const OF_AXIOM: [&str; 4] = [
    "aureole-base",
    "aureole-memory",
    "aureole-power",
    "aureole-shuffle",
];

/// Provides some of the fixtures, and the first-party plugins that the program contains.
fn with_bundled(cargo: &Workspace, without: &[&str]) -> anyhow::Result<()> {
    fixtures(cargo, without)?;
    bundled(cargo.root())
}

fn bundled(workspace: &Path) -> anyhow::Result<()> {
    fs::create_dir_all(workspace.join("target/plugins"))?;
    let root = std::env::var_os("AUREOLE_MODULES").map_or(workspace.into(), PathBuf::from);
    for entry in fs::read_dir(root.join("plugins/bundled"))? {
        let (path, name) = entry.map(|it| (it.path(), it.file_name()))?;
        if path.file_stem().is_some_and(|it| it != "zkir") {
            fs::copy(&path, workspace.join("target/plugins").join(name))
                .with_context(|| format!("could not copy {}", path.display()))?;
        }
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
fn build(cargo: &Workspace, folder: &str, out: &str, without: &[&str]) -> anyhow::Result<()> {
    eprintln!("building the plugins of {folder}/");
    let workspace = cargo.root();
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
