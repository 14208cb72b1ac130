//! The operations for tasks.

use aureole_api::{
    Problem,
    codes::{log, plugin, proof::FILE_TOO_LARGE, request, task, verifying_key},
    rest::{
        BatchReport, BatchRequest, Explanation, Task, TaskEvent, TaskPage, TaskRequest,
        TogetherRequest,
    },
};
use aureole_verbs::{
    CancelTask, EraseTask, ExplainTask, GetProof, GetProofFile, GetTask, ListTasks, SubmitTask,
    SubmitTogether, WatchTask,
};
use schemars::{Schema, SchemaGenerator};
use serde_json::{Value, json};

use super::{
    Route,
    operation::{Body, Header, Operation, Shape},
    parameters,
    refusals::{OF_TASKS, families, node_errors, storage_errors},
};
use crate::{access::of, grpc, routes};

const TAG: &str = "tasks";

pub(super) fn operations() -> Vec<Operation> {
    vec![
        submit(),
        submit_to(),
        batch(),
        together(),
        list(),
        show(),
        cancel(),
        erase(),
        explain(),
        proof(),
        bundle(),
        events(),
    ]
}

/// A valid input for the plugin `merkle`: its leaves have 32 bytes.
pub(super) fn input() -> Value {
    let leaves = ["1", "2"].map(|digit| format!("0x{}", digit.repeat(64)));
    json!({"leaves": leaves, "leaf_index": 0})
}

fn request() -> Value {
    json!({"plugin": "merkle", "params": {"depth": 8}, "input": input(), "priority": 7})
}

fn submit() -> Operation {
    Route::post(TAG, "submitTask", "/api/v1/tasks")
        .handled_by(of::<SubmitTask>(), routes::tasks::submit)
        .rpc("/aureole.v1.Tasks/SubmitTask")
        .says(
            "Submits a task",
            "Responds as soon as the task is stored. With `wait`, it responds when the task has \
             ended, and returns the task's error if it failed. An input that does not match the \
             plugin's schema is refused at once, and no task is created.",
        )
        .with(parameters::wait("no wait"))
        .with(parameters::idempotency_key(parameters::KEY_OF_TASK))
        .takes::<TaskRequest>("A circuit or a plugin, and the input.")
        .example("merkle", request())
        .answers::<Task>(200, &[Header::Location], "The task is done or cancelled.")
        .answers::<Task>(202, &[Header::Location], "The task was accepted.")
        .refuses([request::ID, request::IDEMPOTENCY_CONFLICT])
        .refuses(families(OF_TASKS))
        .refuses([verifying_key::REVOKED])
        .refuses(node_errors())
        .refuses(storage_errors())
        .leads_to("showTask", "task", "$response.body#/id")
        .leads_to("cancelTask", "task", "$response.body#/id")
        .leads_to("explainTask", "task", "$response.body#/id")
        .leads_to("downloadProof", "task", "$response.body#/id")
        .leads_to("downloadBundle", "task", "$response.body#/id")
        .leads_to("watchTask", "task", "$response.body#/id")
        .leads_to("downloadReceipt", "task", "$response.body#/id")
}

fn submit_to() -> Operation {
    let plugin = parameters::plugin();
    Route::post(TAG, "prove", "/api/v1/tasks/{task}")
        .handled_by(of::<SubmitTask>(), routes::tasks::submit_to)
        .shares_rpc("/aureole.v1.Tasks/SubmitTask")
        .says(
            "Proves with a plugin's default circuit",
            "The path names the plugin, and the body is the input. The request waits for the \
             proof.",
        )
        .with(super::operation::Parameter {
            name: "task",
            ..plugin
        })
        .with(parameters::wait("30 s"))
        .with(parameters::idempotency_key(parameters::KEY_OF_TASK))
        .takes_body(Body {
            description: "The input.",
            media: &["application/json"],
            shape: Shape::Json,
            examples: vec![("merkle", input())],
        })
        .answers::<Task>(200, &[Header::Location], "The task is done or cancelled.")
        .answers::<Task>(202, &[Header::Location], "The task was accepted.")
        .refuses([request::IDEMPOTENCY_CONFLICT])
        .refuses(families(OF_TASKS))
        .refuses([verifying_key::REVOKED])
        .refuses(node_errors())
        .refuses(storage_errors())
        .leads_to("showTask", "task", "$response.body#/id")
        .leads_to("downloadProof", "task", "$response.body#/id")
}

fn batch() -> Operation {
    Route::post(TAG, "submitTasks", "/api/v1/tasks:batch")
        .handled_by(of::<SubmitTask>(), routes::batch::submit)
        .rpc("/aureole.v1.Tasks/SubmitTasks")
        .says(
            "Submits many tasks",
            "Each item is accepted or refused on its own. If an item is malformed, the whole \
             batch is refused, and the error names the item's index. With an Idempotency-Key, \
             each item gets its own key from that key and its index, so an interrupted batch can \
             be sent again.",
        )
        .with(parameters::batch_key())
        .takes::<BatchRequest>("The submissions.")
        .example("merkle", json!({"tasks": [request(), request()]}))
        .answers::<BatchReport>(200, &[], "The result of each item.")
        .refuses([request::BATCH, request::ID, task::TARGET, task::PRIORITY])
        .refuses([task::LABELS])
}

fn together() -> Operation {
    Route::post(TAG, "submitTogether", "/api/v1/tasks:together")
        .handled_by(of::<SubmitTogether>(), routes::tasks::submit_together)
        .rpc("/aureole.v1.Tasks/SubmitTogether")
        .says(
            "Submits a task that makes one proof of several inputs",
            "The proof takes less time and fewer bytes than a proof for each input. All inputs are \
             checked before proving begins. One bad input fails the task, and the error's path \
             begins with `/inputs/` and its index. Responds as `submitTask` does.",
        )
        .with(parameters::wait("no wait"))
        .with(parameters::idempotency_key(parameters::KEY_OF_TASK))
        .takes::<TogetherRequest>("A circuit or a plugin, and the inputs.")
        .example(
            "merkle",
            json!({"plugin": "merkle", "params": {"depth": 8}, "inputs": [input(), input()]}),
        )
        .answers::<Task>(200, &[Header::Location], "The task is done or cancelled.")
        .answers::<Task>(202, &[Header::Location], "The task was accepted.")
        .refuses([request::ID, request::IDEMPOTENCY_CONFLICT])
        .refuses(families(OF_TASKS))
        .refuses([verifying_key::REVOKED])
        .refuses(node_errors())
        .refuses(storage_errors())
        .leads_to("showTask", "task", "$response.body#/id")
        .leads_to("downloadProof", "task", "$response.body#/id")
}

fn list() -> Operation {
    Route::get(TAG, "listTasks", "/api/v1/tasks")
        .handled_by(of::<ListTasks>(), routes::tasks::list)
        .rpc("/aureole.v1.Tasks/ListTasks")
        .says(
            "Lists tasks",
            "Returns one page in the requested order. Pass `next` as `before` to get the next \
             page. The order is stable while tasks are added.",
        )
        .with(parameters::state())
        .with(parameters::of_plugin())
        .with(parameters::of_circuit())
        .with(parameters::of_code())
        .with(parameters::of_label())
        .with(parameters::of_tenant(
            "Tasks of this tenant only. Only an administrator sees another tenant's tasks; other \
             callers get an empty list.",
        ))
        .with(parameters::since())
        .with(parameters::until())
        .with(parameters::sort())
        .with(parameters::limit())
        .with(parameters::before())
        .answers::<TaskPage>(200, &[], "A page of tasks.")
        .refuses([plugin::UNKNOWN])
        .refuses(node_errors())
}

fn show() -> Operation {
    Route::get(TAG, "showTask", "/api/v1/tasks/{task}")
        .handled_by(of::<GetTask>(), routes::tasks::show)
        .rpc("/aureole.v1.Tasks/GetTask")
        .says(
            "Shows a task",
            "Includes the proof and public inputs once the task is done. Use `wait` to wait for \
             its end.",
        )
        .with(parameters::task())
        .with(parameters::wait("no wait"))
        .with(parameters::if_none_match())
        .answers::<Task>(200, &[Header::Etag], "The task.")
        .replies(304, "", Shape::Empty, &[Header::Etag], "Not modified.")
        .refuses([task::UNKNOWN])
        .refuses(node_errors())
}

fn cancel() -> Operation {
    Route::delete(TAG, "cancelTask", "/api/v1/tasks/{task}")
        .handled_by(of::<CancelTask>(), routes::tasks::cancel)
        .rpc("/aureole.v1.Tasks/CancelTask")
        .says(
            "Cancels a task",
            "Stops the task if it is running. Cancelling it again is allowed. A finished task \
             cannot be cancelled.",
        )
        .with(parameters::task())
        .with(parameters::if_match())
        .answers::<Task>(200, &[], "The cancelled task.")
        .refuses([task::UNKNOWN, task::FINISHED, task::NOT_CANCELLABLE])
        .refuses([request::PRECONDITION])
        .refuses(node_errors())
}

fn erase() -> Operation {
    Route::post(TAG, "eraseTask", "/api/v1/tasks/{task}/erase")
        .performs_on(|path| path.task().map(|task| EraseTask { task }))
        .rpc("/aureole.v1.Tasks/EraseTask")
        .says(
            "Erases a finished task",
            "Removes the task's proof, public inputs, receipt, labels and webhook events for good. \
             Its id, state and times remain, and so do the log of proofs and the bill. Erasing it \
             again is allowed. It needs the role author, or the credential that made the task.",
        )
        .with(parameters::task())
        .answers::<Task>(200, &[], "What remains of the task.")
        .refuses([task::UNKNOWN, task::NOT_ERASABLE])
        .refuses(node_errors())
}

fn explain() -> Operation {
    Route::get(TAG, "explainTask", "/api/v1/tasks/{task}/explain")
        .performs_on(|path| path.task().map(|task| ExplainTask { task }))
        .rpc("/aureole.v1.Tasks/ExplainTask")
        .says(
            "Explains why a task waits",
            "Shows what the task waits for, how many tasks are ahead of it, and when it should \
             start and end.",
        )
        .with(parameters::task())
        .answers::<Explanation>(200, &[], "The explanation.")
        .refuses([task::UNKNOWN, task::FINISHED])
        .refuses(node_errors())
}

fn proof() -> Operation {
    Route::get(TAG, "downloadProof", "/api/v1/tasks/{task}/proof")
        .handled_by(of::<GetProof>(), routes::tasks::proof)
        .rpc("/aureole.v1.Tasks/GetProof")
        .says(
            "Downloads a proof",
            "Returns the proof's bytes, or the task's error if it failed.",
        )
        .with(parameters::task())
        .with(parameters::if_none_match())
        .replies(
            200,
            "application/octet-stream",
            Shape::Bytes,
            &[Header::Etag],
            "The proof.",
        )
        .replies(304, "", Shape::Empty, &[Header::Etag], "Not modified.")
        .refuses(families(OF_TASKS))
        .refuses([verifying_key::REVOKED])
        .refuses(node_errors())
}

fn bundle() -> Operation {
    let path = "/api/v1/tasks/{task}/bundle";
    Route::get(TAG, "downloadBundle", path)
        .handled_by(of::<GetProofFile>(), routes::proofs::file)
        .rpc("/aureole.v1.Tasks/GetProofFile")
        .says(
            "Downloads a proof as one file",
            "An `aureole-proof/1`: the circuit, the plugin's parameters, the public inputs, the \
             proof and its receipt. `aureole verify FILE` verifies it without a node.",
        )
        .with(parameters::task())
        .replies(200, "application/json", Shape::Json, &[], "The proof file.")
        .refuses([FILE_TOO_LARGE, log::UNAVAILABLE, verifying_key::REVOKED])
        .refuses(families(OF_TASKS))
        .refuses(node_errors())
}

/// The schema of one server-sent event.
fn event(schemas: &mut SchemaGenerator) -> Schema {
    let of = |name: &str, data: Value| {
        let data = json!({
            "type": "string",
            "contentMediaType": "application/json",
            "contentSchema": data,
        });
        json!({
            "type": "object",
            "properties": {"id": {"type": "string"}, "event": {"type": "string", "enum": [name]}, "data": data},
            "required": ["event", "data"],
        })
    };
    let missed = json!({"type": "integer", "minimum": 1});
    schemars::json_schema!({
        "oneOf": [
            of("task", schemas.subschema_for::<TaskEvent>().to_value()),
            of("lagged", json!({"type": "object", "properties": {"missed": missed}, "required": ["missed"]})),
            of("problem", schemas.subschema_for::<Problem>().to_value()),
            of("stopping", json!({"type": "object"})),
        ],
    })
}

fn events() -> Operation {
    Route::get(TAG, "watchTask", "/api/v1/tasks/{task}/events")
        .handled_by(of::<WatchTask>(), routes::events::watch)
        .shares_rpc(grpc::WATCH_TASK)
        .says(
            "Watches a task",
            "Streams server-sent events. `task` has the task's state and the estimated remaining \
             time; it is sent at once and after every change. The stream ends when the task \
             ends. If it ends early, the last event is `lagged`, `problem` or `stopping`. A \
             comment is sent every few seconds as a heartbeat. With Last-Event-ID, that event is \
             not sent again.",
        )
        .with(parameters::task())
        .with(parameters::last_event_id())
        .replies(
            200,
            "text/event-stream",
            Shape::Type(event),
            &[],
            "The stream. The schema is that of one event.",
        )
        .replies(
            204,
            "",
            Shape::Empty,
            &[],
            "The task has ended, and the client already has the last event.",
        )
        .refuses([task::UNKNOWN])
        .refuses(node_errors())
}
