//! Plugins: registration, and the end of their inspection.

use minicbor::{Decode, Encode};

use super::Step;
use crate::limits::{LATER_SIGNERS_MAX, PLUGINS_MAX};
use crate::plugin::{is_name, is_version};
use crate::task::new_task;
use crate::{
    CircuitId, CircuitRecord, CircuitState, Completion, Digest, Millis, Outcome, PendingUploads,
    PluginFacts, PluginRecord, PluginSettings, PluginState, Problem, Refusal, Signer, State,
    TaskId, TaskKind, TenantId, codes,
};

/// Registers a component and queues its inspection. The bytes are in the depot.
#[derive(Clone, Debug, PartialEq, Eq, Encode, Decode)]
#[cbor(map)]
pub struct RegisterPlugin {
    /// The component.
    #[n(0)]
    pub component: Digest,
    /// The component's size in bytes.
    #[n(1)]
    pub bytes: u64,
    /// Fresh id for the inspection; unused when the plugin is known.
    #[n(2)]
    pub task: TaskId,
    /// When the command was proposed.
    #[n(3)]
    pub now: Millis,
    /// The tenant whose share the inspection uses.
    #[n(4)]
    pub tenant: TenantId,
}

/// Records the publisher that signed a component. The signature was verified before this was
/// proposed. Below level 10, only the first publisher is kept.
#[derive(Clone, Debug, PartialEq, Eq, Encode, Decode)]
#[cbor(map)]
pub struct SignPlugin {
    /// The plugin.
    #[n(0)]
    pub component: Digest,
    /// The publisher that signed the component.
    #[n(1)]
    pub signer: Signer,
}

// === impl RegisterPlugin ===

impl RegisterPlugin {
    pub(super) fn apply(&self, state: &mut State) -> Step {
        let meanings = state.meanings(state.name_of(&self.component), [&self.tenant]);
        let outcome = self.register(state)?;
        state.pass_over_revoked(meanings);
        Ok(outcome)
    }

    fn register(&self, state: &mut State) -> Step {
        let (component, task, tenant) = (self.component, self.task, &self.tenant);
        state.check_active(tenant)?;
        let known = state.plugin(&component).cloned();
        // A tenant that retired the plugin does not get it back when another tenant uploads it
        // again.
        let is_left = |plugin: &PluginRecord| plugin.is_retired() && state.has_level_2();
        let held = known.as_ref().filter(|plugin| !is_left(plugin));
        let owners = held.map(|plugin| plugin.owners.clone());
        let mut owners = owners.unwrap_or_default();
        let none = PendingUploads::default();
        let idle = state.check_plugin_room(tenant, &component, self.bytes, &none, self.now)?;
        let inspected = known.as_ref().is_some_and(|plugin| plugin.facts.is_some());
        match known.as_ref().map(|plugin| (plugin.task, &plugin.state)) {
            Some((task, PluginState::Inspecting | PluginState::Ready)) => {
                state.hold(&component, tenant, &idle)?;
                return Ok(Outcome::PluginRegistered {
                    task,
                    created: false,
                });
            }
            // A retired plugin that was inspected is ready again, with this tenant as its only
            // owner.
            Some((task, PluginState::Retired { .. })) if inspected => {
                state.hold(&component, tenant, &idle)?;
                if let Some(plugin) = state.plugin_mut(&component) {
                    plugin.state = PluginState::Ready;
                    plugin.owners.retain(|holder, _| holder == tenant);
                }
                return Ok(Outcome::PluginRegistered {
                    task,
                    created: false,
                });
            }
            // Inspect again: a limit may have been raised, or the cause of a crash fixed.
            Some((_, PluginState::Rejected(_) | PluginState::Retired { .. })) | None => {}
        }
        state.check_fresh(task)?;
        state.leave_plugins(&idle, tenant);
        if known.is_none()
            && state.plugin_count() >= PLUGINS_MAX
            && let Some(unused) = state.plugin_to_forget()
        {
            state.forget_plugin(unused);
        }
        owners.entry(tenant.clone()).or_default();
        let known = known.unwrap_or_else(|| PluginRecord::new(component, task, self.now));
        state.insert_plugin(PluginRecord {
            bytes: self.bytes,
            task,
            state: PluginState::Inspecting,
            owners,
            ..known
        });
        let kind = TaskKind::InspectPlugin { plugin: component };
        state.insert_task(new_task(task, kind, tenant.clone(), self.now));
        Ok(Outcome::PluginRegistered {
            task,
            created: true,
        })
    }
}

// === impl SignPlugin ===

impl SignPlugin {
    pub(super) fn apply(&self, state: &mut State) -> Step {
        let keeps_later_ones = state.level() >= PluginSettings::LEVEL;
        let plugin = state.plugin_mut(&self.component);
        let plugin = plugin.ok_or(Refusal::UnknownPlugin(self.component))?;
        let first = *plugin.signer.get_or_insert(self.signer);
        if first != self.signer && keeps_later_ones {
            let later = &mut plugin.later_signers;
            if !later.contains(&self.signer) {
                later.push(self.signer);
            }
            if later.len() > LATER_SIGNERS_MAX {
                later.remove(0);
            }
        }
        Ok(Outcome::PluginSigned)
    }
}

// === impl State ===

impl State {
    /// Refuses the id of a known task.
    pub(super) fn check_fresh(&self, task: TaskId) -> Result<(), Refusal> {
        match self.task(&task) {
            Some(_) => Err(Refusal::TaskExists(task)),
            None => Ok(()),
        }
    }

    /// Makes a plugin ready, or returns why it is rejected: its name or version is malformed, or
    /// belongs to another component.
    pub(super) fn finish_inspection(
        &mut self,
        component: Digest,
        completion: &Completion,
        now: Millis,
    ) -> Result<(), Problem> {
        let Completion::PluginInspected {
            name,
            version,
            description,
            default_params,
            default_circuit,
        } = completion
        else {
            return Ok(());
        };
        if !is_name(name) {
            let detail = "the plugin's name must have 1 to 63 of the characters a-z 0-9 -";
            return Err(Problem::new(codes::plugin::NAME, detail));
        }
        if !is_version(version) {
            let detail = "the plugin's version must be a semantic version of at most 64 bytes";
            return Err(Problem::new(codes::plugin::VERSION, detail));
        }
        if let Err(owner) = self.claim_for_holders(component, (name.as_str(), version.as_str())) {
            let detail = format!(
                "{name} {version} is the plugin {owner} already; \
                 give the changed plugin another version"
            );
            return Err(Problem::new(codes::plugin::VERSION_IMMUTABLE, detail));
        }
        let owners = self.plugin(&component).map(|plugin| &plugin.owners);
        let meanings = self.meanings(Some(name), owners.into_iter().flat_map(|it| it.keys()));
        let owner = owners.and_then(|owners| owners.keys().next().cloned());
        let owner = owner.unwrap_or_default();
        let circuit = default_params.zip(*default_circuit).map(|(params, facts)| {
            let id = CircuitId::of(&component, &params);
            let state = CircuitState::Ready(facts);
            // Keep the facts of a ready circuit: proofs were verified against them.
            if self.ready_circuit(&id).is_none() {
                self.insert_circuit(CircuitRecord {
                    state,
                    ..CircuitRecord::renewing(
                        self.circuit(&id),
                        (component, params),
                        owner.clone(),
                        now,
                    )
                });
            }
            id
        });
        if let Some(plugin) = self.plugin_mut(&component) {
            plugin.state = PluginState::Ready;
            plugin.facts = Some(PluginFacts {
                name: name.clone(),
                version: version.clone(),
                description: *description,
                default_params: *default_params,
                default_circuit: circuit,
            });
        }
        self.pass_over_revoked(meanings);
        Ok(())
    }

    /// Rejects a plugin whose inspection failed, unless it was retired in the meantime.
    pub(super) fn reject_plugin(&mut self, component: &Digest, problem: &Problem) {
        if let Some(plugin) = self.plugin_mut(component)
            && plugin.state == PluginState::Inspecting
        {
            plugin.state = PluginState::Rejected(problem.clone());
        }
    }
}
