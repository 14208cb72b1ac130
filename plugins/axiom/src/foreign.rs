//! Constraint systems that `halo2_proofs` cannot express. They become data directly.

use std::cell::RefCell;
use std::collections::HashMap;

use aureole_sdk::ir::{self, Expression as Node};
use halo2_axiom::halo2curves::{bn256::Fr, ff::PrimeField as _};
use halo2_axiom::plonk::{Any, Column, ColumnType, ConstraintSystem, Expression};
use halo2_axiom::poly::Rotation;

use crate::system::{column_of, simple_in, simple_selectors};

/// Whether the system has a computed table or reads a fixed column on another row. A simple selector in a lookup
/// counts too: `halo2_proofs` would panic, and the platform's rules refuse it by name.
pub(crate) fn is_foreign(system: &ConstraintSystem<Fr>) -> bool {
    let lookups = || system.lookups().iter();
    let mut tables = lookups().flat_map(|lookup| lookup.table_expressions());
    system.fixed_queries().iter().any(|(_, at)| at.0 != 0)
        || tables.any(|table| column_of(table).is_none())
        || !simple_in(lookups().flat_map(|lookup| lookup.input_expressions())).is_empty()
}

/// The system as data, in the form that the SDK gives those of `halo2_proofs`.
pub(crate) fn record(system: &ConstraintSystem<Fr>) -> ir::ConstraintSystem {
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
    let roots = |list: &[Expression<Fr>]| {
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

/// halo2-axiom's mock prover for the circuit, as long as that lives.
#[cfg(not(target_arch = "wasm32"))]
pub(crate) fn mock<C: halo2_axiom::plonk::Circuit<Fr> + 'static>(
    circuit: &std::rc::Rc<C>,
) -> aureole_sdk::wrapper::Mock {
    let circuit = std::rc::Rc::downgrade(circuit);
    Box::new(move |k, instance| {
        let circuit = circuit
            .upgrade()
            .ok_or_else(|| vec!["the circuit was dropped".to_owned()])?;
        let element = |value: &ir::FieldElement| Fr::from_raw(value.to_limbs());
        let instance = instance
            .iter()
            .map(|values| values.iter().map(element).collect());
        halo2_axiom::dev::MockProver::run(k, &*circuit, instance.collect())
            .map_err(|error| vec![error.to_string()])?
            .verify()
            .map_err(|failures| failures.iter().map(ToString::to_string).collect())
    })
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

    fn add_tree(&self, tree: &Expression<Fr>, system: &ir::ConstraintSystem) -> ir::NodeIndex {
        let element = |value: Fr| ir::FieldElement(value.to_repr());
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
        Any::Advice(_) => ir::ColumnKind::Advice,
        Any::Fixed => ir::ColumnKind::Fixed,
        Any::Instance => ir::ColumnKind::Instance,
    };
    ir::Column {
        kind,
        index: column.index() as u32,
    }
}
