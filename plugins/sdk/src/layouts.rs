//! Compares the circuit of `shape`, from which the key is made, with the circuit of `assign`.
//!
//! A proof takes only advice values from the second. So a constraint that only `assign` lays out is in no key, although
//! `MockProver` checks it.

use std::collections::BTreeSet;

use aureole_ir::{Circuit, FieldElement};

/// The first difference, in words. It has no value, because a fixed cell of `assign` may hold a private one.
pub(crate) fn difference(shape: &Circuit, assigned: &Circuit) -> Option<String> {
    let place = if shape.constraint_system == assigned.constraint_system {
        in_rows(shape, assigned)?
    } else {
        "they configure different columns, gates or lookups".to_owned()
    };
    Some(format!(
        "`shape` and `assign` lay out different circuits: {place}. The key has only the constraints of `shape`, so \
         give both circuits the same sizes and constants, and take those from the parameters"
    ))
}

fn in_rows(shape: &Circuit, assigned: &Circuit) -> Option<String> {
    let layout = &assigned.layout;
    // In its prover stage halo2-base lays out no constraints at all. The key then has more, which is safe.
    let is_only_witness = layout.selector_rows.is_empty() && layout.copies.is_empty();
    if *layout == shape.layout {
        return None;
    }
    let sides = [(assigned, shape, "assign"), (shape, assigned, "shape")];
    let mut sides = sides.into_iter().take(if is_only_witness { 1 } else { 2 });
    sides.find_map(|(one, other, name)| Some(format!("only `{name}` {}", only_in(one, other)?)))
}

/// The first thing that `one` lays out and `other` lacks.
fn only_in(one: &Circuit, other: &Circuit) -> Option<String> {
    let (ours, theirs) = (&one.layout, &other.layout);
    let mut selectors = ours.selector_rows.iter();
    if let Some(on) = selectors.find(|it| theirs.selector_rows.binary_search(it).is_err()) {
        return Some(format!(
            "enables selector {} on row {}",
            on.selector, on.row
        ));
    }
    let cell = ours.fixed_cells.iter().find(|cell| {
        let cells = &theirs.fixed_cells;
        let at = cells.binary_search_by_key(&(cell.column, cell.row), |it| (it.column, it.row));
        cell.value != at.map_or(FieldElement::ZERO, |at| cells[at].value)
    });
    let mut fills = ours.fixed_fills.iter();
    let fill = fills.find(|it| !theirs.fixed_fills.contains(it));
    let fixed = cell.map(|it| (it.column, it.row));
    if let Some((column, row)) = fixed.or(fill.map(|it| (it.column, it.from_row))) {
        return Some(format!("has its value in fixed column {column}, row {row}"));
    }
    let ends = |it: &aureole_ir::Copy| {
        let (left, right) = (
            (it.left_column, it.left_row),
            (it.right_column, it.right_row),
        );
        [left.min(right), left.max(right)]
    };
    // `collect` would add the code of a sort to every plugin.
    let mut known = BTreeSet::new();
    known.extend(theirs.copies.iter().map(ends));
    let copy = ours
        .copies
        .iter()
        .map(ends)
        .find(|it| !known.contains(it))?;
    let [left, right] = copy.map(|(position, row)| {
        let column = one.constraint_system.permutation[position as usize];
        let kind = ["advice", "fixed", "instance"][column.kind as usize];
        format!("{kind} column {}, row {row}", column.index)
    });
    Some(format!("makes {left} equal to {right}"))
}
