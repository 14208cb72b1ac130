//! The limits of the circuits that nodes and commands take.

use aureole_ir::Limits;

/// The rules for a circuit of up to 2^`k_max` rows. They leave its size to the caller, who compares the backend's
/// estimate with the memory that there is.
#[must_use]
pub fn circuit_limits(k_max: u32) -> Limits {
    Limits {
        k_max,
        // Keccak circuits have over 200.
        lookups_max: 512,
        // The circuit's bytes bound these three.
        fixed_cells_max: u32::MAX,
        selector_rows_max: u32::MAX,
        copies_max: u32::MAX,
        // Keeps the arithmetic of estimates far from overflow.
        extended_bytes_max: 1 << 40,
        ..Limits::default()
    }
}
