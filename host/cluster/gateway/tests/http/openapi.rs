//! The OpenAPI document is complete, valid and equal to the committed copy. Also tests the page
//! that shows it.

use std::{collections::BTreeSet, fs};

use aureole_gateway::{Access, openapi, table};
use serde_json::{Value, json};

use crate::wire::server;

fn operations(document: &Value) -> impl Iterator<Item = (String, &str, &Value)> {
    let paths = document["paths"].as_object().unwrap();
    paths.iter().flat_map(|(path, methods)| {
        let methods = methods.as_object().unwrap();
        methods
            .iter()
            .map(|(method, operation)| (method.to_uppercase(), path.as_str(), operation))
    })
}

#[test]
fn every_route_is_documented_with_its_roles_and_nothing_else_is() {
    let document = openapi();
    let documented: BTreeSet<(String, &str)> = operations(&document)
        .map(|(method, path, _)| (method, path))
        .collect();
    // gRPC describes itself, by reflection.
    let rows: Vec<(String, String, Access)> = table()
        .filter(|(_, path, _)| !path.contains(".v1"))
        .map(|(method, path, access)| (method.to_string(), path.replace("{*", "{"), access))
        .collect();
    let routed: BTreeSet<(String, &str)> = rows
        .iter()
        .map(|(method, path, _)| (method.clone(), path.as_str()))
        .collect();
    assert_eq!(documented, routed);
    assert_eq!(rows.len(), routed.len(), "a row stands twice");
    for (method, path, access) in &rows {
        let operation = &document["paths"][path][method.to_lowercase()];
        let text = format!("{method} {path}");
        assert!(operation["summary"] != "", "{text} says nothing");
        let guarded = ["401", "403", "429"].map(|status| operation["responses"].get(status));
        match access {
            Access::Open => {
                assert_eq!(operation["security"], json!([]), "{text}");
                assert_eq!(guarded, [None; 3], "{text}");
            }
            Access::Roles(roles) => {
                assert_eq!(operation["security"], json!([{"key": []}]), "{text}");
                let names: Vec<&str> = roles.iter().map(|role| role.name()).collect();
                assert_eq!(operation["x-roles"], json!(names), "{text}");
                assert!(guarded.iter().all(Option::is_some), "{text}");
            }
        }
    }
    assert_eq!(
        document["components"]["securitySchemes"]["key"]["scheme"],
        "bearer"
    );
}

#[test]
fn the_document_in_the_repository_is_the_one_of_the_code() {
    let path = concat!(env!("CARGO_MANIFEST_DIR"), "/../../api/openapi.json");
    let written = format!("{}\n", serde_json::to_string_pretty(&openapi()).unwrap());
    if std::env::var_os("AUREOLE_BLESS").is_some() {
        fs::write(path, &written).unwrap();
    }
    let committed = fs::read_to_string(path).unwrap_or_default();
    assert!(committed == written, "run with AUREOLE_BLESS=1");
}

#[test]
fn every_reference_leads_somewhere_and_every_operation_has_a_name_of_its_own() {
    fn references<'a>(value: &'a Value, found: &mut Vec<&'a str>) {
        match value {
            Value::Object(fields) => {
                found.extend(fields.get("$ref").and_then(Value::as_str));
                fields.values().for_each(|field| references(field, found));
            }
            Value::Array(items) => items.iter().for_each(|item| references(item, found)),
            _ => {}
        }
    }
    let document = openapi();
    let mut found = Vec::new();
    references(&document, &mut found);
    assert!(found.len() > 100, "{}", found.len());
    for reference in found {
        let pointer = reference.strip_prefix('#').unwrap();
        assert!(document.pointer(pointer).is_some(), "{reference}");
    }
    let mut names = BTreeSet::new();
    for (_, path, operation) in operations(&document) {
        let name = operation["operationId"].as_str().unwrap();
        assert!(names.insert(name), "{name} of {path} stands twice");
    }
    for (_, path, operation) in operations(&document) {
        let responses = operation["responses"].as_object().unwrap();
        for link in responses
            .values()
            .filter_map(|response| response["links"].as_object())
            .flatten()
        {
            assert!(
                names.contains(link.0.as_str()),
                "{path} leads to {}",
                link.0
            );
        }
    }
}

#[test]
fn no_schema_has_the_name_that_generators_give_to_an_operations_arguments() {
    let document = openapi();
    let schemas = document["components"]["schemas"].as_object().unwrap();
    for (_, _, operation) in operations(&document) {
        let taken = format!("{}Request", operation["operationId"].as_str().unwrap());
        let clash = schemas.keys().find(|it| it.eq_ignore_ascii_case(&taken));
        assert_eq!(clash, None);
    }
}

#[test]
fn generators_of_clients_make_usable_types() {
    fn look(schema: &Value, place: &str) {
        match schema {
            Value::Object(fields) => {
                assert!(
                    !fields.contains_key("const"),
                    "{place}: a constant is an `enum`"
                );
                let is_null = schema["type"] == "null";
                assert!(
                    !is_null || place.ends_with("/anyOf"),
                    "{place}: null is no field's type"
                );
                if let Some(format) = schema["format"].as_str() {
                    assert!(!format.starts_with("uint"), "{place}: {format}");
                }
                let bits = if schema["format"] == "int64" { 63 } else { 31 };
                let most = schema["maximum"].as_u64().unwrap_or(0);
                assert_eq!(
                    most >> bits,
                    0,
                    "{place}: the maximum does not fit the format"
                );
                for (name, field) in fields {
                    look(field, &format!("{place}/{name}"));
                }
            }
            Value::Array(items) => items.iter().for_each(|item| look(item, place)),
            _ => {}
        }
    }
    let document = openapi();
    look(&document, "");
    let schemas = &document["components"]["schemas"];
    assert_eq!(
        schemas["TaskKind"]["enum"],
        json!(["inspect", "prepare", "prove"])
    );
    let forms = schemas["TaskRequest"]["oneOf"].as_array().unwrap();
    assert_eq!(forms.len(), 2);
    for form in forms {
        for field in ["input", "priority", "deadline"] {
            assert!(form["properties"].get(field).is_some(), "{form}");
        }
    }
    let problem = json!({"$ref": "#/components/schemas/Problem"});
    for (_, path, operation) in operations(&document) {
        for (status, response) in operation["responses"].as_object().unwrap() {
            if let Some(refusal) = response["content"].get("application/problem+json") {
                assert_eq!(refusal["schema"], problem, "{path} {status}");
            }
        }
    }
    let component = &document["paths"]["/api/v1/plugins"]["post"]["requestBody"]["content"];
    assert_eq!(component["application/wasm"]["schema"].get("type"), None);
}

#[test]
fn every_example_fits_its_schema() {
    let document = openapi();
    let mut seen = 0;
    for (_, path, operation) in operations(&document) {
        let content = operation["requestBody"]["content"].as_object();
        for media in content.into_iter().flat_map(|content| content.values()) {
            let whole = serde_json::json!({
                "allOf": [media["schema"]], "components": document["components"],
            });
            let validator = jsonschema::validator_for(&whole).unwrap();
            for (name, example) in media["examples"].as_object().into_iter().flatten() {
                let fits = validator.validate(&example["value"]);
                assert!(fits.is_ok(), "{path} {name}: {:?}", fits.err());
                seen += 1;
            }
        }
    }
    assert!(seen >= 5, "{seen}");
}

#[tokio::test]
async fn a_node_answers_its_document_and_a_page_that_needs_no_other_server() {
    let server = server().await;
    let answered = server.ask("GET", "/openapi.json").await;
    assert_eq!(answered.header("content-type"), Some("application/json"));
    let document: Value = serde_json::from_str(&answered.body).unwrap();
    assert!(document == openapi());
    for (path, kind) in [
        ("/docs", "text/html; charset=utf-8"),
        ("/docs/page.js", "text/javascript; charset=utf-8"),
        ("/docs/page.css", "text/css; charset=utf-8"),
    ] {
        let file = server.ask("GET", path).await;
        assert_eq!(file.status, 200);
        assert_eq!(file.header("content-type"), Some(kind));
        let policy = file.header("content-security-policy").unwrap();
        assert!(policy.starts_with("default-src 'none'"), "{policy}");
        assert!(!policy.contains("unsafe"), "{policy}");
        // Nothing is taken from elsewhere, and nothing stands in the page that the policy forbids.
        for forbidden in [
            "http://",
            "https://",
            "<style",
            "style=",
            "onclick",
            "innerHTML",
        ] {
            assert!(!file.body.contains(forbidden), "{path} holds {forbidden}");
        }
    }
}
