//! Describes a constraint system of `midnight-proofs` in the IR. The plugin `zkir` compiles this file too.

use std::collections::HashMap;

use aureole_ir as ir;
use midnight_curves::Fq;
use midnight_proofs::{
    plonk::{Any, Column, ColumnType, ConstraintSystem, Expression},
    poly::Rotation,
};

/// A description whose equal nodes are shared.
struct Builder {
    system: ir::ConstraintSystem,
    known: HashMap<ir::Expression, ir::NodeIndex>,
}

pub(crate) fn element(value: Fq) -> ir::FieldElement {
    ir::FieldElement(value.to_bytes_le())
}

/// The description, and how many of its last gates are trash arguments.
pub(crate) fn describe(cs: &ConstraintSystem<Fq>) -> (ir::ConstraintSystem, u8) {
    let column = |column: &Column<Any>| ir::Column {
        index: column.index() as u32,
        kind: match column.column_type() {
            Any::Advice(_) => ir::ColumnKind::Advice,
            Any::Fixed => ir::ColumnKind::Fixed,
            Any::Instance => ir::ColumnKind::Instance,
        },
    };
    let system = ir::ConstraintSystem {
        fixed_columns: cs.num_fixed_columns() as u32,
        advice_columns: cs.num_advice_columns() as u32,
        instance_columns: cs.num_instance_columns() as u32,
        selectors: vec![ir::Selector::Complex; cs.num_selectors()],
        advice_queries: queries(cs.advice_queries()),
        instance_queries: queries(cs.instance_queries()),
        fixed_queries: queries(cs.fixed_queries()),
        permutation: cs.permutation().columns.iter().map(column).collect(),
        minimum_degree: Some(cs.degree() as u32),
        ..ir::ConstraintSystem::default()
    };
    let mut builder = Builder {
        system,
        known: HashMap::new(),
    };
    // A trash argument leaves an empty gate behind.
    for gate in cs
        .gates()
        .iter()
        .filter(|gate| !gate.polynomials().is_empty())
    {
        let roots = builder.trees(gate.polynomials());
        builder.gate(gate.name(), roots);
    }
    for trash in cs.trashcans() {
        let selector = builder.tree(trash.selector());
        let mut roots = builder.trees(trash.constraint_expressions());
        for root in &mut roots {
            *root = builder.node(ir::Expression::Product(selector, *root));
        }
        builder.gate("trash", roots);
    }
    for lookup in cs.lookups() {
        let fixed = lookup.table_expressions().iter().map(|tree| match tree {
            Expression::Fixed(query) if query.rotation().0 == 0 => {
                Some(query.column_index() as u32)
            }
            _ => None,
        });
        let (table, computed_table) = match fixed.collect() {
            Some(columns) => (columns, Vec::new()),
            None => (Vec::new(), builder.trees(lookup.table_expressions())),
        };
        let inputs = builder.trees(lookup.input_expressions());
        builder.system.lookups.push(ir::Lookup {
            inputs,
            table,
            computed_table,
        });
    }
    (builder.system, cs.trashcans().len() as u8)
}

fn queries<C: ColumnType>(list: &[(Column<C>, Rotation)]) -> Vec<ir::Query> {
    list.iter()
        .map(|(column, at)| ir::Query {
            column: column.index() as u32,
            rotation: at.0,
        })
        .collect()
}

/// A query's index. The circuit's check refuses the one that an unlisted query gets.
fn position(list: &[ir::Query], column: usize, at: Rotation) -> u32 {
    let found = list
        .iter()
        .position(|query| (query.column as usize, query.rotation) == (column, at.0));
    found.unwrap_or(list.len()) as u32
}

impl Builder {
    fn gate(&mut self, name: &str, roots: Vec<ir::NodeIndex>) {
        let constraint = |expression| ir::Constraint {
            name: String::new(),
            expression,
        };
        self.system.gates.push(ir::Gate {
            name: name.to_owned(),
            constraints: roots.into_iter().map(constraint).collect(),
        });
    }

    fn trees(&mut self, trees: &[Expression<Fq>]) -> Vec<ir::NodeIndex> {
        trees.iter().map(|tree| self.tree(tree)).collect()
    }

    fn tree(&mut self, tree: &Expression<Fq>) -> ir::NodeIndex {
        use ir::Expression as Node;
        let cs = &self.system;
        let node = match tree {
            Expression::Constant(value) => Node::Constant(element(*value)),
            Expression::Selector(selector) => Node::Selector(selector.index() as u32),
            Expression::Fixed(q) => {
                Node::Fixed(position(&cs.fixed_queries, q.column_index(), q.rotation()))
            }
            Expression::Advice(q) => {
                Node::Advice(position(&cs.advice_queries, q.column_index(), q.rotation()))
            }
            Expression::Instance(q) => Node::Instance(position(
                &cs.instance_queries,
                q.column_index(),
                q.rotation(),
            )),
            Expression::Challenge(_) => unreachable!("the chips of ZKIR 2 have one phase"),
            Expression::Negated(a) => Node::Negated(self.tree(a)),
            Expression::Scaled(a, by) => Node::Scaled(self.tree(a), element(*by)),
            Expression::Sum(a, b) => Node::Sum(self.tree(a), self.tree(b)),
            Expression::Product(a, b) => Node::Product(self.tree(a), self.tree(b)),
        };
        self.node(node)
    }

    fn node(&mut self, node: ir::Expression) -> ir::NodeIndex {
        *self.known.entry(node).or_insert_with(|| {
            self.system.expressions.push(node);
            self.system.expressions.len() as u32 - 1
        })
    }
}
