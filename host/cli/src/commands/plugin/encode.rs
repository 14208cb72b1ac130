//! `aureole plugin encode`: turns a core module from a toolchain other than cargo into a component.

use std::fs;
use std::path::PathBuf;

use anyhow::{Context as _, ensure};
use aureole_build::{Component, has_wide_arithmetic, names_mended_compilers};
use clap::Args;

use super::build;
use crate::context::Context;

/// Make a component of a core WebAssembly module, in whatever language it was written.
///
/// The module exports the functions of wit/circuit.wit under the canonical ABI's names, such as
/// `aureole:circuit/plugin@0.1.0#describe`, its memory and `cabi_realloc`. Crates need none of
/// this: `build` makes their component.
#[derive(Debug, Args)]
pub(crate) struct Encode {
    /// Core module
    #[arg(value_name = "MODULE.wasm")]
    module: PathBuf,
    /// Where the component goes
    #[arg(short = 'o', long = "out", value_name = "FILE")]
    out: PathBuf,
}

/// Encodes and says what came of it.
pub(super) fn run(context: &Context, options: &Encode) -> anyhow::Result<()> {
    let Encode { module, out } = options;
    let shown = module.display();
    let bytes = fs::read(module).with_context(|| format!("could not read {shown}"))?;
    ensure!(
        bytes.starts_with(b"\0asm\x01\0\0\0"),
        "{shown} is not a core WebAssembly module"
    );
    ensure!(
        !has_wide_arithmetic(&bytes) || names_mended_compilers(&bytes),
        "{shown} uses wide arithmetic, which older compilers get wrong. Compile it with clang 23 or Rust 1.100, or \
         later, and do not strip its section `producers`. Or turn the target feature `wide-arithmetic` off"
    );
    let name = module.file_stem().unwrap_or_default().to_string_lossy();
    let component = Component::from_module(&name, bytes)?;
    component.write(out)?;
    build::show(context, &component, out)
}
