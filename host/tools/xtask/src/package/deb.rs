//! The `.deb`: the program as a service of Debian and Ubuntu, with its user, configuration and data in their
//! places. What the package manager runs and shows stands in `deployments/packages/debian`.

use std::fs;
use std::path::Path;
use std::process::Command;

use anyhow::Context as _;

use super::program::{Processor, Release};
use super::{Staging, filled, put, readable};
use crate::shell;

/// The sources of the package's own files.
const SOURCES: &str = "deployments/packages";

/// What the package manager runs.
const SCRIPTS: [&str; 3] = ["postinst", "prerm", "postrm"];

/// Where the shells look for completions, in the order of [`super::program::COMPLETIONS`].
const COMPLETIONS: [(&str, &str); 3] = [
    (
        "aureole.bash",
        "usr/share/bash-completion/completions/aureole",
    ),
    ("_aureole", "usr/share/zsh/vendor-completions/_aureole"),
    (
        "aureole.fish",
        "usr/share/fish/vendor_completions.d/aureole.fish",
    ),
];

/// What the service's configuration says other than `configs/dev.toml`: the data's folder, and the file by
/// which the node knows the key that the installation draws.
const CONFIGURATION: [(&str, &str); 4] = [
    (
        "# The configuration of `aureole dev`, with every key at its default.\n\
         # Use it with `aureole dev --config configs/dev.toml`; flags override the file.\n",
        "# The node that aureole.service runs. `systemctl restart aureole` after a change.\n",
    ),
    ("\".aureole\"", "\"/var/lib/aureole\""),
    ("\".aureole/", "\"/var/lib/aureole/"),
    (
        "# bootstrap_key_file = \"/run/secrets/admin.hash\"",
        "bootstrap_key_file = \"/var/lib/aureole/admin.hash\"",
    ),
];

/// Builds it and returns its name.
pub(super) fn build(staging: &Staging<'_>, glibc: Release) -> anyhow::Result<String> {
    shell::step("the .deb");
    let program = staging.program;
    let architecture = match program.processor {
        Processor::X86 => "amd64",
        Processor::Arm => "arm64",
    };
    let name = format!("aureole_{}_{architecture}.deb", program.version);
    let root = staging.work.join("deb");
    let sources = staging.workspace.join(SOURCES);
    put(&program.file, &root.join("usr/bin/aureole"))?;
    put(&program.pages, &root.join("usr/share/man/man1"))?;
    for (from, to) in COMPLETIONS {
        put(&program.completions.join(from), &root.join(to))?;
    }
    let unit = "usr/lib/systemd/system/aureole.service";
    put(&sources.join("aureole.service"), &root.join(unit))?;
    let configuration = filled(&staging.read("configs/dev.toml")?, &CONFIGURATION)?;
    write(&root.join("etc/aureole/node.toml"), &configuration)?;
    let maintainer = maintainer();
    documents(staging, &root, &maintainer)?;

    let control = root.join("DEBIAN");
    for script in SCRIPTS {
        put(&sources.join("debian").join(script), &control.join(script))?;
    }
    write(&control.join("conffiles"), "/etc/aureole/node.toml\n")?;
    let sums = "find usr -type f -print0 | LC_ALL=C sort -z | xargs -0 md5sum > DEBIAN/md5sums";
    shell::run(Command::new("sh").args(["-c", sums]).current_dir(&root))?;
    let size = shell::output(
        Command::new("du")
            .args(["-sk", "--apparent-size"])
            .arg(&root),
    )?;
    let size = size.split_whitespace().next().unwrap_or_default();
    let glibc = format!("{}.{}", glibc.0, glibc.1);
    let fields = [
        ("${version}", program.version),
        ("${architecture}", architecture),
        ("${maintainer}", maintainer.as_str()),
        ("${size}", size),
        ("${glibc}", glibc.as_str()),
    ];
    let template = staging.read("deployments/packages/debian/control")?;
    write(&control.join("control"), &filled(&template, &fields)?)?;
    readable(&root)?;
    let mut build = Command::new("dpkg-deb");
    // xz would save a quarter of the bytes and take ten times as long.
    build.args(["--root-owner-group", "-Zgzip", "--build"]);
    staging.run(build.arg(&root).arg(staging.out.join(&name)))?;
    Ok(name)
}

/// Writes the licence and the changelog that Debian asks for, and packs all that is read by `man` and people.
fn documents(staging: &Staging<'_>, root: &Path, maintainer: &str) -> anyhow::Result<()> {
    let folder = root.join("usr/share/doc/aureole");
    put(
        &staging.workspace.join("README.md"),
        &folder.join("README.md"),
    )?;
    let libraries = "LICENSES-LIBRARIES";
    put(
        &staging.program.licences.join(libraries),
        &folder.join(libraries),
    )?;
    let licence = staging.read("LICENSE-MIT")?;
    let (head, terms) = licence
        .split_once("\n\nPermission")
        .context("LICENSE-MIT does not have the text of the MIT licence")?;
    let holder = head.rsplit("Copyright (c) ").next().unwrap_or_default();
    let terms = format!("Permission{terms}");
    // A line of its own begins with a space, an empty one is a dot.
    let terms = terms.trim().lines().map(|line| match line {
        "" => " .".to_owned(),
        line => format!(" {line}"),
    });
    let terms = terms.collect::<Vec<_>>().join("\n");
    let fields = [("${holder}", holder.trim()), ("${mit}", terms.as_str())];
    let template = staging.read("deployments/packages/debian/copyright")?;
    write(&folder.join("copyright"), &filled(&template, &fields)?)?;
    let date = Command::new("date")
        .args(["--utc", "--rfc-email", "--date"])
        .arg(format!("@{}", staging.epoch))
        .env("LC_ALL", "C")
        .output()?;
    let changes = format!(
        "aureole ({}) stable; urgency=medium\n\n  * What changed is said by the release of this version.\n\n \
         -- {maintainer}  {}",
        staging.program.version,
        String::from_utf8_lossy(&date.stdout)
    );
    write(&folder.join("changelog"), &changes)?;
    let mut gzip = Command::new("gzip");
    gzip.args(["-9", "--no-name", "--recursive"]);
    gzip.arg(root.join("usr/share/man"))
        .arg(folder.join(libraries));
    shell::run(gzip.arg(folder.join("changelog")))
}

/// Who answers for the package, by the variables that Debian's own tools ask.
fn maintainer() -> String {
    let told =
        |name: &str, default: &str| std::env::var(name).unwrap_or_else(|_| default.to_owned());
    let name = told("DEBFULLNAME", "The Aureole authors");
    format!("{name} <{}>", told("DEBEMAIL", "aureole@localhost"))
}

fn write(file: &Path, text: &str) -> anyhow::Result<()> {
    let failed = || format!("could not write {}", file.display());
    fs::create_dir_all(file.parent().with_context(failed)?).with_context(failed)?;
    fs::write(file, text).with_context(failed)
}
