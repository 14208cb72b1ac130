//! The text of a verifying key, as stock halo2 prints it with `{:?}`. Every proof begins with its hash.
//!
//! halo2 cannot read a key, and makes one only with its own, slower commitments. So the prover writes the text
//! itself. Verifiers use stock halo2's key: if the texts differed, they would refuse the proof.

use std::fmt::{self, Display, Formatter, from_fn};

use aureole_ir::{CheckedCircuit, Expression, NodeIndex, Query};
use aureole_kernels::{Affine, ScalarField as _, Vesta};
use aureole_plonk::{KeyCommitments, Selectors};
use ff::PrimeField as _;
use pasta_curves::{Fp, Fq};

/// The key of a circuit with these commitments.
pub(crate) struct Pinned<'a> {
    pub(crate) circuit: &'a CheckedCircuit,
    pub(crate) selectors: Selectors,
    pub(crate) commitments: &'a KeyCommitments<Vesta>,
}

fn list(items: impl Iterator<Item: Display> + Clone) -> impl Display {
    from_fn(move |f| {
        f.write_str("[")?;
        for (index, item) in items.clone().enumerate() {
            write!(f, "{}{item}", if index == 0 { "" } else { ", " })?;
        }
        f.write_str("]")
    })
}

fn column(kind: impl Display, index: u32) -> String {
    format!("Column {{ index: {index}, column_type: {kind} }}")
}

fn queries(kind: &str, queries: &[Query]) -> String {
    let query = |query: &Query| {
        format!(
            "({}, Rotation({}))",
            column(kind, query.column),
            query.rotation
        )
    };
    list(queries.iter().map(query)).to_string()
}

fn cell(kind: &str, index: usize, Query { column, rotation }: Query) -> String {
    format!(
        "{kind} {{ query_index: {index}, column_index: {column}, rotation: Rotation({rotation}) }}"
    )
}

fn points(points: &[Option<Affine<Fq>>]) -> impl Display {
    list(points.iter().map(|point| {
        point.map_or("Infinity".to_owned(), |Affine { x, y }| {
            format!("({x:?}, {y:?})")
        })
    }))
}

impl Pinned<'_> {
    /// The circuit's check bounds the depth of this recursion.
    fn write_expression(&self, f: &mut Formatter<'_>, node: NodeIndex) -> fmt::Result {
        let system = &self.circuit.circuit().constraint_system;
        let mut query = |kind, queries: &[Query], index: u32| {
            f.write_str(&cell(kind, index as usize, queries[index as usize]))
        };
        match system.expressions[node as usize] {
            Expression::Fixed(index) => query("Fixed", &system.fixed_queries, index),
            Expression::Advice(index) => query("Advice", &system.advice_queries, index),
            Expression::Instance(index) => query("Instance", &system.instance_queries, index),
            Expression::Constant(value) => write!(f, "Constant({value:?})"),
            Expression::Negated(a) => write!(f, "Negated({})", self.expression(a)),
            Expression::Sum(a, b) => {
                write!(f, "Sum({}, {})", self.expression(a), self.expression(b))
            }
            Expression::Product(a, b) => {
                write!(f, "Product({}, {})", self.expression(a), self.expression(b))
            }
            Expression::Scaled(a, factor) => {
                write!(f, "Scaled({}, {factor:?})", self.expression(a))
            }
            Expression::Selector(selector) => {
                let place = self.selectors.get(selector);
                let q = cell(
                    "Fixed",
                    system.fixed_queries.len() + place.column,
                    self.selector_query(place.column),
                );
                write!(f, "{}{q}", "Product(".repeat(place.sharers as usize - 1))?;
                let mut others = (1..=place.sharers).filter(|root| *root != place.root);
                others.try_for_each(|root| {
                    write!(f, ", Sum(Constant({:?}), Negated({q})))", Fp::from(root))
                })
            }
        }
    }

    fn expression(&self, node: NodeIndex) -> impl Display {
        from_fn(move |f| self.write_expression(f, node))
    }

    fn selector_query(&self, column: usize) -> Query {
        Query {
            column: self.circuit.shape().fixed_columns + column as u32,
            rotation: 0,
        }
    }
}

impl Display for Pinned<'_> {
    fn fmt(&self, f: &mut Formatter<'_>) -> fmt::Result {
        let (shape, system) = (
            self.circuit.shape(),
            &self.circuit.circuit().constraint_system,
        );
        let of_selectors = (0..self.selectors.columns()).map(|column| self.selector_query(column));
        let fixed_queries: Vec<Query> = system
            .fixed_queries
            .iter()
            .copied()
            .chain(of_selectors)
            .collect();
        let constraints = system.gates.iter().flat_map(|gate| &gate.constraints);
        let lookups = system.lookups.iter().map(|lookup| {
            let table = lookup.table.iter().map(|column| {
                let query = Query {
                    column: *column,
                    rotation: 0,
                };
                cell(
                    "Fixed",
                    fixed_queries
                        .iter()
                        .take_while(|other| **other != query)
                        .count(),
                    query,
                )
            });
            let inputs = lookup.inputs.iter().map(|input| self.expression(*input));
            format!(
                "Argument {{ input_expressions: {}, table_expressions: {} }}",
                list(inputs),
                list(table)
            )
        });
        write!(
            f,
            "PinnedVerificationKey {{ base_modulus: {:?}, scalar_modulus: {:?}, \
             domain: PinnedEvaluationDomain {{ k: {}, extended_k: {}, omega: {:?} }}, \
             cs: PinnedConstraintSystem {{ num_fixed_columns: {}, num_advice_columns: {}, \
             num_instance_columns: {}, num_selectors: {}, gates: {}, advice_queries: {}, instance_queries: {}, \
             fixed_queries: {}, permutation: Argument {{ columns: {} }}, lookups: {}, constants: {}, \
             minimum_degree: {:?} }}, fixed_commitments: {}, permutation: VerifyingKey {{ commitments: {} }} }}",
            Fq::MODULUS,
            Fp::MODULUS,
            shape.k,
            shape.extended_k,
            Fp::root_of_unity(shape.k),
            self.commitments.fixed.len(),
            shape.advice_columns,
            shape.instance_columns,
            shape.selectors,
            list(constraints.map(|constraint| self.expression(constraint.expression))),
            queries("Advice", &system.advice_queries),
            queries("Instance", &system.instance_queries),
            queries("Fixed", &fixed_queries),
            list(
                system
                    .permutation
                    .iter()
                    .map(|it| column(format_args!("{:?}", it.kind), it.index))
            ),
            list(lookups),
            list(system.constants.iter().map(|index| column("Fixed", *index))),
            system.minimum_degree,
            points(&self.commitments.fixed),
            points(&self.commitments.permutation),
        )
    }
}
