//! The kernels for GPUs: their build to PTX, and a check of what NVIDIA's assembler makes of it.

use std::path::Path;
use std::process::Command;

use anyhow::{Context as _, ensure};

use crate::{modules, shell, tools, wasm};

const TARGET: &str = "nvptx64-nvidia-cuda";

/// Below it are NVIDIA's tools, from conda-forge.
const TOOLS: &str = "target/tools/cuda";

/// The assembler and the disassembler, and then what the peer's build needs.
const PACKAGES: [&str; 9] = [
    "cuda-version=13.0",
    "cuda-nvcc-tools",
    "cuda-cuobjdump",
    "cuda-nvdisasm",
    "cuda-nvcc-impl",
    "cuda-cudart-dev",
    "cuda-cudart-static",
    "cuda-driver-dev",
    "cuda-cccl",
];

/// The kernels that take most of a proof, each with its most wide products and registers. A product of two field
/// elements should be 128 wide ones. If the assembler splits them, or a kernel needs more registers, it gets slower
/// without any test failing.
const LIMITS: [(&str, usize, usize); 4] = [
    ("msm_accumulate", 2350, 128),
    ("ntt_three_levels", 1600, 168),
    ("ntt_two_levels", 550, 96),
    ("run_program", 350, 72),
];

/// Builds the PTX for the Turing generation, which later cards take too. Returns its file.
fn compile(workspace: &Path) -> anyhow::Result<std::path::PathBuf> {
    shell::step("building the kernels for GPUs");
    let mut rustup = Command::new("rustup");
    rustup.args([
        "component",
        "add",
        "rust-src",
        "llvm-tools",
        "llvm-bitcode-linker",
    ]);
    shell::run(rustup.current_dir(workspace))?;
    let mut cargo = shell::cargo(workspace);
    cargo.args([
        "rustc",
        "--locked",
        "--package=aureole-gpu-kernels",
        "--crate-type=cdylib",
    ]);
    cargo.args([
        "--profile=ptx",
        "--target",
        TARGET,
        "-Zbuild-std=core",
        "--target-dir=target/ptx",
    ]);
    // The kernels' calling convention, their assembly and this way to build `core` are not stable yet.
    cargo.env("RUSTC_BOOTSTRAP", "1");
    shell::run(cargo.env("CARGO_ENCODED_RUSTFLAGS", "-Ctarget-cpu=sm_75"))?;
    Ok(workspace.join(format!("target/ptx/{TARGET}/ptx/aureole_gpu_kernels.ptx")))
}

/// Writes the module that the program embeds.
pub(crate) fn build(workspace: &Path, out: &Path) -> anyhow::Result<()> {
    let module = out.join("kernels.bin");
    modules::copy(&compile(workspace)?, &module)?;
    wasm::compress(workspace, &[module])
}

/// Installs NVIDIA's compiler and its tools, and returns their folder.
pub(crate) fn nvidia_tools(workspace: &Path) -> anyhow::Result<std::path::PathBuf> {
    let folder = workspace.join(TOOLS);
    if !tools::has(&folder, &PACKAGES) {
        tools::conda(&folder, &PACKAGES)?;
    }
    Ok(folder)
}

/// Assembles the kernels for the oldest and a new generation of cards. No kernel may keep values on a stack.
pub(crate) fn check(workspace: &Path) -> anyhow::Result<()> {
    let (ptx, tools) = (compile(workspace)?, nvidia_tools(workspace)?.join("bin"));
    shell::step("assembling the kernels for GPUs");
    let cubin = tempfile::NamedTempFile::new()?;
    let dump = |what: &[&str]| {
        let mut cuobjdump = Command::new(tools.join("cuobjdump"));
        shell::output(cuobjdump.env("PATH", &tools).args(what).arg(cubin.path()))
    };
    for generation in ["-arch=sm_75", "-arch=sm_90"] {
        let mut ptxas = Command::new(tools.join("ptxas"));
        shell::run(ptxas.arg(generation).arg(&ptx).arg("-o").arg(cubin.path()))?;
        let usage = dump(&["--dump-resource-usage"])?;
        let mut stacks = usage
            .split_whitespace()
            .filter(|it| it.starts_with("STACK:"));
        ensure!(
            stacks.all(|it| it == "STACK:0"),
            "a kernel has a stack:\n{usage}"
        );
    }
    for (kernel, products_max, registers_max) in LIMITS {
        let usage = dump(&["--dump-resource-usage", "--function", kernel])?;
        let registers = usage
            .split_whitespace()
            .find_map(|it| it.strip_prefix("REG:"));
        let registers: usize = registers
            .with_context(|| format!("there is no kernel {kernel}"))?
            .parse()?;
        let code = dump(&["--dump-sass", "--function", kernel])?;
        let products = code.matches("IMAD.WIDE").count() + code.matches("IMAD.HI").count();
        println!("{kernel}: {products} wide products, {registers} registers");
        ensure!(
            products <= products_max && registers <= registers_max,
            "{kernel} may have {products_max} wide products and {registers_max} registers: see host/gpu/README.md"
        );
    }
    Ok(())
}
