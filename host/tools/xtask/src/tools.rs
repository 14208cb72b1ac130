//! Installs the tools that tests and lints start: Debian's packages as root, and those of PyPI,
//! npm and conda-forge below `target/tools` for any user.

use std::fs;
use std::path::Path;
use std::process::Command;
use std::sync::Once;

use anyhow::Context as _;
use aureole_servers::Need;

use crate::shell;

/// The npm packages that drive the browser, check accessibility and bundle the verifier.
const BROWSER: [&str; 5] = [
    "playwright-core@1.66.1",
    "axe-core@4.14.2",
    "esbuild@0.28.2",
    "vite@8.4.6",
    "webpack@5.114.6",
];

pub(crate) const SOLC: &str = "solc@0.8.39";
pub(crate) const TYPESCRIPT: &str = "typescript@7.1.2";
pub(crate) const VIEM: &str = "viem@2.58.24";

const FOUNDRY: [&str; 4] = [
    "@foundry-rs/forge@1.7.1",
    "@foundry-rs/anvil@1.7.1",
    SOLC,
    VIEM,
];

const SCHEMATHESIS: [&str; 1] = ["schemathesis==4.32.5"];

const GENERATOR: [&str; 4] = [
    "openapi-generator-cli==7.29.0",
    "pydantic==2.14.4",
    "python-dateutil==4.0.0",
    "urllib3==2.8.1",
];

/// Debian's Go is older than the generated client asks for.
const GO: [&str; 1] = ["go-nocgo=1.24.13"];

/// The version that `plugins/cubic-c/cubic.wasm.origin` names.
const ZIG: [&str; 1] = ["ziglang==0.17.1"];

/// Debian has no MinIO.
const MINIO: [&str; 1] = ["minio-server=2025.01.20.14.49.07"];

/// Debian 12 has no oras.
const ORAS: [&str; 1] = ["oras=1.2.3"];

/// Says which of these it will install, and installs them. A failure is shown and stops nothing:
/// the tests that need the tool are skipped.
pub(crate) fn install(needs: &[Need]) {
    let needs: Vec<Need> = needs.iter().copied().filter(|need| is_due(*need)).collect();
    if needs.is_empty() {
        return;
    }
    let names: Vec<_> = needs.iter().map(|need| need.name()).collect();
    shell::step(&format!("installing {}", names.join(", ")));
    for need in needs {
        if let Err(error) = install_one(need) {
            eprintln!("could not install {}: {error:#}", need.name());
        }
    }
}

/// Whether this user can install something for it that is missing or of another version.
fn is_due(need: Need) -> bool {
    let own = own_packages(need);
    if own.is_empty() {
        return lacks_package(need) && may_use_apt();
    }
    let usable = may_use_apt() || !lacks_package(need);
    usable && (need.require().is_err() || !has(&need.folder(), own))
}

fn own_packages(need: Need) -> &'static [&'static str] {
    match need {
        Need::Browser => &BROWSER,
        Need::Schemathesis => &SCHEMATHESIS,
        Need::Generator => &GENERATOR,
        Need::Go => &GO,
        Need::Zig => &ZIG,
        Need::Minio => &MINIO,
        Need::Registry => &ORAS,
        Need::Foundry => &FOUNDRY,
        _ => &[],
    }
}

fn lacks_package(need: Need) -> bool {
    match need {
        Need::Mount => false,
        Need::Minio => Command::new("curl").arg("--version").output().is_err(),
        Need::Generator => Command::new("java").arg("-version").output().is_err(),
        Need::Go => !Path::new(Need::GOPATH)
            .join("src/gopkg.in/validator.v2")
            .is_dir(),
        Need::Foundry => Need::Node.require().is_err(),
        Need::Schemathesis | Need::Zig => Need::Python.require().is_err(),
        Need::Browser | Need::Namespaces | Need::Container | Need::Registry => {
            need.program().is_none()
        }
        _ => need.require().is_err(),
    }
}

fn install_one(need: Need) -> anyhow::Result<()> {
    if let Some(package) = need.package().filter(|_| lacks_package(need)) {
        apt(package)?;
    }
    match need {
        Need::Browser | Need::Foundry => npm(&need.folder(), own_packages(need)),
        Need::Schemathesis | Need::Zig => pip(&need.folder(), own_packages(need)),
        Need::Generator => {
            pip(&need.folder(), own_packages(need))?;
            npm(&need.folder().join("npm"), &[TYPESCRIPT])
        }
        Need::Minio | Need::Go | Need::Registry => conda(&need.folder(), own_packages(need)),
        _ => Ok(()),
    }
}

fn may_use_apt() -> bool {
    let user = Command::new("id").arg("-u").output();
    user.is_ok_and(|id| id.stdout == b"0\n") && Path::new("/usr/bin/apt-get").is_file()
}

fn apt(packages: &str) -> anyhow::Result<()> {
    static UPDATE: Once = Once::new();
    let apt = |arguments: &[&str]| {
        let mut command = Command::new("apt-get");
        command.env("DEBIAN_FRONTEND", "noninteractive");
        command.args(["-qq", "-o", "DPkg::Lock::Timeout=300"]);
        shell::run(command.args(arguments))
    };
    UPDATE.call_once(|| {
        // The lists that the machine already has may be enough.
        if let Err(error) = apt(&["update"]) {
            eprintln!("{error:#}");
        }
    });
    let install = ["install", "--yes", "--no-install-recommends"];
    apt(&Vec::from_iter(
        install.into_iter().chain(packages.split(' ')),
    ))
}

/// Adds a compilation target to the workspace's toolchain, unless it is there. With `RUSTUP_AUTO_INSTALL=0`, rustup
/// does not even add those that `rust-toolchain.toml` lists.
pub(crate) fn rust_target(workspace: &Path, target: &str) -> anyhow::Result<()> {
    let mut rustc = Command::new("rustc");
    rustc.args(["--print", "target-libdir", "--target", target]);
    if Path::new(shell::output(rustc.current_dir(workspace))?.trim()).is_dir() {
        return Ok(());
    }
    let mut rustup = Command::new("rustup");
    rustup.args(["target", "add", target]);
    shell::run(rustup.current_dir(workspace))
}

/// Makes a Python environment with these packages, unless the folder has them.
pub(crate) fn pip(folder: &Path, packages: &[&str]) -> anyhow::Result<()> {
    if has(folder, packages) {
        return Ok(());
    }
    install(&[Need::Python]);
    let mut venv = Command::new(Need::Python.require()?);
    shell::run(venv.args(["-m", "venv", "--clear"]).arg(folder))?;
    let mut pip = Command::new(folder.join("bin/pip"));
    pip.args(["install", "--quiet", "--disable-pip-version-check"]);
    shell::run(pip.args(packages))?;
    Ok(fs::write(folder.join("installed"), packages.join(" "))?)
}

/// Installs these npm packages, unless the folder has them.
pub(crate) fn npm(folder: &Path, packages: &[&str]) -> anyhow::Result<()> {
    if has(folder, packages) {
        return Ok(());
    }
    install(&[Need::Node]);
    Need::Node.require()?;
    fs::create_dir_all(folder)?;
    fs::write(folder.join("package.json"), "{\"private\": true}\n")?;
    let mut npm = Command::new("npm");
    npm.args(["install", "--loglevel=error", "--no-audit", "--no-fund"]);
    npm.args(["--save-exact", "--ignore-scripts"]);
    shell::run(npm.args(packages).current_dir(folder))?;
    Ok(fs::write(folder.join("installed"), packages.join(" "))?)
}

/// Makes an environment with these packages of conda-forge.
pub(crate) fn conda(folder: &Path, packages: &[&str]) -> anyhow::Result<()> {
    let is_installed = |name: &&str| Command::new(name).arg("--version").output().is_ok();
    let program = ["micromamba", "conda"].into_iter().find(is_installed);
    let mut create = Command::new(program.context("install micromamba or conda")?);
    create.args(["create", "--yes", "--quiet", "--override-channels"]);
    create.args(["--channel", "conda-forge", "--prefix"]);
    shell::run(create.arg(folder).args(packages))?;
    Ok(fs::write(folder.join("installed"), packages.join(" "))?)
}

pub(crate) fn has(folder: &Path, packages: &[&str]) -> bool {
    let installed = fs::read_to_string(folder.join("installed"));
    installed.is_ok_and(|installed| installed == packages.join(" "))
}
