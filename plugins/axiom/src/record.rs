//! A constraint system of halo2-axiom as data. `host/prove/halo2-axiom` compiles this file too.

use std::cell::RefCell;
use std::collections::{BTreeSet, HashMap};

use halo2_axiom::halo2curves::ff::PrimeField;
use halo2_axiom::plonk::{Any, Column, ColumnType, ConstraintSystem, Expression};
use halo2_axiom::poly::Rotation;

use crate::ir::{self, Expression as Node};

/// The getter that PSE's fork lacks. halo2-axiom's own method takes precedence.
#[allow(dead_code, reason = "unused with halo2-axiom")]
pub(crate) trait MinimumDegree: std::fmt::Debug {
    fn minimum_degree(&self) -> Option<usize> {
        let text = format!("{self:?}");
        let (_, last_field) = text.rsplit_once("minimum_degree: ")?;
        last_field
            .strip_prefix("Some(")?
            .split_once(')')?
            .0
            .parse()
            .ok()
    }
}

impl<F: PrimeField> MinimumDegree for ConstraintSystem<F> {}

/// The system as data, in the form that the SDK gives those of `halo2_proofs`.
pub(crate) fn record<F: PrimeField>(system: &ConstraintSystem<F>) -> ir::ConstraintSystem {
    let simple = simple_selectors(system);
    let selectors = (0..system.num_selectors()).map(|index| match simple.contains(&index) {
        true => ir::Selector::Simple,
        false => ir::Selector::Complex,
    });
    let columns = ir::ConstraintSystem {
        fixed_columns: system.num_fixed_columns() as u32,
        advice_columns: system.num_advice_columns() as u32,
        instance_columns: system.num_instance_columns() as u32,
        selectors: selectors.collect(),
        advice_queries: queries(system.advice_queries()),
        instance_queries: queries(system.instance_queries()),
        fixed_queries: queries(system.fixed_queries()),
        permutation: system
            .permutation()
            .get_columns()
            .iter()
            .map(column)
            .collect(),
        constants: system
            .constants()
            .iter()
            .map(|column| column.index() as u32)
            .collect(),
        minimum_degree: system.minimum_degree().map(|degree| degree as u32),
        ..ir::ConstraintSystem::default()
    };
    let nodes = Nodes::default();
    let roots = |list: &[Expression<F>]| {
        Vec::from_iter(list.iter().map(|tree| nodes.add_tree(tree, &columns)))
    };
    let constraint = |expression| ir::Constraint {
        name: String::new(),
        expression,
    };
    let gates = system.gates().iter().map(|gate| ir::Gate {
        name: gate.name().to_owned(),
        constraints: roots(gate.polynomials())
            .into_iter()
            .map(constraint)
            .collect(),
    });
    let lookups = system.lookups().iter().map(|lookup| {
        let (inputs, table) = (
            roots(lookup.input_expressions()),
            lookup.table_expressions(),
        );
        let fixed = table.iter().map(|tree| Some(column_of(tree)? as u32));
        let (table, computed_table) = match fixed.collect::<Option<Vec<_>>>() {
            Some(fixed) => (fixed, Vec::new()),
            None => (Vec::new(), roots(table)),
        };
        ir::Lookup {
            inputs,
            table,
            computed_table,
        }
    });
    ir::ConstraintSystem {
        gates: gates.collect(),
        lookups: lookups.collect(),
        expressions: nodes.list.take(),
        ..columns
    }
}

/// The flat list of expressions; equal nodes are one.
#[derive(Default)]
struct Nodes {
    list: RefCell<Vec<Node>>,
    index: RefCell<HashMap<Node, ir::NodeIndex>>,
}

impl Nodes {
    fn add(&self, node: Node) -> ir::NodeIndex {
        let mut list = self.list.borrow_mut();
        *self.index.borrow_mut().entry(node).or_insert_with(|| {
            list.push(node);
            list.len() as u32 - 1
        })
    }

    fn add_tree<F: PrimeField>(
        &self,
        tree: &Expression<F>,
        system: &ir::ConstraintSystem,
    ) -> ir::NodeIndex {
        let element = |value: F| {
            let mut element = ir::FieldElement::ZERO;
            element.0.copy_from_slice(value.to_repr().as_ref());
            element
        };
        let cell = |node: fn(u32) -> Node, list: &[ir::Query], column, at| {
            let found = list.iter().position(|other| *other == query(column, at));
            self.add(node(found.map_or(u32::MAX, |index| index as u32)))
        };
        tree.evaluate(
            &|constant| self.add(Node::Constant(element(constant))),
            &|selector| self.add(Node::Selector(selector.index() as u32)),
            &|it| {
                cell(
                    Node::Fixed,
                    &system.fixed_queries,
                    it.column_index(),
                    it.rotation(),
                )
            },
            &|it| {
                cell(
                    Node::Advice,
                    &system.advice_queries,
                    it.column_index(),
                    it.rotation(),
                )
            },
            &|it| {
                cell(
                    Node::Instance,
                    &system.instance_queries,
                    it.column_index(),
                    it.rotation(),
                )
            },
            &|challenge| {
                self.add(Node::Constant(ir::Phases::placeholder(
                    challenge.index() as u8
                )))
            },
            &|a| self.add(Node::Negated(a)),
            &|a, b| self.add(Node::Sum(a, b)),
            &|a, b| self.add(Node::Product(a, b)),
            &|a, by| self.add(Node::Scaled(a, element(by))),
        )
    }
}

fn query(column: usize, at: Rotation) -> ir::Query {
    ir::Query {
        column: column as u32,
        rotation: at.0,
    }
}

fn queries<C: ColumnType>(list: &[(Column<C>, Rotation)]) -> Vec<ir::Query> {
    list.iter()
        .map(|(column, at)| query(column.index(), *at))
        .collect()
}

fn column(column: &Column<Any>) -> ir::Column {
    let kind = match column.column_type() {
        Any::Advice { .. } => ir::ColumnKind::Advice,
        Any::Fixed => ir::ColumnKind::Fixed,
        Any::Instance => ir::ColumnKind::Instance,
    };
    ir::Column {
        kind,
        index: column.index() as u32,
    }
}

pub(crate) fn column_of<F: PrimeField>(table: &Expression<F>) -> Option<usize> {
    match table {
        Expression::Fixed(query) if query.rotation().0 == 0 => Some(query.column_index()),
        _ => None,
    }
}

pub(crate) fn simple_selectors<F: PrimeField>(system: &ConstraintSystem<F>) -> BTreeSet<usize> {
    let gates = system.gates().iter().flat_map(|gate| gate.polynomials());
    let lookups = system.lookups().iter();
    let sides = lookups.flat_map(|lookup| [lookup.input_expressions(), lookup.table_expressions()]);
    simple_in(gates.chain(sides.flatten()))
}

pub(crate) fn simple_in<'a, F: PrimeField>(
    expressions: impl Iterator<Item = &'a Expression<F>>,
) -> BTreeSet<usize> {
    let mut simple = BTreeSet::new();
    for expression in expressions {
        let found = expression.evaluate(
            &|_| BTreeSet::new(),
            &|selector| {
                let simple = selector.is_simple().then(|| selector.index());
                simple.into_iter().collect()
            },
            &|_| BTreeSet::new(),
            &|_| BTreeSet::new(),
            &|_| BTreeSet::new(),
            &|_| BTreeSet::new(),
            &|a| a,
            &|a, b| &a | &b,
            &|a, b| &a | &b,
            &|a, _| a,
        );
        simple.extend(found);
    }
    simple
}
