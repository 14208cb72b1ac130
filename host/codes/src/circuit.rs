//! Codes of circuits, their parameters and their cost.

codes! {
    UNKNOWN = "circuit.unknown", 404, "no such circuit",
        "No circuit has this id.",
        "Register the circuit with POST /api/v1/circuits.";
    NOT_READY = "circuit.not_ready", 409, "the circuit is still being prepared",
        "A circuit can be downloaded, and proofs verified with it, when its keys are made.",
        "Ask GET /api/v1/circuits/{id}?wait=30s until it is ready.";
    REJECTED = "circuit.rejected", 409, "the circuit was rejected",
        "The platform could not prepare this circuit. The circuit's record says why.",
        "Read `problem` in GET /api/v1/circuits/{id}.";
    KEYGEN = "circuit.keygen", 422, "keys cannot be made for the circuit",
        "The proof system refused the circuit during key generation.",
        "The detail says why. Run key generation natively in the plugin's tests to find the place.";
    KEY_MISMATCH = "circuit.key_mismatch", 500, "two processes made different keys for the circuit",
        "A worker and the leader, or two workers, each run the plugin and make the circuit's verifying key, and the two must be equal.",
        "The nodes have different versions, or a worker is faulty or dishonest: read the node's log, then register the circuit again.";
    BACKEND = "circuit.backend", 422, "the circuit is for another proof system",
        "The worker's program was built without this proof system.",
        "Use a program with the feature `evm`, or build the plugin over `Fp`, the field that the SDK takes by default.";
    TOGETHER = "circuit.together", 422, "one proof of the circuit cannot cover so many inputs",
        "The circuit has challenges, or the proof or its public inputs would be too large. The detail says which.",
        "Prove fewer inputs together. Prove each input of a circuit with challenges alone.";
    NO_CONTRACT = "circuit.no_contract", 409, "no contract can verify the circuit's proofs",
        "Contracts on Ethereum verify proofs with KZG over BN254 or BLS12-381, in the Keccak transcript. This circuit's proofs are of another kind.",
        "Build the plugin for Ethereum: `aureole plugin new NAME --for evm` shows how.";
    NO_SETUP = "circuit.no_setup", 409, "the node does not serve the circuit's public parameters",
        "The circuit is too large for a browser, is for Midnight, or was prepared with an unsafe setup. The detail says which.",
        "Prove on the node, or get the parameters from their ceremony.";
    K = "circuit.k", 422, "this node has no public parameters for the circuit's k",
        "The prover does not support this k. The detail names the supported range.",
        "Make the circuit smaller.";
    TOO_LARGE_FOR_WORKERS = "circuit.too_large_for_workers", 422, "no worker has enough memory for the circuit",
        "The circuit's parameters, keys and one proof need more memory than any connected worker has.",
        "Make the circuit smaller, or start a worker with the memory that the detail names. Then send the \
         plugin or the circuit again.";
    PARAMS_REQUIRED = "params.required", 422, "the plugin needs parameters",
        "The plugin has no default parameters.",
        "Add `params` to the request. GET /api/v1/plugins/{name} shows their schema.";
    PARAMS_SCHEMA = "params.schema", 422, "the parameters do not match their schema",
        "The plugin describes its parameters with a JSON Schema, and these parameters do not match it. They are also refused if their check exceeds the limit on time or memory.",
        "Correct the parameters as the detail says.";
    PARAMS_INVALID = "params.invalid", 422, "the plugin refused the parameters",
        "The parameters match the schema, but the plugin's own check refused them.",
        "Correct the parameters as the detail says, which is the plugin's message.";
    PARAMS_TOO_LARGE = "params.too_large", 413, "the parameters are too large",
        "Parameters may have up to 64 KiB as JSON, and 800 KiB more in strings at their top level.",
        "Move large data into the input.";
    COST = "limits.cost", 422, "the circuit needs too much memory or time",
        "One proof would take more than the operator allows the tenant, or more memory than this machine has.",
        "Use a smaller k or fewer columns, or ask the operator. The detail names the need and the limit.";
    LEDGER = "limits.ledger", 503, "the cluster's state is full",
        "The coordinators hold as many tenants, API keys, plugins, circuits or tasks as they can. The detail names the limit.",
        "Do what the detail says, or ask the operator. At the limit of tasks, try again when finished ones are archived.";
    CEREMONY_MISSING = "ceremony.missing", 422, "the parameters for proofs on Ethereum are missing",
        "Proofs for Ethereum need the public parameters of a ceremony. This node has none, or too few for the circuit.",
        "Import the file that the detail names with `aureole params import`, then send the plugin or the circuit again.";
}
