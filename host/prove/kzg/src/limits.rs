//! Every limit of this crate, each with the reason for its number.

/// Largest k that parameters are read for.
///
/// It is the largest that a circuit can have. A file in halo2's form then has 4 GiB.
pub const K_MAX: u32 = 25;

/// Largest k whose parameters the program has, so that a first circuit needs no download.
pub const K_BUILT_IN: u32 = 8;

/// [`Curve::k_slow`](crate::Curve::k_slow) of BN254.
pub const K_SLOW: u32 = 14;

/// Parameters up to this k (32 MiB) stay in memory without a key that uses them, and their powers are
/// checked at each read. That check takes minutes for larger ones, whose digest is checked instead.
pub(crate) const K_SMALL: u32 = 18;

/// Points that are read at a time: 4 MiB.
pub(crate) const READ_POINTS: usize = 1 << 16;

/// Bytes of code that a contract may have on Ethereum (EIP-170).
pub const CONTRACT_BYTES_MAX: u64 = 24_576;

/// Sections that a `.ptau` file may have; snarkjs writes 7 or 11.
pub(crate) const SECTIONS_MAX: u32 = 32;

/// Bytes that are hashed at a time.
pub(crate) const HASH_BUFFER_BYTES: usize = 1 << 16;

/// Characters kept of a panic's message.
pub(crate) const PANIC_MESSAGE_MAX: usize = 512;
