//! Describes in words which values a part of a schema accepts.

use aureole_ir::ELEMENT_PATTERN;
use serde_json::Value;

/// The refusal of a negative number where a field element must stand.
pub(super) const NEGATIVE: &str = "is negative, and a field element has no sign: for -n, write the field's modulus minus n, in quotes";

/// The most fields that a message names, so that it stays a few lines long.
const FIELDS_MAX: usize = 24;

/// Whether a value is a negative number, with or without quotes.
pub(super) fn is_negative(value: &Value) -> bool {
    let digits = value.as_str().and_then(|it| it.strip_prefix('-'));
    value.as_f64().is_some_and(|it| it < 0.0)
        || digits.is_some_and(|it| it.starts_with(|it: char| it.is_ascii_digit()))
}

/// Lists the fields of an object's schema.
pub(super) fn fields(form: &Value) -> Option<String> {
    let fields = form["properties"].as_object().filter(|it| !it.is_empty())?;
    let required = form["required"].as_array().map_or(&[][..], Vec::as_slice);
    let named =
        fields
            .keys()
            .take(FIELDS_MAX)
            .map(|name| match required.iter().any(|it| it == name) {
                true => format!("`{name}`"),
                false => format!("`{name}` (optional)"),
            });
    let more = (fields.len() > FIELDS_MAX).then(|| "...".to_owned());
    Some(format!(
        "the fields are {}",
        Vec::from_iter(named.chain(more)).join(", ")
    ))
}

/// Describes one schema. `root` is the document that its `$ref` points into.
pub(super) fn form(root: &Value, form: &Value) -> String {
    let reference = form["$ref"].as_str().and_then(|at| at.strip_prefix('#'));
    let form = reference.and_then(|at| root.pointer(at)).unwrap_or(form);
    if let Some(value) = form.get("const") {
        return value.to_string();
    }
    let kinds: Vec<&str> = match &form["type"] {
        Value::Array(kinds) => kinds.iter().filter_map(Value::as_str).collect(),
        kind => vec![kind.as_str().unwrap_or_default()],
    };
    let kinds: Vec<String> = kinds.into_iter().map(|kind| typed(kind, form)).collect();
    kinds.join(", or ")
}

/// Describes the strings that match a regular expression. Only an unusual one is quoted.
pub(super) fn pattern(pattern: &str) -> String {
    if pattern == ELEMENT_PATTERN {
        return "a field element in quotes: decimal digits, or 0x and 1 to 64 hex digits"
            .to_owned();
    }
    hexadecimal(pattern)
        .or_else(|| decimal(pattern))
        .unwrap_or_else(|| format!("a string that matches the regular expression {pattern}"))
}

fn typed(kind: &str, form: &Value) -> String {
    let bounds = [("minimum", "from"), ("maximum", "to")].map(|(name, word)| {
        let bound = form.get(name).filter(|bound| bound.is_number());
        bound.map_or_else(String::new, |bound| format!(" {word} {bound}"))
    });
    match (kind, form["pattern"].as_str(), form["title"].as_str()) {
        ("integer", ..) => format!("an integer{}", bounds.concat()),
        ("number", ..) => format!("a number{}", bounds.concat()),
        ("string", Some(regex), _) => pattern(regex),
        ("object" | "array", _, Some(title)) => format!("an {kind} ({title})"),
        ("object" | "array", ..) => format!("an {kind}"),
        ("null", ..) => "null".to_owned(),
        ("", _, title) => title.unwrap_or("another form of its schema").to_owned(),
        _ => format!("a {kind}"),
    }
}

/// Describes patterns such as `^0x[0-9a-f]{64}$`.
fn hexadecimal(pattern: &str) -> Option<String> {
    let pattern = pattern.strip_prefix('^')?.strip_suffix("}$")?;
    let (prefix, rest) = pattern.split_once('[')?;
    let (class, count) = rest.split_once("]{")?;
    let prefix = match prefix {
        "0x" => "0x and ",
        "" => "",
        _ => return None,
    };
    let case = match class {
        "0-9a-fA-F" | "0-9A-Fa-f" | "a-fA-F0-9" => "",
        "0-9a-f" | "a-f0-9" => "lower-case ",
        _ => return None,
    };
    let number = |digits: &str| digits.parse::<u32>().ok();
    let count = match count.split_once(',') {
        Some((least, most)) => format!("{} to {}", number(least)?, number(most)?),
        None => format!("exactly {}", number(count)?),
    };
    Some(format!("a string of {prefix}{count} {case}hex digits"))
}

/// Describes the pattern of the SDK's `Decimal`, of any length.
fn decimal(pattern: &str) -> Option<String> {
    let more = pattern.strip_prefix("^(0|[1-9][0-9]{0,")?;
    let more: u32 = more.strip_suffix("})$")?.parse().ok()?;
    let most = more.saturating_add(1);
    Some(format!(
        "a string of up to {most} decimal digits without leading zeros"
    ))
}
