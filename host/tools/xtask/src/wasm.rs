//! What the builds of the modules for browsers share.

use std::path::{Path, PathBuf};
use std::process::Command;
use std::{env, fs};

use anyhow::Context as _;
use aureole_servers::Need;

use crate::{shell, tools};

/// Without it, each product of 128 bits is a call. Browsers lack these instructions: see [`lowered`].
const WIDE_ARITHMETIC: &str = "-Ctarget-feature=+wide-arithmetic";

/// A `cargo build` whose output has no path of this machine in it. It installs the target if that is missing.
pub(crate) fn cargo(
    workspace: &Path,
    target: &str,
    profile: &str,
    rustflags: &[&str],
) -> anyhow::Result<Command> {
    tools::rust_target(workspace, target)?;
    let rustc = |arguments: &[&str]| {
        shell::output(Command::new("rustc").args(arguments).current_dir(workspace))
    };
    let sysroot = PathBuf::from(rustc(&["--print", "sysroot"])?.trim());
    let version = rustc(&["-vV"])?;
    let mut lines = version.lines();
    let commit = lines.find_map(|line| line.strip_prefix("commit-hash: "));
    let commit = commit.context("rustc does not say its commit")?;
    let home = env::var_os("CARGO_HOME").map(PathBuf::from);
    let home = home.or_else(|| Some(env::home_dir()?.join(".cargo")));
    let flags = format!(
        "--remap-path-prefix={}=/cargo\u{1f}--remap-path-prefix={}=/rustc/{commit}",
        home.context("set CARGO_HOME")?.display(),
        sysroot.join("lib/rustlib/src/rust").display()
    );
    let mut cargo = shell::cargo(workspace);
    cargo.args([
        "build",
        "--locked",
        "--profile",
        profile,
        "--target",
        target,
    ]);
    cargo.arg("--target-dir").arg(workspace.join("target"));
    cargo.env(
        "CARGO_ENCODED_RUSTFLAGS",
        [&[&*flags, WIDE_ARITHMETIC], rustflags]
            .concat()
            .join("\u{1f}"),
    );
    if target.starts_with("wasm32-wasi") {
        // BLS12-381 is written in C. Zig has a pinned clang, so every machine gets the same bytes.
        tools::install(&[Need::Zig]);
        let python = Need::Zig.require()?;
        cargo.env(
            format!("AR_{target}"),
            format!("{} -m ziglang ar", python.display()),
        );
        cargo.env(
            format!("CC_{target}"),
            workspace.join("host/prove/wasm/clang.sh"),
        );
        cargo.env("ZIG_PYTHON", python);
    }
    Ok(cargo)
}

/// Reads a module below `target`, and inlines its 128-bit products.
pub(crate) fn lowered(workspace: &Path, module: &str) -> anyhow::Result<Vec<u8>> {
    let (folder, lowered) = (workspace.join("target"), tempfile::NamedTempFile::new()?);
    fs::copy(folder.join(module), &lowered).with_context(|| format!("could not copy {module}"))?;
    shell::run(aureole_build(workspace)?.arg("lower").arg(lowered.path()))?;
    Ok(fs::read(&lowered)?)
}

/// Replaces each file by its zlib stream. Zopfli's is a twentieth smaller than that of zlib itself.
pub(crate) fn compress(workspace: &Path, files: &[PathBuf]) -> anyhow::Result<()> {
    const SCRIPT: &str = "import pathlib, sys, zopfli.zlib; file = pathlib.Path(sys.argv[1]); \
                          file.write_bytes(zopfli.zlib.compress(file.read_bytes(), numiterations=5))";
    let zopfli = workspace.join("target/tools/zopfli");
    tools::pip(&zopfli, &["zopfli==0.4.3"])?;
    shell::run_all(files.iter().map(|file| {
        let mut python = Command::new(zopfli.join("bin/python"));
        python.args(["-c", SCRIPT]).arg(file);
        python
    }))
}

/// Builds the program `aureole-build`. With the workspace's features, the tests have built it already.
pub(crate) fn aureole_build(workspace: &Path) -> anyhow::Result<Command> {
    let (mut cargo, folder) = (shell::cargo(workspace), workspace.join("target"));
    cargo.args(["build", "--workspace", "--bin=aureole-build"]);
    shell::run(cargo.arg("--target-dir").arg(&folder))?;
    Ok(Command::new(folder.join("debug/aureole-build")))
}
