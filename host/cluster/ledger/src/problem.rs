//! The stored reason of a failure: a stable code, a sentence, and the place.

use std::fmt;

use minicbor::{Decode, Encode};
use serde::{Deserialize, Serialize};

use crate::Digest;
use crate::codes::Code;
use crate::limits::{CODE_BYTES_MAX, DETAIL_BYTES_MAX, PATH_BYTES_MAX};

/// Why something failed. Text is cut to the limits of this crate when it is made, never refused.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, Encode, Decode)]
#[cbor(map)]
pub struct Problem {
    /// The name of a [`Code`], or of one that another release has.
    #[n(0)]
    pub code: String,
    /// One sentence for people, in terms of the item, its value and its limit.
    #[n(1)]
    pub detail: String,
    /// JSON pointer into the input or the parameters.
    #[n(2)]
    pub path: Option<String>,
    /// A longer report, in the depot: which gates, lookups and copies an input breaks. It never
    /// contains a value.
    #[n(3)]
    pub report: Option<Digest>,
}

// === impl Problem ===

impl Problem {
    /// The text that stands for the cause of a sealed task's failure.
    pub const CONCEALED: &str = "the task is sealed, so only its caller was told the cause";

    /// Makes a problem without a path.
    pub fn new(code: Code, detail: impl Into<String>) -> Self {
        Self::named(code.code, detail)
    }

    /// Makes a problem whose code comes as text from a library or a worker, and may be unknown to this build.
    pub fn named(code: impl Into<String>, detail: impl Into<String>) -> Self {
        Self {
            code: cut(code.into(), CODE_BYTES_MAX),
            detail: cut(detail.into(), DETAIL_BYTES_MAX),
            path: None,
            report: None,
        }
    }

    /// Adds the place in the input or the parameters.
    #[must_use]
    pub fn at(mut self, path: impl Into<String>) -> Self {
        self.path = Some(cut(path.into(), PATH_BYTES_MAX));
        self
    }

    /// Adds the digest of a longer report, which is in the depot already.
    #[must_use]
    pub const fn with_report(mut self, report: Digest) -> Self {
        self.report = Some(report);
        self
    }
}

impl fmt::Display for Problem {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}: {}", self.code, self.detail)
    }
}

/// Cuts text to a number of bytes, at a character's boundary, and marks the cut.
fn cut(mut text: String, max: usize) -> String {
    const MARK: &str = "…";
    if text.len() > max {
        let mut end = max - MARK.len();
        while !text.is_char_boundary(end) {
            end -= 1;
        }
        text.truncate(end);
        text.push_str(MARK);
    }
    text
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn long_text_is_cut_at_a_character() {
        let problem = Problem::named("x".repeat(100), "é".repeat(2000)).at("/a".repeat(1000));
        assert_eq!(problem.code.len(), CODE_BYTES_MAX);
        assert!(problem.detail.len() <= DETAIL_BYTES_MAX && problem.detail.ends_with("é…"));
        assert!(
            problem
                .path
                .is_some_and(|path| path.len() == PATH_BYTES_MAX)
        );
    }

    #[test]
    fn short_text_stays_as_it_is() {
        let problem = Problem::new(crate::codes::task::CANCELLED, "by its owner");
        assert_eq!(problem.code, "task.cancelled");
        assert_eq!(problem.detail, "by its owner");
        assert_eq!(problem.path, None);
    }
}
