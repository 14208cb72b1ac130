//! Codes of the log of accepted proofs.

codes! {
    TILE = "log.tile", 404, "the log has no such tile",
        "The path is not a C2SP tlog-tiles path, or the log has not reached this tile yet.",
        "Read the checkpoint: it names the log's number of leaves.";
    BEYOND = "log.beyond", 422, "the log has fewer leaves",
        "The index or size is beyond the newest checkpoint, or the first size is larger than the second.",
        "Ask GET /api/v1/log/checkpoint for the size. The detail names the numbers.";
    EMPTY = "log.empty", 404, "the log has no leaf yet",
        "The cluster signs the first checkpoint after it has accepted the first proof.",
        "Submit a task and wait for its proof.";
    UNAVAILABLE = "log.unavailable", 503, "the log cannot be read at the moment",
        "The cluster has no leader, or the coordinator lacks a part of the log or cannot sign. No data is lost.",
        "Try again after Retry-After. The node's log has the cause.";
}
