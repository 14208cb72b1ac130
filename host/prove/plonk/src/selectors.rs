//! Turns selectors into fixed columns, exactly as halo2 does: the result is part of the verifying key.
//!
//! Simple selectors that are never on in the same row share a column, as long as the circuit's degree allows. The
//! column holds r where its r-th selector is on. See "Selector combining" in the halo2 book.

use aureole_ir::{Backend, CheckedCircuit, ConstraintSystem, Expression, Selector, SelectorRow};

/// Where each selector went.
#[derive(Clone, Debug)]
pub struct Selectors {
    of_selector: Vec<SelectorColumn>,
    columns: usize,
}

/// A selector is `q * (1 - q) * ... * (sharers - q)` for a column q, without the factor `(root - q)`.
#[derive(Clone, Copy, Debug, Default)]
pub struct SelectorColumn {
    /// The column, counted from the first after the circuit's own fixed columns.
    pub column: usize,
    /// The column's value where the selector is on.
    pub root: u64,
    /// How many selectors the column holds.
    pub sharers: u64,
}

impl Selectors {
    /// Assigns the circuit's selectors to columns.
    #[must_use]
    pub fn new(circuit: &CheckedCircuit) -> Self {
        let system = &circuit.circuit().constraint_system;
        let degrees = match circuit.circuit().backend.base() {
            Backend::Halo2Kzg {
                compress_selectors: false,
                ..
            } => vec![0; system.selectors.len()],
            _ => gate_degrees(system),
        };
        let (alone, mut waiting): (Vec<usize>, Vec<usize>) =
            (0..degrees.len()).partition(|selector| degrees[*selector] == 0);
        let mut columns: Vec<Vec<usize>> =
            alone.into_iter().map(|selector| vec![selector]).collect();
        while !waiting.is_empty() {
            let (mut members, mut degree) = (Vec::new(), 0);
            let mut taken = vec![false; circuit.shape().rows as usize];
            waiting.retain(|selector| {
                let mut rows = rows_of(circuit, *selector).iter().map(|on| on.row as usize);
                let with_it = degree.max(degrees[*selector] - 1);
                let fits =
                    with_it + members.len() < circuit.shape().degree as usize || members.is_empty();
                if !fits || rows.clone().any(|row| taken[row]) {
                    return true;
                }
                rows.by_ref().for_each(|row| taken[row] = true);
                members.push(*selector);
                degree = with_it;
                false
            });
            columns.push(members);
        }

        let mut of_selector = vec![SelectorColumn::default(); degrees.len()];
        for (column, members) in columns.iter().enumerate() {
            for (root, selector) in (1..).zip(members) {
                of_selector[*selector] = SelectorColumn {
                    column,
                    root,
                    sharers: members.len() as u64,
                };
            }
        }
        Self {
            of_selector,
            columns: columns.len(),
        }
    }

    /// The number of fixed columns that selectors became.
    #[must_use]
    pub fn columns(&self) -> usize {
        self.columns
    }

    /// Where a selector went.
    #[must_use]
    pub fn get(&self, selector: u32) -> SelectorColumn {
        self.of_selector[selector as usize]
    }
}

/// The rows on which a selector is on.
pub(crate) fn rows_of(circuit: &CheckedCircuit, selector: usize) -> &[SelectorRow] {
    let all = &circuit.circuit().layout.selector_rows;
    let from = |selector: usize| all.partition_point(|on| (on.selector as usize) < selector);
    &all[from(selector)..from(selector + 1)]
}

/// For each simple selector, the highest degree of a constraint that has it. Zero for the other selectors.
fn gate_degrees(system: &ConstraintSystem) -> Vec<usize> {
    let mut nodes: Vec<(usize, Option<usize>)> = Vec::with_capacity(system.expressions.len());
    for expression in &system.expressions {
        let node = |index: u32| nodes[index as usize];
        nodes.push(match *expression {
            Expression::Constant(_) => (0, None),
            Expression::Selector(index) => (
                1,
                Some(index as usize).filter(|index| system.selectors[*index] == Selector::Simple),
            ),
            Expression::Fixed(_) | Expression::Advice(_) | Expression::Instance(_) => (1, None),
            Expression::Negated(a) | Expression::Scaled(a, _) => node(a),
            Expression::Sum(a, b) => (node(a).0.max(node(b).0), node(a).1.or(node(b).1)),
            Expression::Product(a, b) => {
                (node(a).0.saturating_add(node(b).0), node(a).1.or(node(b).1))
            }
        });
    }
    let mut degrees = vec![0; system.selectors.len()];
    for constraint in system.gates.iter().flat_map(|gate| &gate.constraints) {
        if let (degree, Some(selector)) = nodes[constraint.expression as usize] {
            degrees[selector] = degrees[selector].max(degree);
        }
    }
    degrees
}
