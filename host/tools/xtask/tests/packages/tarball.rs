//! The tarball, unpacked.

use std::fs;
use std::process::Command;

use anyhow::ensure;

use crate::{Dev, REQUEST, installed, package, packages, said};

#[test]
fn the_tarball_unpacked_anywhere_has_a_node_that_proves_and_all_that_belongs_to_it()
-> anyhow::Result<()> {
    let place = tempfile::tempdir()?;
    said(
        Command::new("tar")
            .arg("-xzf")
            .arg(package(".tar.gz")?)
            .args(["--strip-components", "1"])
            .current_dir(&place),
    )?;
    for file in [
        "LICENSE-APACHE",
        "LICENSE-MIT",
        "README.md",
        "aureole.service",
        "completions/_aureole",
        "completions/aureole.bash",
        "completions/aureole.fish",
        "configs/dev.toml",
        "man/man1/aureole.1",
        "man/man1/aureole-dev.1",
    ] {
        ensure!(place.path().join(file).is_file(), "it lacks {file}");
    }
    let page = fs::read_to_string(place.path().join("man/man1/aureole-dev.1"))?;
    ensure!(
        page.contains("loopback interface") && page.contains(" Aureole\n"),
        "a man page says less than the help of its command: {page}"
    );
    let program = place.path().join("aureole");
    let node = Dev::start(&program, place.path())?;
    let aureole = |arguments: &[&str]| {
        let mut command = installed(&program, place.path());
        said(command.args(["--url", &node.url]).args(arguments))
    };
    fs::write(place.path().join("input.json"), REQUEST)?;
    aureole(&["prove", "merkle", "--input", "input.json", "-o", "proof"])?;
    aureole(&["verify", "proof"])?;
    Ok(())
}

#[test]
fn the_checksums_are_those_of_all_packages() -> anyhow::Result<()> {
    let sums = fs::read_to_string(packages()?.join("SHA256SUMS"))?;
    for entry in fs::read_dir(packages()?)? {
        let name = entry?.file_name().to_string_lossy().into_owned();
        let listed = sums
            .lines()
            .any(|line| line.ends_with(&format!("  {name}")));
        ensure!(listed || name == "SHA256SUMS", "{name} has no checksum");
    }
    let check = match cfg!(target_os = "macos") {
        true => "shasum -a 256 --check SHA256SUMS",
        false => "sha256sum --check SHA256SUMS",
    };
    said(
        Command::new("sh")
            .args(["-c", check])
            .current_dir(packages()?),
    )?;
    Ok(())
}
