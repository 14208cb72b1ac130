//! Regular expressions for the texts in JSON Schemas.
//!
//! The parsers are in the types themselves; tests of the gateway check that both agree.

use schemars::Schema;
use serde_json::{Value, json};

/// The id of a task.
pub(crate) const TASK: &str = "^tsk_[0-9a-f]{32}$";

/// The id of a circuit.
pub(crate) const CIRCUIT: &str = "^cir_[0-9a-f]{32}$";

/// The name of a tenant.
pub(crate) const TENANT: &str = "^[a-z0-9-]{1,63}$";

/// Text without control characters.
pub(crate) const PLAIN: &str = "^[^\\x00-\\x1f\\x7f-\\x9f]*$";

/// A SHA-256.
pub(crate) const DIGEST: &str = "^[0-9a-f]{64}$";

/// A reference to a plugin: a name, a name and a version, or a digest.
pub(crate) const PLUGIN: &str = "^([0-9a-f]{64}|[a-z0-9-]{1,63}(@[0-9][A-Za-z0-9.+-]{0,63})?)$";

/// A field element, in hexadecimal with `0x` or in decimal.
pub(crate) const ELEMENT: &str = "^(0x[0-9a-fA-F]{1,64}|0|[1-9][0-9]{0,62}|[1-9][0-9]{64,76})$";

/// An instant of RFC 3339, in UTC or with an offset.
pub(crate) const INSTANT: &str = "^[0-9]{4}-[0-9]{2}-[0-9]{2}[Tt][0-9]{2}:[0-9]{2}:[0-9]{2}(\\.[0-9]{1,9})?([Zz]|[+-]([01][0-9]|2[0-3]):[0-5][0-9])$";

/// Standard base64 with padding.
pub(crate) const BASE64: &str = "^([A-Za-z0-9+/]{4})*([A-Za-z0-9+/]{2}==|[A-Za-z0-9+/]{3}=)?$";

/// Rewrites the schema of a submission as a `oneOf`: a circuit, or a plugin with optional
/// parameters. Each alternative is complete, because client generators ignore fields outside it.
pub(crate) fn one_target(schema: &mut Schema) {
    targets(schema, "Task", "input");
}

/// As [`one_target`], for a submission of several inputs.
pub(crate) fn one_target_together(schema: &mut Schema) {
    targets(schema, "Together", "inputs");
}

fn targets(schema: &mut Schema, kind: &str, input: &str) {
    let form = |title: &str, target: &str, without: &[&str]| {
        let mut form = schema.clone();
        form.remove("description");
        form.insert("title".to_owned(), format!("{kind}{title}").into());
        form.insert("required".to_owned(), json!([target, input]));
        let fields = form.get_mut("properties").and_then(Value::as_object_mut);
        for (name, field) in fields.into_iter().flatten() {
            if without.contains(&name.as_str()) {
                // Only null fits. Client generators have no type for `"type": "null"`.
                *field = json!({"type": ["string", "null"], "not": {"type": "string"}});
            } else if name == target {
                never_null(field);
            }
        }
        form
    };
    let of_circuit = form("OfCircuit", "circuit", &["plugin", "params"]);
    let of_plugin = form("OfPlugin", "plugin", &["circuit"]);
    let mut whole = schemars::json_schema!({"oneOf": [of_circuit, of_plugin]});
    if let Some(says) = schema.remove("description") {
        whole.insert("description".to_owned(), says);
    }
    *schema = whole;
}

/// Joins the forms `private` and `public` of a plugin's sharing, because generated Go tells forms apart only by their
/// fields. Generated TypeScript tries forms in the order of their titles, and must try the one with the list first.
pub(crate) fn sharing(schema: &mut Schema) {
    if let Some(Value::Array(forms)) = schema.get_mut("oneOf")
        && let [private, shared, _public] = forms.as_mut_slice()
    {
        shared["title"] = "SharingWithList".into();
        private["title"] = "SharingWithoutList".into();
        private["description"] = "No other tenant, or all tenants.".into();
        private["properties"]["visibility"] =
            json!({"type": "string", "enum": ["private", "public"]});
        forms.pop();
    }
}

/// Removes null from the allowed values of an optional field.
fn never_null(field: &mut Value) {
    let Some(field) = field.as_object_mut() else {
        return;
    };
    let real = |forms: &Value, is_null: fn(&Value) -> bool| {
        let mut forms = forms.as_array().into_iter().flatten();
        forms.find(|form| !is_null(form)).cloned()
    };
    let kind = field
        .get("type")
        .and_then(|kinds| real(kinds, |kind| kind == "null"));
    field.extend(kind.map(|kind| ("type".to_owned(), kind)));
    let form = field.remove("anyOf");
    let form = form.and_then(|forms| real(&forms, |form| form["type"] == "null"));
    if let Some(Value::Object(form)) = form {
        field.extend(form);
    }
}
