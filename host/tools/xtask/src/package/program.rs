//! The program in all packages: the stripped binary, its man pages and completions, and its system requirements.

use std::fs;
use std::path::{Path, PathBuf};
use std::process::Command;

use anyhow::{Context as _, bail, ensure};

use super::licences;
use super::{OWN_LICENCES, VERSION};
use crate::shell;

/// The shells that packages bring completions for, and the names by which these look for them.
pub(super) const COMPLETIONS: [(&str, &str); 3] = [
    ("bash", "aureole.bash"),
    ("zsh", "_aureole"),
    ("fish", "aureole.fish"),
];

/// The libraries that a Linux program may ask for and still run everywhere: those of glibc and GCC, which
/// the tag `manylinux` promises too. Each name ends where its version begins.
const LIBRARIES: [&str; 7] = [
    "libc.so.",
    "libm.so.",
    "libgcc_s.so.",
    "libpthread.so.",
    "libdl.so.",
    "librt.so.",
    "ld-linux-",
];

/// What a version is, such as 2.34.
pub(super) type Release = (u32, u32);

/// A program that is ready to be packaged.
pub(super) struct Program {
    /// The stripped binary.
    pub(super) file: PathBuf,
    /// The folder of its man pages.
    pub(super) pages: PathBuf,
    /// The folder of its [`COMPLETIONS`].
    pub(super) completions: PathBuf,
    /// The folder of its licence and those of the libraries in it.
    pub(super) licences: PathBuf,
    pub(super) version: &'static str,
    pub(super) processor: Processor,
    pub(super) system: System,
}

/// What the binary is compiled for.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Processor {
    X86,
    Arm,
}

/// Which systems run the binary.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum System {
    /// Linux, with this release of glibc or a later one.
    Linux { glibc: Release },
    /// macOS, from this release on.
    MacOs { first: Release },
}

// === impl Program ===

impl Program {
    /// Strips the binary into `work`, and has it write its pages and completions there.
    ///
    /// # Errors
    /// If it does not run here, is of another version than the sources, or needs what systems lack.
    pub(super) fn prepare(workspace: &Path, binary: &Path, work: &Path) -> anyhow::Result<Self> {
        shell::step("the program, its man pages and its completions");
        let says = shell::output(Command::new(binary).arg("--version"))?;
        ensure!(
            says.trim() == format!("aureole {VERSION}"),
            "{} is {}, but the sources are version {VERSION}: build it again",
            binary.display(),
            says.trim()
        );
        let (processor, system) = needs(binary)?;
        let place = |name: &str| work.join("program").join(name);
        let (file, pages) = (place("aureole"), place("man1"));
        let (completions, licences) = (place("completions"), place("licences"));
        fs::create_dir_all(&completions)?;
        fs::create_dir_all(&licences)?;
        shell::run(Command::new("strip").arg("-o").arg(&file).arg(binary))?;
        shell::run(Command::new(&file).arg("man").arg(&pages))?;
        for (shell, name) in COMPLETIONS {
            let script = shell::output(Command::new(&file).args(["completions", shell]))?;
            fs::write(completions.join(name), script)?;
        }
        for name in OWN_LICENCES {
            fs::copy(workspace.join(name), licences.join(name))?;
        }
        fs::write(
            licences.join(licences::LIBRARIES),
            licences::of_program(workspace, &[target(processor, system)])?,
        )?;
        Ok(Self {
            file,
            pages,
            completions,
            licences,
            version: VERSION,
            processor,
            system,
        })
    }
}

/// What the compiler calls such a system.
fn target(processor: Processor, system: System) -> &'static str {
    match (processor, system) {
        (Processor::X86, System::Linux { .. }) => "x86_64-unknown-linux-gnu",
        (Processor::Arm, System::Linux { .. }) => "aarch64-unknown-linux-gnu",
        (Processor::X86, System::MacOs { .. }) => "x86_64-apple-darwin",
        (Processor::Arm, System::MacOs { .. }) => "aarch64-apple-darwin",
    }
}

/// Reads what a binary needs from the binary.
fn needs(binary: &Path) -> anyhow::Result<(Processor, System)> {
    let bytes = fs::read(binary).with_context(|| format!("could not read {}", binary.display()))?;
    if !bytes.starts_with(b"\x7fELF") {
        let found = mach_o(&bytes);
        return found
            .with_context(|| format!("{} is for a system without packages", binary.display()));
    }
    let mut readelf = Command::new("readelf");
    readelf.args(["--wide", "--file-header", "--dynamic", "--version-info"]);
    elf(&shell::output(readelf.arg(binary).env("LC_ALL", "C"))?)
}

/// What `readelf` says of a Linux binary.
fn elf(said: &str) -> anyhow::Result<(Processor, System)> {
    let machine = said
        .lines()
        .find_map(|line| line.trim().strip_prefix("Machine:"));
    let processor = match machine.map(str::trim) {
        Some("Advanced Micro Devices X86-64") => Processor::X86,
        Some("AArch64") => Processor::Arm,
        other => bail!("there are no packages for the processor {other:?}"),
    };
    for line in said.lines().filter(|line| line.contains("(NEEDED)")) {
        let library = line.split(['[', ']']).nth(1).unwrap_or_default();
        ensure!(
            LIBRARIES.iter().any(|known| library.starts_with(known)),
            "the program needs {library}, which is missing on some Linux systems"
        );
    }
    let named = said.split("Name: GLIBC_").skip(1);
    let versions = named.filter_map(|rest| release(rest.split_whitespace().next()?));
    let glibc = versions
        .max()
        .context("the program does not need glibc, but its packages declare it")?;
    Ok((processor, System::Linux { glibc }))
}

fn release(text: &str) -> Option<Release> {
    let mut numbers = text.split('.').map(str::parse);
    Some((numbers.next()?.ok()?, numbers.next()?.ok()?))
}

/// What the header and the load commands of a macOS binary say.
fn mach_o(bytes: &[u8]) -> Option<(Processor, System)> {
    const HEADER: usize = 32;
    const LEAST_VERSION: u32 = 0x24;
    const BUILD_VERSION: u32 = 0x32;
    let word = |at: usize| Some(u32::from_le_bytes(*bytes.get(at..)?.first_chunk()?));
    let processor = match (word(0)?, word(4)?) {
        (0xfeed_facf, 0x0100_0007) => Processor::X86,
        (0xfeed_facf, 0x0100_000c) => Processor::Arm,
        _ => return None,
    };
    let mut at = HEADER;
    for _ in 0..word(16)? {
        let version = match word(at)? {
            LEAST_VERSION => word(at + 8)?,
            BUILD_VERSION => word(at + 12)?,
            _ => {
                at = at.checked_add(usize::try_from(word(at + 4)?).ok()?)?;
                continue;
            }
        };
        let first = (version >> 16, (version >> 8) & 0xff);
        return Some((processor, System::MacOs { first }));
    }
    None
}

#[cfg(test)]
mod tests {
    //! Tests that a binary's requirements are read from it, and that unusual libraries are refused.

    use super::{Processor, System, elf, mach_o, needs};

    #[test]
    fn a_binary_of_this_machine_tells_its_processor_and_system() -> anyhow::Result<()> {
        let (processor, system) = needs(&std::env::current_exe()?)?;
        assert_eq!(processor == Processor::X86, cfg!(target_arch = "x86_64"));
        let is_linux = matches!(system, System::Linux { glibc } if glibc >= (2, 17));
        assert_eq!(is_linux, cfg!(target_os = "linux"));
        Ok(())
    }

    #[test]
    fn the_newest_glibc_of_all_symbols_is_needed_and_no_other_library() -> anyhow::Result<()> {
        let said = "  Machine:                           AArch64\n \
                    0x0000000000000001 (NEEDED)             Shared library: [libc.so.6]\n  \
                    0x0010:   Name: GLIBC_2.9  Flags: none  Version: 6\n  \
                    0x0020:   Name: GLIBC_2.34  Flags: none  Version: 4\n  \
                    0x0030:   Name: GLIBC_2.2.5  Flags: none  Version: 2\n";
        let needed = (Processor::Arm, System::Linux { glibc: (2, 34) });
        assert_eq!(elf(said)?, needed);
        let refused = elf(&said.replace("libc.so.6", "libssl.so.3"));
        let refused = refused.map_err(|error| error.to_string());
        assert_eq!(
            refused,
            Err("the program needs libssl.so.3, which is missing on some Linux systems".to_owned())
        );
        Ok(())
    }

    #[test]
    fn a_binary_for_macos_tells_its_first_release() {
        let header = [0xfeed_facf, 0x0100_000c, 0, 2, 2, 0, 0, 0];
        let commands = [0x19, 16, 0, 0, 0x32, 24, 1, 0x000b_0000, 0, 0];
        let words = header.into_iter().chain(commands);
        let bytes: Vec<u8> = words.flat_map(u32::to_le_bytes).collect();
        let needed = (Processor::Arm, System::MacOs { first: (11, 0) });
        assert_eq!(mach_o(&bytes), Some(needed));
        assert_eq!(mach_o(&bytes[..60]), None);
        assert_eq!(mach_o(b"#!/bin/sh"), None);
    }
}
