//! The targets of the benches that print their own tables.

use crate::bench::page::promises::{Promise, Target, Way, promise};

pub(super) const WALLET: &[Promise] = &[
    promise(
        "wallet",
        "/cold_avx512",
        "patched `orchard` / `sensei`: key and first proof of 2 actions, with AVX-512",
        Way::Turns,
        Target::AtMost(0.9),
    ),
    promise(
        "wallet",
        "/cold_avx2",
        "the same with AVX2",
        Way::Turns,
        Target::AtMost(0.9),
    ),
    promise(
        "wallet",
        "/warm_avx2",
        "a later proof with AVX2; the worse of 2 and 8 actions",
        Way::Turns,
        Target::AtMost(0.8),
    ),
    promise(
        "wallet",
        "/warm_scalar",
        "the same without vector instructions",
        Way::Turns,
        Target::AtMost(1.2),
    ),
    promise(
        "wallet",
        "/verification",
        "verification of one proof",
        Way::Turns,
        Target::AtMost(1.0),
    ),
    promise(
        "wallet",
        "/batch",
        "validation of a batch of 16",
        Way::Turns,
        Target::AtMost(1.0),
    ),
    promise(
        "wallet",
        "/peak",
        "peak memory",
        Way::Turns,
        Target::AtMost(1.0),
    ),
];

pub(super) const LIBRARY: &[Promise] = &[
    promise(
        "library",
        "/orchard",
        "time with the patch / without it: a proof of `orchard`; the highest",
        Way::Turns,
        Target::AtMost(0.25),
    ),
    promise(
        "library",
        "/pasta",
        "the same for `voting-circuits` and SHA-256; the higher one",
        Way::Turns,
        Target::AtMost(0.3),
    ),
    promise(
        "library",
        "/bn254",
        "the same over BN254; the highest",
        Way::Turns,
        Target::AtMost(0.35),
    ),
    promise(
        "library",
        "/first",
        "the same for a key with its first proof; the highest",
        Way::Turns,
        Target::AtMost(0.5),
    ),
    promise(
        "library",
        "/ecdsa",
        "the same for halo2-ecc's ECDSA with its keys",
        Way::Turns,
        Target::AtMost(0.19),
    ),
    promise(
        "library",
        "/peak",
        "peak memory with the patch / without it: halo2-base at k = 14",
        Way::Turns,
        Target::AtMost(1.0),
    ),
];

pub(super) const WASM: &[Promise] = &[promise(
    "wasm",
    "/warm",
    "a later proof of `orchard` in WebAssembly, with the patch / without it",
    Way::Turns,
    Target::AtMost(0.15),
)];

pub(super) const MITHRIL: &[Promise] = &[
    promise(
        "mithril",
        "/proof",
        "patched / unpatched `mithril-stm`: processor time of a proof; the highest of three sizes",
        Way::After,
        Target::AtMost(0.5),
    ),
    promise(
        "mithril",
        "/read",
        "the same for reading a proving key",
        Way::After,
        Target::AtMost(0.3),
    ),
    promise(
        "mithril",
        "/peak",
        "peak memory at k = 18, with one copy of the key",
        Way::After,
        Target::AtMost(0.6),
    ),
];

pub(super) const MIDNIGHT: &[Promise] = &[
    promise(
        "midnight",
        "/warm_avx512",
        "processor time of a later request / Midnight's, with AVX-512; highest of four",
        Way::Turns,
        Target::AtMost(0.35),
    ),
    promise(
        "midnight",
        "/warm_avx2",
        "the same with AVX2",
        Way::Turns,
        Target::AtMost(0.35),
    ),
    promise(
        "midnight",
        "/first",
        "the same for the first request; the highest",
        Way::Turns,
        Target::AtMost(1.0),
    ),
    promise(
        "midnight",
        "/k",
        "the same for `/k` at k = 18",
        Way::After,
        Target::AtMost(1.5),
    ),
    promise(
        "midnight",
        "/peak",
        "the prover's peak memory / Midnight's; the highest",
        Way::After,
        Target::AtMost(1.2),
    ),
    promise(
        "midnight",
        "/per_second",
        "requests per second with a long queue / Midnight's",
        Way::After,
        Target::AtLeast(2.5),
    ),
];

pub(super) const VERIFY: &[Promise] = &[
    promise(
        "verify",
        "/answered",
        "of 1,000 requests from 200 connections, those with a verdict; here and below the worse circuit",
        Way::Alone,
        Target::AtLeast(1000.0),
    ),
    promise(
        "verify",
        "/valid",
        "processor time for a proof with 64 callers / upstream's batch verifier",
        Way::Turns,
        Target::AtMost(2.0),
    ),
    promise(
        "verify",
        "/mixed",
        "the same with one invalid proof in ten / upstream, one at a time",
        Way::Turns,
        Target::AtMost(1.0),
    ),
    promise(
        "verify",
        "/leader",
        "the leader's share of the processor time, with two gateways",
        Way::Alone,
        Target::AtMost(0.15),
    ),
    promise(
        "verify",
        "/neighbour",
        "another tenant's lone request during a flood / without it",
        Way::After,
        Target::AtMost(5.0),
    ),
    promise(
        "verify",
        "/memory",
        "a gateway's memory after all requests / after a tenth of them",
        Way::After,
        Target::AtMost(1.1),
    ),
];

pub(super) const BROWSER: &[Promise] = &[
    promise(
        "browser",
        "/first",
        "`member` / Semaphore: the first proof of a new page",
        Way::Turns,
        Target::AtMost(0.5),
    ),
    promise(
        "browser",
        "/warm",
        "the same for a warm proof",
        Way::Turns,
        Target::AtMost(0.25),
    ),
    promise(
        "browser",
        "/evm",
        "`member-evm` / Semaphore: a warm proof",
        Way::Turns,
        Target::AtMost(0.6),
    ),
    promise(
        "browser",
        "/download_mb",
        "gzipped download for `member`, MB",
        Way::Alone,
        Target::AtMost(1.5),
    ),
    promise(
        "browser",
        "/midnight",
        "Midnight's output / `zkir-v2`",
        Way::Turns,
        Target::AtMost(0.3),
    ),
];

pub(super) const CALLS: &[Promise] = &[
    promise(
        "calls",
        "/tally",
        "processor time of each further vote of a tally / the first",
        Way::After,
        Target::AtMost(0.1),
    ),
    promise(
        "calls",
        "/npm",
        "the same for a later call of the npm verifier",
        Way::After,
        Target::AtMost(0.2),
    ),
    promise(
        "calls",
        "/local",
        "a warm `prove --local` on one core / the bare proof, Merkle path of 32",
        Way::After,
        Target::AtMost(5.0),
    ),
];

pub(super) const SANDBOX: &[Promise] = &[
    promise(
        "sandbox",
        "/ecc",
        "halo2-ecc's witnesses in the sandbox / natively; highest of three",
        Way::Turns,
        Target::AtMost(2.5),
    ),
    promise(
        "sandbox",
        "/mock",
        "ECDSA's witness in the stage `Mock` / natively in that stage",
        Way::Turns,
        Target::AtMost(0.4),
    ),
    promise(
        "sandbox",
        "/other",
        "the other large witnesses / natively; the highest",
        Way::Turns,
        Target::AtMost(3.5),
    ),
];

pub(super) const TASK: &[Promise] = &[promise(
    "task",
    "/first",
    "from registration to the first proof / upstream's keys and proof",
    Way::After,
    Target::AtMost(0.5),
)];

pub(super) const ZKBUGS: &[Promise] = &[
    promise(
        "zkbugs",
        "/found",
        "real bugs found, of 35",
        Way::Alone,
        Target::AtLeast(18.0),
    ),
    promise(
        "zkbugs",
        "/forged",
        "the share of those with a forged proof",
        Way::Alone,
        Target::AtLeast(0.8),
    ),
];

pub(super) const BUGS: &[Promise] = &[
    promise(
        "bugs",
        "/tuned",
        "bugs found, of the 15 used for tuning",
        Way::Alone,
        Target::AtLeast(14.0),
    ),
    promise(
        "bugs",
        "/later",
        "bugs found, of the 15 imitated afterwards",
        Way::Alone,
        Target::AtLeast(13.0),
    ),
    promise(
        "bugs",
        "/blamed",
        "fixed versions that are blamed, of 30",
        Way::Alone,
        Target::AtMost(1.0),
    ),
    promise(
        "bugs",
        "/small",
        "seconds for a verdict at 10,000 cells",
        Way::Alone,
        Target::AtMost(2.0),
    ),
    promise(
        "bugs",
        "/large",
        "the same at 100,000 cells",
        Way::Alone,
        Target::AtMost(20.0),
    ),
];

pub(super) const MUTANTS: &[Promise] = &[
    promise(
        "mutants",
        "/reported",
        "mutants of the first three circuits that are reported, %",
        Way::Alone,
        Target::AtLeast(65.0),
    ),
    promise(
        "mutants",
        "/copies",
        "the same for dropped copies",
        Way::Alone,
        Target::AtLeast(85.0),
    ),
    promise(
        "mutants",
        "/with_file",
        "the same for all, with `audit.toml`",
        Way::Alone,
        Target::AtLeast(85.0),
    ),
    promise(
        "mutants",
        "/bundled",
        "findings in the first-party plugins",
        Way::Alone,
        Target::AtMost(0.0),
    ),
    promise(
        "mutants",
        "/action",
        "findings in Action",
        Way::Alone,
        Target::AtMost(7.0),
    ),
    promise(
        "mutants",
        "/ecdsa",
        "findings in ECDSA",
        Way::Alone,
        Target::AtMost(20.0),
    ),
    promise(
        "mutants",
        "/time",
        "the rules' time / a proof's; highest of four",
        Way::Turns,
        Target::AtMost(1.0),
    ),
];

pub(super) const RELEASE: &[Promise] = &[
    promise(
        "release",
        "/pasta_fma",
        "one thread over Pasta with `fma` / the last release",
        Way::Turns,
        Target::AtMost(0.96),
    ),
    promise(
        "release",
        "/others",
        "the same for every other arithmetic and field; the highest",
        Way::Turns,
        Target::AtMost(1.02),
    ),
    promise(
        "release",
        "/starts",
        "of 100 starts on a busy machine, those with the fastest arithmetic",
        Way::Alone,
        Target::AtLeast(98.0),
    ),
    promise(
        "release",
        "/amid_small",
        "a long task amid six small ones / alone",
        Way::Turns,
        Target::AtMost(1.2),
    ),
    promise(
        "release",
        "/warm_task_k18",
        "a warm task at k = 18 / the last release",
        Way::Turns,
        Target::AtMost(0.9),
    ),
    promise(
        "release",
        "/queue_rate",
        "proofs per second with a long queue / the last release",
        Way::Turns,
        Target::AtLeast(0.98),
    ),
];

pub(super) const CIRCOM: &[Promise] = &[
    promise(
        "circom",
        "/semaphore",
        "a warm proof of Semaphore / rapidsnark, with IFMA",
        Way::Turns,
        Target::AtMost(0.3),
    ),
    promise(
        "circom",
        "/mean",
        "the same for five circuits; geometric mean",
        Way::Turns,
        Target::AtMost(0.55),
    ),
    promise(
        "circom",
        "/mean_without_avx512",
        "that mean without AVX-512",
        Way::Turns,
        Target::AtMost(0.8),
    ),
    promise(
        "circom",
        "/whole_task",
        "a task with its witness / snarkjs's `groth16 fullprove`; highest of five",
        Way::After,
        Target::AtMost(0.25),
    ),
    promise(
        "circom",
        "/gas",
        "gas for a proof of Semaphore",
        Way::Alone,
        Target::AtMost(420_000.0),
    ),
    promise(
        "circom",
        "/build_seconds",
        "processor seconds to build a million constraints",
        Way::Alone,
        Target::AtMost(25.0),
    ),
    promise(
        "circom",
        "/build_mib",
        "MiB for that build",
        Way::Alone,
        Target::AtMost(2048.0),
    ),
];

pub(super) const CIRCOM_BLS12_381: &[Promise] = &[
    promise(
        "circom-bls12-381",
        "/mean",
        "a warm proof / rapidsnark's Groth16, with IFMA; geometric mean of five circuits",
        Way::Turns,
        Target::AtMost(0.65),
    ),
    promise(
        "circom-bls12-381",
        "/mean_without_avx512",
        "that mean without AVX-512",
        Way::Turns,
        Target::AtMost(0.85),
    ),
    promise(
        "circom-bls12-381",
        "/plonk",
        "a warm proof / rapidsnark's PLONK; highest of three",
        Way::After,
        Target::AtMost(0.5),
    ),
    promise(
        "circom-bls12-381",
        "/whole_task",
        "a task with its witness / snarkjs's `groth16 fullprove`; highest of five",
        Way::After,
        Target::AtMost(0.25),
    ),
    promise(
        "circom-bls12-381",
        "/gas",
        "gas for a proof of Semaphore",
        Way::Alone,
        Target::AtMost(440_000.0),
    ),
];
