//! Every limit of this crate, each with the reason for its number.

/// Largest k that parameters are read for.
///
/// A file in halo2's form has 32 MiB at k = 18, and the transform that makes it takes minutes. It is
/// also the largest for which `aureole-prover` makes parameters.
pub const K_MAX: u32 = 18;

/// Bytes of code that a contract may have on Ethereum (EIP-170).
pub const CONTRACT_BYTES_MAX: u64 = 24_576;

/// Sections that a `.ptau` file may have; snarkjs writes 7 or 11.
pub(crate) const SECTIONS_MAX: u32 = 32;

/// Bytes that are hashed at a time.
pub(crate) const HASH_BUFFER_BYTES: usize = 1 << 16;

/// Characters kept of a panic's message.
pub(crate) const PANIC_MESSAGE_MAX: usize = 512;
