//! Which interfaces a component may import and must export, by name and version.
//!
//! The types of its functions are checked when it is loaded, by the engine that calls them.

use semver::Version;
use wasmparser::{ComponentExternalKind, ComponentTypeRef};

use super::ScanError;
use crate::text;

/// The interface that a plugin exports, and the minor versions of it that this host speaks. All patches
/// of a minor version fit each other.
const PLUGIN: (&str, &[u64]) = ("aureole:circuit/plugin", &[1, 2]);
/// What a plugin may import. `types` holds no functions: it appears because the others use its types. One that
/// did have functions would find nothing to link to.
const IMPORTS: [(&str, &[u64]); 2] = [
    ("aureole:circuit/log", &[1]),
    ("aureole:circuit/types", &[1, 2]),
];
/// Names shown of those that are refused.
const NAMES_SHOWN: usize = 8;

/// One import of the component itself.
pub(super) struct Import {
    /// Its name, as it stands in the file: not fit to be shown.
    pub(super) name: String,
    /// What it is.
    pub(super) kind: ComponentTypeRef,
}

/// One export of the component itself.
pub(super) struct Export {
    /// Its name, as it stands in the file: not fit to be shown.
    pub(super) name: String,
    /// What it is.
    pub(super) kind: ComponentExternalKind,
}

/// The contract's version as the component names it.
pub(super) fn check(imports: &[Import], exports: &[Export]) -> Result<String, ScanError> {
    let denied: Vec<String> = imports
        .iter()
        .filter(|import| !is_allowed(import))
        .map(|import| text::sanitise_to(&import.name, 128))
        .take(NAMES_SHOWN)
        .collect();
    if !denied.is_empty() {
        return Err(ScanError::ImportDenied { names: denied });
    }
    let versions: Vec<&Export> = exports
        .iter()
        .filter(|export| interface(&export.name) == PLUGIN.0)
        .collect();
    match versions.as_slice() {
        [] => Err(ScanError::WorldMismatch {
            detail: exported_instead(exports),
        }),
        [one] if one.kind != ComponentExternalKind::Instance => Err(ScanError::WorldMismatch {
            detail: "it is not an interface".to_owned(),
        }),
        [one] => version(&one.name, PLUGIN.1)
            .map(|version| version.to_string())
            .ok_or_else(|| ScanError::WorldMismatch {
                detail: format!(
                    "it exports {}, this node speaks versions 0.1 and 0.2",
                    text::sanitise_to(&one.name, 128)
                ),
            }),
        _ => Err(ScanError::WorldMismatch {
            detail: "it exports several versions".to_owned(),
        }),
    }
}

fn is_allowed(import: &Import) -> bool {
    let known = IMPORTS
        .iter()
        .find(|(name, _)| *name == interface(&import.name));
    known.is_some_and(|(_, minors)| version(&import.name, minors).is_some())
        && matches!(import.kind, ComponentTypeRef::Instance(_))
}

fn interface(name: &str) -> &str {
    name.split_once('@')
        .map_or(name, |(interface, _)| interface)
}

/// The version in a name, if it is one of major version 0 with one of these minor versions.
fn version(name: &str, minors: &[u64]) -> Option<Version> {
    let version = Version::parse(name.split_once('@')?.1).ok()?;
    let compatible =
        version.major == 0 && minors.contains(&version.minor) && version.pre.is_empty();
    compatible.then_some(version)
}

fn exported_instead(exports: &[Export]) -> String {
    let names: Vec<String> = exports
        .iter()
        .map(|export| text::sanitise_to(&export.name, 128))
        .take(NAMES_SHOWN)
        .collect();
    if names.is_empty() {
        "it exports nothing".to_owned()
    } else {
        names.join(", ")
    }
}
