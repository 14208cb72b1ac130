//! Codes of workers.

codes! {
    QUARANTINED = "worker.quarantined", 409, "the worker is in quarantine",
        "The worker delivered three invalid proofs, so it gets no more tasks.",
        "Check the machine. Then lift the quarantine with DELETE /api/v1/workers/{worker}/quarantine.";
    UNKNOWN = "worker.unknown", 404, "no such worker",
        "No worker with this name is connected, and none is in quarantine under it.",
        "GET /api/v1/workers lists the workers.";
}
