//! Paths of the binaries and plugins under test. They are relative to the test's own executable, so
//! that a debug test runs a debug node and a release bench a release node.

use std::{
    fs,
    os::unix::fs::DirBuilderExt as _,
    path::{Path, PathBuf},
    process::Command,
    sync::{Arc, OnceLock},
};

use anyhow::{Context as _, bail};
use aureole_prover::ParamsDir;
use halo2_proofs::poly::commitment::Params;
use pasta_curves::EqAffine;

/// The parameters that a node makes from its start on, with its default limit on k.
const K_RANGE: std::ops::RangeInclusive<u32> = 4..=14;

/// The folder of this build's binaries, such as `target/debug`.
fn profile_dir() -> anyhow::Result<PathBuf> {
    let test = std::env::current_exe().context("the test does not know its own path")?;
    let mut folder = test.parent().context("the test stands in no folder")?;
    // Cargo keeps a test's program in `build/PACKAGE/HASH/out` below that folder.
    if folder.ends_with("out") {
        folder = folder
            .ancestors()
            .nth(4)
            .context("cargo has a new layout")?;
    }
    Ok(folder.to_owned())
}

pub(crate) fn target_dir() -> anyhow::Result<PathBuf> {
    let profile = profile_dir()?;
    Ok(profile
        .parent()
        .context("the build's folder stands in no target folder")?
        .to_owned())
}

fn built(path: PathBuf) -> anyhow::Result<PathBuf> {
    if !path.is_file() {
        bail!(
            "{} is not there: run this test with `cargo xtask test --test PROGRAM`, which builds it",
            path.display()
        );
    }
    Ok(path)
}

/// The node and command line under test: this build's, or what `AUREOLE_BINARY` names.
///
/// # Errors
/// When it has not been built.
pub fn binary() -> anyhow::Result<PathBuf> {
    // Every test that starts a node comes here first.
    aureole_servers::raise_open_file_limit();
    match named("AUREOLE_BINARY")? {
        Some(path) => Ok(path),
        None => built(profile_dir()?.join(format!("aureole{}", std::env::consts::EXE_SUFFIX))),
    }
}

/// The version that the program under test prints.
///
/// # Errors
/// When it has not been built.
pub fn version() -> anyhow::Result<String> {
    let printed = Command::new(binary()?).arg("--version").output()?.stdout;
    let printed = String::from_utf8(printed)?;
    let version = printed.trim().strip_prefix("aureole ");
    Ok(version
        .context("the program printed no version")?
        .to_owned())
}

/// The program that a variable of the environment names, if it is set.
fn named(variable: &str) -> anyhow::Result<Option<PathBuf>> {
    let path = std::env::var_os(variable).map(PathBuf::from);
    let path = path.map(|path| {
        let found = path.canonicalize();
        found.with_context(|| format!("{variable} names {}", path.display()))
    });
    path.transpose()
}

/// The program of the newest release: what `AUREOLE_RELEASED` names, or what was built of its commit once
/// into `target/released/`. That takes as long as a first build of this checkout.
///
/// # Errors
/// When `AUREOLE_RELEASED` names no file, or the commit cannot be built.
pub fn released_binary() -> anyhow::Result<PathBuf> {
    // Two builds at once would share a folder, which the first to end removes.
    static BUILD: std::sync::Mutex<()> = std::sync::Mutex::new(());
    let _alone = BUILD.lock();
    let found = Command::new(concat!(env!("CARGO_MANIFEST_DIR"), "/released/program.sh"))
        .arg(target_dir()?)
        .stderr(std::process::Stdio::inherit())
        .output()?;
    if !found.status.success() {
        bail!("tests/released/program.sh found no program: see its message above");
    }
    Ok(String::from_utf8(found.stdout)?.trim_end().into())
}

/// The component of a first-party plugin.
///
/// # Errors
/// When it has not been built.
pub fn plugin_path(name: &str) -> anyhow::Result<PathBuf> {
    built(target_dir()?.join("plugins").join(format!("{name}.wasm")))
}

/// The bytes of a first-party plugin.
///
/// # Errors
/// When it has not been built.
pub fn plugin(name: &str) -> anyhow::Result<Vec<u8>> {
    read(&plugin_path(name)?)
}

/// The bytes of a plugin that only tests need; it stands in `fixtures/`.
///
/// # Errors
/// When it has not been built.
pub fn fixture(name: &str) -> anyhow::Result<Vec<u8>> {
    read(&fixture_path(name)?)
}

/// The component of a plugin that only tests need.
///
/// # Errors
/// When it has not been built.
pub fn fixture_path(name: &str) -> anyhow::Result<PathBuf> {
    built(
        target_dir()?
            .join("plugins/fixtures")
            .join(format!("{name}.wasm")),
    )
}

/// Builds the plugin in a folder of `tests/` as its author would, and returns the component.
///
/// # Errors
/// When the build fails.
pub fn build_plugin(folder: &str) -> anyhow::Result<Vec<u8>> {
    let tests = Path::new(env!("CARGO_MANIFEST_DIR"));
    let component = tempfile::NamedTempFile::new()?;
    let mut build = Command::new(binary()?);
    build.args(["plugin", "build"]).arg(tests.join(folder));
    build.arg("--sdk").arg(tests.join(".."));
    // A bench's standard output becomes a part of the manual.
    build.stdout(std::io::stderr());
    if !build.arg("-o").arg(component.path()).status()?.success() {
        bail!("tests/{folder} does not build: see the message above");
    }
    read(component.path())
}

fn read(path: &Path) -> anyhow::Result<Vec<u8>> {
    fs::read(path).with_context(|| format!("could not read {}", path.display()))
}

/// The folder of public parameters that all nodes under test share. The first test that asks
/// makes those that are missing, once for a checkout; the others wait for it.
///
/// # Errors
/// When they cannot be made.
pub fn params_dir() -> anyhow::Result<PathBuf> {
    static MADE: OnceLock<Result<PathBuf, String>> = OnceLock::new();
    let made = MADE.get_or_init(|| make_params().map_err(|error| format!("{error:#}")));
    made.clone().map_err(anyhow::Error::msg)
}

fn make_params() -> anyhow::Result<PathBuf> {
    let folder = target_dir()?.join("params");
    ParamsDir::open(&folder)?.generate_missing(K_RANGE, |k| {
        eprintln!("making the public parameters for k = {k}, once");
    })?;
    Ok(folder)
}

/// Lets a new node use the machine code that other nodes under test have made of the same plugins, as the
/// processes of one node do: compiling one takes longer than most tests.
///
/// # Errors
/// If the folder has compiled code already.
pub fn share_code(data_dir: &Path) -> anyhow::Result<()> {
    let shared = target_dir()?.join("code");
    fs::create_dir_all(data_dir)?;
    fs::DirBuilder::new()
        .recursive(true)
        .mode(0o700)
        .create(&shared)?;
    std::os::unix::fs::symlink(shared, data_dir.join("code"))?;
    Ok(())
}

/// Gives a node a copy of the compiled code that it shared, before a test damages its files.
pub(crate) fn keep_own_code(data_dir: &Path) -> anyhow::Result<()> {
    let folder = data_dir.join("code");
    let shared = fs::canonicalize(&folder)?;
    fs::remove_file(&folder)?;
    fs::DirBuilder::new().mode(0o700).create(&folder)?;
    for file in fs::read_dir(shared)? {
        let file = file?;
        // Another node may remove it meanwhile.
        let _ = fs::copy(file.path(), folder.join(file.file_name()));
    }
    Ok(())
}

/// The parameters for 2^k rows, read once for a process.
///
/// # Errors
/// When they cannot be read or made.
pub fn params(k: u32) -> anyhow::Result<Arc<Params<EqAffine>>> {
    static OPEN: OnceLock<ParamsDir> = OnceLock::new();
    let folder = params_dir()?;
    let opened = match OPEN.get() {
        Some(opened) => opened,
        None => {
            let opened = ParamsDir::open(folder)?;
            OPEN.get_or_init(|| opened)
        }
    };
    Ok(opened.get(k)?)
}

/// The public parameters for 2^k rows, read from disk again whatever was read before.
///
/// # Errors
/// As [`params`].
pub fn params_afresh(k: u32) -> anyhow::Result<Arc<Params<EqAffine>>> {
    Ok(ParamsDir::open(params_dir()?)?.get(k)?)
}

/// A folder of the checkout that has committed modules, or its fresh copy if `AUREOLE_MODULES` is set.
#[must_use]
pub fn modules(folder: &str) -> PathBuf {
    let checkout = concat!(env!("CARGO_MANIFEST_DIR"), "/..");
    PathBuf::from(std::env::var_os("AUREOLE_MODULES").unwrap_or(checkout.into())).join(folder)
}
