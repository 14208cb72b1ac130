//! A private input as canonical JSON text, which all copies of a verb share.
//!
//! Neither a gateway nor the leader builds the input's value, which may take eighty times its length.

use std::fmt;
use std::sync::Arc;

use serde::{Deserialize, Deserializer, Serialize, Serializer};
use serde_json::Value;
use serde_json::value::RawValue;

/// One JSON value, without spaces and with the keys of each object in order. Between processes it is written as
/// that value. Its `Debug` form leaves the text out.
#[derive(Clone)]
pub struct Input(Arc<RawValue>);

impl Input {
    /// Takes a text that is canonical already. Idempotency depends on that, because it compares the bytes.
    ///
    /// # Errors
    /// When the text is not JSON.
    pub fn from_canonical(text: String) -> serde_json::Result<Self> {
        Ok(Self(RawValue::from_string(text)?.into()))
    }

    /// Returns the text.
    #[must_use]
    pub fn text(&self) -> &str {
        self.0.get()
    }

    /// Returns the texts of a list's items. Any other value has none.
    #[must_use]
    pub fn items(&self) -> Vec<&str> {
        let items: Vec<&RawValue> = serde_json::from_str(self.text()).unwrap_or_default();
        items.into_iter().map(RawValue::get).collect()
    }
}

impl From<Value> for Input {
    fn from(value: Value) -> Self {
        // Writing a value cannot fail, because all its keys are strings.
        let text = serde_json::value::to_raw_value(&value);
        Self(text.unwrap_or_default().into())
    }
}

impl PartialEq for Input {
    fn eq(&self, other: &Self) -> bool {
        self.text() == other.text()
    }
}

impl fmt::Debug for Input {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("Input(..)")
    }
}

impl Serialize for Input {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        self.0.serialize(serializer)
    }
}

impl<'de> Deserialize<'de> for Input {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        Box::<RawValue>::deserialize(deserializer).map(|text| Self(text.into()))
    }
}
