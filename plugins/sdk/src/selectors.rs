//! Gives a circuit over Pasta the key of a halo2 that does not combine selectors.
//!
//! Zcash's halo2, which verifies these circuits, always combines them. halo2-axiom's plain `keygen_vk` appends a fixed
//! column and its query for each selector, and hashes a system without selectors. Both make the same key of that system.

use std::mem::take;

use aureole_ir as ir;

/// Replaces each selector by a fixed column of its own.
pub(crate) fn separate(circuit: &mut ir::Circuit) {
    let (system, layout) = (&mut circuit.constraint_system, &mut circuit.layout);
    let (first_column, first_query) = (system.fixed_columns, system.fixed_queries.len() as u32);
    system.fixed_columns += take(&mut system.selectors).len() as u32;
    let columns = first_column..system.fixed_columns;
    system.fixed_queries.extend(columns.map(|column| ir::Query {
        column,
        rotation: 0,
    }));
    for node in &mut system.expressions {
        if let ir::Expression::Selector(selector) = *node {
            *node = ir::Expression::Fixed(first_query + selector);
        }
    }
    // The cells stay sorted, because the new columns come last.
    let enabled = take(&mut layout.selector_rows).into_iter();
    layout.fixed_cells.extend(enabled.map(|at| ir::FixedCell {
        column: first_column + at.selector,
        row: at.row,
        value: ir::FieldElement::from_limbs([1, 0, 0, 0]),
    }));
}
