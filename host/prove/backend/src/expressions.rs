//! Walks the expressions of a recorded circuit.

use std::collections::BTreeSet;

use aureole_ir::{Expression as Node, NodeIndex};

/// The nodes under some nodes and these themselves, ascending, so operands first.
pub fn reachable(
    expressions: &[Node],
    roots: impl IntoIterator<Item = NodeIndex>,
) -> BTreeSet<NodeIndex> {
    let mut pending: Vec<NodeIndex> = roots.into_iter().collect();
    let mut seen: BTreeSet<NodeIndex> = pending.iter().copied().collect();
    while let Some(index) = pending.pop() {
        for operand in operands(expressions.get(index as usize)) {
            if seen.insert(operand) {
                pending.push(operand);
            }
        }
    }
    seen
}

/// The nodes that a node uses.
pub fn operands(node: Option<&Node>) -> impl Iterator<Item = NodeIndex> {
    let (first, second) = match node {
        Some(Node::Negated(a) | Node::Scaled(a, _)) => (Some(*a), None),
        Some(Node::Sum(a, b) | Node::Product(a, b)) => (Some(*a), Some(*b)),
        _ => (None, None),
    };
    first.into_iter().chain(second)
}
