//! One run of cargo that compiles plugins, with everything that the wrapper around rustc must know.

use std::fs;
use std::path::{Path, PathBuf};
use std::process::Command;

use sha2::{Digest as _, Sha256};

use crate::cargo::{built, shown, tool};
use crate::component::Component;
use crate::error::Error;
use crate::flags::{Goal, profile, rustflags};
use crate::halo2_base::{self, Halo2Base};
use crate::port::Carried;
use crate::wide::{WIDE_ARITHMETIC_FLAG, has_wide_arithmetic};
use crate::workspace::{Evm, Locked, Package, Workspace};
use crate::{files, outside, system, target, threads};

impl Workspace {
    /// Only [`Goal::Size`] takes more than one package.
    pub(crate) fn compile(
        &self,
        packages: &[Package],
        goal: Goal,
        locked: Locked,
        warn: &mut dyn FnMut(String),
    ) -> Result<Vec<Component>, Error> {
        target::ensure(self.folder(), self.target())?;
        let carried = self.carried.clone().unwrap_or_default();
        let target_dir = self.target_dir_for(&carried);
        let flags = [&[rustflags(self.folder())?], &carried.cfgs[..]].concat();
        let mut cargo = tool("cargo", self.folder());
        match goal {
            // Cargo optimises across crates only if it builds no `rlib` of the plugin.
            Goal::Speed => cargo.args(["rustc", "--crate-type=cdylib"]),
            Goal::SeparateCrates => cargo.args(["rustc", "--crate-type=rlib,cdylib"]),
            Goal::Size => cargo.arg("build"),
        };
        self.select(&mut cargo, packages, locked)
            .args(["--release", "--lib"])
            .arg("--target-dir")
            .arg(&target_dir)
            .env("CARGO_ENCODED_RUSTFLAGS", flags.join("\u{1f}"))
            .env("AUREOLE_STABLE_NAMES", outside::stable_names(&self.outside))
            .env("AUREOLE_STACK_BYTES", self.stack())
            .env_remove("AUREOLE_SYSTEM")
            .env_remove("AUREOLE_HOST_FLAGS");
        // With huge pages for its allocator, rustc spends much less time in the kernel.
        if cfg!(target_os = "linux") && std::env::var_os("MALLOC_CONF").is_none() {
            cargo.env("MALLOC_CONF", "thp:always,metadata_thp:always");
        }
        let own = profile(packages.iter().map(|package| &*package.name), goal);
        for setting in own.iter().chain(&carried.profile) {
            cargo.args(["--config", setting]);
        }
        let _alone = self.lock()?;
        let bases = self.edit_halo2_base(packages, locked)?;
        cargo.env("AUREOLE_EDITED", halo2_base::copies(&bases));
        cargo.env("RUSTC_WRAPPER", threads::wrapper(&self.target_dir)?);
        if !carried.cfgs.is_empty() {
            let path = target_dir.join("host-flags");
            files::update(&path, &carried.cfgs.join("\n"))?;
            let path =
                std::path::absolute(&path).map_err(|error| files::failed(&path, "found", error))?;
            cargo.env("AUREOLE_HOST_FLAGS", path);
        }
        let mut unseen = self.stack();
        if self.has_system {
            let folder =
                system::compile(self.folder(), &target_dir, &flags[0], &carried.variables)?;
            cargo.env("AUREOLE_SYSTEM", folder);
            unseen += &system::fingerprint(&carried.variables);
        }
        self.part_from_others(&target_dir, &unseen, &bases, locked)?;
        let (messages, ended) = built(&mut cargo)?;
        if ended.is_err() {
            let suspects = packages
                .iter()
                .filter_map(|it| self.suspects(it, &carried.features, &messages).ok());
            suspects.flatten().for_each(&mut *warn);
        }
        ended?;
        let modules = target_dir.join(self.target()).join("release");
        packages
            .iter()
            .map(|package| {
                let module = modules.join(format!("{}.wasm", package.library));
                Component::encode(package, &module, self.has_system, |module| {
                    if !flags[0].contains(WIDE_ARITHMETIC_FLAG) && has_wide_arithmetic(module) {
                        let package = package.name.clone();
                        return Err(Error::WideArithmetic { package });
                    }
                    if let Some(warning) =
                        self.disconnect_unasked_source(package, goal, module, &messages)?
                    {
                        warn(warning);
                    }
                    Ok(())
                })
            })
            .collect()
    }

    /// Tells cargo the target, the packages and their features.
    pub(crate) fn select<'a>(
        &self,
        cargo: &'a mut Command,
        packages: &[Package],
        locked: Locked,
    ) -> &'a mut Command {
        for package in packages {
            cargo.args(["--package", &package.id]);
            if package.evm == Evm::On {
                cargo.args(["--features", &package.features()]);
            }
        }
        cargo.args((locked == Locked::Yes).then_some("--locked"));
        cargo.args(["--target", self.target()])
    }

    /// The size of the stack as the wrapper around rustc takes it.
    fn stack(&self) -> String {
        self.stack_bytes
            .map(|bytes| bytes.to_string())
            .unwrap_or_default()
    }

    /// Cargo does not compile or run a build script again when these settings change, so each set has its own folder.
    pub(crate) fn target_dir_for(&self, Carried { cfgs, env, .. }: &Carried) -> PathBuf {
        if cfgs.is_empty() && env.is_empty() {
            return self.target_dir.clone();
        }
        let hash = hex::encode(Sha256::digest(format!("{cfgs:?}{env}")));
        self.target_dir.join(format!("settings-{hash:.16}"))
    }

    /// Has cargo build anew what was built last from another folder: in a target folder that
    /// workspaces share, packages of one name and one place within their workspaces are the same
    /// to cargo, and it would take the other's module wherever that is newer than this source.
    /// The same removes outside packages that an earlier release compiled under their folders' names.
    /// `unseen` stands for the settings that cargo does not see, which must not have changed either. Nor does cargo
    /// see which copy of halo2-base is compiled.
    fn part_from_others(
        &self,
        target_dir: &Path,
        unseen: &str,
        bases: &[Halo2Base],
        locked: Locked,
    ) -> Result<(), Error> {
        let root = format!("{}{unseen}", self.metadata.workspace_root);
        let stamp = |name: &str, kind| target_dir.join(format!(".{name}{kind}.built-from"));
        let members = self.metadata.packages.iter();
        let members = members.map(|it| (&it.id.repr, stamp(&it.name, ""), root.clone()));
        let outside = self.outside.iter();
        let outside = outside.map(|it| (&it.id, stamp(&it.name, ".outside"), root.clone()));
        let bases = bases.iter().map(|it| {
            let stamp = stamp(&it.version, ".halo2-base");
            (&it.id, stamp, format!("{}{:?}", it.id, it.copy))
        });
        let foreign: Vec<_> = members
            .chain(outside)
            .chain(bases)
            .filter(|(_, stamp, from)| !fs::read(stamp).is_ok_and(|last| last == from.as_bytes()))
            .collect();
        if foreign.is_empty() {
            return Ok(());
        }
        let mut cargo = self.cargo();
        // With `--target-dir`, cargo cleans only a folder that it has created itself, and our lock creates this one.
        cargo
            .args(["clean", "--quiet", "--release", "--target", self.target()])
            .env("CARGO_TARGET_DIR", target_dir);
        if locked == Locked::Yes {
            cargo.arg("--locked");
        }
        for (id, ..) in &foreign {
            cargo.args(["--package", id]);
        }
        shown(&mut cargo, "cargo")?;
        for (_, path, from) in foreign {
            fs::create_dir_all(target_dir)
                .and_then(|()| fs::write(&path, from))
                .map_err(|error| files::failed(&path, "written", error))?;
        }
        Ok(())
    }
}
