//! One proof for many inputs. The number of inputs is a parameter of the circuit (see
//! [`aureole_worker_engine::together`]), so the ledger has an ordinary circuit and an ordinary task.

use aureole_api::{Problem, codes, rest};
use aureole_ledger::CircuitId;
use aureole_verbs::{Caller, Labelled, PutTogetherCircuit, SubmitTogether, Target};
use serde_json::Value;

use super::{Desk, Handle, blocking};

// === impl Desk ===

impl Handle<SubmitTogether> for Desk {
    async fn handle(
        &self,
        caller: &Caller,
        submission: SubmitTogether,
    ) -> Result<rest::Task, Problem> {
        let labels = rest::Labels::new();
        self.handle(caller, Labelled { submission, labels }).await
    }
}

impl Handle<Labelled<SubmitTogether>> for Desk {
    async fn handle(
        &self,
        caller: &Caller,
        Labelled { submission, labels }: Labelled<SubmitTogether>,
    ) -> Result<rest::Task, Problem> {
        let mut submission = self.with_first_version(caller, submission.0).await?;
        let list = submission.input.clone();
        let inputs = rest::together_count(blocking(move || list.items().len()).await?)?;
        submission.target = self.with_params(caller, submission.target).await?;
        self.submit(caller, Labelled { submission, labels }, Some(inputs), None)
            .await
    }
}

impl Handle<PutTogetherCircuit> for Desk {
    async fn handle(
        &self,
        caller: &Caller,
        PutTogetherCircuit { circuit, inputs }: PutTogetherCircuit,
    ) -> Result<(rest::Circuit, bool), Problem> {
        let inputs = rest::together_count(inputs as usize)?;
        let (plugin, params) = self.origin(caller, &circuit).await?;
        let record = self.plugin_record(caller, &plugin)?;
        let registered = self.register(caller, &record, &plugin, Some(&params), Some(inputs));
        let (id, created) = registered.await?;
        let view = self
            .circuit_view(&self.circuit_record(caller, &id)?)
            .await?;
        Ok((view, created))
    }
}

impl Desk {
    /// Spells out a target's parameters, to which the number of inputs is added.
    async fn with_params(&self, caller: &Caller, target: Target) -> Result<Target, Problem> {
        let circuit = match &target {
            Target::Circuit(id) => Some(*id),
            Target::Plugin {
                plugin,
                params: None,
            } => {
                let facts = self.plugin_record(caller, plugin)?.facts;
                facts.and_then(|facts| facts.default_circuit)
            }
            Target::Plugin { .. } => None,
        };
        let Some(circuit) = circuit else {
            return Ok(target);
        };
        let (plugin, params) = self.origin(caller, &circuit).await?;
        let params = Some(params);
        Ok(Target::Plugin { plugin, params })
    }

    /// The plugin and the parameters of a circuit.
    async fn origin(
        &self,
        caller: &Caller,
        circuit: &CircuitId,
    ) -> Result<(rest::PluginRef, Value), Problem> {
        let record = self.circuit_to_use(caller, circuit)?;
        let params = self.documents.get(&record.params).await?;
        Ok((
            rest::PluginRef::Digest(*record.plugin.as_bytes()),
            Value::clone(&params),
        ))
    }

    /// Refuses a single input for a circuit whose proofs cover several.
    pub(super) async fn admit_single(
        &self,
        caller: &Caller,
        circuit: &CircuitId,
    ) -> Result<(), Problem> {
        let params = self.circuit_record(caller, circuit)?.params;
        let Some(inputs) = self.documents.inputs(&params).await? else {
            return Ok(());
        };
        let detail = format!(
            "circuit {circuit} proves {inputs} inputs together: send them to POST /api/v1/tasks:together"
        );
        Err(Problem::new(codes::task::INPUTS, detail).at("/circuit"))
    }
}
