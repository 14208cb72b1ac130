//! gRPC accepts and returns the same fields as REST.

use std::collections::{BTreeMap, BTreeSet};

use aureole_gateway::{grpc_methods, openapi};
use serde_json::Value;

use crate::descriptors::{api, enums};

/// The documents of REST whose messages have another name.
const MESSAGES: [(&str, &str); 48] = [
    ("Attempt", "Task.Attempt"),
    ("AuditEntry", "Act"),
    ("AuditTrail", "ListActsReply"),
    ("BatchItem", "SubmitTasksReply.Item"),
    ("BatchReport", "SubmitTasksReply"),
    ("BatchRequest", "SubmitTasksRequest"),
    ("CheckReport", "CheckInputReply"),
    ("CheckRequest", "CheckInputRequest"),
    ("CircuitRequest", "PutCircuitRequest"),
    ("ClusterMember", "Overview.Member"),
    ("ClusterStanding", "Overview.Coordinators"),
    ("Code", "ListErrorsReply.Code"),
    ("CodeTable", "ListErrorsReply"),
    ("DeliveryList", "ListDeliveriesReply"),
    ("Estimate", "Explanation"),
    ("FileVerifyRequest", "VerifyFileRequest"),
    ("Key", "ApiKey"),
    ("KeyList", "ListApiKeysReply"),
    ("KeyRequest", "CreateApiKeyRequest"),
    ("NamedRegions", "Circuit.NamedRegions"),
    ("NewKey", "CreateApiKeyReply"),
    ("PluginList", "ListPluginsReply"),
    ("PluginSettingsRequest", "ConfigurePluginRequest"),
    ("PreflightRequest", "PreflightPluginRequest"),
    ("ProofClaim", "VerifyProofsRequest.Claim"),
    ("ProofRecord", "Proof"),
    ("PublicInput", "Circuit.PublicInput"),
    ("PublicInputName", "Plugin.PublicInput"),
    ("RevocationRequest", "RevokeVerifyingKeyRequest"),
    ("TaskCounts", "Overview.Tasks"),
    ("TaskPage", "ListTasksReply"),
    ("TaskRequest", "SubmitTaskRequest"),
    ("TenantList", "ListTenantsReply"),
    ("TenantLoad", "Overview.Load"),
    ("TenantRequest", "PutTenantRequest"),
    ("TogetherCircuitRequest", "PutTogetherCircuitRequest"),
    ("TogetherRequest", "SubmitTogetherRequest"),
    ("VerifyBatchReport", "VerifyProofsReply"),
    ("VerifyBatchRequest", "VerifyProofsRequest"),
    ("VerifyRequest", "VerifyProofRequest"),
    ("VerifyingKeyList", "ListVerifyingKeysReply"),
    ("VerifyingKeyRequest", "PublishVerifyingKeyRequest"),
    ("VerifyingKeyVersion", "VerifyingKey.Version"),
    ("WebhookList", "ListWebhooksReply"),
    ("WebhookRequest", "CreateWebhookRequest"),
    ("WebhookTest", "TestWebhookReply"),
    ("WorkerInfo", "Worker"),
    ("WorkerList", "ListWorkersReply"),
];

/// The documents without a message, and why.
const WHOLE: [(&str, &str); 8] = [
    ("Cell", "a part of a failure"),
    ("Check", "gRPC has a service of its own for health"),
    ("Failure", "stands as JSON in what shows it"),
    ("Health", "gRPC has a service of its own for health"),
    ("Live", "a process that takes a call lives"),
    ("Region", "a part of a failure"),
    ("Shape", "stands as JSON in the circuit"),
    ("Timings", "a map by their names"),
];

/// The fields without one, and why.
const APART: [(&str, &str, &str); 9] = [
    ("CircuitKey", "url", "leads to a route of REST"),
    ("Explanation", "estimate", "its fields stand beside"),
    ("Problem", "request_id", "the metadata has it"),
    ("Problem", "type", "leads to a route of REST"),
    ("ProofRecord", "base64", "`bytes` has them as they are"),
    ("ProofRecord", "url", "leads to a route of REST"),
    ("Sharing", "with", "`tenants`"),
    ("TaskReceipt", "url", "leads to a route of REST"),
    ("Webhook", "secret", "stands in the reply that makes it"),
];

/// A schema's own properties and those of its variants; what it refers to is looked at by itself.
fn properties<'a>(schema: &'a Value, found: &mut BTreeSet<&'a str>) {
    let own = schema["properties"].as_object().into_iter().flatten();
    found.extend(own.map(|(name, _)| name.as_str()));
    for variants in ["allOf", "anyOf", "oneOf"] {
        let variants = schema[variants].as_array().into_iter().flatten();
        variants.for_each(|variant| properties(variant, found));
    }
}

#[test]
fn every_field_of_rest_has_its_field_in_grpc_or_a_reason_to_have_none() {
    let (messages, _) = api();
    let document = openapi();
    let mut missing = BTreeSet::new();
    for (name, schema) in document["components"]["schemas"].as_object().unwrap() {
        let mut fields = BTreeSet::new();
        properties(schema, &mut fields);
        if fields.is_empty() || WHOLE.iter().any(|(whole, _)| whole == name) {
            continue;
        }
        let other = MESSAGES.iter().find(|(known, _)| known == name);
        let message = other.map_or(name.as_str(), |(_, message)| *message);
        let message = messages.get(message);
        let message = message.unwrap_or_else(|| panic!("{name} has no message, and no reason"));
        for field in fields {
            if !message.field.iter().any(|known| known.name() == field) {
                missing.insert((name.as_str(), field));
            }
        }
    }
    let apart: BTreeSet<(&str, &str)> = APART.map(|(name, field, _)| (name, field)).into();
    assert_eq!(missing, apart);
}

#[test]
fn every_parameter_of_a_query_is_a_field_of_the_request() {
    let (messages, methods) = api();
    let document = openapi();
    let paths = document["paths"].as_object().unwrap();
    let rpcs: BTreeMap<&str, &str> = grpc_methods().collect();
    let mut seen = 0;
    for operation in paths
        .values()
        .flat_map(|each| each.as_object().unwrap().values())
    {
        let id = operation["operationId"].as_str().unwrap();
        let path = rpcs.get(id).and_then(|rpc| rpc.strip_prefix('/'));
        let Some(method) = methods.iter().find(|method| path == Some(&*method.path)) else {
            continue;
        };
        let own = &messages[&method.takes];
        // An upload has them in its head.
        let head = messages.get(&format!("{}.Head", method.takes));
        let fields: BTreeSet<&str> = [Some(own), head]
            .into_iter()
            .flatten()
            .flat_map(|message| message.field.iter().map(|field| field.name()))
            .collect();
        for parameter in operation["parameters"].as_array().into_iter().flatten() {
            if parameter["in"] == "query" {
                let name = parameter["name"].as_str().unwrap();
                assert!(fields.contains(name), "{} lacks {name}", method.takes);
                seen += 1;
            }
        }
    }
    assert!(seen > 20, "{seen}");
}

/// The messages without a document in REST, and why.
const BARE: [(&str, &str); 12] = [
    ("BytesPart", "a body of bytes"),
    ("Checkpoint", "a body of text"),
    (
        "CreateWebhookReply",
        "the webhook, with its secret beside it",
    ),
    ("DeleteWebhookReply", "no body"),
    ("Elements", "a text or a list of texts"),
    ("LogKey", "a body of text"),
    (
        "PutCircuitReply",
        "the circuit; the status is 201 if it is new",
    ),
    (
        "PutPluginReply",
        "the plugin; the status is 201 if it is new",
    ),
    ("PutPluginRequest", "a body of bytes"),
    ("PutPluginRequest.Head", "the query and a header"),
    ("Receipt", "the body itself, as text"),
    ("VerifyFileRequest.Alternatives", "a list of values"),
];

/// The fields that REST has under another name or not at all, and why.
const OTHERWISE: [(&str, &str, &str); 5] = [
    ("GetTileRequest", "path", "`tile`"),
    ("ProofFile", "json", "the whole body"),
    ("SharePluginRequest", "sharing", "the whole body"),
    ("Sharing", "tenants", "`with`"),
    ("TaskEvent", "id", "the id of the server-sent event"),
];

#[test]
fn every_field_of_grpc_is_in_its_document_of_rest_or_has_a_reason() {
    let (messages, methods) = api();
    let document = openapi();
    let mut known: BTreeSet<(String, String)> = BTreeSet::new();
    let schemas = document["components"]["schemas"].as_object().unwrap();
    for (name, schema) in schemas {
        let other = MESSAGES.iter().find(|(known, _)| known == name);
        let message = other.map_or(name.as_str(), |(_, message)| *message);
        let mut fields = BTreeSet::new();
        properties(schema, &mut fields);
        known.extend(
            fields
                .into_iter()
                .map(|field| (message.to_owned(), field.to_owned())),
        );
    }
    let paths = document["paths"].as_object().unwrap();
    let rpcs: BTreeMap<&str, &str> = grpc_methods().collect();
    for operation in paths
        .values()
        .flat_map(|path| path.as_object().unwrap().values())
    {
        let id = operation["operationId"].as_str().unwrap();
        let Some(path) = rpcs.get(id).and_then(|rpc| rpc.strip_prefix('/')) else {
            continue;
        };
        for method in methods.iter().filter(|method| method.path == path) {
            let parameters = operation["parameters"].as_array().into_iter().flatten();
            let names = parameters.map(|parameter| parameter["name"].as_str().unwrap());
            let names = names.map(|name| name.to_lowercase().replace('-', "_"));
            known.extend(names.map(|name| (method.takes.clone(), name)));
        }
    }
    let mut unknown = BTreeSet::new();
    for (name, message) in &messages {
        let is_entry = message
            .options
            .as_ref()
            .is_some_and(|options| options.map_entry());
        if is_entry || BARE.iter().any(|(bare, _)| bare == name) {
            continue;
        }
        for field in &message.field {
            if !known.contains(&(name.clone(), field.name().to_owned())) {
                unknown.insert((name.as_str(), field.name()));
            }
        }
    }
    let otherwise: BTreeSet<(&str, &str)> = OTHERWISE.map(|(name, field, _)| (name, field)).into();
    assert_eq!(unknown, otherwise);
}

#[test]
fn every_value_of_an_enum_has_the_same_name_in_rest_and_grpc() {
    let document = openapi();
    for (name, values) in enums() {
        let schema = match name.as_str() {
            "WebhookEvent" => "EventKind",
            // One is a parameter, the other tags the variants of `Sharing`.
            "Sort" | "Visibility" => continue,
            name => name,
        };
        let schema = &document["components"]["schemas"][schema]["enum"];
        let names = schema
            .as_array()
            .unwrap_or_else(|| panic!("{name}: {schema}"));
        let names = names
            .iter()
            .map(|name| name.as_str().unwrap().replace('.', "_"));
        assert_eq!(values, names.collect::<BTreeSet<_>>(), "{name}");
    }
}
