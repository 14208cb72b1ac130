//! One proof for many inputs.

use serde::{Deserialize, Serialize};
use serde_json::Value;

use super::{Elements, Labels, PluginRef, PublicInputs, Timestamp};
#[cfg(feature = "schema")]
use super::{PRIORITY_MAX, form};
use crate::{Problem, codes};

/// Inputs of one proof. From about 16 on, more inputs barely lower the cost of each, while the
/// prover's memory keeps growing.
pub const TOGETHER_INPUTS_MAX: u32 = 64;

/// A request for one proof of several inputs: of a circuit by its id, or of a plugin's circuit.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[cfg_attr(feature = "schema", schemars(transform = form::one_target_together))]
#[serde(deny_unknown_fields)]
pub struct TogetherRequest {
    /// Id of the circuit, for any number of inputs. Exactly one of `circuit` and `plugin` is
    /// required.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[cfg_attr(feature = "schema", schemars(regex(pattern = form::CIRCUIT)))]
    pub circuit: Option<String>,
    /// The plugin: a name, name@version, or the component's digest.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub plugin: Option<PluginRef>,
    /// Parameters for the plugin. Default: the plugin's own.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub params: Option<Value>,
    /// The inputs, 1 to 64.
    #[cfg_attr(feature = "schema", schemars(length(min = 1, max = TOGETHER_INPUTS_MAX)))]
    pub inputs: Vec<Value>,
    /// 0 to 9. Tasks with 9 run first.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[cfg_attr(feature = "schema", schemars(range(max = PRIORITY_MAX)))]
    pub priority: Option<u8>,
    /// The deadline: an unfinished task fails then. Default: none.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub deadline: Option<Timestamp>,
    /// The caller's own references, such as an order's number: up to 8 texts by name, with 512 bytes
    /// in all. They are stored unencrypted.
    #[serde(default, skip_serializing_if = "Labels::is_empty")]
    pub labels: Labels,
}

/// A request for the circuit whose proofs cover several inputs of another.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[serde(deny_unknown_fields)]
pub struct TogetherCircuitRequest {
    /// The number of inputs of each proof, 1 to 64.
    #[cfg_attr(feature = "schema", schemars(range(min = 1, max = TOGETHER_INPUTS_MAX)))]
    pub inputs: u32,
}

/// One input's part of a proof of several.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
pub struct ProvedInput {
    /// Its public inputs by name.
    pub public_inputs: PublicInputs,
}

/// Checks the number of inputs of one proof.
///
/// # Errors
/// `task.inputs`.
pub fn together_count(inputs: usize) -> Result<u32, Problem> {
    let count = u32::try_from(inputs).ok();
    let allowed = count.filter(|count| (1..=TOGETHER_INPUTS_MAX).contains(count));
    allowed.ok_or_else(|| {
        let detail = format!("one proof covers 1 to {TOGETHER_INPUTS_MAX} inputs, not {inputs}");
        Problem::new(codes::task::INPUTS, detail).at("/inputs")
    })
}

// === impl ProvedInput ===

impl ProvedInput {
    /// Splits the public inputs of a proof of `inputs` inputs. Under each name they have the
    /// elements of all inputs, in order.
    pub fn split(joined: &PublicInputs, inputs: u32) -> Vec<Self> {
        let inputs = inputs as usize;
        let of_input = |index: usize| {
            let named = joined.iter().map(|(name, elements)| {
                let all = elements.texts();
                let own = all.chunks((all.len() / inputs).max(1)).nth(index);
                let own = match own.unwrap_or_default() {
                    [one] => Elements::One(one.clone()),
                    many => Elements::Many(many.to_vec()),
                };
                (name.clone(), own)
            });
            Self {
                public_inputs: named.collect(),
            }
        };
        (0..inputs).map(of_input).collect()
    }
}

#[cfg(test)]
mod tests {
    //! How joined public inputs are split.
    #![allow(clippy::unwrap_used, reason = "a test that cannot go on fails")]

    use serde_json::json;

    use super::*;

    #[test]
    fn each_input_gets_its_own_rows_of_every_name() {
        let joined = json!({"root": ["a", "b"], "pair": ["c", "d", "e", "f"]});
        let each = ProvedInput::split(&serde_json::from_value(joined).unwrap(), 2);
        let expected = json!([
            {"public_inputs": {"root": "a", "pair": ["c", "d"]}},
            {"public_inputs": {"root": "b", "pair": ["e", "f"]}},
        ]);
        assert_eq!(json!(each), expected);
    }
}
