//! Codes of webhooks.

codes! {
    OFF = "webhook.off", 403, "webhooks are turned off",
        "This node's configuration does not allow webhooks.",
        "Ask the operator to set `enabled` under `[webhooks]`, or wait for tasks with `?wait`.";
    URL_DENIED = "webhook.url_denied", 422, "the webhook's URL is not allowed",
        "The URL must be HTTPS, lead to a public address and an allowed port, and have no user, password or fragment. The operator may allow more.",
        "Use the URL of a public receiver, or ask the operator to allow its network.";
    EVENTS = "webhook.events", 422, "the webhook has no events",
        "`events` is empty, so the webhook would never send anything.",
        "List at least one of task.done, task.failed and task.cancelled, or leave `events` out.";
    LIMIT = "webhook.limit", 409, "the tenant has too many webhooks",
        "A tenant may have sixteen webhooks.",
        "Delete a webhook that you no longer need.";
    UNKNOWN = "webhook.unknown", 404, "no such webhook",
        "Your tenant has no webhook with this id.",
        "List the webhooks with GET /api/v1/webhooks.";
    EXISTS = "webhook.exists", 409, "the Idempotency-Key belongs to another webhook",
        "An earlier webhook has this key, but another URL, other events or other content.",
        "Use another key.";
    DELIVERY_UNKNOWN = "webhook.delivery_unknown", 404, "no such delivery",
        "The webhook has no event for this task, or the task is no longer stored or belongs to another tenant.",
        "List the webhook's deliveries.";
}
