//! Plugins.

use std::fmt;
use std::time::Duration;

use aureole_api::rest::{ComponentSignature, Plugin, PluginList, PluginRef, Sharing};
use bytes::Bytes;
use serde::{Deserialize, Serialize};

use crate::{
    Condition, LONG, Roles, Verb,
    caller::{AUTHORS, READERS},
    wire::millis,
};

/// Stores a component and queues its inspection. Answers as soon as both are durable, so the plugin
/// may still be [`Inspecting`](aureole_api::rest::PluginState::Inspecting).
#[derive(Clone, Serialize)]
pub struct PutPlugin {
    /// The component. It is sent outside the JSON.
    #[serde(skip)]
    pub component: Bytes,
    /// The publisher's signature, which is not verified yet. It is sent as text, outside the JSON.
    #[serde(skip)]
    pub signature: Option<ComponentSignature>,
}

/// Lists the plugins, without their schemas.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct ListPlugins;

/// Lists the versions of one plugin, newest first, without their schemas.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct ListVersions {
    /// Any version of the plugin.
    pub plugin: PluginRef,
}

/// Returns a plugin with its schemas. Waits while the plugin is being inspected.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct GetPlugin {
    /// The plugin.
    pub plugin: PluginRef,
    /// The longest time to wait.
    #[serde(rename = "wait_ms", with = "millis")]
    pub wait: Duration,
}

/// Retires a plugin. Retiring it again succeeds.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct RetirePlugin {
    /// The exact version of the plugin.
    pub plugin: PluginRef,
    /// The condition for the change.
    #[serde(default, skip_serializing_if = "Condition::is_any")]
    pub only_if: Condition,
}

/// Sets which other tenants may use the caller's plugin. Only an administrator may share it with
/// all.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct SharePlugin {
    /// The plugin.
    pub plugin: PluginRef,
    /// The tenants that may use it.
    pub sharing: Sharing,
    /// The condition for the change.
    #[serde(default, skip_serializing_if = "Condition::is_any")]
    pub only_if: Condition,
}

impl GetPlugin {
    /// Asks for the plugin's current state, without a wait.
    #[must_use]
    pub const fn now(plugin: PluginRef) -> Self {
        let wait = Duration::ZERO;
        Self { plugin, wait }
    }
}

impl fmt::Debug for PutPlugin {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("PutPlugin")
            .field("bytes", &self.component.len())
            .field("signature", &self.signature)
            .finish()
    }
}

impl Verb for PutPlugin {
    /// The plugin, and whether its component is new.
    type Answer = (Plugin, bool);
    const NAME: &'static str = "upload";
    const ROLES: Roles = AUTHORS;
    const TAKES: Duration = LONG;

    fn upload(&self) -> Option<&Self> {
        Some(self)
    }
}

impl Verb for ListPlugins {
    type Answer = PluginList;
    const NAME: &'static str = "plugins";
    const ROLES: Roles = READERS;
}

impl Verb for ListVersions {
    type Answer = PluginList;
    const NAME: &'static str = "versions";
    const ROLES: Roles = READERS;

    fn plugin(&self) -> Option<&PluginRef> {
        Some(&self.plugin)
    }
}

impl Verb for GetPlugin {
    type Answer = Plugin;
    const NAME: &'static str = "plugin";
    const ROLES: Roles = READERS;

    fn wait(&mut self) -> Option<&mut Duration> {
        Some(&mut self.wait)
    }

    fn plugin(&self) -> Option<&PluginRef> {
        Some(&self.plugin)
    }
}

impl Verb for RetirePlugin {
    type Answer = Plugin;
    const NAME: &'static str = "retire_plugin";
    const ROLES: Roles = AUTHORS;

    fn plugin(&self) -> Option<&PluginRef> {
        Some(&self.plugin)
    }
}

impl Verb for SharePlugin {
    type Answer = Plugin;
    const NAME: &'static str = "share_plugin";
    const ROLES: Roles = AUTHORS;

    fn plugin(&self) -> Option<&PluginRef> {
        Some(&self.plugin)
    }
}
