//! Codes of a node's own state: the request was correct, but the node cannot carry it out.

codes! {
    BUSY = "node.busy", 503, "the node is busy",
        "The node has reached a limit on connections, requests, queued tasks or memory.",
        "Try again after Retry-After.";
    STARTING = "node.starting", 503, "the node is starting",
        "The node is reading its stored state, or is new and still prepares the plugins that it brings.",
        "Try again after Retry-After.";
    STOPPING = "node.stopping", 503, "the node is stopping",
        "The node finishes its running work and accepts no new requests.",
        "Try again after Retry-After.";
    NO_LEADER = "node.no_leader", 503, "the cluster has no leader at the moment",
        "The coordinators must elect a leader before they can store changes.",
        "Try again after Retry-After.";
    SLOW = "node.slow", 503, "the leader did not answer in time",
        "The cluster has a leader, but the request took longer than a gateway waits. It may still take effect.",
        "Try again after Retry-After. Repeat a submission with the same Idempotency-Key.";
    UPGRADING = "node.upgrading", 503, "a coordinator or worker still has an earlier version",
        "The request needs a feature that a coordinator or worker does not have yet. The detail says which.",
        "Ask the operator to upgrade or remove it. Other requests work meanwhile, unless a coordinator is older than 0.2.0.";
    STORAGE = "node.storage", 503, "the node's storage does not answer",
        "The disk or the object store is full or has failed.",
        "Try again. If it lasts, ask the operator. The node's log has the cause under the request id.";
    DATA_LOST = "node.data_lost", 500, "stored data is lost",
        "The proof, circuit or component is recorded, but no coordinator has an intact copy of its bytes.",
        "Do not retry. Ask the operator to restore it from a backup, or submit the task again.";
    ARCHIVE = "node.archive", 503, "the archive does not answer",
        "The answer may be in the history of finished tasks, and its database is not reachable.",
        "Try again after Retry-After. Unfinished tasks and those that have just ended are still available.";
    ARCHIVE_BEHIND = "node.archive_behind", 503, "too many finished tasks wait for the archive",
        "The database for finished tasks has not been reachable for a long time. New tasks are refused so that no finished one is lost.",
        "Try again after Retry-After. The operator must repair the database or the connection to it.";
    DISK_FULL = "node.disk_full", 507, "a disk of the cluster is full",
        "A coordinator stores no more data: it needs the remaining space for its log.",
        "Ask the operator to enlarge the disk, or to keep fewer old proofs with `archive.keep` and then run `aureole cluster gc`.";
    NO_MAJORITY = "node.no_majority", 503, "too few coordinators stored the data",
        "A majority of coordinators must have the data on disk. That did not happen in time, so the request was not accepted.",
        "Try again after Retry-After.";
    NO_WORKER = "node.no_worker", 503, "no worker takes this task",
        "No worker is connected.",
        "Ask the operator to start a worker.";
    INPUT_KEY = "node.input_key", 503, "the input cannot be decrypted",
        "The node has lost the key of the encrypted input, or cannot read it.",
        "Submit the task again.";
    VERIFIER_FAILED = "node.verifier_failed", 503, "the verifier failed",
        "The process that verifies proofs failed. The proof itself may be valid.",
        "Nothing: the platform tries the task again. Send a request for verification again yourself.";
    PROVER_PROCESSOR = "prover.processor", 500, "the machine's processor is too old for this build",
        "The build's field arithmetic needs the instructions BMI2 and ADX, which this processor does not have.",
        "Ask the operator for another machine, or for a build without assembly.";
    PROVER_PARAMS_FILE = "prover.params_file", 500, "the prover's public parameters cannot be read or written",
        "The file of the public parameters or its folder is not accessible.",
        "Ask the operator. The node's log names the file.";
    PROVER_PARAMS_DIGEST = "prover.params_digest", 500, "the prover computed wrong public parameters",
        "The public parameters are the same on every machine, and these differ. The processor or memory is faulty, or the build was modified.",
        "Ask the operator to check the machine.";
    PROVER_PANICKED = "prover.panicked", 500, "the proof system panicked",
        "halo2 panicked on this circuit. The node goes on.",
        "Report the circuit's id to the operator.";
    PROVER_REFUSED = "prover.refused", 500, "the proof system returned an error",
        "halo2 returned an error for a circuit that the platform had accepted.",
        "Report the circuit's id to the operator.";
    PROVER_PINNED = "prover.pinned", 500, "the verifying key has an unknown form",
        "The build contains another version of the proof system than it was made for.",
        "Ask the operator to run an unmodified build.";
    SANDBOX_FAILED = "sandbox.failed", 500, "the sandbox failed",
        "The fault is in the node's sandbox, not in the plugin.",
        "Nothing: the platform tries the task again. The node's log has the cause.";
    INTERNAL = "internal", 500, "the node failed",
        "The fault is in the platform. The node's log has the cause under the request id.",
        "Report the request id to the operator.";
}
