//! What cargo says about the workspace: its packages, and which of them depends on which.

use std::{
    collections::{BTreeSet, VecDeque},
    env,
    path::{Path, PathBuf},
    process::Command,
};

use anyhow::{Context as _, Result, ensure};
use serde_json::Value;

/// The oldest Rust that compiles the prover.
const RUST_MINOR_MIN: u32 = 88;

/// Where a plugin keeps its copy of Aureole's SDK.
pub(crate) const SDK_FOLDER: &str = ".aureole-sdk";

/// The output of `cargo metadata`, with all features.
pub(crate) struct Graph(pub(crate) Value);

/// A text field of cargo's JSON. It is empty if the field is missing or null.
pub(crate) fn text<'a>(value: &'a Value, field: &str) -> &'a str {
    value[field].as_str().unwrap_or_default()
}

pub(crate) fn list<'a>(value: &'a Value, field: &str) -> &'a [Value] {
    value[field].as_array().map_or(&[], Vec::as_slice)
}

pub(crate) fn folder_of(package: &Value) -> &Path {
    let manifest = Path::new(text(package, "manifest_path"));
    manifest.parent().unwrap_or(manifest)
}

/// Cargo or rustc, to be started in a folder. That folder chooses the toolchain and the configuration.
pub(crate) fn command(program: &str, folder: &Path) -> Command {
    let path = env::var_os(program.to_uppercase()).unwrap_or_else(|| program.into());
    let mut command = Command::new(path);
    command.current_dir(folder);
    command
}

fn output(program: &str, arguments: &[&str], folder: &Path) -> Result<String> {
    let output = command(program, folder).args(arguments).output();
    let output = output.with_context(|| format!("cannot start {program}; install Rust"))?;
    ensure!(
        output.status.success(),
        "`{program} {}` failed:\n{}",
        arguments.join(" "),
        String::from_utf8_lossy(&output.stderr).trim_end()
    );
    Ok(String::from_utf8(output.stdout)?)
}

/// The folder of the workspace that the current folder is in.
pub(crate) fn root() -> Result<PathBuf> {
    let arguments = ["locate-project", "--workspace", "--message-format=plain"];
    let manifest = output("cargo", &arguments, Path::new("."));
    let manifest = manifest.context("run this command in your Rust workspace")?;
    Ok(Path::new(manifest.trim_end()).with_file_name(""))
}

pub(crate) fn check_compiler(root: &Path) -> Result<()> {
    let version = output("rustc", &["--version"], root)?;
    let minor = version.split('.').nth(1).and_then(|it| it.parse().ok());
    ensure!(
        minor >= Some(RUST_MINOR_MIN),
        "this workspace uses {}, but the prover needs Rust 1.{RUST_MINOR_MIN} or later; \
         raise the version in rust-toolchain.toml, or run `rustup update`",
        version.trim_end()
    );
    Ok(())
}

/// The name and version of each crate that some build of the workspace compiles.
pub(crate) struct Built(pub(crate) BTreeSet<[String; 2]>);

impl Built {
    /// A lock file and `cargo metadata` also have the crates that only a weak feature, `NAME?/FEATURE`, mentions.
    pub(crate) fn of(here: &Path, root: &Path) -> Result<Self> {
        let manifest = format!("--manifest-path={}", root.join("Cargo.toml").display());
        let arguments = [
            "tree",
            "--locked",
            "--workspace",
            "--all-features",
            "--target=all",
            "--prefix=none",
            "--color=never",
            &manifest,
        ];
        let tree = output("cargo", &arguments, here)
            .or_else(|error| output("cargo", &arguments, outside(root)).or(Err(error)))?;
        let crates = tree.lines().filter_map(|line| {
            let (name, rest) = line.split_once(" v")?;
            Some([name, rest.split(' ').next()?].map(str::to_owned))
        });
        Ok(Self(crates.collect()))
    }

    pub(crate) fn has(&self, package: &Value) -> bool {
        self.0
            .contains(&["name", "version"].map(|it| text(package, it).to_owned()))
    }
}

/// A folder in which cargo takes the registry in place of the workspace's vendored sources, which may lack a crate.
/// Cargo reads the configuration that names them only if it starts inside the workspace.
fn outside(root: &Path) -> &Path {
    root.ancestors().last().unwrap_or(root)
}

impl Graph {
    /// Fails rather than change the lock file, if there is one.
    pub(crate) fn locked(root: &Path) -> Result<Self> {
        match root.join("Cargo.lock").exists() {
            true => Self::read(root, &["--locked"]),
            false => Self::resolved(root),
        }
    }

    /// Lets cargo add to the lock file what the manifests need.
    pub(crate) fn resolved(root: &Path) -> Result<Self> {
        Self::read(root, &[])
    }

    /// As [`Graph::resolved`], but with the registry in place of the workspace's vendored sources.
    pub(crate) fn resolved_without_vendor(root: &Path) -> Result<Self> {
        let manifest = root.join("Cargo.toml");
        Self::read(
            outside(root),
            &["--manifest-path", &manifest.to_string_lossy()],
        )
    }

    /// Only the members of the workspace that another manifest belongs to.
    pub(crate) fn members(here: &Path, manifest: &Path) -> Result<Self> {
        Self::read(
            here,
            &["--no-deps", "--manifest-path", &manifest.to_string_lossy()],
        )
    }

    fn read(folder: &Path, more: &[&str]) -> Result<Self> {
        let arguments = [&["metadata", "--format-version=1", "--all-features"], more].concat();
        let json = output("cargo", &arguments, folder)?;
        Ok(Self(serde_json::from_str(&json)?))
    }

    pub(crate) fn packages(&self) -> &[Value] {
        list(&self.0, "packages")
    }

    pub(crate) fn is_vendored(&self) -> bool {
        let mut folders = self
            .packages()
            .iter()
            .filter(|it| it["source"].is_string())
            .map(folder_of);
        folders.any(|folder| folder.join(".cargo-checksum.json").exists())
    }

    /// One list of what cargo has resolved for a package: `features`, `dependencies` or `deps`.
    pub(crate) fn resolution(&self, package: &Value, field: &str) -> &[Value] {
        let mut nodes = list(&self.0["resolve"], "nodes").iter();
        let node = nodes.find(|node| node["id"] == package["id"]);
        node.map_or(&[], |node| list(node, field))
    }

    /// The packages that one package's dependencies resolve to.
    fn resolved_for(&self, package: &Value) -> Vec<&Value> {
        let ids = self.resolution(package, "dependencies");
        let packages = self.packages().iter();
        packages.filter(|it| ids.contains(&it["id"])).collect()
    }

    /// Each package that depends on this one, with the line of its manifest that asks for it.
    pub(crate) fn users_of(&self, package: &Value) -> Vec<(&Value, &Value)> {
        let mut users = Vec::new();
        for user in self.packages() {
            let lines = list(user, "dependencies").iter();
            for line in lines.filter(|line| line["name"] == package["name"]) {
                // Release 0.1.2 of `aureole plugin build` gave a plugin's SDK the path of our copy.
                if line["source"].is_null() && folder_of(user).iter().any(|it| it == SDK_FOLDER) {
                    continue;
                }
                // A crate may depend on two halo2s, under different names or for different purposes.
                let has_name = |edge: &Value| match line["rename"].as_str() {
                    Some(name) => edge["name"] == name.replace('-', "_"),
                    None => list(package, "targets")
                        .iter()
                        .any(|it| it["name"] == edge["name"]),
                };
                let is_for =
                    |it: &Value| it["kind"] == line["kind"] && it["target"] == line["target"];
                if self.resolution(user, "deps").iter().any(|edge| {
                    edge["pkg"] == package["id"]
                        && has_name(edge)
                        && list(edge, "dep_kinds").iter().any(is_for)
                }) {
                    users.push((user, line));
                }
            }
        }
        users
    }

    /// The nearest crate of this name below a package: the line that asks for it, and the package that it resolves
    /// to. Our own crates are not searched, so the answer is the same before and after the patch.
    pub(crate) fn below<'a>(
        &'a self,
        top: &'a Value,
        name: &str,
    ) -> Option<(&'a Value, &'a Value)> {
        let (mut open, mut seen) = (VecDeque::from([top]), Vec::new());
        while let Some(package) = open.pop_front() {
            for next in self.resolved_for(package) {
                if next["name"] == name {
                    let mut lines = list(package, "dependencies").iter();
                    return Some((
                        lines.find(|it| it["name"] == name && it["kind"].is_null())?,
                        next,
                    ));
                }
                if !text(next, "name").starts_with("aureole-") && !seen.contains(&&next["id"]) {
                    seen.push(&next["id"]);
                    open.push_back(next);
                }
            }
        }
        None
    }
}
