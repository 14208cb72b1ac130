//! How long nodes and clients wait for an upload.

use std::time::Duration;

/// Bytes a second of the slowest upload that nodes and clients wait for: 64 kbit/s. Without a lower
/// bound, a trickle of bytes could hold a gateway's memory for days.
pub const SLOWEST_UPLOAD: u64 = 8 * 1024;

/// How long this many bytes take at [`SLOWEST_UPLOAD`].
pub const fn upload_time_max(bytes: u64) -> Duration {
    Duration::from_millis(bytes.saturating_mul(1000) / SLOWEST_UPLOAD)
}
