//! Puts the sources of the prover's crates and of the hooks into the command, so that it needs no download.

use std::{env, fmt::Write as _, fs, io, path::Path};

/// A line has a source's name in the command, and its path from this folder.
const SOURCES: &str = include_str!("sources.txt");

/// Only the published crate has this folder. `cargo xtask release` copies the sources of other folders into it.
const PACKED: &str = "packed";

/// Tests, and what only the libraries compile.
fn is_left_out(name: &str) -> bool {
    let last = name.rsplit('/').next().unwrap_or(name);
    matches!(last, "tests" | "tests.rs")
        || name.starts_with("halo2") && matches!(last, "lib.rs" | "library" | "library.rs")
}

fn list(name: &str, path: &Path, out: &mut String) -> io::Result<()> {
    if path.is_dir() {
        for entry in fs::read_dir(path)? {
            let entry = entry?;
            let name = format!("{name}/{}", entry.file_name().to_string_lossy());
            if !is_left_out(&name) {
                list(&name, &entry.path(), out)?;
            }
        }
        return Ok(());
    }
    // Git for Windows checks a symbolic link out as a file that holds the link's target.
    let path = match fs::read_to_string(path) {
        Ok(target) if target.starts_with("../") => path.with_file_name(target),
        _ => path.to_owned(),
    };
    let _ = writeln!(out, "({name:?}, include_bytes!({path:?})),");
    Ok(())
}

fn main() -> io::Result<()> {
    let folder = |variable| env::var_os(variable).ok_or(io::ErrorKind::NotFound);
    let (here, mut out) = (folder("CARGO_MANIFEST_DIR")?, String::new());
    let is_packed = Path::new(&here).join(PACKED).is_dir();
    for (name, path) in SOURCES.lines().filter_map(|line| line.split_once(' ')) {
        let path = match is_packed && path.starts_with("../") {
            true => format!("{PACKED}/{name}"),
            false => path.to_owned(),
        };
        println!("cargo::rerun-if-changed={path}");
        list(name, &Path::new(&here).join(path), &mut out)?;
    }
    let file = Path::new(&folder("OUT_DIR")?).join("sources.rs");
    fs::write(file, format!("&[\n{out}]"))
}
