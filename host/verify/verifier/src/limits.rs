//! The limits of this crate, each with its reason.

/// Estimated seconds of one core that a file may cost, unless its recipient allows more. A person waits so long, and
/// natively it is enough for most circuits that a node takes by default.
pub const WORK_DEFAULT: u64 = 20;

/// Bytes of a published file: room for a ballot of 100,000 members, also with indentation.
pub const PUBLISHED_BYTES_MAX: usize = 32 << 20;
