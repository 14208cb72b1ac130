//! A ported crate in its own workspace: what cargo makes of it there.

use std::path::{Path, PathBuf};
use std::process::Command;

use cargo_metadata::{Package, Target};
use toml::Table;

use super::config::{self, Config};
use super::fetched::Fetched;
use super::lock::Lock;
use super::settings::{self, entries, get};
use super::tree::{Tree, Unit};
use crate::cargo::{asked, metadata, tool};
use crate::error::Error;
use crate::files::{self, Saved};
use crate::fork::{self, Halo2};
use crate::graph;
use crate::target::TARGET;

/// The crate that has a plugin's circuit.
#[derive(Debug)]
#[non_exhaustive]
pub struct Original {
    /// The name of its package.
    pub name: String,
    /// The way to its folder from the plugin's.
    pub path: PathBuf,
    pub(super) version: String,
    pub(super) folder: PathBuf,
    /// The folder of its workspace.
    pub(super) root: PathBuf,
    /// The manifest of its workspace.
    pub(super) manifest: Table,
    pub(super) configs: Vec<Config>,
    /// The flags of its native build that can change its code.
    pub(super) rustflags: Vec<String>,
    members: Vec<String>,
    /// Its package, as `cargo metadata` describes it.
    pub(super) package: Package,
    /// The plugin's toolchain. The crate's own may not be installed.
    sysroot: String,
    /// The plugin's lock file.
    plugins_lock: PathBuf,
    /// The plugin's package, if it is a member of the crate's workspace.
    plugin: Option<String>,
    /// Nothing if the plugin depends on the crate by its folder.
    pub(super) fetched: Option<Fetched>,
}

/// What cargo compiles in a ported crate's workspace.
#[derive(Debug)]
pub(super) struct Resolved {
    /// The whole workspace, whose members turn on features for each other.
    pub(super) tree: Tree,
    /// The crate and its dependencies.
    pub(super) lock: Lock,
    /// Whether the crate has a lock file other than the plugin's. Without one, any version that the manifests allow is right.
    pub(super) is_pinned: bool,
}

impl Original {
    /// Reads the crate in `folder` for the plugin in the folder `plugin`. Both paths are absolute.
    ///
    /// # Errors
    /// When cargo cannot read the crate's workspace, or [`Error::NoCrate`].
    pub fn open(folder: &Path, plugin: &Path) -> Result<Self, Error> {
        let sysroot = asked(tool("rustc", plugin).arg("--print=sysroot"), "rustc")?;
        let sysroot = sysroot.trim().to_owned();
        let manifest = folder.join("Cargo.toml");
        let mut cargo = cargo_in(folder, &sysroot, &[]);
        // A manifest for nightly cargo is read too, so that `check_manifest` can judge it.
        cargo.env("RUSTC_BOOTSTRAP", "1");
        let workspace = metadata(
            &mut cargo,
            &["--no-deps", "--manifest-path", &manifest.to_string_lossy()],
        )?;
        let members = || workspace.packages.iter();
        let Some(package) = members().find(|member| member.manifest_path == manifest) else {
            let relative = |member| settings::relative(graph::folder(member), folder);
            return Err(Error::NoCrate {
                folder: folder.to_owned(),
                members: members().map(relative).collect(),
            });
        };
        let root = PathBuf::from(&workspace.workspace_root);
        let mut configs = config::around(folder)?;
        // A crate below the plugin's folder would get back what was copied from it.
        configs.retain(|config| config.scope != plugin);
        let member = members().find(|member| graph::folder(member) == plugin);
        Ok(Self {
            name: package.name.to_string(),
            path: settings::relative(folder, plugin),
            version: package.version.to_string(),
            folder: folder.to_owned(),
            manifest: files::table(&root.join("Cargo.toml"))?,
            root,
            rustflags: config::rustflags(&configs, plugin)?,
            configs,
            members: members().map(|member| member.name.to_string()).collect(),
            package: package.clone(),
            sysroot,
            plugins_lock: plugin.join("Cargo.lock"),
            plugin: member.map(|member| member.name.to_string()),
            fetched: None,
        })
    }

    /// Reads cargo's copy of a package of `cargo metadata`.
    pub(super) fn fetched(
        package: &Package,
        checksum: Option<String>,
        plugin: &Path,
    ) -> Result<Self, Error> {
        let folder = graph::folder(package);
        let (name, source) = (package.name.to_string(), graph::source(package).to_owned());
        if source.is_empty() {
            // A patch has put a folder in its place.
            return Self::open(folder, plugin);
        }
        if !source.starts_with("git+") {
            // Of its workspace, a published crate has only the lock file.
            return Ok(Self {
                name,
                path: settings::relative(folder, plugin),
                version: package.version.to_string(),
                folder: folder.to_owned(),
                root: folder.to_owned(),
                manifest: Table::new(),
                configs: Vec::new(),
                rustflags: Vec::new(),
                members: Vec::new(),
                package: package.clone(),
                sysroot: String::new(),
                plugins_lock: PathBuf::new(),
                plugin: None,
                fetched: Some(Fetched { source, checksum }),
            });
        }
        if folder.join(".cargo-checksum.json").exists() {
            return Err(Error::Vendored { name });
        }
        let mut original = Self::open(folder, plugin)?;
        // The folders around cargo's copy belong to this machine.
        let repository = original.repository().to_owned();
        original
            .configs
            .retain(|config| config.scope.starts_with(&repository));
        original.rustflags = config::rustflags(&original.configs, plugin)?;
        original.fetched = Some(Fetched { source, checksum });
        Ok(original)
    }

    /// The source of a crate from git, as `URL[?KIND=NAME]#COMMIT`.
    fn git(&self) -> Option<&str> {
        self.fetched.as_ref()?.source.strip_prefix("git+")
    }

    pub(super) fn is_published(&self) -> bool {
        self.fetched.is_some() && self.git().is_none()
    }

    /// Makes a patch with a folder of a fetched repository name the repository, in which cargo finds any package.
    pub(super) fn point_to_repository(&self, patch: &mut Table) {
        if let Some(git) = self.git()
            && patch.remove("path").is_some()
        {
            patch.extend(fork::git_keys(git).map(|(key, value)| (key.to_owned(), value.into())));
        }
    }

    /// The patches of the workspace's manifest and configuration, each with the name of its package.
    pub(super) fn patches(&self) -> Vec<(String, Table)> {
        let configs = self.configs.iter().map(|config| &config.table);
        let files = configs.chain([&self.manifest]);
        files
            .flat_map(|file| settings::read(file, &self.root))
            .filter(|(keys, _)| keys[0] == "patch")
            .filter_map(|(keys, table)| {
                Some((settings::replaced_package(&keys, &table)?.to_owned(), table))
            })
            .collect()
    }

    /// Makes room for the workspace's patches in a lock file from elsewhere.
    pub(super) fn unlock_patched(&self, lock: &mut Lock) {
        for (name, patch) in self.patches() {
            lock.unlock(&name, patch.get("git").and_then(toml::Value::as_str));
        }
    }

    /// The halo2 that the crate uses in its own workspace.
    ///
    /// # Errors
    /// When cargo cannot resolve the workspace, or the halo2 is ambiguous or does not fit.
    pub fn halo2(&self) -> Result<Option<Halo2>, Error> {
        let graph = self.ask(|mut cargo, arguments| {
            metadata(
                &mut cargo,
                &[arguments, &["--filter-platform", TARGET]].concat(),
            )
        })?;
        let is_library =
            |it: &&Target| it.kind.iter().any(|kind| kind.to_string().ends_with("lib"));
        let library = self.package.targets.iter().find(is_library);
        let library = library.map_or(&self.name, |target| &target.name);
        fork::find(
            &graph,
            vec![(&library.replace('-', "_"), &self.package)],
            None,
        )
    }

    pub(super) fn lock_path(&self) -> PathBuf {
        self.root.join("Cargo.lock")
    }

    pub(super) fn resolve(&self, target: &str) -> Result<Resolved, Error> {
        let is_pinned = self.lock_path().is_file() && self.plugin.is_none();
        let resolved = |tree| {
            let lock = Lock::read(&self.lock_path())?;
            let mut lock = lock.below(&self.name, &self.version);
            if let Some(fetched) = &self.fetched {
                lock = lock.fetched(fetched);
            }
            Ok(Resolved {
                tree,
                lock,
                is_pinned,
            })
        };
        if self.is_published() {
            return resolved(Tree::default());
        }
        let selection = self.whole_workspace();
        self.ask(|cargo, arguments| {
            resolved(Tree::ask(cargo, target, &[arguments, &selection].concat())?)
        })
    }

    /// Cargo's arguments for all of the author's members.
    pub(super) fn whole_workspace(&self) -> Vec<&str> {
        let mut selection = vec!["--workspace"];
        // Otherwise a feature that was copied into the plugin would stay for ever.
        if let Some(plugin) = &self.plugin {
            selection.extend(["--exclude", plugin]);
        }
        selection
    }

    /// Cargo in the crate's folder, for questions about its dependencies.
    pub(super) fn cargo(&self) -> Command {
        cargo_in(&self.folder, &self.sysroot, &self.rustflags)
    }

    /// What cargo compiles for the crate with its default features, without the rest of its workspace.
    pub(super) fn alone(&self, target: &str) -> Result<Tree, Error> {
        if self.is_published() {
            return Ok(Tree::default());
        }
        let id = &self.package.id.repr;
        self.ask(|cargo, arguments| {
            Tree::ask(cargo, target, &[arguments, &["--package", id]].concat())
        })
    }

    /// Runs cargo in the crate's workspace, and leaves its lock file as it was.
    fn ask<T>(&self, run: impl Fn(Command, &[&str]) -> Result<T, Error>) -> Result<T, Error> {
        let manifest = self.folder.join("Cargo.toml");
        let manifest = format!("--manifest-path={}", manifest.display());
        let cargo = || self.cargo();
        let saved = Saved::new(self.lock_path())?;
        if let Some(lock) = files::read(&self.plugins_lock)?.filter(|_| saved.text.is_none()) {
            // With the plugin's versions cargo needs no network, and gives the same answer tomorrow.
            let mut lock = Lock::parse(&lock);
            self.unlock_patched(&mut lock);
            files::update(&saved.path, &lock.to_string())?;
            let answer = run(cargo(), &[&manifest]);
            saved.restore()?;
            if answer.is_ok() {
                return answer;
            }
        } else if let Ok(answer) = run(cargo(), &[&manifest, "--locked"]) {
            return Ok(answer);
        }
        let answer = run(cargo(), &[&manifest]);
        saved.restore()?;
        answer
    }

    /// The folder that a clone of the crate has: that of its git repository, or else that of its workspace.
    pub(super) fn repository(&self) -> &Path {
        let mut folders = self.root.ancestors();
        folders
            .find(|folder| folder.join(".git").exists())
            .unwrap_or(&self.root)
    }

    /// Whether this package is a member of the plugin's workspace.
    pub(super) fn is_beside_plugin(&self, unit: &Unit) -> bool {
        self.plugin.is_some() && self.members.contains(&unit.name)
    }

    /// Whether a release build in the crate's workspace compiles this package with `cfg(debug_assertions)`.
    pub(super) fn has_debug_assertions(&self, unit: &Unit) -> bool {
        let files = || {
            self.configs
                .iter()
                .map(|config| &config.table)
                .chain([&self.manifest])
        };
        let of_package = |applies: &dyn Fn(&str) -> bool| {
            let profiles =
                files().flat_map(|file| entries(file, &["profile", "release", "package"]));
            let mut profiles = profiles.filter(|(spec, _)| applies(spec));
            profiles.find_map(|(_, profile)| profile.get("debug-assertions"))
        };
        let of_profile = |keys: &[&str]| {
            let keys = [&["profile", "release"], keys, &["debug-assertions"]].concat();
            files().find_map(|file| get(file, &keys))
        };
        let names_it = |spec: &str| {
            let (name, version) = spec.split_once(['@', ':']).unwrap_or((spec, ""));
            name == unit.name && unit.version.starts_with(version)
        };
        of_package(&names_it)
            .or_else(|| of_package(&|spec| spec == "*" && !self.members.contains(&unit.name)))
            .or_else(|| of_profile(&["build-override"]).filter(|_| unit.is_for_host))
            .or_else(|| of_profile(&[]))
            .and_then(toml::Value::as_bool)
            .unwrap_or(false)
    }
}

/// Cargo with the configuration of a folder, but with the plugin's compiler and only the flags that it can take.
fn cargo_in(folder: &Path, sysroot: &str, rustflags: &[String]) -> Command {
    let cfgs = rustflags.iter().filter(|flag| flag.starts_with("--cfg="));
    let cfgs: Vec<&str> = cfgs.map(String::as_str).collect();
    let mut cargo = tool("cargo", folder);
    cargo
        .env("RUSTUP_TOOLCHAIN", sysroot)
        .env("RUSTC_WRAPPER", "")
        .env("CARGO_ENCODED_RUSTFLAGS", cfgs.join("\u{1f}"));
    cargo
}
