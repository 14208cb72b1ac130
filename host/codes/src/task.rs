//! Codes of tasks.

codes! {
    UNKNOWN = "task.unknown", 404, "no such task",
        "No task has this id.",
        "List the tasks with GET /api/v1/tasks.";
    TARGET = "task.target", 422, "the task must name one circuit or one plugin",
        "A task names either a circuit by its id, or a plugin with optional parameters.",
        "Send exactly one of `circuit` and `plugin`. `params` is allowed only with `plugin`.";
    INPUTS = "task.inputs", 422, "the number of inputs is wrong",
        "One proof covers 1 to 64 inputs. A circuit for inputs that are proved together takes no single input.",
        "Send 1 to 64 `inputs` to POST /api/v1/tasks:together. Split a longer list into several tasks.";
    PRIORITY = "task.priority", 422, "the priority is out of range",
        "The priority is a number from 0 to 9. Tasks with 9 run first, and 5 is the default.",
        "Send a number from 0 to 9.";
    LABELS = "task.labels", 422, "the labels are not allowed",
        "A task has up to 8 labels, with 512 bytes in all. A name begins with a letter, and has 1 to 63 of the characters a-z A-Z 0-9 . _ -. A value is a text without control characters, and is not empty.",
        "Send fewer or shorter labels. Keep larger data in your own records, and label the task with its id.";
    DEADLINE_PAST = "task.deadline_past", 422, "the deadline is in the past",
        "By the cluster's clock, the task's deadline has already passed.",
        "Send a later deadline or none. Check the clock of the client's machine.";
    NOT_DONE = "task.not_done", 409, "the task has no proof yet",
        "A proof can be downloaded when the task's state is `done`.",
        "Ask GET /api/v1/tasks/{id}?wait=30s first.";
    NO_PROOF = "task.no_proof", 409, "the task ended without a proof",
        "The task failed, was cancelled, or is not a proving task.",
        "GET /api/v1/tasks/{id} shows the reason.";
    FINISHED = "task.finished", 409, "the task has already finished",
        "A finished task cannot be cancelled.",
        "GET /api/v1/tasks/{id} shows how it ended.";
    FORGOTTEN = "task.forgotten", 409, "the task of this Idempotency-Key is no longer stored",
        "An earlier request with this key made a task. It has ended and is no longer in the history, because it was older than the archive keeps.",
        "To prove it again, submit it with another Idempotency-Key.";
    ERASED = "task.erased", 409, "the task was erased",
        "A client erased the task, so its proof, public inputs, receipt and labels are gone.",
        "To prove it again, submit it with another Idempotency-Key.";
    NOT_ERASABLE = "task.not_erasable", 409, "only finished proving tasks can be erased",
        "The task is queued or running, or it is an inspection or a preparation, which has no data of a caller.",
        "Cancel an unfinished task first, or wait for its end.";
    CANCELLED = "task.cancelled", 409, "the task was cancelled",
        "A client cancelled the task before it finished.",
        "Submit it again if you still need the proof.";
    ATTEMPTS_EXHAUSTED = "task.attempts_exhausted", 500, "every attempt failed",
        "The task has used up its attempts. It is not tried again, so that it cannot disturb more workers.",
        "Read the task's `attempts`: they show what happened each time, and whether the input or the plugin is the cause.";
    LEASE_EXPIRED = "task.lease_expired", 500, "the worker was lost",
        "The worker stopped sending heartbeats. The task continues with its next attempt.",
        "Nothing, unless every attempt ends like this.";
    HANDED_BACK = "task.handed_back", 503, "the worker returned the task",
        "The worker was stopped while it had the task. The attempt does not count, and the task continues with the next one.",
        "Nothing.";
    WORKER_RESTARTED = "task.worker_restarted", 503, "the worker was restarted",
        "The worker lost this attempt when it restarted. The task continues with its next attempt.",
        "Nothing.";
    NODE_RESTARTED = "task.node_restarted", 503, "the worker lost the attempt while the leader changed",
        "The leader changed or restarted, and the worker came back without the attempt. It does not count, and the task continues with the next one.",
        "Nothing.";
    PROVER_CRASHED = "task.prover_crashed", 500, "the prover crashed",
        "The proving process crashed or reached its memory limit.",
        "Nothing: the platform tries the task again. The detail has the process's exit code or last message.";
    TIMEOUT = "task.timeout", 500, "the attempt took too long",
        "The attempt did not end in time, usually because the worker was busy with other work.",
        "Nothing: the platform tries the task again. If this repeats, ask the operator for more workers.";
    INPUT_LOST = "task.input_lost", 500, "the input can no longer be read",
        "The encrypted input or its key is lost.",
        "Submit the task again.";
    SANDBOX_CRASHED = "task.sandbox_crashed", 500, "the plugin's process crashed",
        "The process that ran the plugin crashed or reached its memory limit.",
        "Nothing: the platform tries the task again. The detail has the process's exit code or last message.";
    WORKER_FAILED = "task.worker_failed", 500, "the worker failed",
        "The fault is in the worker's node, not in the task.",
        "Nothing: the platform tries the task again. The worker's log has the cause.";
    RESULT_MISSING = "task.result_missing", 500, "the worker's result cannot be read",
        "A part of the result is missing or damaged.",
        "Nothing: the platform tries the task again.";
    NOT_CANCELLABLE = "task.not_cancellable", 409, "only proving tasks can be cancelled",
        "Inspections and preparations belong to a plugin or circuit, and other tasks may need them.",
        "To stop them, retire the plugin.";
    EXISTS = "task.exists", 409, "another task has the same id",
        "The node drew a random id for the new task, and another task has it already.",
        "Submit the task again: the node draws another id.";
    NOT_LEASED = "task.not_leased", 409, "no worker has the task",
        "A worker reported on a task after its lease had ended.",
        "Nothing: the worker drops the attempt.";
    NOT_WAITING = "task.not_waiting", 409, "the task does not wait for a worker",
        "The task is running or has finished, or its circuit is not ready.",
        "Nothing: the scheduler checks again.";
    STALE_ATTEMPT = "task.stale_attempt", 409, "a later attempt has replaced this one",
        "A worker reported on an earlier attempt of the task. Its result does not count.",
        "Nothing: the worker drops the attempt.";
    FOREIGN_LEASE = "task.foreign_lease", 409, "another worker has the task",
        "A worker reported on an attempt that belongs to another worker.",
        "Nothing: the worker drops the attempt.";
    DEADLINE = "task.deadline", 504, "the task's deadline has passed",
        "The task had not finished at its deadline, so the platform stopped it.",
        "Submit it with a later deadline, or add workers. GET /api/v1/tasks/{id}/explain shows what it waited for.";
    WORKER_TOO_SMALL = "task.worker_too_small", 503, "the worker has too little memory",
        "The circuit needs more memory than this worker has, or had set aside for it. The detail names the figures.",
        "Nothing: a worker with enough free memory gets the task, and this attempt does not count.";
    KEY_UNCONFIRMED = "task.key_unconfirmed", 503, "a second worker has to confirm the key",
        "The leader accepts the verifying key of a large circuit when two workers with different certificates agree.",
        "Nothing: another worker gets the task, and this attempt does not count.";
    TOO_LARGE_FOR_WORKERS = "task.too_large_for_workers", 503, "no worker has enough memory for the task",
        "A proof of the circuit needs more memory than any connected worker has.",
        "Start a worker with the memory that the detail names, or make the circuit smaller.";
    SUPERSEDED = "task.superseded", 409, "the task ended before this attempt did",
        "Another attempt delivered the result first, or the task failed or was cancelled.",
        "Nothing: the worker drops the attempt.";
    DEADLINE_AHEAD = "task.deadline_ahead", 409, "the task's deadline has not passed",
        "The scheduler wanted to end an overdue task, but its deadline is in the future, or it has none.",
        "Nothing: the scheduler checks again.";
    NOT_SPECULATIVE = "task.not_speculative", 409, "the task cannot have a second attempt at the same time",
        "A running task may have one more attempt, on another worker, unless that would be its last.",
        "Nothing: the scheduler checks again.";
    LEASE_ALIVE = "task.lease_alive", 409, "the lease has not expired",
        "The worker renewed its lease before the scheduler could end it.",
        "Nothing: the scheduler checks again.";
    COMPLETION_MISMATCH = "task.completion_mismatch", 409, "the result is of another kind than the task",
        "A worker delivered the result of another kind of task, such as a proof for an inspection.",
        "Nothing: the attempt does not count. If this repeats, check that worker and coordinators have the same version.";
}
