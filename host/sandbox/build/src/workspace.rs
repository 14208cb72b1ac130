//! The packages of a folder that are plugins, and building them.

use std::fs::{self, File};
use std::path::{Path, PathBuf};
use std::process::Command;

use cargo_metadata::{CrateType, Metadata};

use crate::cargo::{metadata, tool};
use crate::component::Component;
use crate::error::Error;
use crate::flags::Goal;
use crate::outside::Outside;
use crate::port::Carried;
use crate::target::TARGET;
use crate::{graph, system};

/// A folder that cargo builds, with the plugins in it.
#[derive(Clone, Debug)]
pub struct Workspace {
    folder: PathBuf,
    pub(crate) target_dir: PathBuf,
    pub(crate) goal: Goal,
    components_dir: PathBuf,
    plugins: Vec<Package>,
    /// The output of `cargo metadata` without dependencies.
    pub(crate) metadata: Metadata,
    /// Set by [`Self::prepare`] for a plugin with a ported crate.
    pub(crate) carried: Option<Carried>,
    /// Set by [`Self::prepare`].
    pub(crate) outside: Vec<Outside>,
    /// Set by [`Self::prepare`], unless the plugin has the 1 MiB that rustc gives it.
    pub(crate) stack_bytes: Option<u64>,
    /// Set by [`Self::prepare`] for a plugin with `system = true`.
    pub(crate) has_system: bool,
}

/// A package that is a plugin: it has a library of type `cdylib`.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Package {
    /// Its name.
    pub name: String,
    /// Its version.
    pub version: String,
    /// Its folder.
    pub folder: PathBuf,
    /// The file name of its module, without the ending.
    pub(crate) library: String,
    /// What cargo calls it: a dependency may have the same name.
    pub(crate) id: String,
    /// Whether it can be built for Ethereum as well, and whether it is.
    pub(crate) evm: Evm,
    /// `halo2` in its `[package.metadata.aureole]`: `auto`, or `NAME@VERSION`.
    pub(crate) halo2: Option<String>,
}

/// What a package has to do with its feature [`EVM`].
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Evm {
    Missing,
    Off,
    On,
}

/// The feature with which a crate exports its plugin over the field that Ethereum computes with.
const EVM: &str = "evm";

/// Whether a build may change the lock file.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Locked {
    /// It fails if it would have to: for what must be reproduced.
    Yes,
    /// It adds what the manifest asks for and the lock file lacks.
    No,
}

// === impl Workspace ===

impl Workspace {
    /// Asks cargo which plugins the workspace around a folder has.
    ///
    /// # Errors
    /// [`Error::Start`], or cargo's own words on the manifest in [`Error::Failed`].
    pub fn open(folder: &Path) -> Result<Self, Error> {
        let metadata = metadata(&mut tool("cargo", folder), &["--no-deps"])?;
        let mut plugins: Vec<_> = metadata.packages.iter().filter_map(Package::read).collect();
        plugins.sort_by(|left, right| left.name.cmp(&right.name));
        // A folder of its own: a guest's features and profile never meet those of the host, and
        // no lock is shared with a running `cargo test`.
        let target_dir = metadata.target_directory.join("guest").into();
        Ok(Self {
            folder: folder.to_owned(),
            target_dir,
            goal: Goal::Speed,
            components_dir: metadata.target_directory.join("plugin").into(),
            plugins,
            metadata,
            carried: None,
            outside: Vec::new(),
            stack_bytes: None,
            has_system: false,
        })
    }

    /// Cargo for questions about the plugin's dependencies, which can depend on a ported crate's `--cfg` flags.
    pub(crate) fn cargo(&self) -> Command {
        let mut cargo = tool("cargo", &self.folder);
        if let Some(carried) = &self.carried {
            cargo.env("RUSTC_WRAPPER", "");
            cargo.env("CARGO_ENCODED_RUSTFLAGS", carried.cfgs.join("\u{1f}"));
        }
        cargo
    }

    /// The target that the plugin is compiled for.
    pub(crate) fn target(&self) -> &'static str {
        if self.has_system {
            system::TARGET
        } else {
            TARGET
        }
    }

    /// Where cargo is called.
    pub(crate) fn folder(&self) -> &Path {
        &self.folder
    }

    /// The folder of the workspace's manifest.
    #[must_use]
    pub fn root(&self) -> &Path {
        self.metadata.workspace_root.as_std_path()
    }

    /// Builds into this folder instead of `guest` below cargo's target folder. The components do
    /// not depend on it.
    #[must_use]
    pub fn with_target_dir(mut self, target_dir: PathBuf) -> Self {
        self.target_dir = target_dir;
        self
    }

    /// Builds as if each plugin had `optimize-for-size = true`. Several plugins are then compiled at once.
    #[must_use]
    pub fn optimized_for_size(mut self) -> Self {
        self.goal = Goal::Size;
        self
    }

    /// Where an author finds components: `plugin` below cargo's target folder.
    #[must_use]
    pub fn components_dir(&self) -> &Path {
        &self.components_dir
    }

    /// The plugins in a folder or below it, by name.
    ///
    /// # Errors
    /// [`Error::NoPlugin`] if the folder has no plugin.
    pub fn plugins_in(&self, folder: &Path) -> Result<Vec<Package>, Error> {
        let absolute = std::path::absolute(folder).unwrap_or_else(|_| folder.to_owned());
        let canonical = absolute.canonicalize().unwrap_or(absolute);
        let found: Vec<Package> = self
            .plugins
            .iter()
            .filter(|package| package.folder.starts_with(&canonical))
            .cloned()
            .collect();
        if found.is_empty() {
            return Err(Error::NoPlugin { folder: canonical });
        }
        Ok(found)
    }

    /// Builds plugins; cargo's progress goes to standard error. The target is added to the
    /// toolchain where it is missing.
    ///
    /// # Errors
    /// When cargo fails, which it explains on standard error, or a module does not implement the
    /// world in `wit/`.
    pub fn build(&self, packages: &[Package], locked: Locked) -> Result<Vec<Component>, Error> {
        self.build_and_warn(packages, locked, drop)
    }

    /// The same, and calls `warn` with each warning for the author.
    ///
    /// # Errors
    /// As [`Self::build`].
    pub fn build_and_warn(
        &self,
        packages: &[Package],
        locked: Locked,
        mut warn: impl FnMut(String),
    ) -> Result<Vec<Component>, Error> {
        if self.goal == Goal::Size {
            return self.compile(packages, Goal::Size, locked, &mut warn);
        }
        let mut components = Vec::new();
        for package in packages {
            let mut compile =
                |goal| self.compile(std::slice::from_ref(package), goal, locked, &mut warn);
            components.extend(match self.switch(package, "optimize-for-size")? {
                Some(true) => compile(Goal::Size)?,
                _ => match compile(Goal::Speed) {
                    // A source of random bytes can be disconnected only if it was not copied into its callers.
                    Err(Error::Randomness { .. }) => compile(Goal::Size)?,
                    built => built?,
                },
            });
        }
        Ok(components)
    }

    /// Keeps other builds out of the target folder until the modules are read: cargo's own lock
    /// ends with cargo, and a plugin of the same name would overwrite this one's module.
    pub(crate) fn lock(&self) -> Result<File, Error> {
        let path = self.target_dir.join(".aureole-build.lock");
        fs::create_dir_all(&self.target_dir)
            .and_then(|()| File::create(&path))
            .and_then(|file| file.lock().map(|()| file))
            .map_err(|source| Error::File {
                path,
                done: "locked",
                source,
            })
    }
}

// === impl Package ===

impl Package {
    /// The same crate with its feature `evm`, which exports the plugin over the field that Ethereum computes
    /// with; nothing if it has no such feature. The component is called `NAME-evm`. One build makes one
    /// component of a crate.
    #[must_use]
    pub fn for_evm(&self) -> Option<Self> {
        let evm = Evm::On;
        (self.evm != Evm::Missing).then(|| Self {
            evm,
            ..self.clone()
        })
    }

    /// The value of cargo's `--features`.
    pub(crate) fn features(&self) -> String {
        match self.evm {
            Evm::On => format!("{}/{EVM}", self.name),
            Evm::Off | Evm::Missing => String::new(),
        }
    }

    /// What its component is called.
    pub(crate) fn component(&self) -> String {
        match self.evm {
            Evm::On => format!("{}-{EVM}", self.name),
            Evm::Off | Evm::Missing => self.name.clone(),
        }
    }

    /// A package of cargo's metadata, if it is a plugin.
    fn read(package: &cargo_metadata::Package) -> Option<Self> {
        let mut targets = package.targets.iter();
        let library = targets.find(|it| it.crate_types.contains(&CrateType::CDyLib))?;
        Some(Self {
            name: package.name.to_string(),
            version: package.version.to_string(),
            folder: graph::folder(package).to_owned(),
            library: library.name.replace('-', "_"),
            id: package.id.to_string(),
            halo2: package.metadata["aureole"]["halo2"]
                .as_str()
                .map(str::to_owned),
            evm: match package.features.get(EVM) {
                Some(_) => Evm::Off,
                None => Evm::Missing,
            },
        })
    }
}

#[cfg(test)]
mod tests {
    //! Tests of which packages count as plugins.
    #![allow(clippy::unwrap_used, reason = "a test that cannot go on fails")]

    use super::*;
    use crate::target::folder_with_our_toolchain;

    fn crate_with(lib: &str) -> tempfile::TempDir {
        let folder = folder_with_our_toolchain().unwrap();
        let manifest = format!(
            "[package]\nname = \"circles\"\nversion = \"1.2.3\"\nedition = \"2024\"\n\
             [workspace]\n[lib]\n{lib}\n"
        );
        fs::write(folder.path().join("Cargo.toml"), manifest).unwrap();
        fs::create_dir(folder.path().join("src")).unwrap();
        fs::write(folder.path().join("src/lib.rs"), "//! Nothing.\n").unwrap();
        folder
    }

    #[test]
    fn a_package_with_a_cdylib_is_a_plugin() {
        let folder = crate_with("crate-type = [\"rlib\", \"cdylib\"]");
        let workspace = Workspace::open(folder.path()).unwrap();
        let [package] = &workspace.plugins_in(folder.path()).unwrap()[..] else {
            unreachable!("one package was written");
        };
        assert_eq!((&*package.name, &*package.version), ("circles", "1.2.3"));
    }

    #[test]
    fn a_package_without_a_cdylib_is_refused_with_the_line_it_lacks() {
        let folder = crate_with("");
        let workspace = Workspace::open(folder.path()).unwrap();
        let error = workspace.plugins_in(folder.path()).unwrap_err();
        assert!(matches!(error, Error::NoPlugin { .. }), "{error:?}");
        assert!(error.to_string().contains("cdylib"), "{error}");
    }

    #[test]
    fn a_folder_without_a_manifest_is_refused_in_cargos_words() {
        let folder = folder_with_our_toolchain().unwrap();
        let error = Workspace::open(folder.path()).unwrap_err();
        assert!(error.to_string().contains("Cargo.toml"), "{error}");
    }

    #[test]
    fn a_crate_that_does_not_compile_is_refused() {
        let folder = crate_with("crate-type = [\"cdylib\"]");
        fs::write(folder.path().join("src/lib.rs"), "//! Nothing.\nfn").unwrap();
        let workspace = Workspace::open(folder.path()).unwrap();
        let packages = workspace.plugins_in(folder.path()).unwrap();
        let error = workspace.build(&packages, Locked::No).unwrap_err();
        assert!(
            error.to_string().starts_with("`cargo rustc` ended with"),
            "{error}"
        );
    }

    #[test]
    fn two_folders_that_share_a_target_folder_get_their_own_modules() {
        let lib = "crate-type = [\"cdylib\"]";
        let exporting = |name: &str| {
            let folder = crate_with(lib);
            let source =
                format!("//! {name}.\n#[unsafe(no_mangle)]\npub extern \"C\" fn {name}() {{}}\n");
            fs::write(folder.path().join("src/lib.rs"), source).unwrap();
            folder
        };
        // The later build's source is the older one: to cargo its module would be fresh.
        let (second, first) = (exporting("of_the_second"), exporting("of_the_first"));
        let target = tempfile::tempdir().unwrap();
        for (folder, export) in [(first, "of_the_first"), (second, "of_the_second")] {
            let workspace = Workspace::open(folder.path()).unwrap();
            let workspace = workspace.with_target_dir(target.path().to_owned());
            let packages = workspace.plugins_in(folder.path()).unwrap();
            // They are no plugins; their modules are there all the same.
            workspace.build(&packages, Locked::No).unwrap_err();
            let module = target.path().join(TARGET).join("release/circles.wasm");
            let module = fs::read(module).unwrap();
            let named = module
                .windows(export.len())
                .any(|part| part == export.as_bytes());
            assert!(named, "the module of `{export}` is another's");
        }
    }

    #[test]
    fn a_plugin_stops_at_an_overflow_whatever_its_profile_says() {
        let folder = crate_with("crate-type = [\"cdylib\"]");
        let manifest = folder.path().join("Cargo.toml");
        let lax = "overflow-checks = false\ndebug-assertions = false\n";
        let manifest_text = fs::read_to_string(&manifest).unwrap()
            + &format!("[profile.release]\n{lax}[profile.release.package.circles]\n{lax}");
        fs::write(&manifest, manifest_text).unwrap();
        let source = "//! Sums.\n#[unsafe(no_mangle)]\npub extern \"C\" fn sum(a: u64, b: u64) -> u64 {\n\
                      a + b\n}\n\
                      #[cfg(not(debug_assertions))]\ncompile_error!(\"no debug assertions\");\n";
        fs::write(folder.path().join("src/lib.rs"), source).unwrap();
        let workspace = Workspace::open(folder.path()).unwrap();
        let packages = workspace.plugins_in(folder.path()).unwrap();
        // It is no plugin; its module is there all the same.
        workspace.build(&packages, Locked::No).unwrap_err();
        let module = folder.path().join("target/guest").join(TARGET);
        let module = fs::read(module.join("release/circles.wasm")).unwrap();
        let message = b"attempt to add with overflow";
        let stops = module.windows(message.len()).any(|part| part == message);
        assert!(stops, "the sum wraps");
    }
}
