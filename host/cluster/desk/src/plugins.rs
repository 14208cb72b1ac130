//! Plugins: upload, list, show, share, retire.

use std::collections::BTreeSet;

use aureole_api::{Problem, codes, rest};
use aureole_ledger::commands;
use aureole_ledger::limits::SHARED_WITH_MAX;
use aureole_ledger::{Digest, PluginRecord, PluginState, Role, State, TenantId, Visibility};
use aureole_verbs::{
    Caller, GetPlugin, ListPlugins, ListVersions, Perform, PutPlugin, RetirePlugin, SharePlugin,
};
use bytes::Bytes;

use super::{Desk, Handle, blocking, intake::Incoming, storage};
use crate::ids;

/// Largest component. The runtime's pre-scan has the same limit.
pub const COMPONENT_BYTES_MAX: u64 = 8 << 20;

/// Descriptions that a list reads at once. One by one, ten thousand reads of an object store would outlast the request.
const READS_AT_ONCE: usize = 32;

// === impl Desk ===

impl Handle<ListPlugins> for Desk {
    async fn handle(&self, caller: &Caller, _: ListPlugins) -> Result<rest::PluginList, Problem> {
        let records: Vec<PluginRecord> = self.coordinator.read(|state| {
            seen_plugins(state, caller)
                .into_iter()
                .map(|plugin| self.signers.judged(plugin))
                .collect()
        });
        let mut list = self.plugin_list(caller, &records).await?;
        list.plugins
            .sort_by(|a, b| (&a.name, &a.version).cmp(&(&b.name, &b.version)));
        Ok(list)
    }
}

impl Handle<ListVersions> for Desk {
    async fn handle(
        &self,
        caller: &Caller,
        ListVersions { plugin }: ListVersions,
    ) -> Result<rest::PluginList, Problem> {
        let one = self.plugin_record(caller, &plugin)?;
        let records: Vec<PluginRecord> = self.coordinator.read(|state| {
            // A plugin that is still being inspected has no name yet.
            let named = one.facts.iter();
            let versions =
                named.flat_map(|facts| state.plugin_versions(&caller.tenant, &facts.name));
            versions.map(|plugin| self.signers.judged(plugin)).collect()
        });
        self.plugin_list(caller, &records).await
    }
}

impl Handle<GetPlugin> for Desk {
    async fn handle(
        &self,
        caller: &Caller,
        GetPlugin { plugin, wait }: GetPlugin,
    ) -> Result<rest::Plugin, Problem> {
        let mut record = self.plugin_record(caller, &plugin)?;
        if record.state == PluginState::Inspecting && !wait.is_zero() {
            self.coordinator
                .wait_task(record.task, |view| view.task.is_finished(), wait)
                .await;
            record = self.plugin_record(
                caller,
                &rest::PluginRef::Digest(*record.component.as_bytes()),
            )?;
        }
        self.plugin_view(caller, &record, true).await
    }
}

impl Handle<RetirePlugin> for Desk {
    async fn handle(
        &self,
        caller: &Caller,
        RetirePlugin { plugin, only_if }: RetirePlugin,
    ) -> Result<rest::Plugin, Problem> {
        let current = self.perform(caller, GetPlugin::now(plugin.clone()));
        let _guard = self.lock_for_change(&only_if, current).await?;
        let mut record = self.plugin_record(caller, &plugin)?;
        let held = record.owners.contains_key(&caller.tenant);
        if !held && caller.role != Role::Admin {
            return Err(not_yours(&plugin));
        }
        let component = record.component;
        // The outcome is not needed: the record is read back below.
        let _ = self
            .propose(commands::RetirePlugin {
                component,
                now: self.coordinator.now(),
                tenant: held.then(|| caller.tenant.clone()),
                actor: caller.actor(),
            })
            .await?;
        tracing::info!(target: "audit", actor = %caller.credential, plugin = %component, "plugin retired");
        let now = self.coordinator.now();
        record = self
            .plugin_record(caller, &rest::PluginRef::Digest(*component.as_bytes()))
            .unwrap_or(record);
        if !record.owners.contains_key(&caller.tenant) && held {
            // Other tenants still hold the plugin, but for this caller it is retired.
            record.state = PluginState::Retired { at: now };
        }
        self.plugin_view(caller, &record, true).await
    }
}

impl Handle<SharePlugin> for Desk {
    async fn handle(&self, caller: &Caller, share: SharePlugin) -> Result<rest::Plugin, Problem> {
        let SharePlugin {
            plugin,
            sharing,
            only_if,
        } = share;
        let current = self.perform(caller, GetPlugin::now(plugin.clone()));
        let _guard = self.lock_for_change(&only_if, current).await?;
        let record = self.own_plugin(caller, &plugin)?;
        if sharing == rest::Sharing::Public {
            check_may_publish(caller)?;
        }
        let visibility = match sharing {
            rest::Sharing::Private => Visibility::Private,
            rest::Sharing::Public => Visibility::Public,
            rest::Sharing::Shared { with } => Visibility::Shared(tenants(&with, "/with")?),
        };
        let component = record.component;
        // The outcome is not needed: the record is read back below.
        let _ = self
            .propose(commands::SharePlugin {
                component,
                tenant: caller.tenant.clone(),
                visibility,
                actor: caller.actor(),
                now: self.coordinator.now(),
            })
            .await?;
        tracing::info!(target: "audit", actor = %caller.credential, plugin = %component, "plugin shared");
        let record = self.plugin_record(caller, &rest::PluginRef::Digest(*component.as_bytes()))?;
        self.plugin_view(caller, &record, true).await
    }
}

/// A component is stored only after it passes the checks and fits its tenant's quota. If the ledger
/// then refuses it, the bytes are left for garbage collection: the depot is content-addressed, so
/// another tenant's circuit or proof may have the same bytes.
impl Handle<PutPlugin> for Desk {
    async fn handle(
        &self,
        caller: &Caller,
        upload: PutPlugin,
    ) -> Result<(rest::Plugin, bool), Problem> {
        let PutPlugin {
            component: content,
            signature,
        } = upload;
        let bytes = content.len() as u64;
        if bytes > COMPONENT_BYTES_MAX {
            let detail = format!("the component has more than {COMPONENT_BYTES_MAX} bytes");
            return Err(Problem::new(codes::plugin::TOO_LARGE, detail));
        }
        let (digest, content) = blocking(move || (Digest::of(&content), content)).await?;
        let (known, new) = self.coordinator.read(|state| {
            let plugin = state.plugin(&digest);
            let held = plugin.is_some_and(|plugin| plugin.owners.contains_key(&caller.tenant));
            (plugin.is_some(), !held)
        });
        let signer = self.signers.admit(&digest, signature.as_ref())?;
        let component = digest;
        let incoming = Incoming::Component { component, bytes };
        let reservation = self.reserve(&caller.tenant, incoming)?;
        if !known {
            scan(content.clone()).await?;
        }
        self.depot
            .put(content)
            .await
            .map_err(|error| self.not_stored(&error, "the component cannot be stored"))?;
        let task =
            ids::task_id().map_err(|error| storage(&error, "cannot generate a random id"))?;
        let command = commands::RegisterPlugin {
            component,
            bytes,
            task,
            now: self.coordinator.now(),
            tenant: caller.tenant.clone(),
        };
        // The outcome is not needed: the record is read back below.
        let _ = self.propose(command).await?;
        drop(reservation);
        if let Some(signer) = signer {
            // The outcome is not needed: the record is read back below.
            let _ = self
                .propose(commands::SignPlugin { component, signer })
                .await?;
        }
        let record = self.plugin_record(caller, &rest::PluginRef::Digest(*digest.as_bytes()))?;
        Ok((self.plugin_view(caller, &record, true).await?, new))
    }
}

impl Desk {
    /// Shows plugins without their schemas.
    async fn plugin_list(
        &self,
        caller: &Caller,
        records: &[PluginRecord],
    ) -> Result<rest::PluginList, Problem> {
        let mut plugins = Vec::with_capacity(records.len());
        for some in records.chunks(READS_AT_ONCE) {
            let mut views = Vec::with_capacity(some.len());
            for record in some {
                views.push(self.plugin_view(caller, record, false));
            }
            plugins.extend(futures::future::try_join_all(views).await?);
        }
        Ok(rest::PluginList { plugins })
    }

    /// Resolves a plugin reference for a caller. A bare name means the default version, or else
    /// the newest one in any state.
    /// A plugin that the caller may not see is reported as unknown. So is
    /// a shared plugin whose name stands for another owner.
    pub(super) fn plugin_record(
        &self,
        caller: &Caller,
        reference: &rest::PluginRef,
    ) -> Result<PluginRecord, Problem> {
        let found = self.coordinator.read(|state| {
            let record = match reference {
                rest::PluginRef::Digest(bytes) => state.plugin(&Digest::from_bytes(*bytes)),
                rest::PluginRef::Name {
                    name,
                    version: Some(version),
                } => state.plugin_version(&caller.tenant, name, version),
                rest::PluginRef::Name {
                    name,
                    version: None,
                } => state
                    .default_plugin(&caller.tenant, name, |it| !self.signers.stops(it))
                    .or_else(|| {
                        state
                            .plugin_versions(&caller.tenant, name)
                            .into_iter()
                            .next()
                    }),
            };
            record
                .filter(|plugin| sees(caller, plugin))
                .map(|plugin| self.signers.judged(plugin))
        });
        found.ok_or_else(|| {
            let detail = match self.is_ambiguous(caller, reference) {
                true => format!(
                    "another tenant shares a plugin `{reference}` with yours, but the name does not \
                     stand for that tenant. If you trust the plugin, refer to it by its digest, or \
                     give it the name with `aureole plugin default DIGEST`"
                ),
                // A component has no name until it has been inspected.
                false => match self.inspecting(caller) {
                    0 => match self.similar_plugin(caller, reference) {
                        Some(similar) => format!("there is no plugin `{reference}`; did you mean `{similar}`?"),
                        None => format!("there is no plugin `{reference}`; upload it with POST /api/v1/plugins"),
                    },
                    many => format!(
                        "there is no plugin `{reference}` yet; {many} that you uploaded are still being inspected: \
                         try again when GET /api/v1/plugins shows them as ready"
                    ),
                },
            };
            Problem::new(codes::plugin::UNKNOWN, detail)
        })
    }

    /// The ready plugin that a mistyped name or version most likely means, among those that the caller's tenant sees.
    fn similar_plugin(&self, caller: &Caller, reference: &rest::PluginRef) -> Option<String> {
        let rest::PluginRef::Name { name, version } = reference else {
            return None;
        };
        // One slip in a short name, two in a long one. Swapped letters count as one.
        let slips_max = if name.len() < 8 { 1 } else { 2 };
        self.coordinator.read(|state| {
            let names = state
                .plugins_visible_to(&caller.tenant)
                .filter(|plugin| plugin.state == PluginState::Ready)
                .filter_map(|plugin| Some(plugin.facts.as_ref()?.name.as_str()))
                .filter(|known| known.len().abs_diff(name.len()) <= slips_max);
            let (_, nearest) = names
                .map(|known| (strsim::osa_distance(known, name), known))
                .filter(|(slips, _)| *slips <= slips_max)
                .min()?;
            let facts = state
                .latest_plugin(&caller.tenant, nearest)?
                .facts
                .as_ref()?;
            Some(match version {
                Some(_) => format!("{nearest}@{}", facts.version),
                None => nearest.to_owned(),
            })
        })
    }

    /// How many plugins the caller's tenant uploaded that are still being inspected.
    fn inspecting(&self, caller: &Caller) -> usize {
        self.coordinator.read(|state| {
            let own = state.held(&caller.tenant);
            own.filter(|plugin| plugin.state == PluginState::Inspecting)
                .count()
        })
    }

    /// Whether a reference failed to resolve although a shared plugin has that name.
    fn is_ambiguous(&self, caller: &Caller, reference: &rest::PluginRef) -> bool {
        let rest::PluginRef::Name { name, version } = reference else {
            return false;
        };
        self.coordinator
            .read(|state| state.is_ambiguous(&caller.tenant, name, version.as_deref()))
    }
}

/// Scans a component without compiling it.
async fn scan(bytes: Bytes) -> Result<(), Problem> {
    let verdict =
        blocking(move || aureole_runtime::scan(&bytes, &aureole_runtime::Limits::default()))
            .await?;
    verdict.map_or_else(
        |error| Err(Problem::named(error.code(), error.to_string())),
        |_| Ok(()),
    )
}

/// Whether a plugin is visible to a caller.
pub(super) fn sees(caller: &Caller, plugin: &PluginRecord) -> bool {
    caller.role == Role::Admin || plugin.is_visible_to(&caller.tenant)
}

/// Returns the plugins that are visible to a caller.
fn seen_plugins<'a>(state: &'a State, caller: &Caller) -> Vec<&'a PluginRecord> {
    match caller.role {
        Role::Admin => state.plugins().collect(),
        _ => state.plugins_visible_to(&caller.tenant).collect(),
    }
}

pub(super) fn check_may_publish(caller: &Caller) -> Result<(), Problem> {
    if caller.role != Role::Admin {
        let detail = "only an administrator may make a plugin public, because all tenants share public names";
        return Err(Problem::new(codes::access::FORBIDDEN, detail));
    }
    Ok(())
}

pub(super) fn not_yours(reference: &rest::PluginRef) -> Problem {
    let detail = format!("{reference} was uploaded by another tenant, which shares it with yours");
    Problem::new(codes::plugin::NOT_YOURS, detail)
}

/// Reads the tenants to share with, which the request has at `path`.
pub(super) fn tenants(names: &[String], path: &str) -> Result<BTreeSet<TenantId>, Problem> {
    let each = names.iter().enumerate().map(|(index, name)| {
        name.parse().map_err(|error| {
            Problem::new(codes::request::ID, format!("{error}")).at(format!("{path}/{index}"))
        })
    });
    let tenants: BTreeSet<TenantId> = each.collect::<Result<_, _>>()?;
    if tenants.is_empty() || tenants.len() > SHARED_WITH_MAX {
        let detail = format!("a plugin can be shared with 1 to {SHARED_WITH_MAX} tenants");
        return Err(Problem::new(codes::access::TENANT_FIELD, detail).at(path));
    }
    Ok(tenants)
}
