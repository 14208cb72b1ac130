//! Conditions on changes: `If-Match` and `If-None-Match`.
//!
//! The leader's desk looks at the document and makes the change in one turn, so of two changes that are meant for
//! the same state only one is made.

use aureole_api::{Problem, codes};
use aureole_ledger::Digest;
use serde::{Deserialize, Serialize};

/// The state of a document that a change is meant for: any state, unless one of the lists is given. A list has
/// entity tags; `*` stands for every tag.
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
    /// Whether the change is meant for any state.
    #[must_use]
    pub const fn is_any(&self) -> bool {
        self.is.is_none() && self.is_not.is_none()
    }

    /// Refuses a change if the document is in another state than the one it is meant for.
    ///
    /// # Errors
    /// `request.precondition` when the document is in another state; the problem of `current` when the document is
    /// missing and the change needs it.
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
            let detail = "the document to be changed cannot be written";
            Problem::new(codes::node::INTERNAL, detail)
        })?;
        let tag = entity_tag(&Digest::of(&bytes));
        let has = |tags: &Vec<String>| tags.iter().any(|each| *each == tag || each == "*");
        if self.is.as_ref().is_none_or(has) && !self.is_not.as_ref().is_some_and(has) {
            return Ok(());
        }
        let detail = format!("it is here, and it is {tag} now");
        Err(Problem::new(codes::request::PRECONDITION, detail))
    }
}

/// The entity tag of bytes with a digest.
#[must_use]
pub fn entity_tag(digest: &Digest) -> String {
    format!("\"{digest}\"")
}
