//! Codes of the HTTP request itself: route, method, headers, query, body size.

codes! {
    ROUTE = "request.route", 404, "no such route",
        "The API has no route with this path.",
        "Check the path: GET /openapi.json lists all routes.";
    PLAIN_HTTP = "request.plain_http", 400, "this port needs HTTPS",
        "The node serves this port with TLS, and the request came without it.",
        "Use an address that begins with https://. Others on the network may have read the request and its key.";
    METHOD = "request.method", 405, "the route does not support this method",
        "The route exists, but not with this HTTP method.",
        "Use one of the methods in the Allow header.";
    PATH = "request.path", 400, "the path cannot be decoded",
        "A percent escape in the path is malformed or does not decode to UTF-8.",
        "Send names and ids as the API gave them: they need no escaping.";
    ID = "request.id", 400, "the id is malformed",
        "A task id is tsk_ and 32 lower-case hexadecimal digits. A circuit id is cir_ and 32 of them, a digest 64. A plugin is a name or name@version.",
        "Send the id exactly as the API gave it.";
    QUERY = "request.query", 422, "a query parameter is invalid",
        "A query parameter is unknown, given twice, or has a value outside its range.",
        "Correct the parameter that the detail names.";
    WAIT = "request.wait", 422, "the wait is malformed or too long",
        "`wait` is a duration with its unit, such as 30s or 500ms. The longest is 60s, and the node answers after 45 seconds at the latest.",
        "Wait for 45s or less, and ask again while the answer is not final.";
    CURSOR = "request.cursor", 422, "the cursor is invalid",
        "`before` must be the `next` value of an earlier page.",
        "Start again without a cursor.";
    IDEMPOTENCY_KEY = "request.idempotency_key", 422, "the Idempotency-Key is malformed",
        "The header is given twice, or does not have 1 to 128 visible ASCII characters.",
        "Use a UUID or another short random text.";
    CONTENT_TYPE = "request.content_type", 415, "the route does not accept this content type",
        "JSON routes accept application/json in UTF-8. POST /api/v1/plugins accepts application/wasm and application/octet-stream.",
        "Send the Content-Type that the detail names.";
    CONTENT_ENCODING = "request.content_encoding", 415, "compressed bodies are not accepted",
        "The request has a Content-Encoding other than identity.",
        "Send the body uncompressed.";
    TOO_LARGE = "request.too_large", 413, "the body is too large",
        "The body is larger than the route's limit. The node stopped reading it and closed the connection.",
        "Send fewer bytes. The detail names the limit.";
    TIMEOUT = "request.timeout", 408, "the body did not arrive in time",
        "The client paused for too long while it sent the body, or sent less than 8 KiB a second for more than two minutes.",
        "Send the request again over a faster connection.";
    BODY = "request.body", 400, "the body could not be read",
        "The body ended early, or its framing is malformed.",
        "Send the request again. If you set Content-Length yourself, check it.";
    IDEMPOTENCY_CONFLICT = "request.idempotency_conflict", 409, "the Idempotency-Key was used for another request",
        "An earlier task has this key, but another circuit, input or priority.",
        "Use a new key for a new task.";
    PRECONDITION = "request.precondition", 412, "the resource has changed",
        "The ETag in If-Match is not that of the current version, or the one in If-None-Match is.",
        "Read the resource again, and repeat the request if it is still right.";
    BATCH = "request.batch", 422, "the batch is empty or too large",
        "A batch has 1 to 100 tasks, or 1 to 64 proofs.",
        "Divide a large batch into several.";
    MESSAGE = "request.message", 400, "the gRPC message is malformed",
        "The message has malformed framing, is not of the method's type, or has a string that is not UTF-8.",
        "Use a client generated from the .proto files. The detail says what was found.";
    SERVICE = "request.service", 404, "no such gRPC service",
        "The health check names a service that this node does not have.",
        "Leave the name empty to check the node, or use a service that reflection lists.";
    DEADLINE = "request.deadline", 504, "the call's deadline has passed",
        "The client set this deadline with grpc-timeout. The node may still complete what the call began.",
        "Check whether the call took effect, and set a later deadline for the next one.";
}
