//! Rolling out a plugin: its settings, its circuits, and the checks before a change.

use aureole_api::rest::{
    CeremonyList, Circuit, PluginRef, PluginSettings, PluginSettingsRequest, PreflightRequest,
};
use aureole_ledger::CircuitId;
use serde::{Deserialize, Serialize};

use crate::{
    Roles, Verb,
    caller::{AUTHORS, READERS, USERS},
};

/// Returns the settings of one of the caller's own plugins.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct GetPluginSettings {
    /// The plugin.
    pub plugin: PluginRef,
}

/// Changes the settings of one of the caller's own plugins.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct ConfigurePlugin {
    /// The plugin.
    pub plugin: PluginRef,
    /// The settings to change.
    pub change: PluginSettingsRequest,
}

/// Fails if the cluster's rules forbid a planned upload or sharing.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct PreflightPlugin {
    /// The plugin. A digest may be unknown to the cluster.
    pub plugin: PluginRef,
    /// What the caller plans.
    pub plan: PreflightRequest,
}

/// Keeps a ready circuit for as long as its plugin.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct KeepCircuit {
    /// The circuit.
    pub circuit: CircuitId,
}

/// Lists the imported public parameters.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct ListCeremonies;

impl Verb for GetPluginSettings {
    type Answer = PluginSettings;
    const NAME: &'static str = "plugin_settings";
    const ROLES: Roles = READERS;

    fn plugin(&self) -> Option<&PluginRef> {
        Some(&self.plugin)
    }
}

impl Verb for ConfigurePlugin {
    type Answer = PluginSettings;
    const NAME: &'static str = "configure_plugin";
    const ROLES: Roles = AUTHORS;

    fn plugin(&self) -> Option<&PluginRef> {
        Some(&self.plugin)
    }
}

impl Verb for PreflightPlugin {
    type Answer = ();
    const NAME: &'static str = "preflight_plugin";
    const ROLES: Roles = AUTHORS;

    fn plugin(&self) -> Option<&PluginRef> {
        Some(&self.plugin)
    }
}

impl Verb for KeepCircuit {
    type Answer = Circuit;
    const NAME: &'static str = "keep_circuit";
    const ROLES: Roles = USERS;
}

impl Verb for ListCeremonies {
    type Answer = CeremonyList;
    const NAME: &'static str = "ceremonies";
    const ROLES: Roles = READERS;
}
