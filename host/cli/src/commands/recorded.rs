//! Reads the circuit of a component in a node's sandbox on this machine, and checks it.
//!
//! No code of the plugin runs outside the sandbox, and no native build of it is needed.

use std::path::Path;
use std::sync::Arc;

use anyhow::{Context as _, bail};
use aureole_ir::{Annotations, Witness};
use aureole_proof_file::Presentation;
use aureole_prover::K_MAX;
use aureole_runtime::Description;
use aureole_store::Secret;
use aureole_worker_engine::{SecondPhase, together};
use serde_json::Value;

use crate::context::Context;
use crate::files;
use crate::host::{Host, Recording, Schemas, failure, refused, secret};
use crate::progress;
use crate::workbench::Purpose;

/// A circuit and what it takes to compute its witness.
#[derive(Debug)]
pub(crate) struct Recorded {
    pub(crate) host: Host,
    pub(crate) recording: Recording,
    description: Description,
    pub(crate) schemas: Schemas,
}

// === impl Recorded ===

impl Recorded {
    /// How the plugin wants its public inputs shown and compared.
    pub(crate) fn presentation(&self) -> Presentation {
        let description = self.description();
        let inputs = description.public_inputs.iter();
        Presentation::of_schema(&description.params_schema)
            .with_signals(inputs.map(|it| (&*it.name, &*it.summary)))
    }

    /// Records the circuit of a component, to look at it.
    pub(crate) async fn open(
        context: &Context,
        component: Vec<u8>,
        params: Option<&Path>,
    ) -> anyhow::Result<Self> {
        let params = params.map(files::json).transpose()?;
        Self::record(context, component, params, Purpose::Trial).await
    }

    /// Records the circuit of a component for these parameters.
    pub(crate) async fn record(
        context: &Context,
        component: Vec<u8>,
        params: Option<Value>,
        purpose: Purpose,
    ) -> anyhow::Result<Self> {
        // A node's operator sets its k; here it is the user's own machine.
        let host = Host::open(component, K_MAX, purpose).await?;
        host.scan()
            .map_err(failure)
            .context("the component is not a plugin")?;
        let spinner = progress::spinner(context.output, "compiling the component");
        let description = host.describe().await.map_err(failure)?;
        let schemas = Schemas::compile(&description).map_err(failure)?;
        let Some(params) = params.or_else(|| description.default_params.clone()) else {
            bail!(
                "plugin {} has no default parameters: give --params FILE",
                description.name
            );
        };
        schemas.check_params(&params).map_err(failure)?;
        spinner.set_message("recording the circuit");
        let recording = host.recording(params).await.map_err(failure)?;
        spinner.finish_and_clear();
        #[cfg(feature = "evm")]
        let recording = match purpose {
            Purpose::Real
                if let Some(params) =
                    crate::only_ceremony::here(&recording.circuit, &recording.params) =>
            {
                drop(recording);
                host.recording(params).await.map_err(failure)?
            }
            _ => recording,
        };
        Ok(Self {
            host,
            recording,
            description,
            schemas,
        })
    }

    /// Makes it the plugin's circuit for these parameters.
    pub(crate) async fn set_params(&mut self, params: Value) -> anyhow::Result<()> {
        if params != self.recording.params {
            self.schemas.check_params(&params).map_err(failure)?;
            self.recording = self.host.recording(params).await.map_err(failure)?;
        }
        Ok(())
    }

    /// Makes it the circuit whose proofs cover this many inputs, if there is a number.
    pub(crate) async fn together(mut self, inputs: Option<u32>) -> anyhow::Result<Self> {
        if inputs.is_some() {
            let recording = &mut self.recording;
            recording.bytes = together::mark(inputs, std::mem::take(&mut recording.bytes));
            recording.digest = self.host.bench.depot.put(recording.bytes.clone()).await?;
        }
        Ok(self)
    }

    /// `name@version`.
    pub(crate) fn label(&self) -> String {
        format!("{}@{}", self.description.name, self.description.version)
    }

    /// What the plugin says about itself.
    pub(crate) fn description(&self) -> &Description {
        &self.description
    }

    /// The names of the circuit's regions.
    pub(crate) async fn annotations(&self) -> anyhow::Result<Annotations> {
        self.host
            .annotations(&self.recording)
            .await
            .map_err(failure)
    }

    /// Refuses an input that the plugin's schema forbids, as a node does.
    pub(crate) fn check_input(&self, input: &Value) -> anyhow::Result<Value> {
        self.schemas.check_input(input).map_err(failure)
    }

    /// The witness of an input, to be checked. Challenges have the values of their placeholders.
    pub(crate) async fn witness(&self, input: &Value) -> anyhow::Result<Witness> {
        whole_witness(&self.host, &self.recording, &self.check_input(input)?).await
    }
}

/// Both phases of the witness of an input that fits the schema.
pub(crate) async fn whole_witness(
    host: &Host,
    recording: &Recording,
    input: &Value,
) -> anyhow::Result<Witness> {
    let (input, circuit) = (secret(input), &recording.circuit);
    let first = host.witness(recording, &input).await;
    let first = decode(&first.map_err(failure)?)?;
    circuit.check_witness(&first)?;
    let phases = circuit.circuit().phases();
    if !phases.has_second() {
        return Ok(first);
    }
    let plugin = SecondPhase {
        sandboxes: host.sandboxes(recording),
        component: *host.component(),
        params: recording.params.to_string().into_bytes(),
        input: Arc::new(input),
    };
    let challenges = phases.early_placeholders().into_iter();
    let challenges: Vec<u8> = challenges.flat_map(|value| value.0).collect();
    let second = plugin.witness(&challenges).await;
    let second = decode(&second.map_err(refused).map_err(failure)?)?;
    Ok(circuit.join_phases(&first, &second)?)
}

fn decode(witness: &Secret) -> anyhow::Result<Witness> {
    Witness::decode(witness.expose()).context("the witness cannot be read")
}
