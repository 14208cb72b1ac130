//! Parameters that several operations share, with the limits that the gateway enforces.

use aureole_api::rest::{PluginRef, TaskState, Timestamp};
use schemars::{JsonSchema, SchemaGenerator, generate::SchemaSettings};
use serde_json::{Value, json};

use super::operation::Parameter;
use crate::limits;

fn parameter(
    location: &'static str,
    name: &'static str,
    description: impl Into<String>,
    schema: Value,
) -> Parameter {
    Parameter {
        name,
        location,
        description: description.into(),
        schema,
        example: None,
        required: location == "path",
    }
}

/// The schema of a type, with all subschemas inlined.
fn inline_schema<T: JsonSchema>() -> Value {
    let settings =
        SchemaSettings::draft2020_12().with(|settings| settings.inline_subschemas = true);
    T::json_schema(&mut SchemaGenerator::new(settings)).to_value()
}

pub(super) fn task() -> Parameter {
    let schema = json!({"type": "string", "pattern": "^tsk_[0-9a-f]{32}$"});
    parameter("path", "task", "The id of a task.", schema)
}

pub(super) fn circuit() -> Parameter {
    let schema = json!({"type": "string", "pattern": "^cir_[0-9a-f]{32}$"});
    parameter("path", "circuit", "The id of a circuit.", schema)
}

pub(super) fn webhook() -> Parameter {
    let schema = json!({"type": "string", "pattern": "^whk_[0-9a-f]{32}$"});
    parameter("path", "webhook", "The id of a webhook.", schema)
}

pub(super) fn worker() -> Parameter {
    let schema = json!({"type": "string", "pattern": "^[A-Za-z0-9._-]{1,64}$"});
    parameter("path", "worker", "The name of a worker.", schema)
}

pub(super) fn key() -> Parameter {
    let schema = json!({"type": "string", "pattern": "^aur_[0-9a-f]{16}$"});
    parameter("path", "key", "The public part of a key.", schema)
}

/// The pattern of a tenant's name.
const TENANT: &str = "^[a-z0-9-]{1,63}$";

pub(super) fn tenant() -> Parameter {
    let schema = json!({"type": "string", "pattern": TENANT});
    Parameter {
        example: Some("default".into()),
        ..parameter("path", "tenant", "The name of a tenant.", schema)
    }
}

pub(super) fn of_tenant(text: &'static str) -> Parameter {
    let schema = json!({"type": "string", "pattern": TENANT});
    parameter("query", "tenant", text, schema)
}

pub(super) fn day(name: &'static str, text: &'static str) -> Parameter {
    let schema = json!({"type": "string", "format": "date"});
    parameter("query", name, text, schema)
}

/// The name that a key is published under.
pub(super) fn name() -> Parameter {
    let schema = json!({"type": "string", "pattern": "^[a-z0-9-]{1,63}$"});
    parameter("path", "name", "The name of a verifying key.", schema)
}

/// A tile's path below `tile/`, including slashes.
pub(super) fn tile() -> Parameter {
    let schema = json!({"type": "string", "pattern": "^[a-z0-9]+(/[a-z0-9.]+)+$"});
    Parameter {
        example: Some("0/000.p/1".into()),
        ..parameter("path", "tile", "The path of a tile, below `tile/`.", schema)
    }
}

/// A console file's path below `/console/`, including slashes.
pub(super) fn console_file() -> Parameter {
    let schema = json!({"type": "string", "pattern": "^[a-z0-9-]+(/[a-z0-9-]+)*\\.[a-z]+$"});
    Parameter {
        example: Some("app.js".into()),
        ..parameter(
            "path",
            "file",
            "The path of a file, below that of its page.",
            schema,
        )
    }
}

/// The name of a file of the verifier.
pub(super) fn verifier_file() -> Parameter {
    let schema = json!({"type": "string", "enum": ["index.js", "worker.js", "verifier.bin"]});
    Parameter {
        example: Some("index.js".into()),
        ..parameter("path", "file", "The name of a file.", schema)
    }
}

/// A number of leaves, or a leaf index.
pub(super) fn number(name: &'static str, text: &'static str, required: bool) -> Parameter {
    let schema = json!({"type": "integer", "format": "int64", "minimum": 0});
    Parameter {
        required,
        ..parameter("query", name, text, schema)
    }
}

/// A plugin by name, name and version, or digest.
pub(super) fn plugin() -> Parameter {
    Parameter {
        example: Some("merkle".into()),
        ..parameter(
            "path",
            "plugin",
            "A plugin: its name (the pinned version, or the newest ready release), name@version, or its digest.",
            inline_schema::<PluginRef>(),
        )
    }
}

/// The two segments of `name/version`.
pub(super) fn name_and_version() -> [Parameter; 2] {
    let name = json!({"type": "string", "pattern": "^[a-z0-9-]{1,63}$"});
    let version = json!({"type": "string", "pattern": "^[0-9][A-Za-z0-9.+-]{0,63}$"});
    [
        Parameter {
            example: Some("merkle".into()),
            ..parameter("path", "plugin", "The plugin's name.", name)
        },
        Parameter {
            example: Some("0.1.0".into()),
            ..parameter("path", "version", "Its version.", version)
        },
    ]
}

pub(super) fn wait(default: &'static str) -> Parameter {
    let text = format!(
        "How long to wait for the result: a duration with its unit, at most {} s. The node \
         responds after {} s at the latest. Default: {default}.",
        limits::WAIT_ASKED_MAX.as_secs(),
        limits::WAIT_MAX.as_secs()
    );
    // The gateway also accepts hours, weeks and spaces; the schema shows only the useful forms.
    let schema = json!({"type": "string", "pattern": "^(0|([0-9]|[1-5][0-9]|60)s)$"});
    Parameter {
        example: Some("5s".into()),
        ..parameter("query", "wait", text, schema)
    }
}

pub(super) fn state() -> Parameter {
    let schema = json!({"type": "string", "enum": TaskState::ALL.map(TaskState::name)});
    parameter("query", "state", "Tasks in this state only.", schema)
}

pub(super) fn of_plugin() -> Parameter {
    let text = "Tasks of this plugin only.";
    parameter("query", "plugin", text, inline_schema::<PluginRef>())
}

pub(super) fn limit() -> Parameter {
    let text = format!(
        "The maximum number of items. Default: {}.",
        limits::PAGE_DEFAULT
    );
    let schema = json!({"type": "integer", "minimum": 1, "maximum": limits::PAGE_MAX});
    parameter("query", "limit", text, schema)
}

pub(super) fn before_act() -> Parameter {
    let schema = json!({"type": "integer", "format": "int64", "minimum": 0});
    let text = "Only acts before this number: the `next` of the previous page.";
    parameter("query", "before", text, schema)
}

pub(super) fn before() -> Parameter {
    let schema = json!({
        "type": "string",
        "pattern": format!("^[A-Za-z0-9._-]{{1,{}}}$", limits::CURSOR_MAX),
    });
    let text = "The `next` of the previous page.";
    parameter("query", "before", text, schema)
}

/// The description of the Idempotency-Key for a task.
pub(super) const KEY_OF_TASK: &str = "Makes the request repeatable. The same key with the same \
    request returns the same task; with another request it returns 409. The key is remembered \
    until 24 hours after the task ends, for at most the newest 250,000 finished tasks of a \
    tenant.";

/// The description of the Idempotency-Key for a resource whose id is computed from its content.
pub(super) const KEY_OF_CONTENT: &str = "Accepted and validated, but it has no effect: the same \
    content always has the same id and is created once.";

pub(super) fn idempotency_key(text: &'static str) -> Parameter {
    let schema = json!({
        "type": "string",
        "pattern": format!("^[!-~]{{1,{}}}$", limits::IDEMPOTENCY_KEY_MAX),
    });
    parameter("header", "Idempotency-Key", text, schema)
}

pub(super) fn if_none_match() -> Parameter {
    let text = "ETags of the client's cached copies. Returns 304 if one of them is current.";
    parameter("header", "If-None-Match", text, json!({"type": "string"}))
}

/// `If-None-Match` for a request that must only create.
pub(super) fn if_not_exists() -> Parameter {
    let text = "Send `*` to create only. Returns 412 if the resource already exists.";
    parameter("header", "If-None-Match", text, json!({"type": "string"}))
}

pub(super) fn if_match() -> Parameter {
    let text = "ETags that the client has read. Returns 412 if the resource has changed since.";
    parameter("header", "If-Match", text, json!({"type": "string"}))
}

pub(super) fn batch_key() -> Parameter {
    let schema = json!({
        "type": "string",
        "pattern": format!("^[!-~]{{1,{}}}$", limits::BATCH_KEY_MAX),
    });
    let text = "Makes the request repeatable. Each item's key is this key, a dash and the item's \
        index.";
    parameter("header", "Idempotency-Key", text, schema)
}

pub(super) fn of_circuit() -> Parameter {
    let schema = json!({"type": "string", "pattern": "^cir_[0-9a-f]{32}$"});
    parameter("query", "circuit", "Tasks of this circuit only.", schema)
}

pub(super) fn of_label() -> Parameter {
    let pattern = "^[A-Za-z][A-Za-z0-9._-]{0,62}=[^\\x00-\\x1f\\x7f-\\x9f]+$";
    let schema = json!({"type": "string", "pattern": pattern, "maxLength": 513});
    let text = "Tasks with this label only, as `name=value`. The value must match exactly.";
    Parameter {
        example: Some("order=7".into()),
        ..parameter("query", "label", text, schema)
    }
}

pub(super) fn of_code() -> Parameter {
    let schema = json!({"type": "string", "pattern": "^[a-z0-9._]{1,64}$"});
    Parameter {
        example: Some("task.deadline".into()),
        ..parameter(
            "query",
            "code",
            "Tasks that failed with this code only.",
            schema,
        )
    }
}

pub(super) fn since() -> Parameter {
    let text = "Only tasks submitted at this time or later.";
    parameter("query", "since", text, inline_schema::<Timestamp>())
}

pub(super) fn until() -> Parameter {
    let text = "Only tasks submitted before this time.";
    parameter("query", "until", text, inline_schema::<Timestamp>())
}

pub(super) fn sort() -> Parameter {
    let schema = json!({"type": "string", "enum": ["newest", "oldest", "ended"]});
    let text = "The order. `newest` (the default) and `oldest` sort by submission time. `ended` \
        lists only finished tasks that are not erased, latest end first, and cannot be combined with \
        state, plugin, circuit, code, label, since or until.";
    parameter("query", "sort", text, schema)
}

pub(super) fn last_event_id() -> Parameter {
    let text = "The id of the last event that the client received.";
    parameter("header", "Last-Event-ID", text, json!({"type": "string"}))
}

pub(super) fn code() -> Parameter {
    let schema = json!({"type": "string", "pattern": "^[a-z_]+(\\.[a-z_]+)?$"});
    Parameter {
        example: Some("task.unknown".into()),
        ..parameter("path", "code", "An error code.", schema)
    }
}

pub(super) fn signature() -> Parameter {
    let text = "The publisher's signature, as `aureole plugin publish --key` sends it.";
    let form = json!({"type": "string", "pattern": "^ed25519:[0-9a-f]{64}:[0-9a-f]{128}$"});
    parameter("header", aureole_api::rest::SIGNATURE_HEADER, text, form)
}
