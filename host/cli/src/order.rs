//! Lists public inputs in their circuit's order. The API's maps have them by the alphabet.

use aureole_client::rest;
use serde::{Serialize, Serializer};
use serde_json::Value;

/// The names of a circuit's public inputs. Without names, lists keep the order that they have.
#[derive(Clone, Debug, Default)]
pub(crate) struct InputOrder(Vec<String>);

/// A document whose members `public_inputs` are written in order.
struct Ordered<'a> {
    order: &'a InputOrder,
    name: &'a str,
    value: &'a Value,
}

// === impl InputOrder ===

impl InputOrder {
    pub(crate) fn of(inputs: &[aureole_ir::PublicInput]) -> Self {
        Self(inputs.iter().map(|input| input.name.clone()).collect())
    }

    pub(crate) fn of_view(circuit: &rest::Circuit) -> Self {
        Self(
            circuit
                .public_inputs
                .iter()
                .map(|input| input.name.clone())
                .collect(),
        )
    }

    pub(crate) fn sorted<'a, T>(
        &self,
        named: impl IntoIterator<Item = (&'a String, T)>,
    ) -> Vec<(&'a String, T)> {
        let mut named = Vec::from_iter(named);
        named.sort_by_cached_key(|(name, _)| self.0.iter().position(|known| known == *name));
        named
    }

    /// A document as indented JSON.
    pub(crate) fn pretty(&self, document: &impl Serialize) -> serde_json::Result<String> {
        let value = &serde_json::to_value(document)?;
        serde_json::to_string_pretty(&Ordered {
            order: self,
            name: "",
            value,
        })
    }
}

// === impl Ordered ===

impl Serialize for Ordered<'_> {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        let order = self.order;
        let inner = |name, value| Self { order, name, value };
        match self.value {
            Value::Object(named) if self.name == "public_inputs" => {
                serializer.collect_map(order.sorted(named))
            }
            Value::Object(members) => serializer.collect_map(
                members
                    .iter()
                    .map(|(name, value)| (name, inner(name.as_str(), value))),
            ),
            Value::Array(items) => {
                serializer.collect_seq(items.iter().map(|value| inner("", value)))
            }
            other => other.serialize(serializer),
        }
    }
}
