//! The JSON Schemas of a circuit's parameters and of its input.
//!
//! Each signal has its declared shape, from which the console makes a form. circom also takes the same values in any
//! other nesting, which no schema can count. So a second alternative lets those pass, and the adapter judges them.

use aureole_circom_check::R1cs;
use aureole_circom_tables::Input;
use aureole_ir::ELEMENT_PATTERN;
use aureole_proof_file::Comparisons;
use serde_json::{Map, Value, json};

/// A node takes no longer schema.
const BYTES_MAX: usize = 64 << 10;

/// circom has fixed the parameters, so the schema allows none.
pub(crate) fn of_params(compare: &Comparisons) -> String {
    let mut schema = json!({"type": "object", "additionalProperties": false});
    if !compare.is_empty() {
        schema["x-aureole"] = json!({"compare": compare});
    }
    schema.to_string()
}

pub(crate) fn of_inputs(inputs: &[Input], r1cs: &R1cs, has_receipts: bool) -> String {
    // `x-direct` tells the search for missing constraints that an input without a cell is in no constraint.
    let is_direct = !may_have_substituted_inputs(r1cs);
    let mut properties = Map::new();
    let mut required = Vec::new();
    for (input, fields) in members(inputs, "") {
        let other = if input.is_bus {
            "#/$defs/bus"
        } else {
            "#/$defs/values"
        };
        let schema = json!({"anyOf": [declared(input, fields), {"$ref": other, "x-form": false}]});
        properties.insert(input.name.clone(), schema);
        // A bus may come under the names of its fields.
        if !input.is_bus {
            required.push(&input.name);
        }
    }
    let other_form = |types: &[&str]| {
        json!({
            "description": "The same values in another nesting, as integers, booleans or strings.",
            "type": types,
        })
    };
    let schema = json!({
        "type": "object",
        "properties": properties,
        "required": required,
        "x-direct": is_direct,
        "$defs": {
            "number": {"type": "string", "pattern": ELEMENT_PATTERN},
            "values": other_form(&["string", "integer", "boolean", "array"]),
            "bus": other_form(&["string", "integer", "boolean", "array", "object"]),
        },
    });
    let short = json!({"type": "object", "description": "The circuit's input signals.", "x-direct": is_direct});
    let [whole, short] = [schema, short].map(|mut schema| {
        if has_receipts {
            schema["x-aureole-anonymous"] = false.into();
        }
        schema.to_string()
    });
    if whole.len() > BYTES_MAX {
        short
    } else {
        whole
    }
}

/// `--O2` solves each linear constraint for a private signal, which may be an input. The other levels drop an input
/// only if it is in no constraint, or equals another signal.
fn may_have_substituted_inputs(r1cs: &R1cs) -> bool {
    let mut linear = r1cs
        .constraints()
        .filter(|[a, ..]| a.terms().next().is_none());
    let has_private = linear.any(|[.., c]| c.terms().any(|(wire, _)| wire > r1cs.public_signals()));
    let has_product = r1cs.constraints().any(|[a, ..]| a.terms().next().is_some());
    has_product && !has_private
}

/// The inputs whose names are the prefix and one more word, each with the inputs inside it.
fn members<'a>(
    inputs: &'a [Input],
    prefix: &str,
) -> impl Iterator<Item = (&'a Input, &'a [Input])> {
    let is_member = move |input: &Input| {
        input
            .name
            .strip_prefix(prefix)
            .is_some_and(|word| !word.contains('.'))
    };
    let members = inputs
        .iter()
        .enumerate()
        .filter(move |(_, input)| is_member(input));
    members.map(|(index, input)| {
        let later = &inputs[index + 1..];
        let inside = later.partition_point(|field| field.first < input.first + input.size);
        (input, &later[..inside])
    })
}

fn declared(input: &Input, fields: &[Input]) -> Value {
    let mut schema = json!({"$ref": "#/$defs/number"});
    if input.is_bus {
        let prefix = format!("{}{}.", input.name, "[0]".repeat(input.dimensions.len()));
        let mut properties = Map::new();
        let mut required = Vec::new();
        for (field, inside) in members(fields, &prefix) {
            let name = &field.name[prefix.len()..];
            properties.insert(name.to_owned(), declared(field, inside));
            required.push(name);
        }
        schema = json!({"type": "object", "properties": properties, "required": required});
    }
    for length in input.dimensions.iter().rev() {
        schema = json!({"type": "array", "items": schema, "minItems": length, "maxItems": length});
    }
    schema
}
