//! Builds a ported circuit natively, so that the author's own key and verifier can judge the plugin's proofs.
//!
//! This catches what the comparison of settings misses, so it uses none of the plugin's copied settings. Plain cargo
//! resolves the author's workspace, and runs in the author's folder. It builds a temporary workspace of three parts:
//!
//! - the plugin's sources, because only `Plugin::shape` knows how to make the circuit;
//! - a copy of the plugin's SDK, whose `export!` is that of `native/export.rs`;
//! - a program that calls what this macro defines.

// Declared only for rustfmt.
#[cfg(false)]
mod export;
#[cfg(false)]
mod ipa;
#[cfg(false)]
mod kzg;
mod sources;
#[cfg(false)]
mod zcash;

use std::fs::File;
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};

use cargo_metadata::Metadata;
use serde_json::json;
use toml::Table;

use super::features::Features;
use super::lock::Lock;
use super::original::Original;
use super::settings::{self, Settings};
use super::tree::Tree;
use crate::cargo::{asked, metadata, shown, tool};
use crate::error::Error;
use crate::files::{self, Saved};
use crate::fork::{self, FORKS, Family};
use crate::workspace::{Package, Workspace};
use crate::{fit, flags, graph};

/// Shortens the build. Only the circuit and halo2 compute for long.
const PROFILE: [&str; 10] = [
    "lto='off'",
    "debug=false",
    "panic='unwind'",
    "package.aureole-ir.opt-level=0",
    "package.aureole-sdk.opt-level=0",
    "package.schemars.opt-level=0",
    "package.serde.opt-level=0",
    "package.serde_core.opt-level=0",
    "package.serde_json.opt-level=0",
    "package.serde_path_to_error.opt-level=0",
];

/// A dependency of the SDK. Without it in the lock file, cargo takes the locked versions as preferences.
const UNLOCKED_AT_A_CONFLICT: &str = "serde_path_to_error";

/// A program with a ported circuit and its author's halo2.
#[derive(Debug)]
#[non_exhaustive]
pub struct NativeVerifier {
    /// That halo2, as `NAME@VERSION`.
    pub halo2: String,
    /// The packages that the program could not take in the author's version, in words.
    pub differences: Vec<String>,
    folder: PathBuf,
    run: Command,
    _alone: File,
}

/// A ported crate as plain cargo resolves it for this machine.
struct Plain {
    original: Original,
    /// Nothing for a published crate, which has no workspace.
    graph: Option<Metadata>,
    lock: Lock,
    features: Features,
}

impl Workspace {
    /// Builds the native verifier of a [prepared](Self::prepare) plugin, unless the plugin ports no circuit.
    /// `sdk` is the folder of the plugin's SDK, and `is_kzg` says whether the plugin is over BN254.
    ///
    /// # Errors
    /// [`Error::NoVerifier`], or when cargo cannot resolve or compile the program.
    pub fn native_verifier(
        &self,
        package: &Package,
        sdk: &Path,
        is_kzg: bool,
    ) -> Result<Option<NativeVerifier>, Error> {
        let alone = self.lock()?;
        let rustc = |argument| asked(tool("rustc", self.folder()).arg(argument), "rustc");
        let (version, sysroot) = (rustc("-vV")?, rustc("--print=sysroot")?);
        let host = flags::line(&version, "host: ")?;
        let crates = self.plain_crates(package, host)?;
        let circuits = crates.iter().filter(|it| it.has_halo2());
        let first = circuits.min_by_key(|it| FORKS.contains(&&*it.original.name));
        let (Some(first), Some(member)) = (first, self.member(package)) else {
            return Ok(None);
        };
        let target_dir = self.target_dir_for(&self.carried.clone().unwrap_or_default());
        let folder = sources::make_folder(&target_dir.join("native/sources"))?;
        let manifest = format!("--manifest-path={}/Cargo.toml", folder.display());
        let cargo = || {
            let mut cargo = match first.graph {
                Some(_) => tool("cargo", &first.original.folder),
                None => tool("cargo", self.folder()),
            };
            for config in crates.iter().flat_map(|it| &it.original.configs) {
                if !first.original.folder.starts_with(&config.scope) {
                    cargo.arg("--config").arg(&config.path);
                }
            }
            // The author's compiler may be too old for the SDK. The second variable admits crates for nightly Rust.
            cargo.envs([
                ("RUSTUP_TOOLCHAIN", sysroot.trim()),
                ("RUSTC_BOOTSTRAP", "1"),
            ]);
            cargo
        };
        sources::copy_sdk(sdk, &folder)?;
        let mut settings = self.native_settings(&crates, &folder)?;
        settings.extend([sources::plugin(member, package, &crates, &folder)?]);
        sources::program(&first.original, &settings, &folder)?;

        // The plugin's lock file only adds the versions of the SDK's dependencies.
        let mut seed = Lock::read(&self.root().join("Cargo.lock"))?;
        for plain in &crates {
            seed.adopt(&plain.lock, &[]);
        }
        let resolve_from = |seed: &Lock| {
            files::update(&folder.join("Cargo.lock"), &seed.to_string())?;
            metadata(&mut cargo(), &[&manifest, "--filter-platform", host])
        };
        let resolve =
            || resolve_from(&seed).or_else(|_| resolve_from(&seed.without(UNLOCKED_AT_A_CONFLICT)));
        let graph = resolve()?;
        let mut halo2 = verifying_halo2(&graph, package, is_kzg)?;
        let is_wrapped = halo2.family != Family::Zcash;
        sources::add_verifier(&folder, is_wrapped, is_kzg)?;
        halo2
            .replacements
            .extend(with_threads(&graph).filter(|_| is_wrapped));
        fit::give_halo2(&folder.join(sources::SDK_FOLDER), &halo2)?;
        let differences = differences(&crates, &resolve()?, &folder)?;

        let [mut build, mut run] = ["build", "run"].map(|verb| {
            let mut cargo = cargo();
            cargo.args([verb, "--release", &manifest, "--target-dir"]);
            cargo.arg(folder.with_file_name("target"));
            cargo.args(PROFILE.map(|it| format!("--config=profile.release.{it}")));
            cargo
        });
        shown(&mut build, "cargo")?;
        run.args(["--quiet", "--"])
            .arg(&folder)
            .stdout(Stdio::null());
        Ok(Some(NativeVerifier {
            halo2: halo2.name,
            differences,
            folder,
            run,
            _alone: alone,
        }))
    }

    /// All ported crates, whatever `may-differ` says.
    fn plain_crates(&self, package: &Package, host: &str) -> Result<Vec<Plain>, Error> {
        let mut crates = Vec::new();
        for (dependency, folder) in self.ported_dependencies(package) {
            let original = Original::open(&folder, &package.folder)?;
            crates.push(Plain::new(
                original,
                dependency.uses_default_features,
                host,
            )?);
        }
        let fetched =
            self.fetched_crates(package, |name| crates.iter().any(|it| it.lock.has(name)))?;
        for (dependency, original) in fetched {
            crates.push(Plain::new(
                original,
                dependency.uses_default_features,
                host,
            )?);
        }
        Ok(crates)
    }

    /// The author's patches and features, and the plugin's patches of packages that the author's crates do not use.
    fn native_settings(&self, crates: &[Plain], folder: &Path) -> Result<Settings, Error> {
        let mut all = settings::read(&files::table(&self.root().join("Cargo.toml"))?, self.root());
        all.retain(|keys, table| {
            let name = settings::replaced_package(keys, table).unwrap_or_default();
            !crates.iter().any(|it| it.lock.has(name))
        });
        for Plain {
            original,
            graph,
            features,
            ..
        } in crates
        {
            all.extend(settings::read(&original.manifest, &original.root));
            if let Some(graph) = graph {
                all.extend(features.dependencies(graph, "", &Table::new(), folder));
            }
        }
        Ok(all)
    }
}

impl Plain {
    fn new(original: Original, uses_default_features: bool, host: &str) -> Result<Self, Error> {
        let mut features = Features::default();
        if original.is_published() {
            let lock = original.resolve(host)?.lock;
            return Ok(Self {
                original,
                graph: None,
                lock,
                features,
            });
        }
        let declined = match uses_default_features {
            true => Tree::default(),
            false => original.alone(host)?,
        };
        let saved = Saved::new(original.lock_path())?;
        let tree = Tree::ask(original.cargo(), host, &original.whole_workspace());
        let graph = metadata(&mut original.cargo(), &["--filter-platform", host]);
        let lock = Lock::read(&saved.path);
        saved.restore()?;
        for unit in tree?.below(&original.name, &original.version) {
            features.insert(unit, &unit.features - &declined.features(unit));
        }
        let lock = lock?.below(&original.name, &original.version);
        Ok(Self {
            original,
            graph: Some(graph?),
            lock,
            features,
        })
    }

    /// A published crate may lack a lock file, but the plugin has named it as ported.
    fn has_halo2(&self) -> bool {
        self.graph.is_none() || FORKS.iter().any(|fork| self.lock.has(fork))
    }
}

/// The halo2 of the program's circuit, if that can verify the plugin's proofs.
fn verifying_halo2(
    graph: &Metadata,
    package: &Package,
    is_kzg: bool,
) -> Result<fork::Halo2, Error> {
    let root = graph.root_package().into_iter();
    let plugin = root.flat_map(|root| graph::dependencies(graph, &root.id.repr));
    let direct = plugin.flat_map(|(_, plugin)| graph::dependencies(graph, &plugin.id.repr));
    let wanted = package.halo2.as_deref().filter(|wanted| *wanted != "auto");
    let reason = match fork::find(graph, direct.collect(), wanted)? {
        None => "the ported crate has no halo2",
        Some(halo2) if halo2.family == Family::Zcash && is_kzg => {
            "the ported crate's halo2 verifies proofs over another curve than the plugin's"
        }
        Some(halo2) if halo2.family == Family::Pse && halo2.name.contains("@0.4.") => {
            "v0.4.0 of PSE's fork hashes keys differently, so the plugin needs a new verifier"
        }
        Some(halo2) => return Ok(halo2),
    };
    Err(Error::NoVerifier { reason })
}

/// The SDK's own `halo2_proofs` with `multicore`, if a fork has turned on the threads of maybe-rayon. It shares that
/// crate, and then does not compile without the feature. The wrapper asks for it in a table that the copy leaves out.
fn with_threads(graph: &Metadata) -> Option<(&'static str, String)> {
    let node = |name: &str| graph::nodes(graph).find(|it| graph[&it.id].name.as_str() == name);
    node("maybe-rayon")?
        .features
        .iter()
        .find(|it| it.as_str() == "threads")?;
    let own = node("aureole-sdk")?
        .deps
        .iter()
        .find(|it| it.name == "halo2_proofs")?;
    Some((
        "halo2_proofs",
        fork::dependency(&graph[&own.pkg], &["multicore"]),
    ))
}

/// The packages that the program in `folder` has in another version than the ported crates.
fn differences(crates: &[Plain], graph: &Metadata, folder: &Path) -> Result<Vec<String>, Error> {
    let ours = Lock::read(&folder.join("Cargo.lock"))?;
    let found = crates.iter().flat_map(|Plain { original, lock, .. }| {
        ours.differences(lock, (&original.name, &original.version), |id| {
            graph.packages.iter().any(|it| it.name == id.name)
        })
    });
    Ok(found
        .map(|(ours, theirs)| format!("{} {ours} in place of {theirs}", ours.name))
        .collect())
}

impl NativeVerifier {
    /// For KZG, the caller writes the public parameters into this file before [`Self::refusals`], in halo2's format.
    #[must_use]
    pub fn setup_file(&self) -> PathBuf {
        self.folder.join("setup")
    }

    /// Makes the key for the plugin's parameters `params`, and returns for each proof why it is refused, if it is.
    /// Each comes as its public inputs and its bytes, and has the transcript BLAKE2b.
    ///
    /// # Errors
    /// When the program cannot run to its end.
    pub fn refusals(
        &mut self,
        params: &str,
        k: u32,
        instance_columns: u32,
        proofs: &[(Vec<u8>, Vec<u8>)],
    ) -> Result<Vec<Option<String>>, Error> {
        let request = json!([params, k, instance_columns, proofs]);
        files::update(&self.folder.join("request.json"), &request.to_string())?;
        let answer = self.folder.join("answer.json");
        files::update(&answer, "")?;
        asked(&mut self.run, "cargo")?;
        let answer = files::read(&answer)?.unwrap_or_default();
        let refusals: Option<Vec<_>> = serde_json::from_str(&answer).ok();
        refusals
            .filter(|all| all.len() == proofs.len())
            .ok_or(Error::NoVerifier {
                reason: "the circuit's code ended the native program early",
            })
    }
}
