//! Quotes whole numbers where a schema asks for a field element.
//!
//! A client cannot know which of its integers are field elements, and plugins read those only as strings.

use aureole_ir::ELEMENT_PATTERN;
use serde_json::Value;

/// Subschemas that are looked at for one value. A plugin's references may form a cycle.
const FORMS_MAX: usize = 32;

/// Returns whether the document has changed.
pub(super) fn quote(schema: &Value, document: &mut Value) -> bool {
    visit(schema, &forms(schema, [schema]), document)
}

fn visit(root: &Value, own: &[&Value], value: &mut Value) -> bool {
    let mut changed = false;
    match value {
        _ if own.is_empty() => {}
        Value::Number(number) if number.is_u64() => {
            changed = own.iter().any(|it| it["pattern"] == ELEMENT_PATTERN)
                && !own.iter().any(|it| is_numeric(&it["type"]));
            if changed {
                *value = number.to_string().into();
            }
        }
        Value::Array(items) => {
            for (at, item) in items.iter_mut().enumerate() {
                let inner = own
                    .iter()
                    .filter_map(|it| it["prefixItems"].get(at).or(it.get("items")));
                changed |= visit(root, &forms(root, inner), item);
            }
        }
        Value::Object(members) => {
            for (name, member) in members {
                let inner = own.iter().filter_map(|it| {
                    it["properties"]
                        .get(name)
                        .or(it.get("additionalProperties"))
                });
                changed |= visit(root, &forms(root, inner), member);
            }
        }
        _ => {}
    }
    changed
}

fn is_numeric(kind: &Value) -> bool {
    kind == "integer"
        || kind == "number"
        || kind.as_array().is_some_and(|it| it.iter().any(is_numeric))
}

/// These schemas, with their references and alternatives.
fn forms<'a>(root: &'a Value, first: impl IntoIterator<Item = &'a Value>) -> Vec<&'a Value> {
    let (mut all, mut at) = (Vec::from_iter(first), 0);
    while let Some(&form) = all.get(at) {
        let target = form["$ref"]
            .as_str()
            .and_then(|it| root.pointer(it.strip_prefix('#')?));
        let lists = ["anyOf", "oneOf", "allOf"]
            .into_iter()
            .filter_map(|it| form[it].as_array());
        let room = FORMS_MAX.saturating_sub(all.len());
        all.extend(target.into_iter().chain(lists.flatten()).take(room));
        at += 1;
    }
    all
}
