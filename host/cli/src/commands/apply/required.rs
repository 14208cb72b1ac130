//! Finds the fields that a new JSON Schema requires and the old one did not.

use std::collections::BTreeSet;

use serde_json::Value;

/// Schemas come from plugins, and may refer to themselves. No real input has so many nested objects.
const PAIRS_MAX: usize = 10_000;

/// A longer chain of references is a cycle.
const REFERENCES_MAX: usize = 32;

/// Returns JSON pointers to the new required fields, with `*` for any item of a list.
///
/// The fields inside a new field are left out, and so are the variants of a choice.
pub(super) fn gained(old_root: &Value, new_root: &Value) -> Vec<String> {
    let mut gained = Vec::new();
    // Each entry has the pairs of schemas above it, so that a recursive type is reported once.
    let mut open = vec![(String::new(), old_root, new_root, Vec::new())];
    for _ in 0..PAIRS_MAX {
        let Some((path, old, new, mut above)) = open.pop() else {
            break;
        };
        let (old, new) = (resolve(old_root, old), resolve(new_root, new));
        let pair = (std::ptr::from_ref(old), std::ptr::from_ref(new));
        if above.contains(&pair) {
            continue;
        }
        above.push(pair);
        let below = |name: &str| format!("{path}/{}", name.replace('~', "~0").replace('/', "~1"));
        gained.extend(
            required(new)
                .difference(&required(old))
                .map(|name| below(name)),
        );
        for (name, new) in new["properties"].as_object().into_iter().flatten() {
            if let Some(old) = old["properties"].get(name) {
                open.push((below(name), old, new, above.clone()));
            }
        }
        for keyword in ["items", "additionalProperties"] {
            if let Some((old, new)) = old.get(keyword).zip(new.get(keyword)) {
                open.push((below("*"), old, new, above.clone()));
            }
        }
    }
    gained.sort();
    gained
}

fn required(schema: &Value) -> BTreeSet<&str> {
    let names = schema["required"].as_array().into_iter().flatten();
    names.filter_map(Value::as_str).collect()
}

/// Follows references, and the wrappers around an optional or described type.
fn resolve<'a>(root: &'a Value, mut schema: &'a Value) -> &'a Value {
    for _ in 0..REFERENCES_MAX {
        let reference = schema["$ref"].as_str();
        let target = reference.and_then(|reference| root.pointer(reference.strip_prefix('#')?));
        let parts = ["allOf", "anyOf", "oneOf"].into_iter();
        let parts = parts
            .filter_map(|keyword| schema[keyword].as_array())
            .flatten();
        let parts = Vec::from_iter(parts.filter(|part| part["type"] != "null"));
        schema = match (target, &parts[..]) {
            _ if schema.get("properties").is_some() => break,
            (Some(target), _) => target,
            (None, [only]) => only,
            (None, _) => break,
        };
    }
    schema
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    fn schema(of_holder: &[&str], of_input: &[&str]) -> Value {
        let holder = json!({"$ref": "#/$defs/Holder"});
        json!({
            "required": of_input,
            "properties": {
                "holder": {"anyOf": [holder, {"type": "null"}]},
                "others": {"items": holder},
            },
            "$defs": {"Holder": {"required": of_holder, "properties": {"parent": holder}}},
        })
    }

    #[test]
    fn a_new_required_field_is_found_behind_references_options_and_lists() {
        let (old, new) = (schema(&["age"], &[]), schema(&["age", "land"], &["a/b"]));
        assert_eq!(
            gained(&old, &new),
            ["/a~1b", "/holder/land", "/others/*/land"]
        );
        assert!(gained(&new, &old).is_empty());
    }

    #[test]
    fn a_new_optional_field_and_a_cycle_of_references_gain_nothing() {
        let old = json!({"properties": {"loop": {"$ref": "#/properties/loop"}}});
        let mut new = old.clone();
        new["properties"]["extra"] = json!({"required": ["inner"]});
        assert!(gained(&old, &new).is_empty());
    }
}
