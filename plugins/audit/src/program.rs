//! Computes the value and the derivatives of one expression on a row.

use std::cell::RefCell;
use std::collections::BTreeSet;

use aureole_ir::{Column, ColumnKind, ConstraintSystem, Expression, NodeIndex, Phases, Query};

use crate::cells::{CONSTANT, Cells, Field, element};
use crate::effort::Stop;

/// A class, and the derivative by its value.
pub(crate) type Term<F> = (usize, F);

/// An expression's nodes, each after its operands.
pub(crate) struct Program<F> {
    steps: Vec<Step<F>>,
    /// A selector that is a factor of the whole expression.
    pub(crate) selector: Option<u32>,
    /// The fixed cells that are such factors.
    factors: Vec<(Column, i32)>,
    pub(crate) has_challenge: bool,
    /// The steps' results in the last run.
    results: RefCell<Vec<Outcome<F>>>,
}

#[derive(Clone, Copy)]
pub(crate) enum Step<F> {
    Constant(F),
    Selector(u32),
    Cell(Column, i32),
    Negated(usize),
    Sum(usize, usize),
    Product(usize, usize),
    Scaled(usize, F),
}

#[derive(Clone, Copy, Default)]
struct Outcome<F> {
    value: F,
    /// Whether the value depends on the witness, on this row.
    varies: bool,
    /// The expression's derivative by this step, unless the circuit switches the step off.
    weight: Option<F>,
}

// === impl Program ===

impl<F: Field> Program<F> {
    pub(crate) fn compile(
        system: &ConstraintSystem,
        root: NodeIndex,
        cells: &Cells<F>,
    ) -> Result<Self, Stop> {
        let nodes = nodes(system, root);
        let (mut steps, mut has_challenge) = (Vec::new(), false);
        for node in &nodes {
            let slot = |operand| {
                nodes[..steps.len()]
                    .binary_search(&operand)
                    .map_err(|_| Stop::Missing("a node"))
            };
            let cell = |kind, queries: &[Query], query: u32| {
                let query = queries
                    .get(query as usize)
                    .ok_or(Stop::Missing("a query"))?;
                let column = Column {
                    kind,
                    index: query.column,
                };
                cells
                    .find((column, 0))
                    .map(|_| Step::Cell(column, query.rotation))
            };
            let mut constant = |value| {
                has_challenge |= Phases::placeholder_of(&value).is_some();
                element(value)
            };
            steps.push(
                match *system
                    .expressions
                    .get(*node as usize)
                    .ok_or(Stop::Missing("a node"))?
                {
                    Expression::Constant(value) => Step::Constant(constant(value)?),
                    Expression::Selector(selector) => Step::Selector(selector),
                    Expression::Fixed(it) => cell(ColumnKind::Fixed, &system.fixed_queries, it)?,
                    Expression::Advice(it) => cell(ColumnKind::Advice, &system.advice_queries, it)?,
                    Expression::Instance(it) => {
                        cell(ColumnKind::Instance, &system.instance_queries, it)?
                    }
                    Expression::Negated(a) => Step::Negated(slot(a)?),
                    Expression::Sum(a, b) => Step::Sum(slot(a)?, slot(b)?),
                    Expression::Product(a, b) => Step::Product(slot(a)?, slot(b)?),
                    Expression::Scaled(a, by) => Step::Scaled(slot(a)?, constant(by)?),
                },
            );
        }
        Ok(Self {
            has_challenge,
            ..Self::of(steps)
        })
    }

    /// Reads one fixed column.
    pub(crate) fn fixed(index: u32, cells: &Cells<F>) -> Result<Self, Stop> {
        let column = Column {
            kind: ColumnKind::Fixed,
            index,
        };
        cells
            .find((column, 0))
            .map(|_| Self::of(vec![Step::Cell(column, 0)]))
    }

    fn of(steps: Vec<Step<F>>) -> Self {
        let (mut selector, mut factors) = (None, Vec::new());
        let mut pending = BTreeSet::from([steps.len() - 1]);
        while let Some(factor) = pending.pop_last() {
            match steps[factor] {
                Step::Product(a, b) => pending.extend([a, b]),
                Step::Negated(a) | Step::Scaled(a, _) => pending.extend([a]),
                Step::Selector(it) => selector = Some(it),
                Step::Cell(column, rotation) if column.kind == ColumnKind::Fixed => {
                    factors.push((column, rotation))
                }
                _ => {}
            }
        }
        let results = RefCell::new(vec![Outcome::default(); steps.len()]);
        Self {
            steps,
            selector,
            factors,
            has_challenge: false,
            results,
        }
    }

    pub(crate) fn steps(&self) -> &[Step<F>] {
        &self.steps
    }

    /// The columns that it reads, each with a rotation.
    pub(crate) fn queries(&self) -> impl Iterator<Item = (Column, i32)> {
        self.steps.iter().filter_map(|step| match *step {
            Step::Cell(column, rotation) => Some((column, rotation)),
            _ => None,
        })
    }

    /// Whether a selector or a fixed cell makes it zero.
    pub(crate) fn is_off(&self, cells: &Cells<F>, row: u32) -> bool {
        let is_zero =
            |&(column, rotation)| cells.at((column, cells.rotate(row, rotation))) == F::ZERO;
        self.selector.is_some_and(|it| !cells.is_on(it, row)) || self.factors.iter().any(is_zero)
    }

    /// The value, after some classes got other values.
    pub(crate) fn value(&self, cells: &Cells<F>, row: u32, changes: &[(usize, F)]) -> F {
        match self.is_off(cells, row) {
            true => F::ZERO,
            false => self.run(cells, row, changes),
        }
    }

    /// The value if its own selector is on.
    pub(crate) fn run(&self, cells: &Cells<F>, row: u32, changes: &[(usize, F)]) -> F {
        let results = &mut **self.results.borrow_mut();
        for (at, step) in self.steps.iter().enumerate() {
            let of = |operand: usize| results[operand].value;
            results[at].value = match *step {
                Step::Constant(value) => value,
                Step::Selector(it) if self.selector == Some(it) || cells.is_on(it, row) => F::ONE,
                Step::Selector(_) => F::ZERO,
                Step::Cell(column, rotation) => {
                    let cell = (column, cells.rotate(row, rotation));
                    let change = changes.iter().find(|it| it.0 == cells.class_of(cell));
                    change.map_or_else(|| cells.at(cell), |it| it.1)
                }
                Step::Negated(a) => -of(a),
                Step::Sum(a, b) => of(a) + of(b),
                Step::Product(a, b) => of(a) * of(b),
                Step::Scaled(a, by) => of(a) * by,
            };
        }
        results[self.steps.len() - 1].value
    }

    /// Returns the value if its own selector is on, and sets `terms` to the classes that it reads, in their order. A
    /// class is among them even if its derivative is zero at this witness.
    pub(crate) fn derive(&self, cells: &Cells<F>, row: u32, terms: &mut Vec<Term<F>>) -> F {
        let value = self.run(cells, row, &[]);
        let results = &mut **self.results.borrow_mut();
        for (at, step) in self.steps.iter().enumerate() {
            let varies = |it: usize| results[it].varies;
            let is_on = |it: usize| varies(it) || results[it].value != F::ZERO;
            results[at].varies = match *step {
                Step::Constant(_) | Step::Selector(_) => false,
                Step::Cell(column, _) => column.kind != ColumnKind::Fixed,
                Step::Negated(a) => varies(a),
                Step::Scaled(a, by) => varies(a) && by != F::ZERO,
                Step::Sum(a, b) => varies(a) || varies(b),
                Step::Product(a, b) => (varies(a) && is_on(b)) || (varies(b) && is_on(a)),
            };
            results[at].weight = (at + 1 == self.steps.len()).then_some(F::ONE);
        }
        terms.clear();
        for (at, step) in self.steps.iter().enumerate().rev() {
            let Outcome {
                weight: Some(weight),
                varies: true,
                ..
            } = results[at]
            else {
                continue;
            };
            let add = |to: &mut Outcome<F>, weight| {
                to.weight = Some(to.weight.map_or(weight, |sum| sum + weight))
            };
            match *step {
                Step::Cell(column, by) => {
                    terms.push((cells.class_of((column, cells.rotate(row, by))), weight))
                }
                Step::Negated(a) => add(&mut results[a], -weight),
                Step::Scaled(a, by) => add(&mut results[a], weight * by),
                Step::Sum(a, b) => [a, b]
                    .into_iter()
                    .for_each(|it| add(&mut results[it], weight)),
                Step::Product(a, b) => {
                    for (it, other) in [(a, results[b].value), (b, results[a].value)] {
                        if results[it].varies {
                            add(&mut results[it], weight * other);
                        }
                    }
                }
                Step::Constant(_) | Step::Selector(_) => {}
            }
        }
        terms.retain(|term| term.0 != CONSTANT);
        sum_by_class(terms);
        value
    }
}

/// Sorts terms, and adds up those of one class.
pub(crate) fn sum_by_class<F: Field>(terms: &mut Vec<Term<F>>) {
    terms.sort_unstable_by_key(|term| term.0);
    terms.dedup_by(|next, kept| {
        if next.0 == kept.0 {
            kept.1 += next.1;
        }
        next.0 == kept.0
    });
}

/// A node and all nodes below it, in ascending order.
pub(crate) fn nodes(system: &ConstraintSystem, root: NodeIndex) -> Vec<NodeIndex> {
    let (mut pending, mut seen) = (vec![root], BTreeSet::new());
    while let Some(node) = pending.pop() {
        match system.expressions.get(node as usize) {
            _ if !seen.insert(node) => {}
            Some(Expression::Negated(a) | Expression::Scaled(a, _)) => pending.push(*a),
            Some(Expression::Sum(a, b) | Expression::Product(a, b)) => pending.extend([a, b]),
            _ => {}
        }
    }
    seen.into_iter().collect()
}
