//! Reads the numbers of a plugin's input, without knowing its schema.

use std::collections::BTreeMap;

use aureole_ir::{FieldElement, parse_element};
use serde_json::Value;

/// The numbers that a plugin may take from this input, for [`Search::input`](crate::Search::input). Signs and decimal
/// points are dropped. A string of hex digits counts in both byte orders, and so does a list of 32 bytes.
#[must_use]
pub fn numbers_in(input: &Value) -> Vec<FieldElement> {
    match input {
        Value::Null => Vec::new(),
        Value::Bool(bit) => readings(if *bit { "1" } else { "0" }),
        Value::Number(number) => readings(&number.to_string()),
        Value::String(text) => readings(text),
        Value::Object(fields) => fields.values().flat_map(numbers_in).collect(),
        Value::Array(items) => {
            let byte = |it: &Value| {
                u8::try_from(it.as_u64()?)
                    .ok()
                    .map(|it| format!("{it:02x}"))
            };
            let digits: Option<String> = items.iter().map(byte).collect();
            let whole = digits
                .filter(|_| items.len() == 32)
                .map(|it| readings(&format!("0x{it}")));
            items
                .iter()
                .flat_map(numbers_in)
                .chain(whole.unwrap_or_default())
                .collect()
        }
    }
}

/// Reads public inputs by name, each a field element or a list of them, as an example gives them.
///
/// # Errors
/// Names the public input that is neither.
pub fn public_inputs_in(given: &Value) -> Result<BTreeMap<String, Vec<FieldElement>>, String> {
    let given = given
        .as_object()
        .ok_or("public inputs must be an object that has them by name")?;
    let read = |(name, values): (&String, &Value)| {
        let values = values
            .as_array()
            .map_or(std::slice::from_ref(values), Vec::as_slice);
        let element = |it: &Value| parse_element(it.as_str().unwrap_or(&it.to_string()));
        let values: Result<_, _> = values.iter().map(element).collect();
        let values = values.map_err(|error| format!("the public input `{name}` {error}"))?;
        Ok((name.clone(), values))
    };
    given.iter().map(read).collect()
}

fn readings(text: &str) -> Vec<FieldElement> {
    let text = text.trim_start_matches('-').replacen('.', "", 1);
    let hex = text.strip_prefix("0x").unwrap_or(&text);
    let mut numbers = Vec::from_iter(parse_element(&format!(
        "{:0>1}",
        text.trim_start_matches('0')
    )));
    if (numbers.is_empty() || hex.len() == 64)
        && let Ok(mut number) = parse_element(&format!("0x{hex}"))
    {
        numbers.push(number);
        number.0[..hex.len().div_ceil(2)].reverse();
        numbers.push(number);
    }
    numbers.dedup();
    numbers
}
