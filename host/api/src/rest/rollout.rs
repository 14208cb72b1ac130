//! The documents for rolling out a plugin: its settings, and the checks before a change.

use serde::{Deserialize, Serialize};

#[cfg(feature = "schema")]
use super::form;

/// When a plugin's bare name means a version.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[serde(rename_all = "snake_case")]
#[non_exhaustive]
pub enum Naming {
    /// While it is the newest ready release, and no other version is pinned.
    #[default]
    Automatic,
    /// Until another version is pinned, or this one is retired.
    Pinned,
    /// Only while no other version is ready.
    Standby,
}

/// The settings that a plugin's owner has for one version.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[non_exhaustive]
pub struct PluginSettings {
    /// When the bare name means this version.
    pub naming: Naming,
    /// Whether a file of `aureole apply` chose `naming`, so that the next file may change it.
    pub declared: bool,
    /// Whether the tenants that it is shared with are refused its component.
    pub use_only: bool,
    /// All publishers who signed it, oldest first. Each signed upload can add one.
    pub signers: Vec<String>,
}

/// Changes a plugin's settings. Missing fields keep their value.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[serde(deny_unknown_fields)]
#[non_exhaustive]
pub struct PluginSettingsRequest {
    /// When the bare name means this version.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub naming: Option<Naming>,
    /// `aureole apply` sends true. It is read only together with `naming`, and is then false by default.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub declared: Option<bool>,
    /// Whether the tenants that it is shared with are refused its component.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub use_only: Option<bool>,
}

/// An upload or a sharing that the caller plans.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[serde(deny_unknown_fields)]
#[non_exhaustive]
pub struct PreflightRequest {
    /// Whether the component will be uploaded.
    #[serde(default)]
    pub upload: bool,
    /// The signature of that upload, as in its header.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub signature: Option<String>,
    /// The plugin's name. It is checked only together with `version`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub name: Option<String>,
    /// The plugin's version.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub version: Option<String>,
    /// Whether it will be made public.
    #[serde(default)]
    pub public: bool,
    /// The tenants that it will be shared with.
    #[serde(default)]
    #[cfg_attr(feature = "schema", schemars(length(max = 32), inner(regex(pattern = form::TENANT))))]
    pub tenants: Vec<String>,
}

/// The ceremonies whose public parameters were imported into the cluster.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[non_exhaustive]
pub struct CeremonyList {
    /// One item for each file, sorted by name and k.
    pub ceremonies: Vec<Ceremony>,
}

/// One file of a ceremony's public parameters.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[non_exhaustive]
pub struct Ceremony {
    /// The ceremony's name or fingerprint.
    pub name: String,
    /// The file serves circuits of up to 2^k rows.
    pub k: u32,
}

// === impl PluginSettingsRequest ===

impl PluginSettingsRequest {
    /// Changes only when the bare name means the version.
    pub fn naming(naming: Naming) -> Self {
        Self {
            naming: Some(naming),
            ..Self::default()
        }
    }

    /// Changes only whether sharing withholds the component.
    pub fn use_only(use_only: bool) -> Self {
        Self {
            use_only: Some(use_only),
            ..Self::default()
        }
    }
}
