//! Normalizes the OpenAPI document so that [`lost`](super::lost()) passes additions and reports
//! changes that break callers.
//!
//! Requests and responses have opposite rules. A request field must stay known, an optional one
//! must stay optional, and a limit may only widen. A response field must stay, and a required one
//! must stay required. So a schema that is used in both is written down twice.

use std::collections::{BTreeMap, BTreeSet};

use anyhow::Context as _;
use serde_json::{Map, Value, json};

use super::lost::{AT_LEAST, AT_MOST};

/// Where a schema stands.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
enum Direction {
    /// In a request: the caller writes it.
    Sent,
    /// In an answer: the caller reads it.
    Got,
}

/// Limits, by what they limit.
const LIMITS: [(&str, &[&str]); 3] = [
    ("string", &["maxLength", "minLength", "pattern"]),
    ("integer", &["maximum", "minimum"]),
    ("array", &["maxItems", "minItems"]),
];

/// Reads a document.
pub(super) fn read(document: &Value) -> anyhow::Result<Value> {
    let mut named = BTreeSet::new();
    let mut routes = Map::new();
    let paths = document["paths"].as_object().context("no paths")?;
    for (path, operations) in paths {
        for (method, operation) in operations.as_object().context("no operations")? {
            if operation.get("responses").is_some() {
                let name = format!("{} {path}", method.to_uppercase());
                routes.insert(name, route(operation, &mut named));
            }
        }
    }
    // Schemas name others, until all are written down.
    let mut schemas = BTreeMap::new();
    while let Some((direction, name)) = named.pop_first() {
        if schemas.contains_key(&(direction, name.clone())) {
            continue;
        }
        let found = &document["components"]["schemas"][&name];
        let read = schema(found, direction, &mut named);
        schemas.insert((direction, name), read);
    }
    let of = |wanted| -> Map<String, Value> {
        let all = schemas
            .iter()
            .filter(|((direction, _), _)| *direction == wanted);
        all.map(|((_, name), read)| (name.clone(), read.clone()))
            .collect()
    };
    Ok(
        json!({"routes": routes, "in requests": of(Direction::Sent), "in answers": of(Direction::Got)}),
    )
}

fn route(operation: &Value, named: &mut BTreeSet<(Direction, String)>) -> Value {
    let mut read = Map::new();
    let (mut parameters, mut optional) = (Map::new(), Vec::new());
    for parameter in operation["parameters"].as_array().into_iter().flatten() {
        let [name, place] = ["name", "in"].map(|key| parameter[key].as_str().unwrap_or_default());
        let name = format!("{name} in {place}");
        if parameter["required"] != true {
            optional.push(name.clone());
        }
        parameters.insert(name, schema(&parameter["schema"], Direction::Sent, named));
    }
    read.insert("parameters".to_owned(), parameters.into());
    let body = &operation["requestBody"];
    if let Some(content) = body["content"].as_object() {
        if body["required"] != true {
            optional.push("the body".to_owned());
        }
        read.insert(
            "takes".to_owned(),
            contents(content, Direction::Sent, named),
        );
    }
    read.insert("may be left out".to_owned(), json!(optional));
    let answers = operation["responses"].as_object().into_iter().flatten();
    // Refusals are promised by their codes; one that is not made any more is no loss.
    for (status, answer) in answers.filter(|(status, _)| status.starts_with(['2', '3'])) {
        let empty = Map::new();
        let content = answer["content"].as_object().unwrap_or(&empty);
        read.insert(
            format!("answer {status}"),
            contents(content, Direction::Got, named),
        );
    }
    read.into()
}

fn contents(
    content: &Map<String, Value>,
    direction: Direction,
    named: &mut BTreeSet<(Direction, String)>,
) -> Value {
    let types = content.iter();
    let types =
        types.map(|(name, media)| (name.clone(), schema(&media["schema"], direction, named)));
    Value::Object(types.collect())
}

fn schema(found: &Value, direction: Direction, named: &mut BTreeSet<(Direction, String)>) -> Value {
    let mut read = Map::new();
    if let Some(name) = found["$ref"]
        .as_str()
        .and_then(|path| path.rsplit('/').next())
    {
        named.insert((direction, name.to_owned()));
        read.insert("is".to_owned(), name.into());
    }
    let types = match &found["type"] {
        Value::String(one) => vec![one.as_str()],
        more => more
            .as_array()
            .into_iter()
            .flatten()
            .filter_map(Value::as_str)
            .collect(),
    };
    if !types.is_empty() {
        read.insert("types".to_owned(), json!(types));
    }
    if let Some(values) = found["enum"].as_array() {
        read.insert("values".to_owned(), json!(values));
    } else if let Some(value) = found.get("const") {
        read.insert("values".to_owned(), json!([value]));
    }
    if let Some(fields) = found["properties"].as_object() {
        let required: Vec<&str> = found["required"]
            .as_array()
            .into_iter()
            .flatten()
            .filter_map(Value::as_str)
            .collect();
        let is_required = |name: &&String| required.contains(&name.as_str());
        let (name, names): (_, Vec<&String>) = match direction {
            Direction::Sent => (
                "may be left out",
                fields.keys().filter(|name| !is_required(name)).collect(),
            ),
            Direction::Got => ("always there", fields.keys().filter(is_required).collect()),
        };
        read.insert(name.to_owned(), json!(names));
        let fields = fields.iter();
        let fields = fields.map(|(name, field)| (name.clone(), schema(field, direction, named)));
        read.insert("fields".to_owned(), Value::Object(fields.collect()));
    }
    for key in ["items", "additionalProperties"] {
        if found[key].is_object() {
            read.insert(key.to_owned(), schema(&found[key], direction, named));
        }
    }
    for key in ["anyOf", "oneOf", "allOf"] {
        if let Some(several) = found[key].as_array() {
            // Constants beside each other are what an `enum` says.
            let constants = several.iter().map(|one| one.get("const").cloned());
            if let Some(values) = constants.collect::<Option<Vec<Value>>>() {
                read.insert("types".to_owned(), json!(["string"]));
                read.insert("values".to_owned(), values.into());
                continue;
            }
            let several = several.iter().map(|one| schema(one, direction, named));
            read.insert("one of".to_owned(), several.collect());
        }
    }
    if direction == Direction::Sent {
        let limited = LIMITS.iter().filter(|(kind, _)| types.contains(kind));
        let (given, free): (Vec<&str>, _) = limited
            .flat_map(|(_, limits)| *limits)
            .partition(|limit| found.get(**limit).is_some());
        for limit in given {
            let name = match limit.get(..3) {
                Some("max") => format!("{AT_MOST} ({limit})"),
                Some("min") => format!("{AT_LEAST} ({limit})"),
                _ => limit.to_owned(),
            };
            read.insert(name, found[limit].clone());
        }
        if !free.is_empty() {
            read.insert("not limited by".to_owned(), json!(free));
        }
    }
    read.into()
}

#[cfg(test)]
mod tests {
    //! What narrows a request or an answer is found, what widens it is not.

    use serde_json::{Value, json};

    use super::super::lost;
    use super::read;

    fn document() -> Value {
        json!({
            "paths": {"/tasks": {"post": {
                "parameters": [{"name": "wait", "in": "query", "schema": {"type": "string"}}],
                "requestBody": {"required": true, "content": {"application/json": {"schema": {"$ref": "#/components/schemas/Task"}}}},
                "responses": {"200": {"content": {"application/json": {"schema": {"$ref": "#/components/schemas/Task"}}}}},
            }}},
            "components": {"schemas": {"Task": {
                "type": "object",
                "required": ["id"],
                "properties": {
                    "id": {"type": "string", "enum": ["a", "b"]},
                    "limit": {"type": "integer", "maximum": 9},
                },
            }}},
        })
    }

    /// How many sentences a change is worth.
    fn lost_by(change: impl Fn(&mut Value)) -> anyhow::Result<usize> {
        let mut changed = document();
        change(&mut changed);
        Ok(lost(&read(&document())?, &read(&changed)?).len())
    }

    #[test]
    fn only_a_narrowed_schema_is_a_breaking_change() -> anyhow::Result<()> {
        fn task(document: &mut Value) -> &mut Value {
            &mut document["components"]["schemas"]["Task"]
        }
        let limit = |most| {
            move |document: &mut Value| {
                task(document)["properties"]["limit"]["maximum"] = json!(most)
            }
        };
        assert_eq!((lost_by(limit(10))?, lost_by(limit(8))?), (0, 1));
        let unlimited = |document: &mut Value| {
            task(document)["properties"]["limit"] = json!({"type": "integer"})
        };
        assert_eq!(lost_by(unlimited)?, 0);
        // Required in a request is narrower, always there in an answer is more.
        assert_eq!(
            lost_by(|document| task(document)["required"] = json!(["id", "limit"]))?,
            1
        );
        assert_eq!(
            lost_by(|document| task(document)["required"] = json!([]))?,
            1
        );
        assert_eq!(
            lost_by(|document| task(document)["properties"]["more"] = json!({"type": "string"}))?,
            0
        );
        assert_eq!(
            lost_by(|document| task(document)["properties"]["id"]["enum"] = json!(["a"]))?,
            2
        );
        assert_eq!(
            lost_by(|document| task(document)["properties"]["id"]["maxLength"] = json!(5))?,
            1
        );
        assert_eq!(lost_by(|document| document["paths"] = json!({}))?, 3);
        Ok(())
    }
}
