//! Resolves a submission's target: a circuit, or a plugin with parameters, whose circuit may be
//! new.

use aureole_api::{Problem, rest};
use aureole_ledger::{CircuitId, Digest, PluginRecord};
use aureole_verbs::{Caller, Target};
use aureole_worker_engine::together;
use serde_json::Value;

use super::{Desk, circuits::usable};

/// A target whose names are resolved. This happens once, because a name may change its meaning
/// during a submission.
pub(super) enum ResolvedTarget<'a> {
    Circuit(CircuitId),
    Plugin {
        record: Box<PluginRecord>,
        reference: &'a rest::PluginRef,
        params: Option<&'a Value>,
        /// The number of inputs, if they are proved together.
        inputs: Option<u32>,
    },
}

// === impl ResolvedTarget ===

impl ResolvedTarget<'_> {
    /// Returns the circuit's id, even if it is unregistered or its plugin is retired. `None` if the
    /// submission gives no parameters and the plugin has no defaults.
    pub(super) fn circuit(&self) -> Option<CircuitId> {
        match self {
            Self::Circuit(id) => Some(*id),
            Self::Plugin {
                record,
                params,
                inputs,
                ..
            } => match params {
                Some(params) => {
                    let params =
                        Digest::of(&together::mark(*inputs, params.to_string().into_bytes()));
                    Some(CircuitId::of(&record.component, &params))
                }
                None => record.facts.as_ref()?.default_circuit,
            },
        }
    }
}

// === impl Desk ===

impl Desk {
    /// Resolves the names in a submission's target.
    pub(super) fn resolve_target<'a>(
        &self,
        caller: &Caller,
        target: &'a Target,
        inputs: Option<u32>,
    ) -> Result<ResolvedTarget<'a>, Problem> {
        Ok(match target {
            Target::Circuit(id) => ResolvedTarget::Circuit(*id),
            Target::Plugin { plugin, params } => ResolvedTarget::Plugin {
                record: Box::new(self.plugin_record(caller, plugin)?),
                reference: plugin,
                params: params.as_ref(),
                inputs,
            },
        })
    }

    /// Returns the circuit for a new task, and registers it if necessary.
    pub(super) async fn ensure_circuit(
        &self,
        caller: &Caller,
        target: &ResolvedTarget<'_>,
    ) -> Result<CircuitId, Problem> {
        match target {
            ResolvedTarget::Circuit(id) => {
                let record = self.circuit_to_use(caller, id)?;
                let reference = rest::PluginRef::Digest(*record.plugin.as_bytes());
                usable(&self.plugin_record(caller, &reference)?, &reference)?;
                self.admit_single(caller, id).await?;
                Ok(*id)
            }
            ResolvedTarget::Plugin {
                record,
                reference,
                params,
                inputs,
            } => self
                .register(caller, record, reference, *params, *inputs)
                .await
                .map(|(id, _)| id),
        }
    }
}
