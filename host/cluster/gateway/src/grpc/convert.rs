//! Converts gRPC messages to REST documents and back, using the descriptors of `proto/aureole/v1`.
//!
//! A field has the same name in both. The constants below name the exceptions; a test of the gateway compares every
//! message with its document.

use std::{collections::HashMap, fmt, sync::LazyLock};

use aureole_api::{
    DESCRIPTORS, Problem,
    codes::{circuit, json, node, request},
    rest::PluginRef,
};
use base64::{Engine as _, prelude::BASE64_STANDARD};
use bytes::Bytes;
use prost_reflect::{
    DescriptorPool, DynamicMessage, EnumDescriptor, FieldDescriptor, Kind, MapKey,
    MessageDescriptor, MethodDescriptor, ReflectMessage as _, Value,
};
use serde_json::{Map, Value as Json};

use super::fields;
use crate::{budget::Reservation, json::Meter};

/// Fields with another name in REST.
const NAMES: [(&str, &str); 3] = [
    ("aureole.v1.GetTileRequest.path", "tile"),
    ("aureole.v1.Proof.bytes", "base64"),
    ("aureole.v1.Sharing.tenants", "with"),
];

/// Fields that hold any JSON value as text.
const JSON_TEXTS: [&str; 9] = [
    "default_params",
    "estimate",
    "failures",
    "input",
    "input_schema",
    "inputs",
    "params",
    "params_schema",
    "shape",
];

/// Replies that wrap the REST document in one field, with some of its fields moved to the top
/// level.
const WRAPPED: [(&str, &str); 3] = [
    ("CreateWebhookReply", "webhook"),
    ("PutCircuitReply", "circuit"),
    ("PutPluginReply", "plugin"),
];

/// The field that is the whole body in REST.
const WHOLE_BODY: &str = "aureole.v1.SharePluginRequest.sharing";

/// The list that means everything if it is empty. In REST, such a list is left out.
const EMPTY_MEANS_ALL: &str = "aureole.v1.CreateWebhookRequest.events";

/// The list of keys that is left out if it is empty. The request must then name its key in another way.
const EMPTY_MEANS_ABSENT: &str = "aureole.v1.VerifyFileRequest.keys";

/// The only enum whose names have a dot in REST: `task.done`.
const DOTTED: &str = "WebhookEvent";

/// The message for the field elements of a public input. REST has one text or a list of texts.
const ELEMENTS: &str = "Elements";

/// The message for a list of such values in a map. REST has the list itself.
const ALTERNATIVES: &str = "Alternatives";

/// The messages and methods of the public API.
static API: LazyLock<DescriptorPool> = LazyLock::new(|| {
    DescriptorPool::decode(DESCRIPTORS).unwrap_or_else(|error| {
        tracing::error!(%error, "the descriptors of the API are malformed");
        DescriptorPool::new()
    })
});

/// The method of a path such as `/aureole.v1.Tasks/GetTask`.
pub(super) fn method(path: &str) -> Option<MethodDescriptor> {
    let (service, name) = path.strip_prefix('/')?.split_once('/')?;
    let service = API.get_service_by_name(service)?;
    service.methods().find(|method| method.name() == name)
}

/// Whether the public API has a service of this name.
pub(super) fn has_service(name: &str) -> bool {
    API.get_service_by_name(name).is_some()
}

/// Decodes a message, and adds its memory to the call's reservation if one is given.
pub(super) fn decode(
    kind: MessageDescriptor,
    message: Bytes,
    reservation: Option<&Reservation>,
) -> Result<DynamicMessage, Problem> {
    fields::check(&kind, &message, reservation)?;
    let read = DynamicMessage::decode(kind, message);
    read.map_err(|error| Problem::new(request::MESSAGE, error.to_string()))
}

/// A field's name in REST.
pub(super) fn name(field: &FieldDescriptor) -> &str {
    let other = NAMES.iter().find(|(known, _)| *known == field.full_name());
    other.map_or(field.name(), |(_, name)| name)
}

// === Requests ===

/// Takes the value of a field out of a message; `None` if the field is absent.
pub(super) fn take(message: &mut DynamicMessage, field: &FieldDescriptor) -> Option<Value> {
    let value = message.take_field(field);
    let may_be_absent = match field.full_name() {
        WHOLE_BODY => false,
        EMPTY_MEANS_ALL | EMPTY_MEANS_ABSENT => true,
        _ => field.supports_presence(),
    };
    value.or_else(|| (!may_be_absent).then(|| Value::default_value_for_field(field)))
}

/// Takes a text out of a message; `None` if it is absent.
pub(super) fn take_text(message: &mut DynamicMessage, name: &str) -> Option<String> {
    match message.take_field_by_name(name)? {
        Value::String(text) => Some(text),
        _ => None,
    }
}

/// A field of a path, a query or a header as text; `None` for an enum without a value.
pub(super) fn text(field: &FieldDescriptor, value: Value) -> Result<Option<String>, Problem> {
    Ok(Some(match value {
        Value::String(text) => text,
        Value::U32(number) => number.to_string(),
        Value::U64(number) => number.to_string(),
        Value::EnumNumber(0) => return Ok(None),
        Value::EnumNumber(number) => {
            enum_name(field, number).map_err(|problem| under(field.name(), problem))?
        }
        _ => return Err(unfit(field)),
    }))
}

/// A field of a body.
pub(super) fn json(field: &FieldDescriptor, value: Value, meter: &Meter) -> Result<Json, Problem> {
    let json: Result<Json, Problem> = match value {
        Value::List(items) => {
            let items = items.into_iter().enumerate();
            let items = items.map(|(index, item)| match item {
                Value::Message(item) => {
                    object(item, meter).map_err(|problem| under(index, problem))
                }
                item if field.name() == "inputs" => {
                    one(field, item, meter).map_err(|problem| under(index, problem))
                }
                item => one(field, item, meter),
            });
            items.collect()
        }
        Value::Map(entries) => {
            let entries = entries.into_iter().map(|(name, value)| {
                let name = name.as_str().unwrap_or_default().to_owned();
                Ok((name, one(field, value, meter)?))
            });
            entries.collect()
        }
        value => one(field, value, meter),
    };
    json.map_err(|problem| under(field.name(), problem))
}

/// A value that is neither a list nor a map.
fn one(field: &FieldDescriptor, value: Value, meter: &Meter) -> Result<Json, Problem> {
    Ok(match value {
        Value::String(text) if JSON_TEXTS.contains(&field.name()) => {
            let is_input = matches!(field.name(), "input" | "inputs");
            let value = meter.read(text.as_bytes(), is_input.then_some(&[]))?;
            // REST takes null for the defaults. A message leaves the field out for them.
            if value.is_null() && field.name() == "params" {
                let detail = "the parameters are null; leave the field out to get the defaults";
                return Err(Problem::new(circuit::PARAMS_SCHEMA, detail));
            }
            value
        }
        Value::String(text) => {
            if field.name() == "plugin" {
                let plugin: Result<PluginRef, _> = text.parse();
                plugin.map_err(|error| Problem::new(request::ID, error.to_string()))?;
            }
            text.into()
        }
        Value::Bool(value) => value.into(),
        // REST reads a `u8`. Clamping gives 255, which is refused like any other priority over the
        // limit.
        Value::U32(level) if field.name() == "priority" => level.min(u8::MAX.into()).into(),
        Value::U32(number) => number.into(),
        Value::U64(number) => number.into(),
        Value::Bytes(bytes) => BASE64_STANDARD.encode(bytes).into(),
        Value::EnumNumber(number) => enum_name(field, number)?.into(),
        Value::Message(message) => object(message, meter)?,
        _ => return Err(unfit(field)),
    })
}

/// A message inside a body.
fn object(mut message: DynamicMessage, meter: &Meter) -> Result<Json, Problem> {
    let kind = message.descriptor();
    let mut object = Map::new();
    for field in kind.fields() {
        let Some(value) = take(&mut message, &field) else {
            continue;
        };
        if ["idempotency_key", "wait"].contains(&field.name()) {
            let detail = "an item of a batch must not have its own idempotency_key or wait";
            return Err(Problem::new(request::BATCH, detail));
        }
        let value = json(&field, value, meter)?;
        if [ELEMENTS, ALTERNATIVES].contains(&kind.name()) {
            return Ok(value);
        }
        object.insert(name(&field).to_owned(), value);
    }
    // REST has no list of tenants beside `private` and `public`.
    if kind.name() == "Sharing" && object.get("visibility").is_some_and(|it| it != "shared") {
        let tenants = object.remove("with");
        if tenants.is_some_and(|tenants| tenants != Json::Array(Vec::new())) {
            let detail = "tenants are allowed only with VISIBILITY_SHARED";
            return Err(Problem::new(json::UNKNOWN_FIELD, detail).at("/tenants"));
        }
    }
    Ok(Json::Object(object))
}

/// An enum's value as REST names it.
fn enum_name(field: &FieldDescriptor, number: i32) -> Result<String, Problem> {
    let name = || {
        let kind = field.kind();
        let kind = kind.as_enum()?;
        let value = kind.get_value(number).filter(|_| number != 0)?;
        let name = value.name().strip_prefix(&*prefix(kind))?.to_lowercase();
        Some(match kind.name() {
            DOTTED => name.replace('_', "."),
            _ => name,
        })
    };
    name().ok_or_else(|| {
        let detail = format!("{} has no value {number}", field.name());
        Problem::new(request::QUERY, detail)
    })
}

/// The common prefix of an enum's value names, such as `TASK_STATE_`.
fn prefix(kind: &EnumDescriptor) -> String {
    let none = kind.default_value();
    none.name().trim_end_matches("UNSPECIFIED").to_owned()
}

/// Prefixes a problem's path with a field or an index.
fn under(step: impl fmt::Display, problem: Problem) -> Problem {
    let path = problem.path().unwrap_or_default().to_owned();
    problem.at(format!("/{step}{path}"))
}

// === Replies ===

/// A document as a message.
pub(super) fn message(kind: &MessageDescriptor, document: Json) -> Result<DynamicMessage, Problem> {
    let values = |values| Map::from_iter([("values".to_owned(), values)]);
    let mut document = match document {
        Json::Object(document) => document,
        Json::Array(_) if kind.name() == ELEMENTS => values(document),
        Json::String(_) if kind.name() == ELEMENTS => values(vec![document].into()),
        _ => return Err(internal(kind.full_name())),
    };
    if let Some((_, whole)) = WRAPPED.iter().find(|(reply, _)| *reply == kind.name()) {
        let beside = kind.fields().filter(|field| field.name() != *whole);
        let beside = beside.filter_map(|field| document.remove_entry(field.name()));
        let mut reply: Map<String, Json> = beside.collect();
        reply.insert((*whole).to_owned(), document.into());
        document = reply;
    }
    // The message has the estimate's fields at the top level.
    if kind.name() == "Explanation"
        && let Some(Json::Object(estimate)) = document.remove("estimate")
    {
        document.extend(estimate);
    }
    let mut message = DynamicMessage::new(kind.clone());
    for field in kind.fields() {
        let is_text = JSON_TEXTS.contains(&field.name());
        if let Some(json) = document
            .remove(name(&field))
            .filter(|json| is_text || !json.is_null())
        {
            set(&mut message, &field, value(&field, json)?)?;
        }
    }
    Ok(message)
}

/// A message with a blob, or a part of one.
pub(super) fn bytes(
    kind: &MessageDescriptor,
    digest: String,
    bytes: Bytes,
) -> Result<DynamicMessage, Problem> {
    let mut message = DynamicMessage::new(kind.clone());
    for (name, value) in [
        ("digest", Value::String(digest)),
        ("bytes", Value::Bytes(bytes)),
    ] {
        let field = kind.get_field_by_name(name);
        set(
            &mut message,
            &field.ok_or_else(|| internal(kind.full_name()))?,
            value,
        )?;
    }
    Ok(message)
}

pub(super) fn set(
    message: &mut DynamicMessage,
    field: &FieldDescriptor,
    value: Value,
) -> Result<(), Problem> {
    message
        .try_set_field(field, value)
        .map_err(|_| unfit(field))
}

fn value(field: &FieldDescriptor, json: Json) -> Result<Value, Problem> {
    match (field.kind(), json) {
        (Kind::Message(entry), Json::Object(entries)) if field.is_map() => {
            let of = entry.map_entry_value_field();
            let entries = entries.into_iter();
            let entries =
                entries.map(|(name, json)| Ok((MapKey::String(name), scalar(&of, json)?)));
            let entries: Result<HashMap<_, _>, Problem> = entries.collect();
            entries.map(Value::Map)
        }
        (_, Json::Array(items)) if field.is_list() => {
            let items = items.into_iter().map(|item| scalar(field, item));
            items.collect::<Result<_, _>>().map(Value::List)
        }
        (_, json) => scalar(field, json),
    }
}

/// A value that is neither a list nor a map.
fn scalar(field: &FieldDescriptor, json: Json) -> Result<Value, Problem> {
    let value = match (field.kind(), json) {
        (Kind::Message(kind), json) => return message(&kind, json).map(Value::Message),
        (Kind::String, json) if JSON_TEXTS.contains(&field.name()) => {
            Some(Value::String(json.to_string()))
        }
        (Kind::String, Json::String(text)) => Some(Value::String(text)),
        (Kind::Bytes, Json::String(text)) => {
            let bytes = BASE64_STANDARD.decode(text).ok();
            bytes.map(|bytes| Value::Bytes(bytes.into()))
        }
        (Kind::Enum(kind), Json::String(text)) => {
            let name = prefix(&kind) + &text.to_uppercase().replace('.', "_");
            let value = kind.get_value_by_name(&name);
            value.map(|value| Value::EnumNumber(value.number()))
        }
        (Kind::Bool, json) => json.as_bool().map(Value::Bool),
        (Kind::Uint32, json) => {
            let number = json.as_u64().and_then(|number| number.try_into().ok());
            number.map(Value::U32)
        }
        (Kind::Uint64, json) => json.as_u64().map(Value::U64),
        (Kind::Double, json) => json.as_f64().map(Value::F64),
        _ => None,
    };
    value.ok_or_else(|| unfit(field))
}

/// The message and the document do not match, which is a bug in the gateway.
fn unfit(field: &FieldDescriptor) -> Problem {
    internal(field.full_name())
}

pub(super) fn internal(name: &str) -> Problem {
    let detail = format!("{name} does not match the REST document");
    Problem::new(node::INTERNAL, detail)
}
