//! The command line of `cargo xtask codegen`.

use std::path::Path;

use anyhow::{Context as _, ensure};
use aureole_codegen::run;

fn main() -> anyhow::Result<()> {
    let arguments: Vec<String> = std::env::args().skip(1).collect();
    let check = arguments == ["--check"];
    ensure!(
        check || arguments.is_empty(),
        "the only option is --check, which writes nothing"
    );
    // Cargo starts a program in the folder that it was called from.
    let package = Path::new(env!("CARGO_MANIFEST_DIR"));
    let workspace = package.ancestors().nth(3);
    run(
        workspace.context("this package is three levels deep")?,
        check,
    )
}
