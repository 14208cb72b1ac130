//! The limits of this crate, each with its reason.

use aureole_ir::Limits;

/// Most witnesses in one proof.
///
/// Time and memory grow with each witness, and the time for one witness stops falling at a few dozen.
/// The limit also bounds what a verifier allocates for a count that it was told.
pub const WITNESSES_MAX: u32 = 1024;

/// The [`key_cells`](crate::key_cells) from which a circuit is large by default. Its keys then take seconds to make,
/// which repays storing them.
pub const LARGE_KEY_CELLS: u64 = 1 << 21;

/// Field elements that one parallel job parses or inverts, some 100 µs of work.
pub(crate) const ELEMENTS_PER_JOB: usize = 4096;

/// Bytes of operating system randomness fetched at once.
///
/// halo2 draws eight words for each random element and 2^k elements for two polynomials: a
/// system call for each word took 2 to 3% of the proving time. One page divides that by 512.
pub(crate) const RANDOM_BUFFER_BYTES: usize = 4096;

/// Characters kept of a panic's message.
pub(crate) const PANIC_MESSAGE_MAX: usize = 512;

/// The rules for a circuit of up to 2^`k_max` rows. They leave its size to the caller, who compares the backend's
/// estimate with the memory that there is.
#[must_use]
pub fn circuit_limits(k_max: u32) -> Limits {
    Limits {
        k_max,
        // The circuit's bytes bound these three.
        fixed_cells_max: u32::MAX,
        selector_rows_max: u32::MAX,
        copies_max: u32::MAX,
        // Keeps the arithmetic of estimates far from overflow.
        extended_bytes_max: 1 << 40,
        ..Limits::default()
    }
}

/// Bytes of imported verifying keys that a backend keeps: thousands of usual ones.
pub const STORED_KEYS_BYTES: u64 = 16 << 20;
