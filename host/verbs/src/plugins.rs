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

/// Stores a component and has it inspected. It answers as soon as that is durable: the plugin may still be
/// [`Inspecting`](aureole_api::rest::PluginState::Inspecting).
#[derive(Clone, Serialize)]
pub struct PutPlugin {
    /// The component. It travels beside the arguments.
    #[serde(skip)]
    pub component: Bytes,
    /// The publisher's signature, which is not verified yet. It travels as text.
    #[serde(skip)]
    pub signature: Option<ComponentSignature>,
}

/// Every plugin, without its schemas.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct ListPlugins;

/// Every version of one plugin, newest first, without its schemas.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct ListVersions {
    /// Any version of it.
    pub plugin: PluginRef,
}

/// One plugin in full; while it is being inspected, waits for the end of that.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct GetPlugin {
    /// Which.
    pub plugin: PluginRef,
    /// How long to wait at most.
    #[serde(rename = "wait_ms", with = "millis")]
    pub wait: Duration,
}

/// Retires a plugin. Retiring twice is no error.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct RetirePlugin {
    /// Which, exactly.
    pub plugin: PluginRef,
    /// The state that the change is meant for.
    #[serde(default, skip_serializing_if = "Condition::is_any")]
    pub only_if: Condition,
}

/// Says who may use the caller's plugin beside itself. Only an administrator publishes.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct SharePlugin {
    /// Which.
    pub plugin: PluginRef,
    /// With whom.
    pub sharing: Sharing,
    /// The state that the change is meant for.
    #[serde(default, skip_serializing_if = "Condition::is_any")]
    pub only_if: Condition,
}

impl GetPlugin {
    /// The plugin as it is now, without a wait.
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
    /// With whether the component is new here.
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
}

impl Verb for GetPlugin {
    type Answer = Plugin;
    const NAME: &'static str = "plugin";
    const ROLES: Roles = READERS;

    fn wait(&mut self) -> Option<&mut Duration> {
        Some(&mut self.wait)
    }
}

impl Verb for RetirePlugin {
    type Answer = Plugin;
    const NAME: &'static str = "retire_plugin";
    const ROLES: Roles = AUTHORS;
}

impl Verb for SharePlugin {
    type Answer = Plugin;
    const NAME: &'static str = "share_plugin";
    const ROLES: Roles = AUTHORS;
}
