//! Plugins on the wire.

use serde::{Deserialize, Serialize};
use serde_json::Value;

#[cfg(feature = "schema")]
use super::form;
use super::{Lint, PluginRef, Sharing, Timestamp};
use crate::Problem;

/// The state of an uploaded plugin.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[serde(rename_all = "snake_case")]
pub enum PluginState {
    /// A worker is inspecting the plugin.
    Inspecting,
    /// The plugin can be used.
    Ready,
    /// The inspection rejected the plugin, or its signers are no longer trusted; `problem` has the reason.
    Rejected,
    /// The plugin gets no new circuits or tasks.
    Retired,
}

/// A plugin. Its description is available after the inspection.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
pub struct Plugin {
    /// SHA-256 of the component. It identifies the plugin.
    #[cfg_attr(feature = "schema", schemars(regex(pattern = form::DIGEST)))]
    pub digest: String,
    /// Size of the component.
    pub bytes: u64,
    /// Its state.
    pub state: PluginState,
    /// The task that inspects the plugin. Only its owner sees it, until the inspection ends.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub task: Option<String>,
    /// The first trusted publisher who signed it, or else the first: `ed25519:` and the public key in hex.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub signer: Option<String>,
    /// When it was first uploaded.
    pub registered_at: Timestamp,
    /// Its name.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub name: Option<String>,
    /// Its version.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub version: Option<String>,
    /// A summary in one sentence.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub summary: Option<String>,
    /// The proof system, such as `halo2-ipa`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub backend: Option<String>,
    /// The field, such as `pallas-base`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub field: Option<String>,
    /// JSON Schema of the parameters.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub params_schema: Option<Value>,
    /// JSON Schema of one input.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub input_schema: Option<Value>,
    /// The default parameters.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub default_params: Option<Value>,
    /// Id of the circuit for the default parameters.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub default_circuit: Option<String>,
    /// The public inputs of its circuits.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub public_inputs: Vec<PublicInputName>,
    /// Warnings about the circuit for the default parameters.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub lints: Vec<Lint>,
    /// Why it was rejected.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub problem: Option<Problem>,
    /// Which other tenants may use it. Missing if another tenant shares it with the caller.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub sharing: Option<Sharing>,
}

/// The description of a public input.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
pub struct PublicInputName {
    /// Its name.
    pub name: String,
    /// Its meaning.
    pub summary: String,
}

/// All plugins by name and version, without schemas and warnings.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
pub struct PluginList {
    /// The plugins.
    pub plugins: Vec<Plugin>,
}

// === impl Plugin ===

impl Plugin {
    /// `name@version`, or the first digits of the digest while it has no name.
    pub fn label(&self) -> String {
        match (&self.name, &self.version) {
            (Some(name), Some(version)) => format!("{name}@{version}"),
            (Some(name), None) => name.clone(),
            _ => self.digest.chars().take(12).collect(),
        }
    }

    /// The reference that means exactly this plugin; `None` if the digest is malformed.
    pub fn exact(&self) -> Option<PluginRef> {
        self.digest.parse().ok()
    }

    /// Whether the inspection has ended.
    pub fn is_settled(&self) -> bool {
        self.state != PluginState::Inspecting
    }
}
