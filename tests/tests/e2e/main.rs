//! Stories of one node, end to end: the real binary, real plugins, real proofs.
//!
//! One file a story; each starts its own node unless it neither stops it nor counts what it holds.

#![allow(
    clippy::expect_used,
    clippy::print_stdout,
    reason = "a refusal that does not come fails its test, and what another program tells is shown"
)]

mod accumulator;
mod apply;
mod backup;
mod batches;
mod below_path;
mod bill;
mod cancel;
mod charges;
mod cli;
mod cli_tasks;
mod clients;
mod console;
mod crash;
mod cubic;
mod deadlines;
mod defaults;
mod device;
mod downloads;
mod evm;
mod faithful;
mod first_party;
mod first_proof;
mod fit;
mod foreign;
mod foundry;
mod gateway;
mod generated;
mod gpu;
mod grpc;
mod keys;
mod many_cores;
mod meaning;
mod metrics;
mod midnight;
mod no_cache;
mod oci;
mod oci_hosted;
mod openapi;
mod privacy;
mod proof_file;
mod prove_page;
mod receipts;
mod recipients;
mod records;
mod refusals;
mod repeats;
mod rollout;
mod sealed;
mod second_version;
mod see;
mod services;
mod sharing;
mod shutdown;
mod small_proofs;
mod stored_key;
mod strangers;
mod surroundings;
mod tenants;
mod together;
mod tokens;
mod top;
mod verify_file;
mod versions;
mod webhooks;
