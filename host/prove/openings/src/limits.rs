//! The circuits that the libraries prove themselves. Stock halo2 gets the others.

use aureole_ir::Limits;

/// The circuit is the caller's own code, so its size has no limit of ours.
pub(crate) const CIRCUIT: Limits = Limits {
    // The compiler of gates recurses on the caller's stack.
    depth_max: 4_096,
    // Combining the quotient's cosets is cubic in the degree.
    degree_max: 129,
    degree_small_max: 129,
    k_max: u32::MAX,
    columns_max: u32::MAX,
    selectors_max: u32::MAX,
    queries_max: u32::MAX,
    gates_max: u32::MAX,
    constraints_max: u32::MAX,
    lookups_max: u32::MAX,
    lookup_columns_max: u32::MAX,
    expressions_max: u32::MAX,
    rotation_max: u32::MAX,
    fixed_cells_max: u32::MAX,
    selector_rows_max: u32::MAX,
    copies_max: u32::MAX,
    public_inputs_max: u32::MAX,
    instance_cells_max: u32::MAX,
    name_bytes_max: u32::MAX,
    names_bytes_max: u32::MAX,
    expanded_max: u64::MAX,
    extended_rows_free: u64::MAX,
    extended_bytes_max: u64::MAX,
};
