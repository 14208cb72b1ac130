//! Rewrites a schema so that the validator stops at the first error.
//!
//! Where `anyOf` or `oneOf` fails, the validator collects every error of every alternative: hundreds
//! of bytes for each wrong value. As the condition of an `if`, the same keyword yields only yes or no.

use serde_json::{Map, Value, json};

/// Keywords whose value is a schema or a list of schemas.
const NESTED: [&str; 15] = [
    "additionalItems",
    "additionalProperties",
    "allOf",
    "anyOf",
    "contains",
    "else",
    "if",
    "items",
    "not",
    "oneOf",
    "prefixItems",
    "propertyNames",
    "then",
    "unevaluatedItems",
    "unevaluatedProperties",
];

/// Keywords whose value has a schema for each name.
const NAMED: [&str; 6] = [
    "$defs",
    "definitions",
    "dependencies",
    "dependentSchemas",
    "patternProperties",
    "properties",
];

/// Returns a schema that accepts the same documents, without alternatives outside an `if`.
///
/// A `$ref` into an alternative no longer resolves, so the result may fail to compile.
pub(super) fn rewritten(schema: &Value) -> Value {
    let mut schema = schema.clone();
    // `if` exists since draft 7. Older drafts would ignore it.
    let is_old = |draft: &str| draft.contains("draft-04") || draft.contains("draft-06");
    if let Some(draft) = schema.get_mut("$schema")
        && draft.as_str().is_some_and(is_old)
    {
        *draft = "http://json-schema.org/draft-07/schema#".into();
    }
    rewrite(&mut schema);
    schema
}

/// Returns the alternatives that failed, if `path` is the place of a rewritten keyword's error.
pub(super) fn alternatives<'s>(schema: &'s Value, path: &str) -> Option<&'s Vec<Value>> {
    let condition = schema.pointer(path.strip_suffix("/else")?)?.get("if")?;
    let forms = condition.get("anyOf").or_else(|| condition.get("oneOf"));
    forms?.as_array()
}

fn rewrite(schema: &mut Value) {
    let keywords = match schema {
        Value::Array(schemas) => return schemas.iter_mut().for_each(rewrite),
        Value::Object(keywords) => keywords,
        _ => return,
    };
    for (keyword, value) in keywords.iter_mut() {
        if NESTED.contains(&keyword.as_str()) {
            rewrite(value);
        } else if NAMED.contains(&keyword.as_str()) {
            let named = value.as_object_mut().into_iter().flat_map(Map::values_mut);
            named.for_each(rewrite);
        }
    }
    for keyword in ["anyOf", "oneOf"] {
        let Some(forms) = keywords.remove(keyword) else {
            continue;
        };
        let absent = json!({"type": "null"});
        let condition = match forms.as_array().map(Vec::as_slice) {
            // An optional value: the error is inside the value.
            Some([form, other] | [other, form]) if keyword == "anyOf" && *other == absent => {
                json!({"if": absent, "else": form})
            }
            _ => json!({"if": {keyword: forms}, "else": false}),
        };
        if let Value::Array(all) = keywords.entry("allOf").or_insert_with(|| json!([])) {
            all.push(condition);
        }
    }
}
