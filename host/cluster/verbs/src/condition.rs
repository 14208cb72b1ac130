//! Conditions on changes: `If-Match` and `If-None-Match`.
//!
//! The leader's desk checks the condition and makes the change in one step. So if two changes
//! expect the same state, only one of them is made.

use aureole_api::{Problem, codes};
use aureole_ledger::Digest;
use serde::{Deserialize, Serialize};

/// The state that a document must have for a change to be made. Each list holds entity tags, and
/// `*` matches every tag. Without a list, any state is accepted.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Condition {
    /// The document exists and has one of these tags.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub is: Option<Vec<String>>,
    /// The document does not exist, or has none of these tags.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub is_not: Option<Vec<String>>,
}

// === impl Condition ===

impl Condition {
    /// Whether any state is accepted.
    #[must_use]
    pub const fn is_any(&self) -> bool {
        self.is.is_none() && self.is_not.is_none()
    }

    /// Checks the condition against the current document.
    ///
    /// # Errors
    /// `request.precondition` when the document is in another state. The problem of `current` when
    /// the document is missing and the condition requires it.
    pub fn check<T: Serialize>(&self, current: Result<T, Problem>) -> Result<(), Problem> {
        if self.is_any() {
            return Ok(());
        }
        let document = match current {
            Ok(document) => document,
            Err(unknown) if unknown.status() == 404 && self.is.is_none() => return Ok(()),
            Err(problem) => return Err(problem),
        };
        let bytes = serde_json::to_vec(&document).map_err(|_| {
            let detail = "the resource's ETag could not be computed";
            Problem::new(codes::node::INTERNAL, detail)
        })?;
        let tag = entity_tag(&Digest::of(&bytes));
        let has = |tags: &Vec<String>| tags.iter().any(|each| *each == tag || each == "*");
        if self.is.as_ref().is_none_or(has) && !self.is_not.as_ref().is_some_and(has) {
            return Ok(());
        }
        let detail = format!("the resource exists, and its current ETag is {tag}");
        Err(Problem::new(codes::request::PRECONDITION, detail))
    }
}

/// Returns the entity tag of the bytes that have this digest.
#[must_use]
pub fn entity_tag(digest: &Digest) -> String {
    format!("\"{digest}\"")
}
