//! Checks a JSON document against a plugin's own schema, before any of the plugin's code runs.
//!
//! The schema comes from an untrusted plugin, so it may not refer to the network or to files, and
//! its patterns run on a linear-time engine. An error message never contains the rejected value.
//!
//! A check has no limit of its own on time or memory. A server asks [`Cost`] whether it may run one in its own process.

mod cost;
mod elements;
mod first_error;
mod text;
mod words;

use std::sync::Arc;

use aureole_ir::{ELEMENT_PATTERN, parse_element};
use jsonschema::{PatternOptions, ValidationError, Validator, error::ValidationErrorKind};
use serde_json::Value;

pub use self::cost::Cost;

/// Largest compiled size of one pattern; a schema of plain field patterns needs a hundredth.
const PATTERN_BYTES_MAX: usize = 1 << 20;

/// A compiled schema.
#[derive(Clone, Debug)]
pub struct Schema {
    /// The schema as the plugin wrote it. It alone decides whether a document is accepted.
    validator: Arc<Validator>,
    /// The schema rewritten to stop at the first error, if it compiles. It only explains a refusal.
    explainer: Option<Arc<Validator>>,
    /// The rewritten schema's JSON, for describing the allowed forms in an error message.
    source: Arc<Value>,
    /// The JSON as the plugin wrote it.
    original: Arc<Value>,
}

/// The first place where a document breaks its schema.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("{path}: {message}")]
#[non_exhaustive]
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
        let validator = validator(schema)?;
        let source = first_error::rewritten(schema);
        let explainer = match source == *schema {
            true => Some(Arc::clone(&validator)),
            false => self::validator(&source).ok(),
        };
        Ok(Self {
            validator,
            explainer,
            source: Arc::new(source),
            original: Arc::new(schema.clone()),
        })
    }

    /// Checks an input, in which a field element may be a whole number. Returns whether it has put such numbers
    /// in quotes for the plugin.
    pub fn admit(&self, input: &mut Value) -> Result<bool, Mismatch> {
        match self.check(input) {
            Err(_) if elements::quote(&self.original, input) => self.check(input).map(|()| true),
            checked => checked.map(|()| false),
        }
    }

    /// Checks a document. The memory for a refusal does not grow with the number of wrong values.
    pub fn check(&self, document: &Value) -> Result<(), Mismatch> {
        if self.validator.is_valid(document) {
            return Ok(());
        }
        let explainer = self.explainer.as_ref();
        let Some(error) = explainer.and_then(|explainer| explainer.validate(document).err()) else {
            return Err(Mismatch {
                path: String::new(),
                message: "the document does not match the plugin's schema".to_owned(),
            });
        };
        let path = error.instance_path().to_string();
        let message = self.in_words(&error, document.pointer(&path));
        Err(Mismatch {
            path,
            message: message.unwrap_or_else(|| error.masked().to_string()),
        })
    }

    /// Says what is expected, where the validator's own message would not.
    fn in_words(&self, error: &ValidationError<'_>, value: Option<&Value>) -> Option<String> {
        let path = error.schema_path().as_str();
        let form = |form| words::form(&self.source, form);
        let parent = self
            .source
            .pointer(path.rsplit_once('/').map_or("", |it| it.0));
        let is_negative = value.is_some_and(words::is_negative);
        let expected = match error.kind() {
            ValidationErrorKind::Required { .. }
            | ValidationErrorKind::AdditionalProperties { .. } => {
                return Some(format!("{}; {}", error.masked(), words::fields(parent?)?));
            }
            _ if is_negative && parent.is_some_and(|it| it["pattern"] == ELEMENT_PATTERN) => {
                return Some(words::NEGATIVE.to_owned());
            }
            ValidationErrorKind::Pattern { pattern } if pattern == ELEMENT_PATTERN => {
                return Some(parse_element(value?.as_str()?).err()?.to_string());
            }
            ValidationErrorKind::Pattern { pattern } => words::pattern(pattern),
            ValidationErrorKind::Type { .. } => {
                form(self.source.pointer(path.strip_suffix("/type")?)?)
            }
            ValidationErrorKind::FalseSchema => {
                let forms = first_error::alternatives(&self.source, path)?;
                let forms: Vec<String> = forms.iter().map(form).collect();
                forms.join(", or ")
            }
            _ => return None,
        };
        Some(format!("expected {expected}"))
    }
}

fn validator(schema: &Value) -> Result<Arc<Validator>, String> {
    let patterns = PatternOptions::regex()
        .size_limit(PATTERN_BYTES_MAX)
        .dfa_size_limit(PATTERN_BYTES_MAX);
    let options = jsonschema::options().with_pattern_options(patterns);
    let built = options.build(schema).map_err(|error| error.to_string());
    built.map(Arc::new)
}

#[cfg(test)]
mod tests {
    //! A mismatch names the place and never the value.
    #![allow(clippy::unwrap_used, reason = "a test that cannot go on fails")]

    use super::{ELEMENT_PATTERN, Schema, ValidationErrorKind, parse_element};
    use serde_json::{Value, json};

    fn refusal(schema: &Value, document: &Value) -> String {
        let schema = Schema::compile(schema).unwrap();
        schema.check(document).unwrap_err().to_string()
    }

    #[test]
    fn no_refusal_collects_the_errors_of_all_values() {
        let list = json!({"type": "array", "items": {"type": "string"}});
        let either = json!({"anyOf": [list, {"type": "integer"}]});
        let draft_4 = "http://json-schema.org/draft-04/schema#";
        for schema in [
            either.clone(),
            json!({"oneOf": [list, {"type": "integer"}]}),
            json!({"anyOf": [list]}),
            json!({"allOf": [either]}),
            json!({"$ref": "#/$defs/const", "$defs": {"const": either}}),
            json!({"$schema": draft_4, "anyOf": [list, {"type": "integer"}]}),
        ] {
            let document = json!([1, 2, 3]);
            let explainer = Schema::compile(&schema).unwrap().explainer.unwrap();
            let error = explainer.validate(&document).unwrap_err();
            // This kind of error holds no others.
            let is_alone = matches!(error.kind(), ValidationErrorKind::FalseSchema);
            assert!(is_alone, "{schema}: {error:?}");
            assert!(refusal(&schema, &document).contains("expected an array"));
        }
    }

    #[test]
    fn a_mismatch_inside_an_optional_value_names_its_own_place() {
        let list = json!({"type": "array", "items": {"type": "integer", "minimum": 0}});
        let schema = json!({"properties": {"anyOf": {"anyOf": [list, {"type": "null"}]}}});
        assert_eq!(
            refusal(&schema, &json!({"anyOf": [1, "secret", "secret"]})),
            "/anyOf/1: expected an integer from 0"
        );
    }

    #[test]
    fn a_schema_that_refers_into_an_alternative_still_decides() {
        let schema = Schema::compile(&json!({"properties": {
            "x": {"anyOf": [{"type": "integer"}, {"type": "string"}]},
            "y": {"$ref": "#/properties/x/anyOf/0"},
        }}))
        .unwrap();
        assert_eq!(schema.check(&json!({"x": "a", "y": 1})), Ok(()));
        assert!(schema.check(&json!({"y": "a"})).is_err());
    }

    #[test]
    fn a_usual_pattern_is_described_in_words() {
        for (pattern, words) in [
            ("^0x[0-9a-fA-F]{64}$", "of 0x and exactly 64 hex digits"),
            ("^[0-9a-f]{2,8}$", "of 2 to 8 lower-case hex digits"),
            (
                "^(0|[1-9][0-9]{0,38})$",
                "of up to 39 decimal digits without leading zeros",
            ),
            ("^a+$", "that matches the regular expression ^a+$"),
        ] {
            let schema = json!({"items": {"type": "string", "pattern": pattern}});
            for wrong in [json!(["secret"]), json!([7])] {
                let expected = format!("/0: expected a string {words}");
                assert_eq!(refusal(&schema, &wrong), expected);
            }
        }
    }

    #[test]
    fn the_schema_of_a_field_element_accepts_and_refuses_as_the_plugin_does() {
        let schema = json!({"type": "string", "pattern": ELEMENT_PATTERN});
        let schema = Schema::compile(&schema).unwrap();
        for length in 0..80 {
            for (prefix, digit) in [("", "0"), ("", "9"), ("", "a"), ("0", "1"), ("0x", "F")] {
                let text = format!("{prefix}{}", digit.repeat(length));
                let checked = schema.check(&json!(text));
                let parsed = parse_element(&text).map(drop);
                assert_eq!(
                    checked.map_err(|mismatch| mismatch.message),
                    parsed.map_err(|error| error.to_string()),
                    "{text}"
                );
            }
        }
    }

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
                "/x: expected an integer from 0 to 9, or a string of 0x and exactly 4 lower-case hex digits"
            );
        }
        assert_eq!(
            wanted(json!({"y": "secret"})),
            "/y: expected an integer from 1, or null, or an array"
        );
    }

    #[test]
    fn a_number_is_quoted_only_where_a_field_element_must_stand() {
        let element = json!({"$ref": "#/$defs/element"});
        let schema = json!({
            "properties": {
                "pair": {"prefixItems": [{"type": "integer"}, element]},
                "either": {"anyOf": [element, {"type": "integer"}]},
                "next": {"anyOf": [{"$ref": "#"}, {"type": "null"}]},
            },
            "additionalProperties": {"items": element},
            "$defs": {"element": {"type": "string", "pattern": ELEMENT_PATTERN}},
        });
        let mut input = json!({"pair": [1, 2], "either": 3, "next": {"list": [4]}});
        assert_eq!(
            Schema::compile(&schema).unwrap().admit(&mut input),
            Ok(true)
        );
        assert_eq!(
            input,
            json!({"pair": [1, "2"], "either": 3, "next": {"list": ["4"]}})
        );
        assert!(!super::elements::quote(&json!({"$ref": "#"}), &mut input));
    }

    #[test]
    fn a_missing_or_unknown_field_is_answered_with_all_fields() {
        let schema = json!({
            "properties": {"hi": {}, "lo": {}, "salt": {}}, "required": ["hi", "lo"], "additionalProperties": false,
        });
        for document in [json!({}), json!({"input": {"hi": 1, "lo": 0}})] {
            let refusal = refusal(&schema, &document);
            assert!(
                refusal.ends_with("; the fields are `hi`, `lo`, `salt` (optional)"),
                "{refusal}"
            );
        }
    }

    #[test]
    fn a_negative_field_element_is_refused_for_its_sign() {
        let schema = json!({
            "items": {"$ref": "#/$defs/element"}, "$defs": {"element": {"type": "string", "pattern": ELEMENT_PATTERN}},
        });
        for document in [json!([-3]), json!(["-3"])] {
            assert!(
                refusal(&schema, &document).starts_with("/0: is negative"),
                "{document}"
            );
        }
    }

    #[test]
    fn an_invalid_schema_is_refused() {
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
