//! Derives a child's limit on addresses from its memory and its threads.
//!
//! The limit stands in for one on memory, which a process cannot set for itself. But a thread takes addresses that it
//! never uses, so a fixed limit would keep a child from starting its threads on a machine with many cores.

use crate::limits::{
    COMPILE_THREADS, KEY_MAKER_THREADS_MAX, KEYS_AT_ONCE_MAX, PROVER_STACK_BYTES,
    SCHEMA_PROGRAM_ADDRESSES,
};
use crate::message::{Role, Start};

/// The heaps of glibc that a child's threads share: as many as glibc allows on two cores.
pub(super) const HEAPS: u8 = 16;

/// The addresses that glibc reserves for a heap.
const HEAP_BYTES: u64 = 64 << 20;

/// A thread's stack, and the allocator's first pages for it.
const THREAD_BYTES: u64 = PROVER_STACK_BYTES as u64 + (4 << 20);

/// Returns the most addresses that a child may map.
pub(super) fn limit(start: &Start) -> u64 {
    let (reserved, threads) = match start.role {
        // A plugin's memory has a limit of its own, and reserves far more addresses than it may use.
        Role::Sandbox { .. } => (aureole_runtime::MEMORY_RESERVATION, 0),
        Role::Schema => (SCHEMA_PROGRAM_ADDRESSES, 0),
        Role::Compile { .. } => (0, COMPILE_THREADS.into()),
        Role::Prover {
            threads,
            verifies_only,
            ..
        } => (0, prover_threads(threads, verifies_only)),
    };
    let of_threads = threads * THREAD_BYTES + threads.min(HEAPS.into()) * HEAP_BYTES;
    start.memory_bytes.saturating_add(reserved + of_threads)
}

/// Returns the most threads that a prover's pools have at once.
fn prover_threads(threads: u32, verifies_only: bool) -> u64 {
    // A request has its pool, and two more while its share of the cores changes.
    let for_requests = 3 * u64::from(threads);
    // Small and large keys are counted apart.
    let key_makers = u64::from(verifies_only) * 2 * KEYS_AT_ONCE_MAX as u64;
    for_requests + key_makers * u64::from(threads.min(KEY_MAKER_THREADS_MAX))
}
