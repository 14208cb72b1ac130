//! An upper bound on the work of a schema, found without compiling it.
//!
//! Only plain schemas have one: their keywords are listed here, and their references form no cycle. The SDK writes
//! such schemas. A server checks against any other schema in a process that it can stop.

use serde_json::Value;

/// The steps that one check may take. A step is about what one state of a pattern costs for one byte of text, some
/// nanoseconds at the worst. This allows 50 KiB of field elements.
const STEPS_MAX: u64 = 1 << 24;

/// The steps of a check that costs no more than the rest of a submission: about a dozen field elements.
const TINY_STEPS_MAX: u64 = 1 << 18;

/// The largest document. As a value, it may take a hundred times as much memory.
const DOCUMENT_BYTES_MAX: usize = 128 << 10;

/// The steps of a schema without keywords. A refused document is checked up to four times.
const SCHEMA_STEPS: u64 = 8;

/// The largest size of a schema with its references written out. It bounds the compilation and this estimate.
const SIZE_MAX: u64 = 20_000;

/// What compiling a pattern adds to that size, whatever its states.
const PATTERN_SIZE: u64 = 200;

/// The deepest nesting of schemas and references. It also ends a cycle.
const DEPTH_MAX: u32 = 32;

/// The most that a schema costs for each byte of a document.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Cost {
    steps_per_byte: u64,
}

/// A walk through one schema.
struct Estimate<'s> {
    root: &'s Value,
    size: u64,
}

impl Cost {
    /// Returns the cost of a plain schema.
    #[must_use]
    pub fn of(schema: &Value) -> Option<Self> {
        let mut estimate = Estimate {
            root: schema,
            size: 0,
        };
        let steps_per_byte = estimate.steps(schema, 0)?;
        Some(Self { steps_per_byte })
    }

    /// Whether any document of so many bytes is checked in a moment.
    #[must_use]
    pub const fn is_small(self, bytes: usize) -> bool {
        bytes <= DOCUMENT_BYTES_MAX && self.steps_per_byte.saturating_mul(bytes as u64) <= STEPS_MAX
    }

    /// Whether such a check is even too short for a thread of its own.
    #[must_use]
    pub const fn is_tiny(self, bytes: usize) -> bool {
        self.steps_per_byte.saturating_mul(bytes as u64) <= TINY_STEPS_MAX
    }
}

impl Estimate<'_> {
    /// Returns a schema's steps for each byte.
    fn steps(&mut self, schema: &Value, depth: u32) -> Option<u64> {
        self.grow(SCHEMA_STEPS)?;
        if schema.is_boolean() {
            return Some(SCHEMA_STEPS);
        }
        let keywords = schema.as_object().filter(|_| depth < DEPTH_MAX)?;
        let depth = depth + 1;
        let mut own = SCHEMA_STEPS;
        // Each item or member meets only one of the inner schemas.
        let mut inner = 0;
        for (keyword, value) in keywords {
            match keyword.as_str() {
                "title" | "description" | "examples" | "default" | "deprecated" | "$comment" => {}
                "type" | "minimum" | "maximum" | "exclusiveMinimum" | "exclusiveMaximum" => {}
                "minItems" | "maxItems" | "minLength" | "maxLength" | "minProperties"
                | "maxProperties" => {}
                "$schema" if depth == 1 => {}
                "format" if is_number_format(value.as_str()?) => {}
                extension if extension.starts_with("x-") => {}
                "const" | "enum" | "required" => own += self.grow(value.to_string().len() as u64)?,
                "pattern" => {
                    self.grow(PATTERN_SIZE)?;
                    own += self.grow(states(value.as_str()?)?)?;
                }
                "$ref" => own += self.steps(definition(self.root, value.as_str()?)?, depth)?,
                "allOf" | "anyOf" | "oneOf" => {
                    for form in value.as_array()? {
                        own += self.steps(form, depth)?;
                    }
                }
                "items" | "additionalProperties" => inner = inner.max(self.steps(value, depth)?),
                "prefixItems" => inner = inner.max(self.most(value.as_array()?, depth)?),
                "properties" => {
                    let members = value.as_object()?;
                    // The validator may look for each name in each object.
                    own += members.len() as u64;
                    inner = inner.max(self.most(members.values(), depth)?);
                }
                // Definitions cost only where they are used, but they too must be plain.
                "$defs" | "definitions" => _ = self.most(value.as_object()?.values(), depth)?,
                _ => return None,
            }
        }
        Some(own + inner)
    }

    fn most<'v>(
        &mut self,
        schemas: impl IntoIterator<Item = &'v Value>,
        depth: u32,
    ) -> Option<u64> {
        let mut schemas = schemas.into_iter();
        schemas.try_fold(0, |most: u64, schema| {
            Some(most.max(self.steps(schema, depth)?))
        })
    }

    /// Adds to the size, and returns the addition unless the schema is too large now.
    fn grow(&mut self, more: u64) -> Option<u64> {
        self.size = self.size.saturating_add(more);
        (self.size <= SIZE_MAX).then_some(more)
    }
}

/// Whether a format only names a type of Rust, such as `uint32`. The validator ignores those.
fn is_number_format(format: &str) -> bool {
    let name = format.trim_end_matches(|letter: char| letter.is_ascii_digit());
    matches!(name, "int" | "uint" | "float" | "double")
}

/// Resolves a reference to one of the root's definitions, if its name needs no escapes.
fn definition<'s>(root: &'s Value, reference: &str) -> Option<&'s Value> {
    let (list, name) = reference.strip_prefix("#/")?.split_once('/')?;
    let is_plain = |byte: u8| byte.is_ascii_alphanumeric() || b"_-.".contains(&byte);
    if !matches!(list, "$defs" | "definitions") || !name.bytes().all(is_plain) {
        return None;
    }
    root.get(list)?.get(name)
}

/// Bounds the states of a pattern that has only ASCII characters and classes, and repeats no group by a count.
fn states(pattern: &str) -> Option<u64> {
    let is_plain =
        |byte: u8| byte.is_ascii_alphanumeric() || b"^$|()[]{},-_+*?/=: ".contains(&byte);
    // Flags and negated classes bring in all of Unicode, and counts of counts multiply.
    let costly = ["(?", "[^", "){", "}{", "?{", "*{", "+{", " {"];
    if !pattern.bytes().all(is_plain) || costly.iter().any(|part| pattern.contains(part)) {
        return None;
    }
    let mut states = pattern.len() as u64;
    for counted in pattern.split('{').skip(1) {
        let (counts, _) = counted.split_once('}')?;
        let most = counts.trim_end_matches(',').rsplit(',').next()?;
        states += u64::from(most.parse::<u16>().ok()?);
    }
    Some(states)
}

#[cfg(test)]
mod tests {
    #![allow(clippy::unwrap_used, reason = "a test that cannot go on fails")]

    use aureole_ir::ELEMENT_PATTERN;
    use serde_json::{Map, json};

    use super::*;

    #[test]
    fn a_list_of_some_hundred_field_elements_is_a_small_check() {
        let cost = Cost::of(&json!({
            "$schema": "https://json-schema.org/draft/2020-12/schema",
            "type": "object",
            "properties": {
                "index": {"type": "integer", "format": "uint32", "minimum": 0},
                "leaves": {"type": "array", "items": {"$ref": "#/$defs/Element"}},
                "salt": {"anyOf": [{"$ref": "#/$defs/Element"}, {"type": "null"}]},
            },
            "required": ["index", "leaves"],
            "additionalProperties": false,
            "$defs": {"Element": {"type": "string", "pattern": ELEMENT_PATTERN}},
        }))
        .unwrap();
        assert!(
            cost.is_small(40 << 10) && !cost.is_small(100 << 10),
            "{cost:?}"
        );
    }

    #[test]
    fn a_long_count_in_a_pattern_leaves_only_short_documents_small() {
        let cost = Cost::of(&json!({"pattern": "1[01]{5000}2"})).unwrap();
        assert!(cost.is_tiny(10) && !cost.is_tiny(1000), "{cost:?}");
        assert!(cost.is_small(1000) && !cost.is_small(10_000), "{cost:?}");
    }

    #[test]
    fn a_schema_whose_work_can_multiply_has_no_bound() {
        let doubling = (0..30).map(|level| {
            let next = json!({"$ref": format!("#/$defs/d{}", level + 1)});
            (format!("d{level}"), json!({"anyOf": [next, next]}))
        });
        let mut doubling = Map::from_iter(doubling);
        doubling.insert("d30".to_owned(), json!(false));
        for schema in [
            json!({"$ref": "#/$defs/d18", "$defs": doubling}),
            json!({"$ref": "#/$defs/a", "$defs": {"a": {"items": {"$ref": "#/$defs/a"}}}}),
            json!({"items": {"$ref": "#"}}),
            json!({"$ref": "#/default", "default": {}}),
            json!({"$defs": {"unused": {"$id": "other"}}}),
            json!({"uniqueItems": true}),
            json!({"unevaluatedProperties": false}),
            json!({"patternProperties": {"a": {}}}),
            json!({"format": "regex"}),
            json!({"pattern": "(a{99}){99}"}),
            json!({"pattern": "a{99}{99}"}),
            json!({"pattern": "\\p{L}"}),
            json!({"allOf": vec![json!({"pattern": "a"}); 200]}),
        ] {
            assert_eq!(Cost::of(&schema), None, "{schema}");
        }
    }
}
