//! Compiles a plugin with our edits of halo2-base, which `aureole-patch` applies too.
//!
//! The edited copy is written below the target folder, and the wrapper around rustc compiles it in place of the
//! original. So no manifest or lock file changes, and `cargo test` and other native builds keep the published crate.

use std::io;
use std::path::{Path, PathBuf};

use aureole_releases::{Sources, edits};
use sha2::{Digest as _, Sha256};

use crate::cargo::asked;
use crate::error::Error;
use crate::workspace::{Locked, Package, Workspace};
use crate::{files, graph};

const NAME: &str = "halo2-base";

/// In `[package.metadata.aureole]`.
const SETTING: &str = "edit-halo2-base";

const EDITS: &str = include_str!("../../../prove/patcher/edits/halo2-base.toml");

macro_rules! hooks {
    ($($file:literal),*) => {
        [$(($file, include_str!(concat!("../../../prove/patcher/halo2-base/", $file)))),*]
    };
}

const HOOKS: [(&str, &str); 6] = hooks![
    "copies.rs",
    "gates.rs",
    "hooks.rs",
    "integers.rs",
    "places.rs",
    "stage.rs"
];

/// The halo2-base that a plugin is compiled with.
pub(crate) struct Halo2Base {
    pub(crate) id: String,
    pub(crate) version: String,
    original: PathBuf,
    /// Nothing if it is compiled as it is. The folder's name changes with our edits.
    pub(crate) copy: Option<PathBuf>,
}

impl Workspace {
    /// Writes the edited copies into the target folder, which the caller has locked, and says so on standard error.
    pub(crate) fn edit_halo2_base(
        &self,
        packages: &[Package],
        locked: Locked,
    ) -> Result<Vec<Halo2Base>, Error> {
        let mut is_wanted = true;
        for package in packages {
            is_wanted &= self.switch(package, SETTING)?.unwrap_or(true);
        }
        // Unlike `cargo metadata`, this leaves out what only tests and other members use.
        let mut tree = self.cargo();
        tree.args([
            "tree",
            "--edges=normal",
            "--prefix=none",
            "--format={p} {f}",
        ]);
        let tree = asked(self.select(&mut tree, packages, locked), "cargo")?;
        let Some(package) = packages.first().filter(|_| tree.contains(NAME)) else {
            return Ok(Vec::new());
        };
        let all = self.graph(package)?.packages;
        let mut found = Vec::new();
        for base in all.iter().filter(|it| it.name == NAME) {
            let version = base.version.to_string();
            let Some(line) = tree
                .lines()
                .find(|it| it.starts_with(&format!("{NAME} v{version} ")))
            else {
                continue;
            };
            let fits = !line
                .split([' ', ','])
                .any(|it| edits::OTHER_BACKENDS.contains(&it));
            let original = graph::folder(base).to_owned();
            let copy = match is_wanted && fits {
                true => write_copy(&original, &version, &self.target_dir)?,
                false => None,
            };
            if copy.is_some() {
                eprintln!(
                    "note: {NAME} {version} gets Aureole's edits, which make the same keys and witnesses faster. To \
                     turn them off, add `{SETTING} = false` to Cargo.toml, below [package.metadata.aureole]"
                );
            } else if is_wanted {
                eprintln!(
                    "note: {NAME} {version} is compiled as it is, because Aureole's edits fit only known releases on \
                     halo2-axiom. Its witnesses are much faster with pinned break points"
                );
            }
            let id = base.id.to_string();
            found.push(Halo2Base {
                id,
                version,
                original,
                copy,
            });
        }
        Ok(found)
    }
}

/// Returns the copy's folder, or nothing if the sources are not those of a known release.
fn write_copy(original: &Path, version: &str, target_dir: &Path) -> Result<Option<PathBuf>, Error> {
    let failed = |error| files::failed(original, "copied", error);
    let mut sources = aureole_releases::read(original).map_err(failed)?;
    if Sources::of(NAME, version, &sources) != Sources::Released {
        return Ok(None);
    }
    let edit = || edits::apply(&EDITS.parse()?, &sources, version, false);
    let (edited, _) = edit().map_err(|error| failed(io::Error::other(error)))?;
    sources.extend(edited);
    let digest = hex::encode(Sha256::digest(format!("{EDITS}{HOOKS:?}")));
    let copy = target_dir.join(format!("{NAME}-{version}-{digest:.16}"));
    for (name, bytes) in sources {
        files::update(
            &copy.join("upstream").join(name),
            &String::from_utf8_lossy(&bytes),
        )?;
    }
    for (name, text) in HOOKS {
        files::update(&copy.join("hooks").join(name), text)?;
    }
    std::path::absolute(copy).map(Some).map_err(failed)
}

/// The value of `AUREOLE_EDITED`, which `plugin-flags.sh` reads.
pub(crate) fn copies(bases: &[Halo2Base]) -> String {
    let entry = |it: &Halo2Base| {
        Some(format!(
            "<{}>{}",
            it.original.display(),
            it.copy.as_ref()?.display()
        ))
    };
    bases.iter().filter_map(entry).collect()
}
