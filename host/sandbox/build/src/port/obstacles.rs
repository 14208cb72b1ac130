//! Finds out without the compiler what a ported crate uses, and what keeps it from becoming a plugin.

use std::fs;
use std::path::PathBuf;

use cargo_metadata::{DependencyKind, Metadata, Target};

use super::original::Original;
use super::tree::Tree;
use crate::error::Error;
use crate::fork::{self, FORKS, Halo2, LOGUP, SDK};
use crate::graph;
use crate::workspace::{Package, Workspace};

/// Build scripts compile or find C with these.
const C_TOOLS: [&str; 5] = ["autotools", "cc", "cmake", "pkg-config", "system-deps"];

/// These packages have such a tool, and need no C for WebAssembly.
const WITHOUT_C: [&str; 4] = ["backtrace", "blake3", "psm", "stacker"];

/// This package compiles only for Unix and Windows. proptest has it by default.
const NATIVE_ONLY: &str = "wait-timeout";

const MIDNIGHT: &str = "midnight-proofs";

impl Original {
    /// Refuses a crate that no other crate can link.
    ///
    /// # Errors
    /// [`Error::NotPortable`].
    pub fn check_library(&self) -> Result<(), Error> {
        if !self.package.targets.iter().any(is_library) {
            let reason = format!(
                "the crate `{}` has no library that a plugin can use: make the circuit public in its src/lib.rs. If its \
                 Cargo.toml sets `crate-type` below [lib], add \"rlib\" there",
                self.name
            );
            return Err(Error::NotPortable { reason });
        }
        Ok(())
    }

    /// Refuses a crate whose own manifest shows that it cannot become a plugin. This downloads nothing.
    ///
    /// # Errors
    /// [`Error::NotPortable`].
    pub fn check_manifest(&self) -> Result<(), Error> {
        let declared = self.package.dependencies.iter();
        let halo2s = Vec::from_iter(declared.filter(|it| {
            it.kind == DependencyKind::Normal && (it.name == MIDNIGHT || FORKS.contains(&&*it.name))
        }));
        match halo2s[..] {
            [only] if only.optional => Ok(()),
            [only] if only.name == MIDNIGHT => Err(midnight()),
            [only] if only.features.iter().any(|it| LOGUP.contains(&&**it)) => {
                Err(logup(&only.name))
            }
            _ => Ok(()),
        }
    }
}

impl Workspace {
    /// The halo2 of a plugin that ports a crate, and the folder of that crate.
    ///
    /// # Errors
    /// [`Error::NotPortable`], or as [`Self::halo2`].
    pub fn ported_halo2(&self, package: &Package) -> Result<(Halo2, PathBuf), Error> {
        let graph = self.graph(package)?;
        let direct = graph::dependencies(&graph, &package.id);
        let wanted = package.halo2.as_deref().filter(|wanted| *wanted != "auto");
        let found = fork::find(&graph, direct.clone(), wanted)?;
        let halo2 = portable(&graph, &package.id, found)?;
        let ported = direct.iter().find(|(name, _)| *name == halo2.through);
        let folder = ported.map_or(&*package.folder, |(_, it)| graph::folder(it));
        Ok((halo2, folder.to_owned()))
    }

    /// A warning for each kind of dependency that is known not to compile for the sandbox.
    ///
    /// # Errors
    /// When cargo cannot resolve the dependencies.
    pub fn obstacles(&self, package: &Package) -> Result<Vec<String>, Error> {
        let tree = self.tree(package)?;
        Ok(of_c(&tree, package)
            .into_iter()
            .chain(of_native(&tree, package))
            .collect())
    }

    /// The libraries of a plugin that are written for nightly Rust, as the compiler names them.
    ///
    /// # Errors
    /// When cargo cannot resolve the dependencies.
    pub fn nightly_crates(&self, package: &Package) -> Result<Vec<String>, Error> {
        let graph = self.graph(package)?;
        let linked = graph::below(&graph, &package.id, &SDK);
        let is_nightly = |text: String| text.lines().any(|line| line.starts_with("#![feature("));
        let targets = linked.iter().flat_map(|it| &it.targets);
        let found = targets
            .filter(|it| is_library(it) && fs::read_to_string(&it.src_path).is_ok_and(is_nightly));
        Ok(found.map(|it| it.name.replace('-', "_")).collect())
    }

    fn tree(&self, package: &Package) -> Result<Tree, Error> {
        let features = package.features();
        let selection = [
            "--locked",
            "--package",
            &package.id,
            "--features",
            &features,
        ];
        Tree::ask(self.cargo(), self.target(), &selection)
    }
}

fn is_library(target: &Target) -> bool {
    target.is_lib() || target.is_rlib() || target.is_dylib()
}

fn of_native(tree: &Tree, package: &Package) -> Option<String> {
    let ways = tree.users(&package.name, &package.version, |it| {
        !it.is_for_host && it.name == NATIVE_ONLY
    });
    let way = ways.first()?;
    let of_proptest = match way.contains(&"proptest") {
        true => {
            ", such as `test-dependencies` of halo2_gadgets. If the circuit needs that feature but no code of \
             proptest, patch proptest with an empty crate in the plugin's Cargo.toml, and list it in `may-differ`"
        }
        false => "",
    };
    Some(format!(
        "this dependency compiles only for Unix and Windows, not for the sandbox:\n  - {}\nTurn off the feature \
         that brings it{of_proptest}",
        [&way[..], &[NATIVE_ONLY]].concat().join(" -> ")
    ))
}

fn of_c(tree: &Tree, package: &Package) -> Option<String> {
    let mut ways = tree.users(&package.name, &package.version, |it| {
        it.is_for_host && C_TOOLS.contains(&&*it.name)
    });
    ways.retain(|way| way.last().is_some_and(|name| !WITHOUT_C.contains(name)));
    let ways = Vec::from_iter(ways.iter().map(|way| way.join(" -> ")));
    (!ways.is_empty()).then(|| {
        format!(
            "these dependencies have code in C, and the plugin's toolchain compiles only Rust for the sandbox:\n  \
             - {}\nTurn off the features that bring them, or move the circuit into a crate without them. Or use \
             `aureole-patch` in place of a plugin: it gives your own program Aureole's prover, if that uses a \
             release of Zcash's halo2 or of halo2-axiom",
            ways.join("\n  - ")
        )
    })
}

/// The halo2 that was found below the package `id`, or why no plugin can prove the crate's circuits.
fn portable(graph: &Metadata, id: &str, found: Option<Halo2>) -> Result<Halo2, Error> {
    let linked = graph::below(graph, id, &SDK);
    let find = |names: &[&str]| linked.iter().find(|it| names.contains(&it.name.as_str()));
    // An optional dependency counts, whether it is on or off.
    let may_use = |names: &[&str]| {
        let mut declared = linked.iter().flat_map(|it| &it.dependencies);
        declared.any(|it| it.kind == DependencyKind::Normal && names.contains(&&*it.name))
    };
    Err(match (found, find(&["halo2", "halo2_proofs"])) {
        (Some(halo2), _) if halo2.has_logup => logup(&halo2.name),
        (Some(halo2), _) => return Ok(halo2),
        (None, Some(old)) if (old.version.major, old.version.minor) < (0, 3) => Error::OldHalo2 {
            halo2: format!("{}@{}", old.name, old.version),
        },
        _ if find(&[MIDNIGHT]).is_some() || may_use(&[MIDNIGHT]) && !may_use(&FORKS) => midnight(),
        _ => Error::NotPortable {
            reason: format!(
                "with these features the crate uses none of {}: name the features that bring its halo2 with --features",
                FORKS.join(", ")
            ),
        },
    })
}

fn logup(halo2: &str) -> Error {
    let reason = format!(
        "this fork of {halo2} proves lookups with logup, so its verifier would refuse Aureole's proofs: move the \
         circuit to v0.3.0 of PSE's fork or to halo2-axiom, and expect a new key"
    );
    Error::NotPortable { reason }
}

fn midnight() -> Error {
    let reason = format!(
        "circuits of {MIDNIGHT} cannot become plugins: run `aureole-patch` in the crate's workspace, which gives your \
         own program Aureole's prover for versions 0.7 and 0.8"
    );
    Error::NotPortable { reason }
}
