//! Labels: a caller's own references on a task.

use std::fmt;

use minicbor::{Decode, Encode};
use serde::{Deserialize, Serialize};

/// One label, as `name=value`. A name has no `=`. It may be personal data, so its `Debug` form
/// hides it.
#[derive(Clone, PartialEq, Eq, Serialize, Deserialize, Encode, Decode)]
#[serde(transparent)]
#[cbor(transparent)]
pub struct Label(String);

// === impl Label ===

impl Label {
    /// Joins a name and a value that the API has accepted.
    pub fn new(name: &str, value: &str) -> Self {
        Self(format!("{name}={value}"))
    }

    /// Returns `name=value`.
    pub fn as_str(&self) -> &str {
        &self.0
    }

    /// Returns the name and the value.
    pub fn parts(&self) -> (&str, &str) {
        self.0.split_once('=').unwrap_or((&self.0, ""))
    }
}

impl fmt::Debug for Label {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("Label(..)")
    }
}
