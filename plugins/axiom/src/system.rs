//! Rebuilds the constraint system of a wrapped circuit for `halo2_proofs`.

use std::collections::{BTreeMap, BTreeSet};

use aureole_sdk::ff::Field as _;
use aureole_sdk::halo2_proofs::plonk::{
    self, Advice, Any, Column, Constraint, Expression, Fixed, Instance, Selector, TableColumn,
    VirtualCells,
};
use aureole_sdk::halo2_proofs::poly::Rotation;
use aureole_sdk::{ir, phases, wrapper};
use halo2_axiom::plonk as axiom;

use crate::field::{AxiomFr, Fr, from_axiom};
use crate::foreign::is_foreign;
#[allow(unused_imports, reason = "halo2-axiom has this getter from 0.5.2 on")]
use crate::record::MinimumDegree as _;
use crate::record::{column_of, simple_selectors};

/// Names the gate that stands in for those of a foreign system. It never holds, so no test passes without them.
const STAND_IN: &str =
    "halo2_proofs cannot check this circuit: use `native::mock` or halo2-axiom's `MockProver`";

/// Columns and selectors by their numbers, which are the same on both sides.
#[derive(Debug)]
pub(crate) struct Columns {
    pub(crate) advice: Vec<Column<Advice>>,
    pub(crate) fixed: Vec<Column<Fixed>>,
    pub(crate) instance: Vec<Column<Instance>>,
    pub(crate) selectors: Vec<Selector>,
    /// The value of each challenge.
    pub(crate) challenges: Vec<Fr>,
}

/// The queries as expressions, by column and rotation.
struct Queries {
    advice: BTreeMap<(usize, i32), Expression<Fr>>,
    instance: BTreeMap<(usize, i32), Expression<Fr>>,
    fixed: BTreeMap<(usize, i32), Expression<Fr>>,
}

// === impl Columns ===

impl Columns {
    /// Makes the system again; of a [foreign](is_foreign) one or for a witness, only columns and permutation.
    pub(crate) fn new(
        system: &axiom::ConstraintSystem<AxiomFr>,
        phases: ir::Phases,
        meta: &mut plonk::ConstraintSystem<Fr>,
    ) -> Self {
        let tables = tables(system);
        // A table's column is of another type, and equal to an ordinary one of the same number.
        let mut scratch = plonk::ConstraintSystem::<Fr>::default();
        let mut table_columns = BTreeMap::new();
        for index in 0..system.num_fixed_columns() {
            if tables.contains(&index) {
                table_columns.insert(index, meta.lookup_table_column());
            } else {
                meta.fixed_column();
            }
        }
        let simple = match wrapper::needs_gates() {
            true => simple_selectors(system),
            false => BTreeSet::new(),
        };
        let selectors = (0..system.num_selectors()).map(|index| match simple.contains(&index) {
            true => meta.selector(),
            false => meta.complex_selector(),
        });
        let selectors = selectors.collect();
        let columns = Self {
            selectors,
            challenges: phases::declare(phases),
            advice: (0..system.num_advice_columns())
                .map(|_| meta.advice_column())
                .collect(),
            instance: (0..system.num_instance_columns())
                .map(|_| meta.instance_column())
                .collect(),
            fixed: (0..system.num_fixed_columns())
                .map(|_| scratch.fixed_column())
                .collect(),
        };
        if !wrapper::needs_gates() || is_foreign(system) {
            meta.create_gate(STAND_IN, |_| [Expression::Constant(Fr::ONE)]);
        } else {
            columns.constrain(system, meta, &table_columns);
        }
        for column in system.permutation().get_columns() {
            if let Some(column) = columns.any(column) {
                meta.enable_equality(column);
            }
        }
        for column in system.constants() {
            if let Some(column) = columns.fixed.get(column.index()) {
                meta.enable_constant(*column);
            }
        }
        if wrapper::needs_gates()
            && let Some(degree) = system.minimum_degree()
        {
            meta.set_minimum_degree(degree);
        }
        columns
    }

    /// Gates and lookups. The first of them makes every query, in the order in which they were made: it is that of
    /// a proof's evaluations, and part of the key.
    fn constrain(
        &self,
        system: &axiom::ConstraintSystem<AxiomFr>,
        meta: &mut plonk::ConstraintSystem<Fr>,
        table_columns: &BTreeMap<usize, TableColumn>,
    ) {
        let mut queries = None;
        for gate in system.gates() {
            // halo2_proofs keeps names for good. There are as many as gates.
            let name = String::leak(gate.name().to_owned());
            meta.create_gate(name, |cells| {
                let queries = queries.get_or_insert_with(|| self.query_all(system, cells));
                let polynomials = gate.polynomials().iter();
                polynomials
                    .map(|polynomial| Constraint::from(self.expression(polynomial, queries)))
                    .collect::<Vec<_>>()
            });
        }
        for lookup in system.lookups() {
            meta.lookup(|cells| {
                let queries = queries.get_or_insert_with(|| self.query_all(system, cells));
                let inputs = lookup.input_expressions().iter();
                let tables = lookup.table_expressions().iter().filter_map(column_of);
                let pairs = inputs.zip(tables).filter_map(|(input, table)| {
                    let table = table_columns.get(&table).copied()?;
                    Some((self.expression(input, queries), table))
                });
                pairs.collect()
            });
        }
    }

    fn query_all(
        &self,
        system: &axiom::ConstraintSystem<AxiomFr>,
        cells: &mut VirtualCells<'_, Fr>,
    ) -> Queries {
        let mut queries = Queries {
            advice: BTreeMap::new(),
            instance: BTreeMap::new(),
            fixed: BTreeMap::new(),
        };
        for (column, at) in system.advice_queries() {
            let handle = self.advice.get(column.index()).copied();
            let queried = handle.map(|handle| cells.query_advice(handle, Rotation(at.0)));
            let place = (column.index(), at.0);
            queries
                .advice
                .extend(queried.map(|expression| (place, expression)));
        }
        for (column, at) in system.instance_queries() {
            let handle = self.instance.get(column.index()).copied();
            let queried = handle.map(|handle| cells.query_instance(handle, Rotation(at.0)));
            let place = (column.index(), at.0);
            queries
                .instance
                .extend(queried.map(|expression| (place, expression)));
        }
        for (column, at) in system.fixed_queries() {
            let handle = self.fixed.get(column.index()).copied();
            let queried = handle.map(|handle| cells.query_fixed(handle));
            let place = (column.index(), at.0);
            queries
                .fixed
                .extend(queried.map(|expression| (place, expression)));
        }
        queries
    }

    fn expression(
        &self,
        expression: &axiom::Expression<AxiomFr>,
        queries: &Queries,
    ) -> Expression<Fr> {
        let zero = || Expression::Constant(Fr::ZERO);
        let of = |list: &BTreeMap<(usize, i32), Expression<Fr>>, place| {
            list.get(&place).cloned().unwrap_or_else(zero)
        };
        expression.evaluate(
            &|constant| Expression::Constant(from_axiom(constant)),
            &|selector| {
                let selector = self.selectors.get(selector.index());
                selector.map_or_else(zero, |selector| Expression::Selector(*selector))
            },
            &|query| of(&queries.fixed, (query.column_index(), query.rotation().0)),
            &|query| of(&queries.advice, (query.column_index(), query.rotation().0)),
            &|query| {
                of(
                    &queries.instance,
                    (query.column_index(), query.rotation().0),
                )
            },
            &|challenge| {
                let value = self.challenges.get(challenge.index());
                value.copied().map_or_else(zero, Expression::Constant)
            },
            &|a| Expression::Negated(Box::new(a)),
            &|a, b| Expression::Sum(Box::new(a), Box::new(b)),
            &|a, b| Expression::Product(Box::new(a), Box::new(b)),
            &|a, by| Expression::Scaled(Box::new(a), from_axiom(by)),
        )
    }

    pub(crate) fn any(&self, column: axiom::Column<axiom::Any>) -> Option<Column<Any>> {
        let index = column.index();
        match column.column_type() {
            axiom::Any::Advice { .. } => self.advice.get(index).map(|column| (*column).into()),
            axiom::Any::Fixed => self.fixed.get(index).map(|column| (*column).into()),
            axiom::Any::Instance => self.instance.get(index).map(|column| (*column).into()),
        }
    }
}

/// The fixed columns that are tables.
fn tables(system: &axiom::ConstraintSystem<AxiomFr>) -> BTreeSet<usize> {
    let lookups = system.lookups().iter();
    let tables = lookups.flat_map(|lookup| lookup.table_expressions());
    tables.filter_map(column_of).collect()
}
