//! Makes a plugin compile a ported crate as the crate's own workspace does.
//!
//! Cargo reads the lock file, the patches and the configuration of the workspace that it builds, and ignores those of
//! a dependency. A plugin is a workspace of its own, so it would silently get other code, and with it another circuit.
//! Before each build they are therefore copied into the plugin's files, where `cargo test` finds them too. Then the
//! result is compared with the crate's workspace, and any difference stops the build.
//!
//! A ported crate is any dependency on a folder of another workspace, or on another member if the plugin has joined the
//! author's workspace. Nothing marks it, so this also holds for plugins that were written by hand or by an earlier
//! release. `fetched` says which crates from git and from registries count.

mod config;
mod features;
mod fetched;
mod lock;
mod native;
mod obstacles;
mod original;
mod pins;
mod settings;
#[cfg(test)]
mod tests;
mod tree;
mod update;

use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};

use cargo_metadata::{Dependency, DependencyKind};
use serde_json::Value;

pub use self::native::NativeVerifier;
pub use self::original::Original;
use self::original::Resolved;
use self::tree::Tree;
use self::update::Update;
use crate::error::Error;
use crate::files::Saved;
use crate::fork::{Halo2, SDK};
use crate::limits::STACK_MIB_MAX;
use crate::system::Variables;
use crate::workspace::{Locked, Package, Workspace};
use crate::{advice, fit, graph, outside};

/// What [`Workspace::prepare`] found and did.
#[derive(Clone, Debug, Default)]
#[non_exhaustive]
pub struct Prepared {
    /// The halo2 that the SDK was given, as [`Workspace::fit_sdk`] returns it.
    pub halo2: Option<Halo2>,
    /// A sentence for each change that the plugin's files took from a ported crate's workspace.
    pub changes: Vec<String>,
    /// The features that the plugin has only because that workspace turns them on, as `PACKAGE/FEATURE`.
    pub features: Vec<String>,
    /// Says so if the circuit's halo2 is not a known release.
    pub warning: Option<String>,
    /// The warnings of [`Workspace::unsound_gadgets`].
    pub unsound: Vec<String>,
}

/// What a build takes from the workspaces of ported crates, beyond the plugin's files.
#[derive(Clone, Debug, Default)]
pub(crate) struct Carried {
    /// Compiler flags, each `--cfg=...`.
    pub(crate) cfgs: Vec<String>,
    /// Profile settings, as cargo's `--config` takes them.
    pub(crate) profile: Vec<String>,
    /// The `[env]` tables as text. Cargo does not run a build script again when they change.
    pub(crate) env: String,
    /// The variables of those tables that the plugin also has while it runs, as under `cargo run`.
    pub(crate) variables: Variables,
    /// As [`Prepared::features`].
    pub(crate) features: Vec<String>,
}

/// A ported crate, and what its workspace compiles.
struct Ported {
    original: Original,
    resolved: Resolved,
    /// What the crate's default features bring, if the plugin turns them off.
    declined: Tree,
}

impl Ported {
    /// `dependency` is the entry for the crate in the plugin's metadata.
    fn new(dependency: &Dependency, original: Original, target: &str) -> Result<Self, Error> {
        let declined = match dependency.uses_default_features {
            true => Tree::default(),
            false => original.alone(target)?,
        };
        Ok(Self {
            resolved: original.resolve(target)?,
            original,
            declined,
        })
    }
}

impl Workspace {
    /// Gets a plugin ready for [`Self::build`]. It reads `stack-mib` and `system`, and [fits the SDK](Self::fit_sdk) in
    /// the folder `sdk`. If the plugin ports a crate, it also takes over the locked versions, patches, features and
    /// settings of that crate's workspace.
    ///
    /// # Errors
    /// [`Error::Differs`] with all that cannot be taken over. [`Error::Outdated`] if the plugin's files would have to
    /// change but are [locked](Locked::Yes). Otherwise as [`Self::fit_sdk`].
    pub fn prepare(
        &mut self,
        package: &Package,
        sdk: &Path,
        locked: Locked,
    ) -> Result<Prepared, Error> {
        let may_differ = texts(self.setting(package, "may-differ"));
        self.stack_bytes = stack_bytes(self.setting(package, "stack-mib"))?;
        self.has_system = self.switch(package, "system")?.unwrap_or(false);
        self.randomness_from(package)?;
        let dependencies = self.ported_dependencies(package);
        let _alone = self.lock()?;
        fit::follow_earlier_lock(sdk, self.root(), locked)?;
        if !dependencies.is_empty() {
            fit::admit_ported(sdk, self.root())?;
        }
        let mut crates = Vec::new();
        for (dependency, folder) in &dependencies {
            if may_differ.contains(&dependency.name) {
                continue;
            }
            let original = Original::open(folder, &package.folder)?;
            crates.push(Ported::new(dependency, original, self.target())?);
        }
        let fetched = self.fetched_crates(package, |name| {
            may_differ.iter().any(|entry| entry == name)
                || crates.iter().any(|it| it.resolved.lock.has(name))
        })?;
        for (dependency, original) in fetched {
            fit::admit_ported(sdk, self.root())?;
            crates.push(Ported::new(&dependency, original, self.target())?);
        }
        let mut prepared = if crates.is_empty() && !has_copies(package, self.folder())? {
            let halo2 = self.fit_sdk(package, sdk)?;
            Prepared {
                halo2,
                ..Prepared::default()
            }
        } else {
            let mut carried = flags_and_env(&crates, &may_differ);
            self.carried = Some(carried.clone());
            let (prepared, tree) =
                Update::new(self, package, sdk, &crates, &may_differ).run(locked)?;
            carried.profile = profile(&crates, &tree);
            carried.features.clone_from(&prepared.features);
            self.carried = Some(carried);
            prepared
        };
        if package.halo2.is_some() || !dependencies.is_empty() {
            let graph = self.graph(package)?;
            self.outside = outside::find(&graph)?;
            prepared.unsound = advice::unsound_gadgets(&graph, package);
        } else if !crates.is_empty() {
            prepared.unsound = self.unsound_gadgets(package)?;
        }
        // Plugins without the setting `halo2` can have a patched one too.
        let unfitted = || (!crates.is_empty()).then(|| self.halo2(package).ok()?)?;
        if let Some(halo2) = prepared.halo2.clone().or_else(unfitted) {
            prepared.warning = halo2.warning()?;
        }
        Ok(prepared)
    }

    fn member(&self, package: &Package) -> Option<&cargo_metadata::Package> {
        let mut members = self.metadata.packages.iter();
        members.find(|member| member.id.repr == package.id)
    }

    /// An entry of a plugin's `[package.metadata.aureole]`, or null.
    pub(crate) fn setting(&self, package: &Package, name: &str) -> &Value {
        let member = self.member(package);
        member.map_or(&Value::Null, |member| &member.metadata["aureole"][name])
    }

    /// An entry that is true or false, if the plugin has it.
    pub(crate) fn switch(
        &self,
        package: &Package,
        name: &'static str,
    ) -> Result<Option<bool>, Error> {
        match self.setting(package, name) {
            Value::Null => Ok(None),
            Value::Bool(is_on) => Ok(Some(*is_on)),
            _ => Err(Error::Setting {
                name,
                expected: "true or false",
            }),
        }
    }

    /// The dependencies on ported crates in folders: the plugin's, and those of its own workspace's members that it uses.
    fn ported_dependencies(&self, package: &Package) -> Vec<(Dependency, PathBuf)> {
        let members = || self.metadata.packages.iter();
        // The first-party plugins share a workspace with the SDK, and port nothing.
        let has_sdk = members().any(|member| member.name == "aureole-sdk");
        let has_joined = package.folder != self.root() && !has_sdk;
        let (mut found, mut seen) = (Vec::new(), BTreeSet::new());
        let mut next = Vec::from_iter(self.member(package));
        while let Some(member) = next.pop() {
            for dependency in member.dependencies.iter().filter(|it| is_built(it)) {
                let Some(folder) = &dependency.path else {
                    continue;
                };
                if SDK.contains(&&*dependency.name) || !seen.insert(folder) {
                    continue;
                }
                match members().find(|member| graph::folder(member) == folder) {
                    Some(member) if !has_joined => next.push(member),
                    _ => found.push((dependency.clone(), folder.into())),
                }
            }
        }
        found
    }
}

/// Whether the author wrote this dependency for the plugin itself, not for its tests.
fn is_built(dependency: &Dependency) -> bool {
    dependency.kind != DependencyKind::Development && !graph::is_added(dependency.target.as_ref())
}

/// The entries of a setting that is a list. One that is not a string becomes empty, and so names nothing.
fn texts(setting: &Value) -> Vec<String> {
    let entries = setting.as_array().into_iter().flatten();
    entries
        .map(|entry| entry.as_str().unwrap_or_default().to_owned())
        .collect()
}

fn stack_bytes(mib: &Value) -> Result<Option<u64>, Error> {
    match mib.as_u64() {
        Some(mib @ 1..=STACK_MIB_MAX) => Ok(Some(mib << 20)),
        _ if mib.is_null() => Ok(None),
        _ => Err(Error::StackSize),
    }
}

/// Whether the plugin's files have settings that an earlier build copied.
fn has_copies(package: &Package, folder: &Path) -> Result<bool, Error> {
    let manifest = Saved::new(package.folder.join("Cargo.toml"))?;
    let config = Saved::new(config::path_in(folder))?;
    Ok([manifest, config]
        .iter()
        .any(|file| !settings::copied(file.text()).is_empty()))
}

fn flags_and_env(crates: &[Ported], may_differ: &[String]) -> Carried {
    let originals = || crates.iter().map(|ported| &ported.original);
    let flags = originals().flat_map(|original| &original.rustflags);
    let cfgs = flags.filter(|flag| flag.starts_with("--cfg=") && !may_differ.contains(flag));
    let configs = originals().flat_map(|original| &original.configs);
    let env = configs.filter_map(|config| config.table.get("env"));
    Carried {
        cfgs: BTreeSet::from_iter(cfgs.cloned()).into_iter().collect(),
        profile: Vec::new(),
        features: Vec::new(),
        env: env.map(ToString::to_string).collect(),
        variables: originals()
            .flat_map(|original| variables(original, may_differ))
            .collect(),
    }
}

/// These become part of the component. So paths and files outside the repository, which may hold secrets, are left out.
fn variables(original: &Original, may_differ: &[String]) -> Variables {
    let configs = original.configs.iter().rev();
    configs
        .filter(|config| config.path.starts_with(original.repository()))
        .flat_map(|config| settings::read(&config.table, config.base()))
        .filter(|(keys, table)| {
            keys[0] == "env"
                && !settings::has_path(table)
                && !may_differ.contains(&settings::dotted(keys))
        })
        .filter_map(|(mut keys, table)| {
            Some((keys.pop()?, table.get("value")?.as_str()?.to_owned()))
        })
        .collect()
}

/// Debug assertions are the one setting of a profile that code can ask for, with `cfg(debug_assertions)`.
fn profile(crates: &[Ported], tree: &Tree) -> Vec<String> {
    let mut names = BTreeMap::new();
    for Ported { original, .. } in crates {
        for unit in tree.below(&original.name, &original.version) {
            // The plugin's profile turns them on for members of its workspace, and off for other packages.
            let is_on = original.has_debug_assertions(unit);
            if is_on || original.is_beside_plugin(unit) {
                *names.entry(&unit.name).or_insert(false) |= is_on;
            }
        }
    }
    let setting =
        |(name, is_on)| format!("profile.release.package.\"{name}\".debug-assertions={is_on}");
    names.into_iter().map(setting).collect()
}
