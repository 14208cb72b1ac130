//! Reads the circuit of a component in a node's sandbox on this machine, and checks it.
//!
//! No code of the plugin runs outside the sandbox, and no native build of it is needed.

use std::path::Path;
use std::sync::Arc;

use anyhow::{Context as _, bail};
use aureole_ir::{Annotations, CheckedCircuit, Circuit, Limits, Witness};
use aureole_prover::K_MAX;
use aureole_runtime::Description;
use aureole_store::{Digest, Secret};
use aureole_worker::SecondPhase;
use serde_json::Value;

use super::{Context, read_json};
use crate::progress;
use crate::workbench::Workbench;

/// A circuit and what it takes to compute its witness.
#[derive(Debug)]
pub(crate) struct Recorded {
    pub(crate) bench: Workbench,
    pub(crate) description: Description,
    pub(crate) circuit: CheckedCircuit,
    pub(crate) bytes: Vec<u8>,
    pub(crate) annotations: Annotations,
    component: Digest,
    pub(crate) params: Vec<u8>,
}

// === impl Recorded ===

impl Recorded {
    /// Records the circuit of a component.
    pub(crate) async fn open(
        context: &Context,
        component: Vec<u8>,
        params: Option<&Path>,
    ) -> anyhow::Result<Self> {
        let params = params.map(read_json).transpose()?;
        Self::record(context, component, params).await
    }

    /// Records the circuit of a component for these parameters.
    pub(crate) async fn record(
        context: &Context,
        component: Vec<u8>,
        params: Option<Value>,
    ) -> anyhow::Result<Self> {
        aureole_runtime::scan(&component, &aureole_runtime::Limits::default())
            .context("the component is not a plugin")?;
        let bench = Workbench::open()?;
        let component = bench.depot.put(component).await?;
        let spinner = progress::spinner(context.output, "compiling the component");
        let description = bench.sandboxes.describe(&component).await?.value;
        let Some(params) = params.or_else(|| description.default_params.clone()) else {
            bail!(
                "plugin {} has no default parameters: give --params FILE",
                description.name
            );
        };
        let params = params.to_string().into_bytes();
        spinner.set_message("recording the circuit");
        let bytes = bench.sandboxes.circuit(&component, &params).await?.value;
        let annotations = bench.sandboxes.annotate(&component, &params).await?.value;
        spinner.finish_and_clear();
        // Looking costs little: what the prover could do at all may be looked at.
        let limits = Limits {
            k_max: K_MAX,
            ..Limits::default()
        };
        let circuit = Circuit::decode(&bytes)
            .context("the plugin's circuit cannot be read")?
            .check(&limits)
            .context("the plugin's circuit is refused")?;
        let annotations =
            Annotations::decode(&annotations).context("the names of the regions cannot be read")?;
        Ok(Self {
            bench,
            description,
            circuit,
            bytes,
            annotations,
            component,
            params,
        })
    }

    /// `name@version`.
    pub(crate) fn label(&self) -> String {
        format!("{}@{}", self.description.name, self.description.version)
    }

    /// The witness of an input, to be checked. Challenges have the values of their placeholders.
    pub(crate) async fn witness(&self, input: &Value) -> anyhow::Result<Witness> {
        let (first, plugin) = self.first_phase(input).await?;
        self.complete(first, &plugin).await
    }

    /// Adds the second phase for the challenges' placeholders, if the circuit has one.
    pub(crate) async fn complete(
        &self,
        first: Witness,
        plugin: &SecondPhase,
    ) -> anyhow::Result<Witness> {
        let phases = self.circuit.circuit().phases();
        if !phases.has_second() {
            return Ok(first);
        }
        let challenges = phases.early_placeholders().into_iter();
        let challenges: Vec<u8> = challenges.flat_map(|value| value.0).collect();
        let second = decode(&plugin.witness(&challenges).await?)?;
        Ok(self.circuit.join_phases(&first, &second)?)
    }

    /// The first phase of an input's witness, and where the second comes from if the circuit has one.
    pub(crate) async fn first_phase(
        &self,
        input: &Value,
    ) -> anyhow::Result<(Witness, SecondPhase)> {
        let sandboxes = self.bench.sandboxes.clone();
        let input = Secret::new(input.to_string().into_bytes());
        let made = sandboxes
            .witness(&self.component, &self.params, &input)
            .await?;
        let witness = decode(&made.value)?;
        self.circuit.check_witness(&witness)?;
        let second = SecondPhase {
            sandboxes,
            component: self.component,
            params: self.params.clone(),
            input: Arc::new(input),
        };
        Ok((witness, second))
    }
}

fn decode(witness: &Secret) -> anyhow::Result<Witness> {
    Witness::decode(witness.expose()).context("the witness cannot be read")
}
