//! The limits of this crate, each with its reason.

/// Bytes of a file. A browser holds it several times, and most files have some tens of kilobytes.
pub const FILE_BYTES_MAX: usize = 32 << 20;

/// The memory that the JSON values of a file may take: so many bytes, and so many more for each byte of the file.
pub(crate) const VALUES_BYTES: (usize, usize) = (4 << 20, 6);

/// Bytes of a key file. Most have a few kilobytes, and the largest gates that a node accepts have 2 MiB.
pub const KEY_FILE_BYTES_MAX: usize = 8 << 20;

/// Bytes of a circuit after decompression: four times the largest that a node accepts by default.
pub const CIRCUIT_BYTES_MAX: usize = 256 << 20;

/// Inputs that one proof may cover. No node proves more together.
pub const INPUTS_MAX: u32 = 64;

/// Bytes of a plugin's claim, which is one sentence.
pub const CLAIM_BYTES_MAX: usize = 1024;

/// Characters of a file's text that an error repeats.
pub(crate) const QUOTED_CHARS_MAX: usize = 300;
