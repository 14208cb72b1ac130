//! Explanations of single figures. `tests/BENCHES.md` explains the benches.

/// Why a target is missed: the bench, the figure's JSON pointer, and the reason.
pub(super) const REASONS: &[(&str, &str, &str)] = &[
    (
        "witness",
        "/ratio",
        "Native field multiplication is assembly, which a plugin cannot have.",
    ),
    (
        "witness",
        "/share_of_whole",
        "The Poseidon gadget computes fifth powers with an exponent of 256 bits. It does so \
         natively too.",
    ),
    (
        "transfer",
        "/transfer_over_copy",
        "The kernel must provide new memory pages for each witness.",
    ),
    (
        "kzg",
        "/batch_speedup",
        "A batch shares the pairing. Stock halo2-axiom still adds up each proof's points and evaluates its \
         constraints, and we keep the verifier stock.",
    ),
    (
        "replay",
        "/proving_cores",
        "Most of the time is the verification of the proofs.",
    ),
    (
        "memory",
        "/worker_ratio",
        "Besides the prover, a worker has a main process and a sandbox.",
    ),
    (
        "scale",
        "/ratio",
        "A shared machine does not always give two whole cores, and the coordinator needs some of them.",
    ),
    (
        "throughput",
        "/slowest_over_lone",
        "With a long queue each proof has one thread. A proof alone has all threads.",
    ),
    (
        "cold-start",
        "/small_ratio",
        "Half of the time is compiling the plugin, which a proof by hand does not need.",
    ),
];

/// Notes about a bench's figures.
pub(super) const NOTES: &[(&str, &str)] = &[
    (
        "prove",
        "The limit is the time of the protocol's multiplications alone, with the best known algorithms.",
    ),
    (
        "cold-start",
        "The platform's time includes compiling and inspecting the plugin.",
    ),
    (
        "memory",
        "Peaks of several processes are added, although they do not occur at the same moment.",
    ),
    (
        "replay",
        "Workers return a recorded proof for each task. The processor time of coordinators, \
         verifier, workers and clients counts.",
    ),
    (
        "control-plane",
        "Aureole accepts a task when two of three coordinators have written it to disk, \
         PostgreSQL when one server has.",
    ),
    ("queue", "The clients run in the leader's process."),
    ("failover", "Two workers prove during the test."),
];
