//! Static analysis of expressions: which are zero, which vary, and which cells a gate computes.

use std::collections::{BTreeMap, BTreeSet};

use crate::{Circuit, ConstraintSystem, Expression, NodeIndex, Query};

/// Facts of every node of the flat list.
pub(super) struct Nodes {
    /// Zero whatever the columns hold.
    zero: Vec<bool>,
    /// Zero with the selectors and fixed cells of this layout.
    off: Vec<bool>,
    /// Depends on the witness or the public inputs.
    varies: Vec<bool>,
    /// Depends on them in a part that is not `off`.
    varies_when_on: Vec<bool>,
    /// Reads a selector, a fixed column or an instance column, which a prover cannot choose.
    is_anchored: Vec<bool>,
    /// Part of a lookup, or of a gate that is on somewhere.
    reached: Vec<bool>,
    /// Fixed columns with anything but zeros.
    pub(super) filled: BTreeSet<u32>,
    /// Expressions by index, to walk them.
    list: Vec<Expression>,
}

/// A query whose cell is determined by a constraint's other cells, on rows where one of the
/// selectors is on. Without selectors, on every row.
pub(super) struct Computed {
    pub(super) query: Query,
    pub(super) selectors: Vec<u32>,
}

// === impl Nodes ===

impl Nodes {
    pub(super) fn of(circuit: &Circuit) -> Self {
        let cs = &circuit.constraint_system;
        let on: BTreeSet<u32> = circuit
            .layout
            .selector_rows
            .iter()
            .map(|row| row.selector)
            .collect();
        let mut nodes = Self {
            zero: Vec::with_capacity(cs.expressions.len()),
            off: Vec::with_capacity(cs.expressions.len()),
            varies: Vec::with_capacity(cs.expressions.len()),
            varies_when_on: Vec::with_capacity(cs.expressions.len()),
            is_anchored: Vec::with_capacity(cs.expressions.len()),
            reached: Vec::new(),
            filled: filled_columns(circuit),
            list: cs.expressions.clone(),
        };
        for expression in &cs.expressions {
            let off = match expression {
                Expression::Selector(selector) => !on.contains(selector),
                Expression::Fixed(query) => cs
                    .fixed_queries
                    .get(*query as usize)
                    .is_some_and(|query| !nodes.filled.contains(&query.column)),
                _ => vanishes(expression, &nodes.off),
            };
            let in_operand = |facts: &[bool]| match *expression {
                Expression::Negated(a) | Expression::Scaled(a, _) => get(facts, a),
                Expression::Sum(a, b) | Expression::Product(a, b) => get(facts, a) || get(facts, b),
                _ => false,
            };
            let is_value = matches!(expression, Expression::Advice(_) | Expression::Instance(_));
            let is_anchor = matches!(
                expression,
                Expression::Selector(_) | Expression::Fixed(_) | Expression::Instance(_)
            );
            let varies = is_value || in_operand(&nodes.varies);
            let varies_when_on = !off && (is_value || in_operand(&nodes.varies_when_on));
            nodes.varies_when_on.push(varies_when_on);
            nodes
                .is_anchored
                .push(is_anchor || in_operand(&nodes.is_anchored));
            let zero = vanishes(expression, &nodes.zero);
            nodes.zero.push(zero);
            nodes.off.push(off);
            nodes.varies.push(varies);
        }
        nodes.reached = reached(cs, &nodes.off);
        nodes
    }

    pub(super) fn is_zero(&self, node: NodeIndex) -> bool {
        get(&self.zero, node)
    }

    pub(super) fn is_off(&self, node: NodeIndex) -> bool {
        get(&self.off, node)
    }

    /// Whether these expressions read cells, but only in parts that are off in every row.
    pub(super) fn is_switched_off(&self, nodes: &[NodeIndex]) -> bool {
        let any = |facts: &[bool]| nodes.iter().any(|node| get(facts, *node));
        any(&self.varies) && !any(&self.varies_when_on)
    }

    /// Whether these expressions read advice columns and no others.
    pub(super) fn is_only_advice(&self, nodes: &[NodeIndex]) -> bool {
        let any = |facts: &[bool]| nodes.iter().any(|node| get(facts, *node));
        any(&self.varies) && !any(&self.is_anchored)
    }

    /// Advice columns that a lookup reads, or a gate that is on somewhere.
    pub(super) fn advice_columns(&self, cs: &ConstraintSystem) -> BTreeSet<u32> {
        self.columns(|expression| match expression {
            Expression::Advice(query) => cs.advice_queries.get(*query as usize),
            _ => None,
        })
    }

    /// Instance columns that a lookup reads, or a gate that is on somewhere.
    pub(super) fn instance_columns(&self, cs: &ConstraintSystem) -> BTreeSet<u32> {
        self.columns(|expression| match expression {
            Expression::Instance(query) => cs.instance_queries.get(*query as usize),
            _ => None,
        })
    }

    fn columns<'a>(&self, query: impl Fn(&Expression) -> Option<&'a Query>) -> BTreeSet<u32> {
        let reached = self.list.iter().zip(&self.reached);
        reached
            .filter(|(_, reached)| **reached)
            .filter_map(|(expression, _)| query(expression))
            .map(|query| query.column)
            .collect()
    }

    /// The advice queries that a constraint determines: those that occur once, added and not
    /// multiplied by anything that varies. If no query qualifies and the constraint relates
    /// several, each may be the result, as in a quotient or a sum of points. For a lookup with
    /// several columns: all queries that it reads.
    pub(super) fn computed(&self, cs: &ConstraintSystem) -> Vec<Computed> {
        let mut computed = Vec::new();
        for constraint in cs.gates.iter().flat_map(|gate| &gate.constraints) {
            let walk = self.walk(constraint.expression);
            let any = walk.advice.len() > 1 && !walk.advice.values().any(|alone| *alone);
            let determined = walk.advice.iter().filter(|(_, alone)| any || **alone);
            computed.extend(determined.filter_map(|(query, _)| {
                let query = *cs.advice_queries.get(*query as usize)?;
                let selectors = walk.selectors.iter().copied().collect();
                Some(Computed { query, selectors })
            }));
        }
        let wide = cs.lookups.iter().filter(|lookup| lookup.inputs.len() > 1);
        for input in wide.flat_map(|lookup| &lookup.inputs) {
            let walk = self.walk(*input);
            computed.extend(walk.advice.keys().filter_map(|query| {
                let query = *cs.advice_queries.get(*query as usize)?;
                let selectors = walk.selectors.iter().copied().collect();
                Some(Computed { query, selectors })
            }));
        }
        computed
    }

    /// Walks one expression as a tree; its size is bounded by `expanded_max`.
    fn walk(&self, root: NodeIndex) -> Walk {
        let mut walk = Walk::default();
        let mut open = vec![(root, true)];
        while let Some((node, linear)) = open.pop() {
            match self.list.get(node as usize) {
                Some(Expression::Advice(query)) => {
                    let seen = walk.advice.contains_key(query);
                    walk.advice.insert(*query, linear && !seen);
                }
                Some(Expression::Selector(selector)) => {
                    walk.selectors.insert(*selector);
                }
                Some(Expression::Negated(a) | Expression::Scaled(a, _)) => open.push((*a, linear)),
                Some(Expression::Sum(a, b)) => open.extend([(*a, linear), (*b, linear)]),
                Some(Expression::Product(a, b)) => {
                    let linear = linear && !(get(&self.varies, *a) && get(&self.varies, *b));
                    open.extend([(*a, linear), (*b, linear)]);
                }
                _ => {}
            }
        }
        walk
    }
}

/// What stands in one expression.
#[derive(Default)]
struct Walk {
    /// Each advice query, and whether it stands there once and is not multiplied.
    advice: BTreeMap<u32, bool>,
    selectors: BTreeSet<u32>,
}

/// Whether a node is zero, given which of its operands are.
fn vanishes(expression: &Expression, zero: &[bool]) -> bool {
    match expression {
        Expression::Constant(value) => value.0 == [0; 32],
        Expression::Negated(a) => get(zero, *a),
        Expression::Sum(a, b) => get(zero, *a) && get(zero, *b),
        Expression::Product(a, b) => get(zero, *a) || get(zero, *b),
        Expression::Scaled(a, value) => value.0 == [0; 32] || get(zero, *a),
        _ => false,
    }
}

/// Fixed columns with anything but zeros.
fn filled_columns(circuit: &Circuit) -> BTreeSet<u32> {
    let layout = &circuit.layout;
    let cells = layout.fixed_cells.iter().map(|it| (it.column, it.value));
    let fills = layout.fixed_fills.iter().map(|it| (it.column, it.value));
    cells
        .chain(fills)
        .filter(|(_, value)| value.0 != [0; 32])
        .map(|(column, _)| column)
        .collect()
}

/// Which nodes are part of a lookup, or of a constraint that is not `off` in every row: operands stand
/// before the nodes that use them.
fn reached(cs: &ConstraintSystem, off: &[bool]) -> Vec<bool> {
    let mut reached = vec![false; cs.expressions.len()];
    let reach = |node: NodeIndex, reached: &mut Vec<bool>| {
        if let Some(known) = reached.get_mut(node as usize) {
            *known = true;
        }
    };
    for constraint in cs.gates.iter().flat_map(|gate| &gate.constraints) {
        if !get(off, constraint.expression) {
            reach(constraint.expression, &mut reached);
        }
    }
    for lookup in &cs.lookups {
        for node in lookup.inputs.iter().chain(&lookup.computed_table) {
            reach(*node, &mut reached);
        }
    }
    for (index, expression) in cs.expressions.iter().enumerate().rev() {
        if !reached.get(index).copied().unwrap_or(false) {
            continue;
        }
        match *expression {
            Expression::Negated(a) | Expression::Scaled(a, _) => reach(a, &mut reached),
            Expression::Sum(a, b) | Expression::Product(a, b) => {
                reach(a, &mut reached);
                reach(b, &mut reached);
            }
            _ => {}
        }
    }
    reached
}

fn get(facts: &[bool], node: NodeIndex) -> bool {
    facts.get(node as usize).copied().unwrap_or(false)
}
