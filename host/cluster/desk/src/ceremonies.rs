//! Ceremonies: records and lists their parameters.

use std::collections::BTreeSet;

use aureole_api::{Problem, ceremony, rest};
use aureole_ledger::{PluginRecord, commands};
use aureole_verbs::{
    Availability, Caller, Gateway, KeepCeremony, ListCeremonies, Target, WantMidnightParams,
};
use serde_json::Value;

use super::{Desk, Handle};

/// Looks for Midnight's parameters for a k on this machine, and may start their download.
pub(crate) type ParamsSource = Box<dyn Fn(u32) -> Availability + Send + Sync>;

// === impl Desk ===

impl Handle<KeepCeremony, Gateway> for Desk {
    async fn handle(
        &self,
        _: &Gateway,
        KeepCeremony { name, params }: KeepCeremony,
    ) -> Result<(), Problem> {
        let now = self.coordinator.now();
        self.propose(commands::KeepCeremony { name, params, now })
            .await
            .map(drop)
    }
}

impl Handle<ListCeremonies> for Desk {
    async fn handle(&self, _: &Caller, _: ListCeremonies) -> Result<rest::CeremonyList, Problem> {
        let files: BTreeSet<_> = self.coordinator.read(|state| {
            state
                .ceremonies()
                .map(|(name, params)| (name.to_owned(), params.k))
                .collect()
        });
        let mut list = rest::CeremonyList::default();
        for file in files {
            let mut item = rest::Ceremony::default();
            (item.name, item.k) = file;
            list.ceremonies.push(item);
        }
        Ok(list)
    }
}

impl Handle<WantMidnightParams, Gateway> for Desk {
    async fn handle(
        &self,
        _: &Gateway,
        WantMidnightParams { k }: WantMidnightParams,
    ) -> Result<Availability, Problem> {
        let is_shared = self.coordinator.read(|state| {
            state
                .ceremonies()
                .any(|(name, params)| name == ceremony::MIDNIGHT && params.k >= k)
        });
        Ok(match self.midnight_params.get() {
            _ if is_shared => Availability::Present,
            Some(source) => source(k),
            None => Availability::Missing,
        })
    }
}

impl Desk {
    /// Sets where the desk asks for those parameters of Midnight that the cluster lacks.
    pub fn set_midnight_params(
        &self,
        source: impl Fn(u32) -> Availability + Send + Sync + 'static,
    ) {
        self.midnight_params.get_or_init(|| Box::new(source));
    }

    /// A plugin's default parameters, if its inspection lacked the ceremony's file for their circuit. That
    /// circuit is then registered at its first use.
    pub(super) async fn deferred_params(
        &self,
        record: &PluginRecord,
    ) -> Result<Option<Value>, Problem> {
        let Some(facts) = record
            .facts
            .as_ref()
            .filter(|facts| facts.default_circuit.is_none())
        else {
            return Ok(None);
        };
        let description = self.documents.get(&facts.description).await?;
        Ok(description
            .get("default_params")
            .filter(|params| !params.is_null())
            .cloned())
    }

    /// Gives a target without parameters the [deferred ones](Self::deferred_params).
    pub(super) async fn with_deferred_params(
        &self,
        caller: &Caller,
        mut target: Target,
    ) -> Result<Target, Problem> {
        if let Target::Plugin { plugin, params } = &mut target
            && params.is_none()
        {
            *params = self
                .deferred_params(&self.plugin_record(caller, plugin)?)
                .await?;
        }
        Ok(target)
    }
}
