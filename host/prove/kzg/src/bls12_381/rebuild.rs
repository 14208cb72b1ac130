//! A recorded circuit as a circuit of `midnight-proofs`. Its check has left only gates and copies of advice cells.

use aureole_ir::{self as ir, CheckedCircuit, Expression as Node, FieldElement, NodeIndex};
use midnight_curves_03::Fq;
use midnight_proofs_08::{
    circuit::{Cell, Layouter, Region, SimpleFloorPlanner, Value},
    plonk::{Advice, Circuit, Column, ConstraintSystem, Constraints, Error, Expression, Fixed},
    poly::Rotation,
};

/// Assigns the advice if it has any, and else the fixed cells and the copies.
#[derive(Clone, Copy)]
pub(super) struct Rebuilt<'a> {
    pub(super) circuit: &'a CheckedCircuit,
    pub(super) advice: Option<&'a [Vec<Fq>]>,
}

#[derive(Clone, Default)]
pub(super) struct Handles {
    advice: Vec<Column<Advice>>,
    fixed: Vec<Column<Fixed>>,
}

/// A checked circuit has only elements below the modulus.
pub(crate) fn element(value: &FieldElement) -> Fq {
    Fq::from_bytes_le(&value.0)
        .into_option()
        .unwrap_or_default()
}

/// Makes the constraint system. The key's hash covers the text of all that this adds, so none of it may change.
pub(super) fn configure(meta: &mut ConstraintSystem<Fq>, system: &ir::ConstraintSystem) -> Handles {
    let advice = Vec::from_iter((0..system.advice_columns).map(|_| meta.advice_column()));
    let fixed = Vec::from_iter((0..system.fixed_columns).map(|_| meta.fixed_column()));
    let instance = Vec::from_iter((0..system.instance_columns).map(|_| meta.instance_column()));
    meta.create_gate("", |cells| {
        // The order of the queries is that of the proof's evaluations, so all are made before any polynomial.
        let at = |query: &ir::Query| (query.column as usize, Rotation(query.rotation));
        let [of_advice, of_instance, of_fixed] = [
            &system.advice_queries,
            &system.instance_queries,
            &system.fixed_queries,
        ]
        .map(|it| it.iter().map(at));
        let leaves = [
            Vec::from_iter(of_advice.map(|(column, at)| cells.query_advice(advice[column], at))),
            Vec::from_iter(
                of_instance.map(|(column, at)| cells.query_instance(instance[column], at)),
            ),
            Vec::from_iter(of_fixed.map(|(column, at)| cells.query_fixed(fixed[column], at))),
        ];
        let constraints = system.gates.iter().flat_map(|gate| &gate.constraints);
        Constraints::without_selector(Vec::from_iter(
            constraints.map(|it| tree(system, &leaves, it.expression)),
        ))
    });
    for column in &system.permutation {
        meta.enable_equality(advice[column.index as usize]);
    }
    if let Some(degree) = system.minimum_degree {
        meta.set_minimum_degree(degree as usize);
    }
    Handles { advice, fixed }
}

/// The tree under a node, whose height and size the circuit's check has bounded.
fn tree(
    system: &ir::ConstraintSystem,
    leaves: &[Vec<Expression<Fq>>; 3],
    node: NodeIndex,
) -> Expression<Fq> {
    let under = |node| Box::new(tree(system, leaves, node));
    let [advice, instance, fixed] = leaves;
    match system.expressions[node as usize] {
        Node::Constant(value) => Expression::Constant(element(&value)),
        Node::Advice(query) => advice[query as usize].clone(),
        Node::Instance(query) => instance[query as usize].clone(),
        Node::Fixed(query) => fixed[query as usize].clone(),
        Node::Negated(a) => Expression::Negated(under(a)),
        Node::Sum(a, b) => Expression::Sum(under(a), under(b)),
        Node::Product(a, b) => Expression::Product(under(a), under(b)),
        Node::Scaled(a, by) => Expression::Scaled(under(a), element(&by)),
        Node::Selector(_) => unreachable!("the circuit's check has refused selectors"),
    }
}

impl Rebuilt<'_> {
    fn assign(&self, handles: &Handles, region: &mut Region<'_, Fq>) -> Result<(), Error> {
        if let Some(advice) = self.advice {
            let usable = self.circuit.shape().rows_usable as usize;
            for (column, values) in handles.advice.iter().zip(advice) {
                for (row, value) in values.iter().take(usable).enumerate() {
                    region.assign_advice(|| "", *column, row, || Value::known(*value))?;
                }
            }
            return Ok(());
        }
        let circuit = self.circuit.circuit();
        for cell in &circuit.layout.fixed_cells {
            let (column, row) = (handles.fixed[cell.column as usize], cell.row as usize);
            region.assign_fixed(|| "", column, row, || Value::known(element(&cell.value)))?;
        }
        let cell = |column: u32, row: u32| {
            let index = circuit.constraint_system.permutation[column as usize].index;
            Cell {
                region_index: 0.into(),
                row_offset: row as usize,
                column: handles.advice[index as usize].into(),
            }
        };
        circuit.layout.copies.iter().try_for_each(|it| {
            region.constrain_equal(
                cell(it.left_column, it.left_row),
                cell(it.right_column, it.right_row),
            )
        })
    }
}

impl<'a> Circuit<Fq> for Rebuilt<'a> {
    type Config = Handles;
    type FloorPlanner = SimpleFloorPlanner;
    type Params = Option<&'a ir::ConstraintSystem>;

    fn without_witnesses(&self) -> Self {
        Self {
            advice: None,
            ..*self
        }
    }

    fn params(&self) -> Self::Params {
        Some(&self.circuit.circuit().constraint_system)
    }

    fn configure(_: &mut ConstraintSystem<Fq>) -> Handles {
        Handles::default()
    }

    fn configure_with_params(meta: &mut ConstraintSystem<Fq>, system: Self::Params) -> Handles {
        system
            .map(|system| configure(meta, system))
            .unwrap_or_default()
    }

    fn synthesize(&self, handles: Handles, mut layouter: impl Layouter<Fq>) -> Result<(), Error> {
        layouter.assign_region(|| "", |mut region| self.assign(&handles, &mut region))
    }
}
