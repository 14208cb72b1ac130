//! The circuits of the bundled plugins, which a recipient need not name.
//!
//! A test writes `known.json` from `plugins/bundled`, and keeps it true: see the crate's README.

use std::sync::LazyLock;

use aureole_proof_file::Presentation;
use serde::{Deserialize, Serialize};
use serde_json::Value;

/// A malformed table would be empty, and so trust nothing.
static PLUGINS: LazyLock<Vec<KnownPlugin>> =
    LazyLock::new(|| serde_json::from_str(include_str!("known.json")).unwrap_or_default());

/// A bundled plugin.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct KnownPlugin {
    /// Its name. Versions with the same circuits are not told apart.
    pub name: String,
    /// Its claim, and how its public inputs read.
    pub presentation: Presentation,
    /// Its circuits.
    pub circuits: Vec<KnownCircuit>,
}

/// A circuit of a bundled plugin.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct KnownCircuit {
    /// The plugin's parameters.
    pub params: Value,
    /// The circuit's digest.
    pub circuit: String,
    /// For Ethereum: the digest of its key with the default ceremony.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub key: Option<String>,
}

/// The verifier's table.
#[must_use]
pub fn known_plugins() -> &'static [KnownPlugin] {
    &PLUGINS
}

/// Finds a circuit in the table. A key that came from the file may belong to other rows than its
/// circuit has, so it counts only if the table has its digest too.
pub(crate) fn find(
    circuit: &str,
    key_from_file: Option<&str>,
) -> Option<(&'static KnownPlugin, &'static KnownCircuit)> {
    known_plugins().iter().find_map(|plugin| {
        let found = plugin.circuits.iter().find(|it| it.circuit == circuit)?;
        (key_from_file.is_none() || key_from_file == found.key.as_deref())
            .then_some((plugin, found))
    })
}
