//! What a submission is for: a circuit, or a plugin with parameters, whose circuit may be new.

use aureole_api::{Problem, rest};
use aureole_ledger::{CircuitId, Digest, PluginRecord};
use aureole_verbs::{Caller, Target};
use serde_json::Value;

use super::{Desk, circuits::usable};

/// A target whose names were looked up, once: what they mean may change while a submission is made.
pub(super) enum Found<'a> {
    Circuit(CircuitId),
    Plugin {
        record: Box<PluginRecord>,
        reference: &'a rest::PluginRef,
        params: Option<&'a Value>,
    },
}

// === impl Found ===

impl Found<'_> {
    /// The circuit, registered or not, whether or not its plugin takes new tasks. A plugin without default
    /// parameters has none for a submission without any.
    pub(super) fn circuit(&self) -> Option<CircuitId> {
        match self {
            Self::Circuit(id) => Some(*id),
            Self::Plugin { record, params, .. } => match params {
                Some(params) => {
                    let params = Digest::of(params.to_string().as_bytes());
                    Some(CircuitId::of(&record.component, &params))
                }
                None => record.facts.as_ref()?.default_circuit,
            },
        }
    }
}

// === impl Desk ===

impl Desk {
    /// Looks up what a submission names.
    pub(super) fn find<'a>(
        &self,
        caller: &Caller,
        target: &'a Target,
    ) -> Result<Found<'a>, Problem> {
        Ok(match target {
            Target::Circuit(id) => Found::Circuit(*id),
            Target::Plugin { plugin, params } => Found::Plugin {
                record: Box::new(self.plugin_record(caller, plugin)?),
                reference: plugin,
                params: params.as_ref(),
            },
        })
    }

    /// The circuit that a new task is for, registered on the way where it is new.
    pub(super) async fn open(
        &self,
        caller: &Caller,
        found: &Found<'_>,
    ) -> Result<CircuitId, Problem> {
        match found {
            Found::Circuit(id) => {
                let record = self.circuit_record(caller, id)?;
                let reference = rest::PluginRef::Digest(*record.plugin.as_bytes());
                usable(&self.plugin_record(caller, &reference)?, &reference)?;
                Ok(*id)
            }
            Found::Plugin {
                record,
                reference,
                params,
            } => self
                .register(caller, record, reference, *params)
                .await
                .map(|(id, _)| id),
        }
    }
}
