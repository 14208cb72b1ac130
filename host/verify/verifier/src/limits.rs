//! The limits of this crate, each with its reason.

/// Estimated seconds of one core that a file may cost, unless its recipient allows more. A person waits so long, and
/// natively it is enough for most circuits that a node takes by default.
pub const WORK_DEFAULT: u64 = 20;

/// Bytes of the verifying keys that a process keeps, each with its parameters: a thousand keys of 2^10 rows, or thirty
/// of 2^16. The latest key that is larger than all of this is kept too, because it takes minutes to make.
pub const KEPT_KEYS_BYTES: u64 = 256 << 20;

/// Bytes of a published file: room for a ballot of 100,000 members, also with indentation.
pub const PUBLISHED_BYTES_MAX: usize = 32 << 20;
