//! Builds the modules of the prover for browsers and Node, and compresses each with zlib.

use std::fs;
use std::path::{Path, PathBuf};
use std::process::Command;

use anyhow::Context as _;
use serde_json::json;

use crate::{shell, tools, wasm};

pub(crate) const TARGET: &str = "wasm32-wasip1-threads";

/// Makes cargo build the modules, which no other build can link.
pub(crate) const MODULES: &str = "--features=aureole-prove-wasm/bls12-381";

const RUSTFLAGS: [&str; 4] = [
    // Tells `aureole-ipa` that `halo2_proofs` has them.
    "--cfg=halo2_constructors",
    // `worker.js` makes each module's memory with this maximum.
    "-Clink-arg=--max-memory=2147483648",
    // Otherwise each index of a function takes five bytes.
    "-Clink-arg=--compress-relocations",
    // V8 optimises the whole function around a hot loop, so large inlined functions delay the first proof.
    "-Cllvm-args=-inline-max-stacksize=200",
];

/// For each feature, its programs and the modules that they become. Only the users of BLS12-381 download its code.
const BUILDS: [(&str, &[(&str, &str)]); 2] = [
    (
        "modules",
        &[("sandbox", "sandbox"), ("pasta", "pasta"), ("evm", "evm")],
    ),
    (
        "bls12-381",
        &[("evm", "bls12-381"), ("midnight", "midnight")],
    ),
];

/// Writes the modules into a folder.
pub(crate) fn build(workspace: &Path, out: &Path) -> anyhow::Result<()> {
    shell::step("building the prover as WebAssembly");
    let paths = json!([halo2_with_constructors(workspace)?]);
    let mut files = Vec::new();
    for (feature, programs) in BUILDS {
        let mut cargo = wasm::cargo(workspace, TARGET, "prover", &RUSTFLAGS)?;
        // Unlike a `[patch]`, such an override leaves the lock file as it is.
        cargo.args(["--config", &format!("paths={paths}")]);
        cargo.env("RUSTC_WRAPPER", workspace.join("host/prove/wasm/rustc.sh"));
        cargo.args([
            "--keep-going",
            "--package=aureole-prove-wasm",
            "--features",
            feature,
        ]);
        shell::run(
            cargo.args(
                programs
                    .iter()
                    .map(|(program, _)| format!("--bin={program}")),
            ),
        )?;
        for (program, module) in programs {
            let file = out.join(format!("{module}.bin"));
            fs::write(
                &file,
                wasm::lowered(workspace, &format!("{TARGET}/prover/{program}.wasm"))?,
            )?;
            files.push(file);
        }
    }
    shrink(workspace, &files)?;
    wasm::compress(workspace, &files)
}

/// Copies the lock file's `halo2_proofs` below `target`, and adds the constructors.
fn halo2_with_constructors(workspace: &Path) -> anyhow::Result<PathBuf> {
    let metadata = shell::metadata(workspace, &["--locked"])?;
    let mut packages = metadata["packages"].as_array().into_iter().flatten();
    let package = packages.find(|package| package["name"] == "halo2_proofs");
    let manifest = package.and_then(|package| package["manifest_path"].as_str());
    let source = manifest.and_then(|manifest| Path::new(manifest).parent());
    let source = source.context("the lock file has no halo2_proofs")?;
    let target = workspace.join("target");
    let copy = target.join(source.file_name().unwrap_or_default());
    let mut edit = wasm::aureole_build(workspace)?;
    edit.arg("edit")
        .arg(workspace.join("host/prove/wasm/halo2_proofs.toml"));
    shell::run(edit.args([source, &copy]))?;
    Ok(copy)
}

/// Shrinks modules in place with Binaryen, which saves a twentieth of the download.
fn shrink(workspace: &Path, files: &[PathBuf]) -> anyhow::Result<()> {
    const FEATURES: &str =
        "bulk-memory multivalue nontrapping-float-to-int reference-types simd threads";
    let binaryen = workspace.join("target/tools/binaryen");
    tools::npm(&binaryen, &["binaryen@134.0.0"])?;
    shell::run_all(files.iter().map(|file| {
        let mut shrink = Command::new(binaryen.join("node_modules/.bin/wasm-opt"));
        shrink.args(FEATURES.split(' ').map(|it| format!("--enable-{it}")));
        shrink.args(["-Oz", "--one-caller-inline-max-function-size=30"]);
        shrink.arg("--output").args([file, file]);
        shrink
    }))
}
