//! Computes an example's witness with a second stream of random bytes.
//!
//! A plugin's random bytes are the same in every call. So a public input that depends on them, such as a salted hash,
//! hides nothing.

use aureole_build::SecondStream;
use aureole_prover::K_MAX;
use serde_json::Value;

use crate::commands::plugin::{accumulator, source::Built};
use crate::commands::recorded::whole_witness;
use crate::host::{Host, Recording};
use crate::workbench::Purpose;

/// The plugin with other random bytes.
pub(super) struct Streams {
    host: Host,
    /// False for a source in the plugin's own crate, which may be seeded from the input.
    pub(super) is_predictable: bool,
}

impl Streams {
    /// Nothing for a plugin without a source of random bytes.
    pub(super) async fn open(
        component: &[u8],
        built: Option<&Built>,
    ) -> anyhow::Result<Option<Self>> {
        let Some(second) = SecondStream::of(component)? else {
            return Ok(None);
        };
        let named = built.map(|it| it.workspace.randomness_from(&it.package));
        Ok(Some(Self {
            is_predictable: second.replaces_counter || named.transpose()?.flatten().is_some(),
            host: Host::open(second.component, K_MAX, Purpose::Trial).await?,
        }))
    }

    /// Says how the statement of a proof with these public inputs depends on the random bytes, if it does.
    pub(super) async fn dependence(
        &self,
        made: &Recording,
        input: &Value,
        public_inputs: &[u8],
    ) -> Option<String> {
        let witness = match whole_witness(&self.host, made, input).await {
            Ok(witness) => witness,
            Err(error) => {
                return Some(format!(
                    "with other random bytes the plugin fails ({error})"
                ));
            }
        };
        let circuit = made.circuit.circuit();
        let inputs = circuit.public_inputs.iter();
        let names = inputs.flat_map(|it| std::iter::repeat_n(&it.name, it.rows as usize));
        let values = public_inputs
            .chunks(32)
            .zip(witness.public_inputs.chunks(32));
        for ((name, cell), (first, second)) in names.zip(accumulator::cells(circuit)).zip(values) {
            if first != second && !accumulator::is_declared(circuit, cell) {
                return Some(format!("the public input `{name}` depends on random bytes"));
            }
        }
        // A plugin may copy its public inputs from the input. Then they stay, and the constraints fail.
        let is_broken = aureole_prover::check(&made.circuit, &witness).is_err();
        is_broken.then(|| {
            "with other random bytes the witness does not fit the public inputs".to_owned()
        })
    }
}
