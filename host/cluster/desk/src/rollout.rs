//! A plugin's settings, and the checks before its upload or sharing.

use aureole_api::{Problem, codes, rest};
use aureole_ledger::{Digest, Naming, PendingUploads, PluginRecord, commands};
use aureole_verbs::{Caller, ConfigurePlugin, GetPluginSettings, PreflightPlugin};

use super::circuits::usable;
use super::plugins::{check_may_publish, not_yours, tenants};
use super::{Desk, Handle, refused};

// === impl Desk ===

impl Handle<GetPluginSettings> for Desk {
    async fn handle(
        &self,
        caller: &Caller,
        GetPluginSettings { plugin }: GetPluginSettings,
    ) -> Result<rest::PluginSettings, Problem> {
        Ok(self.settings_view(caller, &self.own_plugin(caller, &plugin)?.component))
    }
}

impl Handle<ConfigurePlugin> for Desk {
    async fn handle(
        &self,
        caller: &Caller,
        ConfigurePlugin { plugin, change }: ConfigurePlugin,
    ) -> Result<rest::PluginSettings, Problem> {
        let naming = change.naming.map(ledger_naming);
        let component = match (&plugin, naming, change.use_only) {
            // The upload may follow later.
            (rest::PluginRef::Digest(bytes), Some(Naming::Standby), None) => {
                Digest::from_bytes(*bytes)
            }
            // The tenant moves a shared name to this plugin's owner.
            (rest::PluginRef::Digest(bytes), Some(Naming::Pinned), None)
                if self.coordinator.read(|state| {
                    state.is_offered_to(&caller.tenant, &Digest::from_bytes(*bytes))
                }) =>
            {
                Digest::from_bytes(*bytes)
            }
            _ => {
                let record = self.own_plugin(caller, &plugin)?;
                if naming == Some(Naming::Pinned) {
                    usable(&record, &plugin)?;
                } else if naming.is_some() && !plugin.is_exact() {
                    // The name moves, so a repeated request would change another version.
                    let detail = format!("{plugin} may mean several versions: name one");
                    return Err(Problem::new(codes::plugin::VERSION_REQUIRED, detail));
                }
                record.component
            }
        };
        let command = commands::ConfigurePlugin {
            component,
            tenant: caller.tenant.clone(),
            naming,
            declared: change.declared.unwrap_or(false),
            use_only: change.use_only,
            actor: caller.actor(),
            now: self.coordinator.now(),
        };
        // The outcome is not needed: the settings are read back below.
        let _ = self.propose(command).await?;
        tracing::info!(target: "audit", actor = %caller.credential, plugin = %component, "plugin configured");
        Ok(self.settings_view(caller, &component))
    }
}

impl Handle<PreflightPlugin> for Desk {
    async fn handle(
        &self,
        caller: &Caller,
        PreflightPlugin { plugin, plan }: PreflightPlugin,
    ) -> Result<(), Problem> {
        let component = match plugin {
            rest::PluginRef::Digest(bytes) => Digest::from_bytes(bytes),
            named => self.own_plugin(caller, &named)?.component,
        };
        let tenant = &caller.tenant;
        if plan.upload {
            let signature = plan
                .signature
                .as_deref()
                .map(str::parse::<rest::ComponentSignature>);
            let signature = signature.transpose().map_err(|error| {
                Problem::new(codes::plugin::SIGNATURE, error.to_string()).at("/signature")
            })?;
            self.signers.admit(&component, signature.as_ref())?;
        }
        if plan.public {
            check_may_publish(caller)?;
        }
        if !plan.tenants.is_empty() {
            for other in &tenants(&plan.tenants, "/tenants")? {
                self.tenant(other)?;
            }
        }
        self.coordinator.read(|state| {
            if let Some(label) = plan.name.zip(plan.version) {
                let free = state.check_label(tenant, &component, label, plan.public);
                free.map_err(|refusal| refused(&refusal))?;
            }
            if plan.upload && !state.owns(tenant, &component) {
                let room = state.check_plugin_share(tenant, &PendingUploads::default());
                room.map_err(|refusal| refused(&refusal))?;
            }
            Ok(())
        })
    }
}

impl Desk {
    /// Resolves a reference to a plugin that the caller's tenant has uploaded.
    pub(super) fn own_plugin(
        &self,
        caller: &Caller,
        plugin: &rest::PluginRef,
    ) -> Result<PluginRecord, Problem> {
        let record = self.plugin_record(caller, plugin)?;
        match record.owners.contains_key(&caller.tenant) {
            true => Ok(record),
            false => Err(not_yours(plugin)),
        }
    }

    fn settings_view(&self, caller: &Caller, component: &Digest) -> rest::PluginSettings {
        self.coordinator.read(|state| {
            let settings = state.plugin_settings(&caller.tenant, component);
            let mut view = rest::PluginSettings::default();
            (view.declared, view.use_only) = (settings.declared, settings.use_only);
            view.naming = match settings.naming {
                Naming::Standby => rest::Naming::Standby,
                Naming::Automatic => rest::Naming::Automatic,
                Naming::Pinned => rest::Naming::Pinned,
            };
            if let Some(plugin) = state.plugin(component)
                && state.owns(&caller.tenant, component)
            {
                view.signers = plugin.signers().map(|it| it.to_string()).collect();
            }
            view
        })
    }
}

/// Converts the API's naming into the ledger's, which is ordered.
pub fn ledger_naming(naming: rest::Naming) -> Naming {
    match naming {
        rest::Naming::Standby => Naming::Standby,
        rest::Naming::Pinned => Naming::Pinned,
        _ => Naming::Automatic,
    }
}
