//! Checks a JSON document against a plugin's own schema, before any of the plugin's code runs.
//!
//! The schema comes from an untrusted plugin, so it may not refer to the network or to files, and
//! its patterns run on a linear-time engine. An error message never contains the rejected value.

use std::sync::Arc;

use jsonschema::{PatternOptions, Validator, error::ValidationErrorKind};
use serde_json::Value;

/// Largest compiled size of one pattern; a schema of plain field patterns needs a hundredth.
const PATTERN_BYTES_MAX: usize = 1 << 20;

/// A compiled schema.
#[derive(Clone, Debug)]
pub struct Schema {
    validator: Arc<Validator>,
    /// The schema's JSON, for listing the allowed forms in an error message.
    source: Arc<Value>,
}

/// The first place where a document breaks its schema.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("{path}: {message}")]
pub struct Mismatch {
    /// JSON pointer into the document.
    pub path: String,
    /// What the schema expects there.
    pub message: String,
}

// === impl Schema ===

impl Schema {
    /// Compiles a plugin's schema.
    ///
    /// # Errors
    /// Says what is wrong with the schema.
    pub fn compile(schema: &Value) -> Result<Self, String> {
        let patterns = PatternOptions::regex()
            .size_limit(PATTERN_BYTES_MAX)
            .dfa_size_limit(PATTERN_BYTES_MAX);
        jsonschema::options()
            .with_pattern_options(patterns)
            .build(schema)
            .map(|validator| Self {
                validator: Arc::new(validator),
                source: Arc::new(schema.clone()),
            })
            .map_err(|error| error.to_string())
    }

    /// Checks a document.
    pub fn check(&self, document: &Value) -> Result<(), Mismatch> {
        let Some(error) = self.validator.iter_errors(document).next() else {
            return Ok(());
        };
        let wanted = match error.kind() {
            ValidationErrorKind::AnyOf { .. } | ValidationErrorKind::OneOfNotValid { .. } => {
                self.alternatives(error.schema_path().as_str())
            }
            _ => None,
        };
        Err(Mismatch {
            path: error.instance_path().to_string(),
            message: wanted.unwrap_or_else(|| error.masked().to_string()),
        })
    }

    /// Lists the allowed forms where the schema has alternatives.
    fn alternatives(&self, path: &str) -> Option<String> {
        let forms = self.source.pointer(path)?.as_array()?;
        let forms: Vec<String> = forms.iter().map(|form| self.form(form)).collect();
        Some(format!("expected {}", forms.join(", or ")))
    }

    /// Describes one alternative in words.
    fn form(&self, form: &Value) -> String {
        let reference = form["$ref"].as_str().and_then(|at| at.strip_prefix('#'));
        let form = reference
            .and_then(|at| self.source.pointer(at))
            .unwrap_or(form);
        let kind = form["type"].as_str().unwrap_or_default();
        let bounds = [("minimum", "from"), ("maximum", "to")].map(|(name, word)| {
            let bound = form.get(name).filter(|bound| bound.is_number());
            bound.map_or_else(String::new, |bound| format!(" {word} {bound}"))
        });
        match (kind, form["pattern"].as_str(), form["title"].as_str()) {
            ("integer", ..) => format!("an integer{}", bounds.concat()),
            ("number", ..) => format!("a number{}", bounds.concat()),
            ("string", Some(pattern), _) => format!("a string of the form {pattern}"),
            ("object" | "array", _, Some(title)) => format!("an {kind} ({title})"),
            ("object" | "array", ..) => format!("an {kind}"),
            ("null", ..) => "null".to_owned(),
            ("", _, title) => title.unwrap_or("another form of its schema").to_owned(),
            _ => format!("a {kind}"),
        }
    }
}

#[cfg(test)]
mod tests {
    //! A mismatch names the place and never the value.
    #![allow(clippy::unwrap_used, reason = "a test that cannot go on fails")]

    use super::Schema;
    use serde_json::json;

    #[test]
    fn a_mismatch_names_the_place_and_hides_the_value() {
        let schema = Schema::compile(&json!({
            "type": "object",
            "properties": {"leaves": {"type": "array", "items": {"type": "string", "pattern": "^0x[0-9a-f]{4}$"}}},
        }))
        .unwrap();
        assert_eq!(schema.check(&json!({"leaves": ["0x0123"]})), Ok(()));
        let mismatch = schema
            .check(&json!({"leaves": ["0x0123", "secret"]}))
            .unwrap_err();
        assert_eq!(mismatch.path, "/leaves/1");
        assert!(!mismatch.message.contains("secret"), "{}", mismatch.message);
    }

    #[test]
    fn where_a_schema_has_alternatives_a_mismatch_says_which_would_do() {
        let schema = Schema::compile(&json!({
            "properties": {
                "x": {"anyOf": [
                    {"type": "integer", "minimum": 0, "maximum": 9},
                    {"type": "string", "pattern": "^0x[0-9a-f]{4}$"},
                ]},
                "y": {"$ref": "#/$defs/whole"},
            },
            "$defs": {
                "whole": {"oneOf": [{"$ref": "#/$defs/small"}, {"type": "null"}, {"type": "array"}]},
                "small": {"type": "integer", "minimum": 1},
            },
        }))
        .unwrap();
        let wanted = |document| schema.check(&document).unwrap_err().to_string();
        for x in [json!("secret"), json!(-7), json!(null), json!("0x3")] {
            assert_eq!(
                wanted(json!({ "x": x })),
                "/x: expected an integer from 0 to 9, or a string of the form ^0x[0-9a-f]{4}$"
            );
        }
        assert_eq!(
            wanted(json!({"y": "secret"})),
            "/y: expected an integer from 1, or null, or an array"
        );
    }

    #[test]
    fn a_schema_that_is_none_is_refused() {
        assert!(Schema::compile(&json!({"type": "nothing"})).is_err());
    }

    #[test]
    fn a_schema_reaches_for_no_other_document() {
        for reference in [
            "https://example.invalid/schema.json",
            "file:///etc/hostname",
        ] {
            assert!(
                Schema::compile(&json!({"$ref": reference})).is_err(),
                "{reference}"
            );
        }
    }

    #[test]
    fn a_pattern_that_would_backtrack_for_ever_ends() {
        let schema = Schema::compile(&json!({"type": "string", "pattern": "^(a+)+$"})).unwrap();
        assert!(
            schema
                .check(&json!(format!("{}b", "a".repeat(50_000))))
                .is_err()
        );
    }
}
