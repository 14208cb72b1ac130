//! The permutation of cells that a circuit's copies make.

use std::borrow::Cow;

use aureole_ir::CheckedCircuit;
use aureole_kernels::{CellLabels, Column, Domain, ScalarField};

/// The permutation's polynomials, sigma, on the domain. Sigma has the label of each cell's successor. A key keeps the
/// successors' numbers, which take a tenth of the memory, and a proof computes the labels.
pub(crate) struct Permutation<F> {
    rows: usize,
    labels: CellLabels<F>,
    /// The low 32 bits of each successor.
    low: Vec<u32>,
    /// The other bits, if any successor has them.
    high: Vec<u32>,
    /// A device keeps the labels themselves, so that no proof has to send them.
    on_device: Vec<Column<F>>,
}

impl<F: ScalarField> Permutation<F> {
    pub(crate) fn new(circuit: &CheckedCircuit, domain: &Domain<F>) -> Self {
        let successors = successors(circuit);
        let bits =
            |from: u32| Vec::from_iter(successors.iter().map(|cell| (*cell as u64 >> from) as u32));
        let columns = circuit.shape().permutation_columns as usize;
        let mut permutation = Self {
            rows: domain.rows(),
            labels: CellLabels::new(domain, columns),
            low: bits(0),
            high: u32::try_from(successors.len()).map_or_else(|_| bits(32), |_| Vec::new()),
            on_device: Vec::new(),
        };
        if domain.arithmetic().is_on_device::<F>() {
            let sigma = |column| permutation.labelled(column).converted(domain.arithmetic());
            permutation.on_device = (0..columns).map(sigma).collect();
            (permutation.low, permutation.high) = (Vec::new(), Vec::new());
        }
        permutation
    }

    /// The values of one column's sigma.
    pub(crate) fn sigma(&self, column: usize) -> Cow<'_, Column<F>> {
        let kept = self.on_device.get(column);
        kept.map_or_else(|| Cow::Owned(self.labelled(column)), Cow::Borrowed)
    }

    fn labelled(&self, column: usize) -> Column<F> {
        self.labels.column(|row| {
            let cell = column * self.rows + row;
            let high = self.high.get(cell).map_or(0, |high| u64::from(*high) << 32);
            (high | u64::from(self.low[cell])) as usize
        })
    }
}

/// For each cell, the next one of its cycle. A cell is `column * rows + row`, with the column's place in the
/// permutation.
///
/// Cycles are joined as in halo2, by exchanging the successors of the two cells, because the verifying key depends on
/// the order within a cycle.
fn successors(circuit: &CheckedCircuit) -> Vec<usize> {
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
