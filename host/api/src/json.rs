//! Strict JSON, for requests and users' files, with errors as [`Problem`]s.
//!
//! [`read`] makes a [`Value`] by the rules of `aureole-json`. [`typed`] converts it and names the path of a mismatch.

mod shape;

use std::cell::OnceCell;

use aureole_json::push_step;
#[doc(hidden)]
pub use aureole_json::{Part, Step};
use serde::de::DeserializeOwned;
use serde_json::Value;
use serde_path_to_error::Segment;

use self::shape::Shaped;
use crate::{Problem, codes::json};

/// The maximum nesting depth.
pub const DEPTH_MAX: u32 = aureole_json::DEPTH_MAX;

/// The most values in a document.
pub const VALUES_MAX: u32 = aureole_json::VALUES_MAX;

/// Reads a document.
///
/// # Errors
/// Every code of the family `json` except those of [`typed`].
pub fn read(bytes: &[u8]) -> Result<Value, Problem> {
    aureole_json::read(bytes).map_err(problem)
}

/// As [`read`], for a server. Each value at the path `texts` becomes a string with its canonical text, and `meter` is
/// asked before each allocation.
///
/// # Errors
/// As [`read`], and the first problem of `meter` with its place.
#[doc(hidden)]
pub fn read_metered(
    bytes: &[u8],
    texts: Option<&[Step]>,
    meter: &dyn Fn(Part) -> Result<(), Problem>,
) -> Result<Value, Problem> {
    let refusal = OnceCell::new();
    let allows = |part| meter(part).map_err(|problem| refusal.set(problem)).is_ok();
    let read = aureole_json::read_metered(bytes, texts, &allows);
    read.map_err(|error| match refusal.into_inner() {
        Some(refusal) => error.path.into_iter().fold(refusal, Problem::at),
        None => problem(error),
    })
}

fn problem(error: aureole_json::Error) -> Problem {
    let problem = Problem::named(error.code, error.detail);
    error.path.into_iter().fold(problem, Problem::at)
}

/// Converts a document into a type.
///
/// # Errors
/// `json.unknown_field`, `json.missing_field` or `json.type`, with the path.
pub fn typed<T: DeserializeOwned>(value: Value) -> Result<T, Problem> {
    if !value.is_object() {
        return Err(Problem::new(json::TYPE, "expected an object"));
    }
    serde_path_to_error::deserialize(Shaped(value)).map_err(|error| {
        let path = pointer(error.path());
        let detail = error.into_inner().to_string();
        let code = if detail.starts_with("unknown field") {
            json::UNKNOWN_FIELD
        } else if detail.starts_with("missing field") {
            json::MISSING_FIELD
        } else {
            json::TYPE
        };
        let problem = Problem::new(code, detail);
        if path.is_empty() {
            problem
        } else {
            problem.at(path)
        }
    })
}

fn pointer(path: &serde_path_to_error::Path) -> String {
    path.iter().fold(String::new(), |mut pointer, segment| {
        match segment {
            Segment::Seq { index } => push_step(&mut pointer, &index.to_string()),
            Segment::Map { key } => push_step(&mut pointer, key),
            Segment::Enum { variant } => push_step(&mut pointer, variant),
            Segment::Unknown => {}
        }
        pointer
    })
}

#[cfg(test)]
mod tests;
