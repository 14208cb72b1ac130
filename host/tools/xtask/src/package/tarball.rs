//! The tarball: for every system, unpacked anywhere, with all that the program can be set up with.

use std::process::Command;

use super::program::{Processor, System};
use super::{Staging, put, readable};
use crate::shell;

/// What of the repository lies beside the program, and where it is from.
const FILES: [(&str, &str); 4] = [
    ("CHANGELOG.md", "CHANGELOG.md"),
    ("README.md", "README.md"),
    ("configs", "configs"),
    ("aureole.service", "deployments/packages/aureole.service"),
];

/// Builds it and returns its name.
pub(super) fn build(staging: &Staging<'_>) -> anyhow::Result<String> {
    shell::step("the tarball");
    let program = staging.program;
    let processor = match program.processor {
        Processor::X86 => "amd64",
        Processor::Arm => "arm64",
    };
    let system = match program.system {
        System::Linux { .. } => "linux",
        System::MacOs { .. } => "macos",
    };
    let folder = format!("aureole-{}", program.version);
    let name = format!("{folder}-{system}-{processor}.tar.gz");
    let root = staging.work.join("tarball");
    let inside = root.join(&folder);
    put(&program.file, &inside.join("aureole"))?;
    put(&program.licences, &inside)?;
    put(&program.pages, &inside.join("man/man1"))?;
    put(&program.completions, &inside.join("completions"))?;
    for (to, from) in FILES {
        put(&staging.workspace.join(from), &inside.join(to))?;
    }
    readable(&inside)?;
    let mut tar = Command::new("tar");
    match program.system {
        System::Linux { .. } => tar
            .args(["--owner=0", "--group=0", "--numeric-owner", "--sort=name"])
            .arg(format!("--mtime=@{}", staging.epoch)),
        System::MacOs { .. } => tar.args(["--uid", "0", "--gid", "0"]),
    };
    tar.arg("-czf").arg(staging.out.join(&name));
    staging.run(tar.arg("-C").arg(&root).arg(&folder))?;
    Ok(name)
}
