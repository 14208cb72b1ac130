//! The wheel: the Python client of `host/client/python`, with the program beside it.
//!
//! The client's own build backend makes a wheel without the program; it is unpacked, gets the program and a
//! platform tag that is true of it, and is packed again by the tool of the wheel format's authors.

use std::fs;
use std::path::Path;
use std::process::Command;

use anyhow::{Context as _, ensure};

use super::licences::LIBRARIES;
use super::program::{Processor, System};
use super::{OWN_LICENCES, Options, Staging, filled, page, put};
use crate::shell;

/// The client's sources.
pub(super) const CLIENT: &str = "host/client/python";

/// Where the tools are put, below the workspace.
const FOLDER: &str = "target/package-tools";

/// The client's build backend, and what packs wheels.
const TOOLS: [&str; 2] = ["flit_core==4.2.0", "wheel==0.48.0"];

/// Builds the wheels and returns their names. pip takes the pure one where no wheel with the program fits.
pub(super) fn build(staging: &Staging<'_>, options: &Options) -> anyhow::Result<Vec<String>> {
    shell::step("the Python wheel");
    let python = staging.workspace.join(FOLDER).join("bin/python");
    if !python.is_file() {
        let folder = staging.workspace.join(FOLDER);
        shell::run(Command::new("python3").args(["-m", "venv"]).arg(&folder))?;
    }
    let python = |module: &str| {
        let mut command = Command::new(&python);
        command.args(["-m", module]).current_dir(staging.work);
        command
    };
    staging.run(python("pip").args(["install", "--quiet"]).args(TOOLS))?;
    let sources = staging.work.join("client");
    put(&staging.workspace.join(CLIENT), &sources)?;
    page::write(&sources, options.repository.as_deref())?;
    // The backend finds these by their names.
    for name in OWN_LICENCES {
        put(&staging.workspace.join(name), &sources.join(name))?;
    }
    let mut build = python("pip");
    build.args(["wheel", "--quiet", "--no-deps", "--no-build-isolation"]);
    staging.run(build.arg(sources))?;

    let program = staging.program;
    let name = format!("aureole-{}", program.version);
    let pure = format!("{name}-py3-none-any.whl");
    ensure!(
        staging.work.join(&pure).is_file(),
        "the version in {CLIENT}/pyproject.toml is not {}",
        program.version
    );
    staging.run(python("wheel").arg("unpack").arg(&pure))?;
    let inside = staging.work.join(&name);
    let scripts = inside.join(format!("{name}.data/scripts"));
    put(&program.file, &scripts.join("aureole"))?;
    let about = inside.join(format!("{name}.dist-info"));
    put(&program.licences, &about.join("licenses"))?;
    let fields = format!("License-File: {LIBRARIES}\nLicense-Expression: ");
    replace(
        &about.join("METADATA"),
        &[("License-Expression: ", fields.as_str())],
    )?;
    let platform = platform(program.processor, program.system);
    let tag = format!("Tag: py3-none-{platform}");
    replace(
        &about.join("WHEEL"),
        &[
            ("Root-Is-Purelib: true", "Root-Is-Purelib: false"),
            ("Tag: py3-none-any", tag.as_str()),
        ],
    )?;
    let mut pack = python("wheel");
    pack.arg("pack").arg("--dest-dir").arg(staging.out);
    staging.run(pack.arg(&inside))?;
    let mut wheels = vec![format!("{name}-py3-none-{platform}.whl")];
    if options.has_pure_wheel {
        put(&staging.work.join(&pure), &staging.out.join(&pure))?;
        wheels.push(pure);
    }
    Ok(wheels)
}

/// By which pip tells whether the program runs on a machine.
fn platform(processor: Processor, system: System) -> String {
    match (system, processor) {
        (System::Linux { glibc }, Processor::X86) => {
            format!("manylinux_{}_{}_x86_64", glibc.0, glibc.1)
        }
        (System::Linux { glibc }, Processor::Arm) => {
            format!("manylinux_{}_{}_aarch64", glibc.0, glibc.1)
        }
        (System::MacOs { first }, Processor::X86) => {
            format!("macosx_{}_{}_x86_64", first.0, first.1)
        }
        (System::MacOs { first }, Processor::Arm) => {
            format!("macosx_{}_{}_arm64", first.0, first.1)
        }
    }
}

/// Replaces texts that a file must have.
fn replace(file: &Path, changes: &[(&str, &str)]) -> anyhow::Result<()> {
    let failed = || format!("could not change {}", file.display());
    let text = fs::read_to_string(file).with_context(failed)?;
    fs::write(file, filled(&text, changes).with_context(failed)?).with_context(failed)
}
