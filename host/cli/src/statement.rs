//! Says what a proof states, in the form of `aureole verify`: the plugin's claim, and readable public inputs.

use std::time::Duration;

use aureole_client::{Client, rest};
use aureole_ir::parse_element;
use aureole_proof_file::Presentation;
use aureole_verify::{claim, public_values};
use serde_json::Value;

use crate::order::InputOrder;
use crate::print;

/// How the public inputs of a circuit are shown. The default has no claim.
#[derive(Debug, Default)]
pub(crate) struct Statement {
    pub(crate) order: InputOrder,
    pub(crate) presentation: Presentation,
    pub(crate) params: Value,
}

/// The lines for a task's proof, if it has one.
pub(crate) async fn of_task(client: &Client, task: &rest::Task) -> anyhow::Result<Vec<String>> {
    let (Some(circuit), Some(joined)) = (&task.circuit, &task.public_inputs) else {
        return Ok(Vec::new());
    };
    let inputs = rest::ProvedInput::split(joined, u32::try_from(task.together.len())?.max(1));
    Statement::of_circuit(client, circuit).await.lines(&inputs)
}

/// Asks the node for the presentation of a circuit's plugin.
pub(crate) async fn presentation(
    client: &Client,
    circuit: &rest::Circuit,
) -> anyhow::Result<Presentation> {
    let plugin = match client.plugin(&circuit.component, Duration::ZERO).await {
        // A tenant still reads the circuits of its proofs after their plugin is no longer shared with it.
        Err(error) if error.problem().is_some_and(|it| it.status() == 404) => {
            return Ok(Presentation::default());
        }
        plugin => plugin?,
    };
    let inputs = plugin.public_inputs.iter();
    Ok(
        Presentation::of_schema(&plugin.params_schema.unwrap_or_default())
            .with_signals(inputs.map(|it| (&*it.name, &*it.summary))),
    )
}

// === impl Statement ===

impl Statement {
    /// Asks the node. An archived task may outlive its circuit and its plugin.
    async fn of_circuit(client: &Client, circuit: &str) -> Self {
        let Ok(circuit) = client.circuit(circuit, Duration::ZERO).await else {
            return Self::default();
        };
        Self {
            order: InputOrder::of_view(&circuit),
            presentation: presentation(client, &circuit).await.unwrap_or_default(),
            params: circuit.params,
        }
    }

    /// The lines for each input of one proof.
    ///
    /// # Errors
    /// A value that is not a field element.
    pub(crate) fn lines(&self, inputs: &[rest::ProvedInput]) -> anyhow::Result<Vec<String>> {
        let mut lines = Vec::new();
        let mut add = |label: &str, text: String| {
            lines.push(format!("  {label:<10} {}", print::foreign(text)));
        };
        for (index, input) in inputs.iter().enumerate() {
            let mut named = Vec::new();
            for (name, elements) in self.order.sorted(&input.public_inputs) {
                let elements = elements.texts().iter().map(|text| parse_element(text));
                let elements = elements.collect::<Result<_, _>>().map_err(|error| {
                    anyhow::anyhow!("the public input `{}` {error}", print::foreign(name))
                })?;
                named.push((name.as_str(), elements));
            }
            let values = public_values(&named, &self.presentation);
            if let Some(template) = &self.presentation.claim {
                add("claim", claim(template, &values, Some(&self.params)));
            }
            let label = match inputs.len() {
                1 => "public".to_owned(),
                _ => format!("input {index}"),
            };
            for value in values {
                add(
                    &label,
                    format!("{} = {}", value.spelling(), value.values.join(", ")),
                );
            }
        }
        Ok(lines)
    }
}
