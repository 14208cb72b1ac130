//! The figures of the benchmark page: their names, targets, and how they are measured.

/// What a figure must be.
#[derive(Clone, Copy, Debug)]
pub(crate) enum Target {
    AtMost(f64),
    AtLeast(f64),
    /// Shown without a target.
    Stated,
}

/// How a figure is measured. All values come from the same run.
#[derive(Clone, Copy, Debug)]
pub(crate) enum Way {
    /// A ratio of two sides, measured alternately.
    Turns,
    /// A ratio of two sides, measured in sequence.
    After,
    /// One value with its unit.
    Alone,
    /// Calculated from other figures.
    Derived,
}

/// A figure that a bench prints, with its target.
#[derive(Debug)]
pub(crate) struct Promise {
    /// The name of the bench, as its line says.
    pub(crate) bench: &'static str,
    /// The figure's place in that line, as a JSON pointer (RFC 6901).
    pub(super) pointer: &'static str,
    pub(super) what: &'static str,
    pub(super) way: Way,
    pub(super) target: Target,
}

pub(crate) const fn promise(
    bench: &'static str,
    pointer: &'static str,
    what: &'static str,
    way: Way,
    target: Target,
) -> Promise {
    Promise {
        bench,
        pointer,
        what,
        way,
        target,
    }
}

/// The targets for our lead over other provers.
pub(crate) const LEAD: &[Promise] = &[
    promise(
        "prove",
        "/summary/on_64_s",
        "calculated time on 64 cores, s; highest at k = 17 and 18",
        Way::Derived,
        Target::AtMost(0.21),
    ),
    promise(
        "prove",
        "/summary/scalar",
        "one thread without AVX2 / Zakura; highest of six",
        Way::Turns,
        Target::AtMost(0.9),
    ),
    promise(
        "prove",
        "/summary/one_thread",
        "one thread / Zakura; geometric mean of six",
        Way::Turns,
        Target::AtMost(0.15),
    ),
    promise(
        "prove",
        "/summary/over_least",
        "one thread / the least time of its multiplications; highest of nine",
        Way::Derived,
        Target::AtMost(3.3),
    ),
    promise(
        "prove",
        "/summary/kzg_memory",
        "peak memory without tables / `halo2-axiom`; highest of three",
        Way::After,
        Target::AtMost(1.2),
    ),
];

/// In the order of the platform's page. The figures of a bench must follow each other.
pub(crate) const PROMISES: &[Promise] = &[
    promise(
        "overhead",
        "/ratio",
        "median time from submission to proof / upstream `create_proof`, `workload` at k = 13",
        Way::Turns,
        Target::AtMost(1.03),
    ),
    promise(
        "overhead",
        "/ratio_p99",
        "99th percentile of that time / that of upstream (the slowest proof, with fewer than 100)",
        Way::Turns,
        Target::AtMost(1.10),
    ),
    promise(
        "overhead",
        "/verified_cores_per_core",
        "cores that can prove for each core that verifies one proof at a time, lowest of three sizes",
        Way::Derived,
        Target::AtLeast(4.0),
    ),
    promise(
        "witness",
        "/ratio",
        "time to build a witness in the sandbox / the same code run natively",
        Way::Turns,
        Target::AtMost(1.3),
    ),
    promise(
        "witness",
        "/share_of_whole",
        "share of the witness in the time for witness, values and proof",
        Way::After,
        Target::AtMost(0.03),
    ),
    promise(
        "throughput",
        "/over_best",
        "proofs per second of a default node / Zakura in its faster arrangement",
        Way::Turns,
        Target::AtLeast(1.45),
    ),
    promise(
        "throughput",
        "/platform_per_s",
        "the node's proofs per second, Merkle path of 32",
        Way::Alone,
        Target::Stated,
    ),
    promise(
        "throughput",
        "/lone_ms",
        "witness, check, proof and verification of a task alone, ms",
        Way::Alone,
        Target::Stated,
    ),
    promise(
        "throughput",
        "/slowest_over_lone",
        "running time of the slowest task of a long queue / a task alone",
        Way::Derived,
        Target::AtMost(2.0),
    ),
    promise(
        "keys",
        "/ratio",
        "parameters and keys at k = 20 over Pasta on a new node / upstream",
        Way::After,
        Target::AtMost(1.0),
    ),
    promise(
        "cold-start",
        "/ratio",
        "time from upload to first proof / making keys and proof by hand, `workload` at k = 14",
        Way::Turns,
        Target::AtMost(1.2),
    ),
    promise(
        "cold-start",
        "/small_ratio",
        "time from upload to first proof / making keys and proof by hand, `merkle`",
        Way::Turns,
        Target::AtMost(1.2),
    ),
    promise(
        "cold-start",
        "/second_worker_over_first",
        "a second worker's first proof from submission / the first worker's from upload",
        Way::After,
        Target::AtMost(1.0),
    ),
    promise(
        "cold-start",
        "/second_worker_over_cold_first",
        "a second worker's first proof from submission / the first worker's with an empty disk",
        Way::After,
        Target::Stated,
    ),
    promise(
        "memory",
        "/ratio",
        "peak memory of a worker's prover / a process of upstream halo2, k = 14",
        Way::After,
        Target::AtMost(1.1),
    ),
    promise(
        "memory",
        "/worker_ratio",
        "sum of the peaks of all processes of a worker / a process of upstream halo2",
        Way::After,
        Target::AtMost(1.1),
    ),
    promise(
        "memory",
        "/worker_parts/node",
        "of this, the worker's main process",
        Way::After,
        Target::Stated,
    ),
    promise(
        "memory",
        "/worker_parts/sandboxes",
        "of this, its sandboxes",
        Way::After,
        Target::Stated,
    ),
    promise(
        "memory",
        "/estimate_low",
        "estimated memory / the peak of a worker's prover, lowest of nine small circuits",
        Way::Derived,
        Target::AtLeast(0.8),
    ),
    promise(
        "memory",
        "/estimate_high",
        "estimated memory / the peak of a worker's prover, highest of nine small circuits",
        Way::Derived,
        Target::AtMost(1.2),
    ),
    promise(
        "replay",
        "/proving_cores",
        "cores that can prove for a coordinator whose 16 cores verify in batches, Merkle path of 32",
        Way::Derived,
        Target::AtLeast(5000.0),
    ),
    promise(
        "replay",
        "/small_proving_cores",
        "the same for a Merkle path of 8",
        Way::Derived,
        Target::Stated,
    ),
    promise(
        "replay",
        "/tasks_per_s",
        "tasks per second through three coordinators on this machine, with verification of a Merkle path of 32",
        Way::Alone,
        Target::Stated,
    ),
    promise(
        "queue",
        "/ratio",
        "tasks per second with 1,000 queued tasks / with 100,000",
        Way::After,
        Target::AtMost(1.3),
    ),
    promise(
        "queue",
        "/tasks_per_s/0",
        "tasks per second (submit, lease and complete) with 1,000 queued tasks",
        Way::Alone,
        Target::Stated,
    ),
    promise(
        "queue",
        "/tasks_per_s/2",
        "tasks per second (submit, lease and complete) with 100,000 queued tasks",
        Way::Alone,
        Target::Stated,
    ),
    promise(
        "queue",
        "/log_bytes_per_task/2",
        "size of a task in a coordinator's log with 100,000 queued tasks, bytes",
        Way::Alone,
        Target::Stated,
    ),
    promise(
        "queue",
        "/member_base_mib",
        "memory of a coordinator without tasks, MiB",
        Way::Alone,
        Target::Stated,
    ),
    promise(
        "queue",
        "/member_whole_mib",
        "memory of a coordinator with 100,000 queued tasks, MiB",
        Way::Alone,
        Target::Stated,
    ),
    promise(
        "queue",
        "/member_bytes_per_queued_task",
        "memory for each queued task, bytes",
        Way::Derived,
        Target::Stated,
    ),
    promise(
        "queue",
        "/member_bound_mib",
        "memory of a coordinator with 1,000,000 tasks, the maximum, MiB",
        Way::Derived,
        Target::Stated,
    ),
    promise(
        "scale",
        "/ratio",
        "proofs per second with two workers of one thread / with one worker",
        Way::Turns,
        Target::AtLeast(1.9),
    ),
    promise(
        "scale",
        "/stock_ratio",
        "proofs per second with two processes of upstream halo2 / with one: what the machine allows",
        Way::Turns,
        Target::Stated,
    ),
    promise(
        "failover",
        "/median_s",
        "median time from a killed leader to the next accepted task, s",
        Way::Alone,
        Target::AtMost(2.0),
    ),
    promise(
        "failover",
        "/p99_s",
        "99th percentile of that time (the longest, with fewer than 100 kills), s",
        Way::Alone,
        Target::AtMost(5.0),
    ),
    promise(
        "failover",
        "/provers_at_work",
        "share of this time in which each prover had a whole core, lowest of all kills",
        Way::Alone,
        Target::Stated,
    ),
    promise(
        "failover",
        "/slow/disk_s",
        "time from a slow disk under the leader to a task in under twice its usual time, longest for syncs of 0.5 to 10 s, s",
        Way::Alone,
        Target::AtMost(20.0),
    ),
    promise(
        "failover",
        "/slow/names_s",
        "time from a killed leader to the next accepted task with look-ups of 5 s, s",
        Way::Alone,
        Target::AtMost(5.0),
    ),
    promise(
        "failover",
        "/slow/line_ratio",
        "time for 17 inputs over 20 Mbit/s / the line's least time",
        Way::Alone,
        Target::AtMost(1.3),
    ),
    promise(
        "api",
        "/submissions_per_s",
        "submissions per second",
        Way::Alone,
        Target::Stated,
    ),
    promise(
        "api",
        "/submissions_p99_ms",
        "99th percentile of submissions, ms",
        Way::Alone,
        Target::Stated,
    ),
    promise(
        "api",
        "/status_reads_p99_ms",
        "99th percentile of status reads, ms",
        Way::Alone,
        Target::Stated,
    ),
    promise(
        "api",
        "/tls_submissions_ratio",
        "submissions per second with HTTPS / without",
        Way::Turns,
        Target::AtLeast(0.9),
    ),
    promise(
        "api",
        "/tls_status_reads_ratio",
        "the same for status reads",
        Way::Turns,
        Target::AtLeast(0.9),
    ),
];

// === impl Way ===

impl Way {
    pub(super) fn shown(self) -> &'static str {
        match self {
            Self::Turns => "alternating",
            Self::After => "in sequence",
            Self::Alone => "absolute",
            Self::Derived => "calculated",
        }
    }
}

// === impl Target ===

impl Target {
    pub(super) fn shown(self) -> String {
        match self {
            Self::AtMost(most) => format!("at most {most}"),
            Self::AtLeast(least) => format!("at least {least}"),
            Self::Stated => String::new(),
        }
    }
}
