//! The permutation of cells that a circuit's copies make.

use aureole_ir::CheckedCircuit;

/// For each cell, the next one of its cycle. A cell is `column * rows + row`, with the column's place in the
/// permutation.
///
/// Cycles are joined as in halo2, by exchanging the successors of the two cells, because the verifying key depends on
/// the order within a cycle.
pub(crate) fn successors(circuit: &CheckedCircuit) -> Vec<usize> {
    let rows = circuit.shape().rows as usize;
    let mut next: Vec<usize> = (0..rows * circuit.shape().permutation_columns as usize).collect();
    // A union-find forest tells whether two cells are in one cycle already.
    let mut parent = next.clone();
    for copy in &circuit.circuit().layout.copies {
        let left = copy.left_column as usize * rows + copy.left_row as usize;
        let right = copy.right_column as usize * rows + copy.right_row as usize;
        let [left_root, right_root] = [left, right].map(|mut cell| {
            while parent[cell] != cell {
                parent[cell] = parent[parent[cell]];
                cell = parent[cell];
            }
            cell
        });
        if left_root != right_root {
            parent[left_root.max(right_root)] = left_root.min(right_root);
            next.swap(left, right);
        }
    }
    next
}
