//! Generates the JSON document from the table of operations.

use std::collections::BTreeMap;

use aureole_api::{MEDIA_TYPE, Problem, codes::Code};
use schemars::{
    Schema, SchemaGenerator,
    generate::SchemaSettings,
    transform::{RecursiveTransform, ReplaceBoolSchemas},
};
use serde_json::{Map, Value, json};

use crate::{
    Access,
    routes::operations::{Body, Operation, Parameter, Reply, Shape},
};

const ABOUT: &str = "Submit tasks to a node or cluster and get proofs. Responses are JSON \
    regardless of `accept`. Except for health, error codes and this document, every operation \
    needs an API key with one of the roles that it lists. Every error is a problem document with \
    a stable code, and each operation lists its codes.";

/// The groups, in display order.
const TAGS: [&str; 8] = [
    "plugins", "circuits", "tasks", "proofs", "receipts", "webhooks", "tenants", "node",
];

/// The name of the one security scheme.
const KEY: &str = "key";

/// The extension field that lists the error codes of one status.
const CODES: &str = "x-codes";

/// The location of the types' schemas.
const SCHEMAS: &str = "/components/schemas";

/// Turns types into schemas that refer to the document's components.
struct Schemas {
    /// For requests: a field with a default is optional.
    requests: SchemaGenerator,
    /// For responses: a field that is always written is required.
    answers: SchemaGenerator,
}

/// Writes the document.
pub(super) fn document(operations: &[Operation]) -> Value {
    let mut schemas = Schemas::new();
    let mut paths: BTreeMap<String, Map<String, Value>> = BTreeMap::new();
    for operation in operations {
        let written = schemas.operation(operation);
        let method = operation.method.as_str().to_lowercase();
        paths
            .entry(operation.written_path())
            .or_default()
            .insert(method, written);
    }
    json!({
        "openapi": "3.1.0",
        "info": {
            "title": "Aureole",
            "version": env!("CARGO_PKG_VERSION"),
            "summary": "A self-hosted proving platform.",
            "description": ABOUT,
            "license": {"name": "MIT OR Apache-2.0", "identifier": "MIT OR Apache-2.0"},
        },
        "servers": [{"url": "."}],
        "tags": TAGS.map(|name| json!({"name": name})),
        "paths": paths,
        "components": {
            "schemas": schemas.components(),
            "securitySchemes": {KEY: {
                "type": "http",
                "scheme": "bearer",
                "bearerFormat": "aur_...",
                "description": "An API key. It is accepted only in a single Authorization header.",
            }},
        },
    })
}

// === impl Schemas ===

impl Schemas {
    fn new() -> Self {
        let settings = || {
            let settings = SchemaSettings::draft2020_12().with(|settings| {
                settings.definitions_path = SCHEMAS.into();
                settings.meta_schema = None;
            });
            // Some generators of clients take `{}` for any value, but not `true`.
            let mut no_booleans = ReplaceBoolSchemas::default();
            no_booleans.skip_additional_properties = true;
            settings
                .with_transform(no_booleans)
                .with_transform(RecursiveTransform(as_enum))
                .with_transform(RecursiveTransform(known_width))
        };
        Self {
            requests: settings().for_deserialize().into_generator(),
            answers: settings().for_serialize().into_generator(),
        }
    }

    /// The schemas of all types used so far.
    fn components(mut self) -> Map<String, Value> {
        let mut all = self.answers.take_definitions(true);
        for (name, schema) in self.requests.take_definitions(true) {
            // A type used in both directions gets the looser request schema, which responses match
            // too.
            all.insert(name, schema);
        }
        all
    }

    fn operation(&mut self, operation: &Operation) -> Value {
        let mut written = Map::new();
        written.insert("operationId".into(), operation.id.into());
        written.insert("tags".into(), json!([operation.tag]));
        written.insert("summary".into(), operation.summary.into());
        if !operation.description.is_empty() {
            written.insert("description".into(), operation.description.into());
        }
        if !operation.parameters.is_empty() {
            let parameters: Vec<Value> = operation.parameters.iter().map(parameter).collect();
            written.insert("parameters".into(), parameters.into());
        }
        if let Some(body) = &operation.body {
            written.insert("requestBody".into(), self.body(body));
        }
        match operation.access {
            Access::Open => {
                written.insert("security".into(), json!([]));
            }
            Access::Roles(roles) => {
                let names: Vec<&str> = roles.iter().map(|role| role.name()).collect();
                written.insert("security".into(), json!([{KEY: []}]));
                written.insert("x-roles".into(), json!(names));
            }
        }
        written.insert("responses".into(), self.responses(operation).into());
        written.into()
    }

    fn body(&mut self, body: &Body) -> Value {
        let schema = match body.shape {
            Shape::Type(of) => of(&mut self.requests).to_value(),
            other => plain(other),
        };
        let mut media = json!({"schema": schema});
        if !body.examples.is_empty() {
            let examples: Map<String, Value> = body
                .examples
                .iter()
                .map(|(name, value)| ((*name).to_owned(), json!({"value": value})))
                .collect();
            media["examples"] = examples.into();
        }
        let content: Map<String, Value> = body
            .media
            .iter()
            .map(|kind| ((*kind).to_owned(), media.clone()))
            .collect();
        json!({"description": body.description, "required": true, "content": content})
    }

    fn responses(&mut self, operation: &Operation) -> Map<String, Value> {
        let links: Map<String, Value> = operation
            .links
            .iter()
            .map(|link| {
                let parameters = json!({link.parameter: link.value});
                let target = json!({"operationId": link.operation, "parameters": parameters});
                (link.operation.to_owned(), target)
            })
            .collect();
        let mut responses: BTreeMap<u16, Value> = BTreeMap::new();
        for answer in &operation.answers {
            let mut written = self.answer(answer);
            if !links.is_empty() {
                written["links"] = links.clone().into();
            }
            match responses.get_mut(&answer.status) {
                // The same status with another media type.
                Some(known) => {
                    known["content"][answer.media] = written["content"][answer.media].take();
                }
                None => {
                    responses.insert(answer.status, written);
                }
            }
        }
        let mut by_status: BTreeMap<u16, Vec<Code>> = BTreeMap::new();
        for code in operation.codes() {
            by_status.entry(code.status).or_default().push(code);
        }
        for (status, codes) in by_status {
            let refusal = self.refusal(&codes);
            match responses.get_mut(&status) {
                Some(answer) => {
                    answer["content"][MEDIA_TYPE] = refusal["content"][MEDIA_TYPE].clone();
                    answer[CODES] = refusal[CODES].clone();
                }
                None => {
                    responses.insert(status, refusal);
                }
            }
        }
        responses
            .into_iter()
            .map(|(status, response)| (status.to_string(), response))
            .collect()
    }

    fn answer(&mut self, answer: &Reply) -> Value {
        let mut written = json!({"description": answer.description});
        let schema = match answer.shape {
            Shape::Empty => None,
            Shape::Type(of) => Some(of(&mut self.answers).to_value()),
            other => Some(plain(other)),
        };
        if let Some(schema) = schema {
            written["content"] = json!({answer.media: {"schema": schema}});
        }
        if !answer.headers.is_empty() {
            let headers: Map<String, Value> = answer
                .headers
                .iter()
                .map(|header| {
                    let schema = json!({"type": "string"});
                    let of =
                        json!({"description": header.says(), "required": true, "schema": schema});
                    (header.name().to_owned(), of)
                })
                .collect();
            written["headers"] = headers.into();
        }
        written
    }

    /// The errors of one status: a problem document with one of these codes. The codes are listed
    /// outside the schema, so that client generators make one type for all problems.
    fn refusal(&mut self, codes: &[Code]) -> Value {
        let problem = self.answers.subschema_for::<Problem>().to_value();
        let names: Vec<&str> = codes.iter().map(|code| code.code).collect();
        let lines = codes
            .iter()
            .map(|code| format!("- `{}`: {}", code.code, code.title));
        json!({
            "description": lines.collect::<Vec<_>>().join("\n"),
            "content": {MEDIA_TYPE: {"schema": problem}},
            CODES: names,
        })
    }
}

fn parameter(parameter: &Parameter) -> Value {
    let mut written = json!({
        "name": parameter.name,
        "in": parameter.location,
        "description": parameter.description,
        "required": parameter.required,
        "schema": parameter.schema,
    });
    if let Some(example) = &parameter.example {
        written["example"] = example.clone();
    }
    written
}

/// Rewrites a `oneOf` of string constants as one `enum`, and moves their meanings into the
/// description. Many client generators would make one type for each constant.
fn as_enum(schema: &mut Schema) {
    if let Some(word) = schema.remove("const") {
        schema.insert("enum".to_owned(), json!([word]));
    }
    let options = schema.get("oneOf").and_then(Value::as_array);
    let words = options.and_then(|options| options.iter().map(word).collect::<Option<Vec<_>>>());
    let Some(words) = words else {
        return;
    };
    let says = schema.get("description").and_then(Value::as_str);
    let means = |(word, means): &(String, Option<String>)| match means {
        Some(means) => format!("- `{word}`: {means}"),
        None => format!("- `{word}`"),
    };
    let lines: Vec<String> = says
        .map(|says| format!("{says}\n"))
        .into_iter()
        .chain(words.iter().map(means))
        .collect();
    schema.remove("oneOf");
    schema.insert("type".to_owned(), "string".into());
    schema.insert("description".to_owned(), lines.join("\n").into());
    let words: Vec<String> = words.into_iter().map(|(word, _)| word).collect();
    schema.insert("enum".to_owned(), words.into());
}

/// Names an integer's width as OpenAPI does. Client generators take any other format for 32 bits with a sign.
fn known_width(schema: &mut Schema) {
    let known = match schema.get("format").and_then(Value::as_str) {
        Some("uint8" | "uint16") => "int32",
        Some("uint32" | "uint64") => "int64",
        _ => return,
    };
    schema.insert("format".to_owned(), known.into());
}

/// A string constant and its description.
fn word(option: &Value) -> Option<(String, Option<String>)> {
    let text = |name: &str| option.get(name).and_then(Value::as_str).map(str::to_owned);
    Some((text("const")?, text("description")))
}

/// The schema of an untyped body. Raw bytes have no `type` in OpenAPI 3.1: `string` would mean
/// text.
fn plain(shape: Shape) -> Value {
    match shape {
        Shape::Bytes => json!({"contentMediaType": "application/octet-stream"}),
        Shape::Text => json!({"type": "string"}),
        Shape::Json | Shape::Empty | Shape::Type(_) => json!({}),
    }
}
