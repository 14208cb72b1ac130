//! Health on the wire.

use serde::{Deserialize, Serialize};

/// The answer of a running process.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
pub struct Live {
    /// Always true.
    pub live: bool,
}

/// Whether the node accepts work, with the checks of what it depends on.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
pub struct Health {
    /// Whether the node accepts requests: the check `ledger` passes. The other checks are
    /// informative; requests that need them fail with a specific code.
    pub ready: bool,
    /// The node's version. Only a caller with a key gets it.
    #[serde(default, skip_serializing_if = "String::is_empty")]
    pub version: String,
    /// The node's id. Only a caller with a key gets it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub node: Option<String>,
    /// The checks by name.
    #[serde(default)]
    pub checks: Vec<Check>,
}

/// One thing that the node depends on.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
pub struct Check {
    /// Its name: `ledger`, `depot`, `workers`, ...
    pub name: String,
    /// Whether the check passes.
    pub ok: bool,
    /// An explanation for operators. Only a caller with a key gets it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub detail: Option<String>,
}
