//! Brings a plugin's manifest, configuration and lock file up to date with its ported crates.

use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};

use toml::Table;

use super::features::Features;
use super::lock::{Id, Lock};
use super::settings::{self, Settings};
use super::tree::Tree;
use super::{Carried, Ported, Prepared, config};
use crate::error::Error;
use crate::files::{self, Saved};
use crate::fork::CRATES_IO;
use crate::graph::EVERY_TARGET;
use crate::workspace::{Locked, Package, Workspace};

/// Cargo holds on to every locked version, and fails at a conflict. If the lock file lacks a dependency of a crate in a
/// folder, it takes the locked versions as preferences. This dependency of the SDK is left out for that.
const UNLOCKED_AT_A_CONFLICT: &str = "wit-bindgen";

/// The packages of the ported crates that the plugin locks differently, each with a sentence that says so.
type Differences = BTreeMap<Id, String>;

/// The work of bringing one plugin's files up to date.
pub(super) struct Update<'a> {
    workspace: &'a Workspace,
    package: &'a Package,
    sdk: &'a Path,
    crates: &'a [Ported],
    may_differ: &'a [String],
    /// The lock file that cargo starts from.
    seed: String,
    prepared: Prepared,
    /// What stops the build, by the entry of `may-differ` that would accept it.
    differences: BTreeMap<String, String>,
}

impl<'a> Update<'a> {
    pub(super) fn new(
        workspace: &'a Workspace,
        package: &'a Package,
        sdk: &'a Path,
        crates: &'a [Ported],
        may_differ: &'a [String],
    ) -> Self {
        Self {
            workspace,
            package,
            sdk,
            crates,
            may_differ,
            seed: String::new(),
            prepared: Prepared::default(),
            differences: BTreeMap::new(),
        }
    }

    /// Rewrites the plugin's files, and returns what cargo then compiles.
    pub(super) fn run(mut self, locked: Locked) -> Result<(Prepared, Tree), Error> {
        let folder = self.workspace.folder();
        let folder = folder
            .canonicalize()
            .map_err(|error| files::failed(folder, "found", error))?;
        let manifest = Saved::new(self.package.folder.join("Cargo.toml"))?;
        let config = Saved::new(config::path_in(&folder))?;
        let lock = Saved::new(self.lock_path())?;
        lock.text().clone_into(&mut self.seed);
        let tree = self.copy(&manifest, &config, &folder);
        // After an error of cargo the copies are incomplete. A vendor folder can only be filled with them in place.
        let is_kept = locked == Locked::No && (tree.is_ok() || !self.differences.is_empty());
        for file in [&manifest, &config] {
            let now = files::read(&file.path)?.unwrap_or_default();
            let is_changed = settings::copied(&now) != settings::copied(file.text());
            if is_changed {
                let path = self.shown(&file.path);
                self.prepared.changes.push(format!(
                    "the settings that are copied into {path} have changed"
                ));
            }
            if !is_changed || !is_kept {
                file.restore()?;
            }
        }
        if !is_kept {
            lock.restore()?;
        }
        if !self.differences.is_empty() {
            let accepted = self.may_differ.iter().chain(self.differences.keys());
            return Err(Error::Differs {
                may_differ: accepted.cloned().collect(),
                differences: self.differences.into_values().collect(),
            });
        }
        let tree = tree?;
        if locked == Locked::Yes && !self.prepared.changes.is_empty() {
            let changes = self.prepared.changes;
            return Err(Error::Outdated { changes });
        }
        Ok((self.prepared, tree))
    }

    fn copy(&mut self, manifest: &Saved, config: &Saved, folder: &Path) -> Result<Tree, Error> {
        let own = |file: &Saved| {
            files::parse(
                &file.path,
                &settings::rewritten(file.text(), &Settings::new(), folder),
            )
        };
        let own_manifest = own(manifest)?;
        let root = self.workspace.root();
        let mut own_settings = match root == self.package.folder {
            true => settings::read(&own_manifest, root),
            false => settings::read(&files::table(&root.join("Cargo.toml"))?, root),
        };
        own_settings.extend(settings::read(&own(config)?, folder));
        let copies = self.settings(own_settings, folder).into_iter();
        let (patches, rest): (Settings, Settings) =
            copies.partition(|(keys, _)| keys[0] == "patch");
        files::update(
            &config.path,
            &settings::rewritten(config.text(), &rest, folder),
        )?;

        // A feature can bring a dependency, which can lack features in turn.
        let (mut features, mut dependencies) = (Features::default(), Settings::new());
        loop {
            dependencies.extend(patches.clone());
            let text = settings::rewritten(manifest.text(), &dependencies, &self.package.folder);
            files::update(&manifest.path, &text)?;
            let tree = self.resolve()?;
            let (mut has_grown, mut lacking) = (false, Features::default());
            for Ported {
                original,
                resolved,
                declined,
            } in self.crates
            {
                for unit in tree.below(&original.name, &original.version) {
                    let wanted = &resolved.tree.features(unit) - &declined.features(unit);
                    lacking.add(unit, wanted.clone(), self.may_differ);
                    has_grown |= features.add(unit, wanted, self.may_differ);
                }
            }
            if !has_grown {
                for feature in lacking.names() {
                    let text = format!(
                        "the crate's workspace turns on `{feature}`, but the build could not: add it to Cargo.toml"
                    );
                    self.differences.insert(feature, text);
                }
                self.prepared.features = features.names().into_iter().collect();
                return Ok(tree);
            }
            let graph = self.workspace.graph(self.package)?;
            dependencies = features.dependencies(
                &graph,
                &self.package.id,
                &own_manifest,
                &self.package.folder,
            );
        }
    }

    /// The settings to copy: those of the ported crates that the plugin, in `folder`, does not have in `present`.
    fn settings(&mut self, mut present: Settings, folder: &Path) -> Settings {
        let mut copies = Settings::new();
        for Ported {
            original, resolved, ..
        } in self.crates
        {
            let manifest = original.root.join("Cargo.toml");
            let mut theirs = BTreeMap::new();
            for (keys, table) in settings::read(&original.manifest, &original.root) {
                theirs.insert(keys, (table, &manifest, false));
            }
            for config in original.configs.iter().rev() {
                let is_shared = folder.starts_with(&config.scope);
                for (keys, table) in settings::read(&config.table, config.base()) {
                    theirs.insert(keys, (table, &config.path, is_shared));
                }
            }
            for (keys, (mut table, file, is_shared)) in theirs {
                if keys[0] == "patch" {
                    original.point_to_repository(&mut table);
                }
                let heading = settings::dotted(&keys);
                // A patch is accepted by the name of its package, as is another version.
                let entry = settings::replaced_package(&keys, &table)
                    .unwrap_or(&heading)
                    .to_owned();
                let is_unused = entry != heading && !resolved.lock.has(&entry);
                if is_unused || self.may_differ.contains(&entry) {
                    continue;
                }
                let obstacle = match present.get(&keys) {
                    Some(own) if *own == table => continue,
                    Some(_) => "the plugin has another value: remove that",
                    None if is_shared => continue,
                    None if ["replace", "paths"].contains(&&*keys[0]) => {
                        "only [patch] can be copied: use that"
                    }
                    None if keys[0] == "patch" && self.workspace.root() != self.package.folder => {
                        "the plugin shares its workspace: add the patch to that workspace's Cargo.toml"
                    }
                    None if original.fetched.is_some()
                        && (settings::has_path(&table) || patches_itself(&keys, &table)) =>
                    {
                        "that needs a folder of the repository: clone it, and depend on the crate's folder"
                    }
                    // Such a file is not published with the crate, and may hold secrets.
                    None if !file.starts_with(original.repository()) => {
                        "that file is outside the crate's repository: move the setting into the repository"
                    }
                    None => {
                        present.insert(keys.clone(), table.clone());
                        copies.insert(keys, table);
                        continue;
                    }
                };
                let file = self.shown(file);
                self.differences
                    .insert(entry, format!("{file} sets `{heading}`, but {obstacle}"));
            }
            for flag in &original.rustflags {
                if !flag.starts_with("--cfg=") && !self.may_differ.contains(flag) {
                    let name = &original.name;
                    let text = format!(
                        "the rustflags of `{name}` have `{flag}`, but only `--cfg` carries over"
                    );
                    self.differences.insert(flag.clone(), text);
                }
            }
        }
        // The build passes these flags itself. This copy is for `cargo test`.
        let mut configs = self
            .crates
            .iter()
            .flat_map(|ported| &ported.original.configs);
        if let Some(Carried { cfgs, .. }) = &self.workspace.carried
            && !cfgs.is_empty()
            && configs.any(|config| !folder.starts_with(&config.scope))
        {
            let table = Table::from_iter([("rustflags".to_owned(), cfgs.clone().into())]);
            copies.insert(vec!["target".to_owned(), EVERY_TARGET.to_owned()], table);
        }
        copies
    }

    /// Has cargo lock the plugin's dependencies, with the ported crates' versions wherever the plugin can take them.
    fn resolve(&mut self) -> Result<Tree, Error> {
        let before = match self.attempt(&self.seed.clone()) {
            Ok((tree, differences)) if differences.is_empty() => return Ok(tree),
            Ok((_, differences)) => differences,
            // For example, a version that was yanked can only come from a lock file.
            Err(Error::Failed { .. }) => BTreeMap::new(),
            Err(error) => return Err(error),
        };
        let mut merged = Lock::parse(&self.seed);
        for ported in self.crates.iter().filter(|it| !it.resolved.is_pinned) {
            ported.original.unlock_patched(&mut merged);
        }
        for Ported { resolved, .. } in self
            .crates
            .iter()
            .filter(|ported| ported.resolved.is_pinned)
        {
            merged.adopt(&resolved.lock, self.may_differ);
        }
        self.seed = merged.to_string();
        let mut outcome = self.attempt(&self.seed.clone());
        let preferred = merged.without(UNLOCKED_AT_A_CONFLICT);
        if let Err(Error::Failed { .. }) = outcome {
            outcome = self.attempt(&preferred.to_string());
        }
        let (mut tree, mut after) =
            outcome.inspect_err(|error| self.blame_vendor_folders(error))?;
        let (mut pins, mut tried) = (BTreeSet::new(), BTreeSet::new());
        while let Some(id) = after
            .keys()
            .find(|id| id.repository() == CRATES_IO && !tried.contains(*id))
            .cloned()
        {
            tried.insert(id.clone());
            pins.insert(id.clone());
            if let Some(lock) = self.workspace.lock_with(self.package, &preferred, &pins)? {
                (tree, after) = self.attempt(&lock)?;
                self.seed = lock;
            } else {
                pins.remove(&id);
            }
        }
        for (id, change) in before {
            if !after.contains_key(&id) && !self.prepared.changes.contains(&change) {
                self.prepared.changes.push(change);
            }
        }
        let first = match self.crates.iter().any(|it| it.original.fetched.is_some()) {
            true => "depend on a clone of the crate's repository, and ",
            false => "",
        };
        for (Id { name, .. }, difference) in after {
            let text = format!(
                "{difference}, which another dependency of the plugin needs: {first}move the crate's workspace to it \
                 with `cargo update {name}`, and update any patch of it"
            );
            self.differences.entry(name).or_insert(text);
        }
        Ok(tree)
    }

    /// Has cargo complete a lock file. Returns what it compiles, and the packages that differ from the ported crates'.
    fn attempt(&mut self, seed: &str) -> Result<(Tree, Differences), Error> {
        files::update(&self.lock_path(), seed)?;
        self.prepared.halo2 = self.workspace.fit_sdk(self.package, self.sdk)?;
        let features = self.package.features();
        let tree = Tree::ask(
            self.workspace.cargo(),
            self.workspace.target(),
            &["--package", &self.package.id, "--features", &features],
        )?;
        let ours = Lock::read(&self.lock_path())?;
        let mut differences = BTreeMap::new();
        for Ported {
            original, resolved, ..
        } in self.crates
        {
            let patches = original.patches();
            let units = tree.below(&original.name, &original.version);
            let found =
                ours.differences(&resolved.lock, (&original.name, &original.version), |id| {
                    units
                        .iter()
                        .any(|unit| unit.name == id.name && unit.version == id.version)
                });
            for (ours, theirs) in found
                .into_iter()
                .filter(|(id, _)| !self.may_differ.contains(&id.name))
            {
                let name = ours.name.clone();
                let is_patched = patches.iter().any(|(patched, _)| *patched == name);
                let file = if resolved.is_pinned {
                    self.shown(&original.lock_path())
                } else if is_patched && ours.repository() != theirs.repository() {
                    format!("the [patch] of `{}`", original.name)
                } else {
                    continue;
                };
                let text = format!("{file} has {name} {theirs} in place of the plugin's {ours}");
                differences.insert(theirs, text);
            }
        }
        Ok((tree, differences))
    }

    /// A vendor folder has only the crate's dependencies, so cargo does not find those of the SDK.
    fn blame_vendor_folders(&mut self, error: &Error) {
        let Error::Failed { detail, .. } = error else {
            return;
        };
        for config in self
            .crates
            .iter()
            .flat_map(|ported| &ported.original.configs)
        {
            for (keys, table) in settings::read(&config.table, config.base()) {
                let folder = ["directory", "local-registry"]
                    .iter()
                    .find_map(|key| table.get(*key)?.as_str());
                if let Some(folder) = folder.filter(|_| detail.contains("(which is replacing")) {
                    let text = format!(
                        "{} takes packages from {folder}, which lacks some that the plugin needs: in the crate's \
                         workspace, run `cargo vendor --sync {}`. Cargo says: {detail}",
                        self.shown(&config.path),
                        self.package.folder.join("Cargo.toml").display(),
                    );
                    self.differences.insert(settings::dotted(&keys), text);
                }
            }
        }
    }

    fn lock_path(&self) -> PathBuf {
        self.workspace.root().join("Cargo.lock")
    }

    /// A path as messages show it: from the current folder, unless cargo has fetched the file.
    fn shown(&self, path: &Path) -> String {
        let here = std::env::current_dir().unwrap_or_else(|_| self.package.folder.clone());
        for Ported { original, .. } in self.crates {
            if let (Some(_), Ok(file)) = (&original.fetched, path.strip_prefix(&original.root)) {
                return format!("the {} of `{}`", file.display(), original.name);
            }
        }
        settings::relative(path, &here).display().to_string()
    }
}

/// Whether a patch replaces a git repository by the same one, which cargo refuses.
fn patches_itself(keys: &[String], table: &Table) -> bool {
    let plain = |url: &str| {
        url.trim_end_matches('/')
            .trim_end_matches(".git")
            .to_lowercase()
    };
    let git = table.get("git").and_then(toml::Value::as_str);
    keys[0] == "patch" && git.map(plain) == Some(plain(&keys[1]))
}
