//! The limits of a proof on a user's device, each with its reason.

/// A larger circuit takes many minutes in WebAssembly.
pub const K_MAX: u32 = 17;

/// A circuit's estimated memory. A module has at most 2 GiB, and its allocator never gives pages back.
pub const MEMORY_BYTES_MAX: u64 = 1536 << 20;

/// Precomputed tables, which a key gets at its second proof. This is enough for the first-party plugins.
pub const TABLE_BYTES: u64 = 32 << 20;

/// What one call of a plugin may return. The module `sandbox` holds up to three copies of it.
pub const OUTPUT_BYTES_MAX: u64 = 512 << 20;
