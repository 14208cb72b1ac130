//! Rebuilds the author's circuit as a native `plonk::Circuit`, generic over the field.
//!
//! halo2-axiom hands a circuit's parameters to its `configure`, so the description travels there. All its
//! regions start at the first row, so one of them writes each recorded cell where it was.

use std::{
    panic::{AssertUnwindSafe, catch_unwind},
    sync::Arc,
};

use aureole_ir::{
    CheckedCircuit, Column as IrColumn, ColumnKind, ConstraintSystem as IrConstraintSystem, Copy,
    Expression as Node, Layout, NodeIndex, Phases, Selector as SelectorKind,
};
use halo2_axiom::{
    circuit::{Cell, Layouter, Region, SimpleFloorPlanner},
    halo2curves::ff::PrimeField,
    plonk::{
        self, Advice, Any, Challenge, Circuit, Column, ConstraintSystem, Expression, FirstPhase,
        Fixed, Instance, SecondPhase, Selector, VirtualCells,
    },
    poly::Rotation,
};

use crate::{Error, values::element};

/// A field whose elements are 32 bytes, as the recorded ones.
pub(crate) trait Field: PrimeField<Repr = [u8; 32]> {}

impl<F: PrimeField<Repr = [u8; 32]>> Field for F {}

/// A recorded circuit with its constants parsed.
#[derive(Debug, Default)]
pub(crate) struct Description<F> {
    system: IrConstraintSystem,
    phases: Phases,
    /// Of each node that has one; zero for the others.
    pub(crate) constants: Vec<F>,
    /// Column, row and value, those of fills included.
    pub(crate) fixed: Vec<(u32, u32, F)>,
    /// Selector and row.
    pub(crate) selector_rows: Vec<(u32, u32)>,
    copies: Vec<Copy>,
}

/// The circuit handed to halo2-axiom. It has no witness: proofs are made of columns.
#[derive(Clone, Debug)]
pub(crate) struct Rebuilt<F>(pub(crate) Arc<Description<F>>);

/// The circuit's columns and selectors.
#[derive(Clone, Debug)]
pub(crate) struct Handles {
    pub(crate) advice: Vec<Column<Advice>>,
    pub(crate) challenges: Vec<Challenge>,
    fixed: Vec<Column<Fixed>>,
    instance: Vec<Column<Instance>>,
    selectors: Vec<Selector>,
    permutation: Vec<Column<Any>>,
}

/// The circuit's queries as expressions, in recorded order.
struct Leaves<F> {
    advice: Vec<Expression<F>>,
    instance: Vec<Expression<F>>,
    fixed: Vec<Expression<F>>,
}

/// Runs a function of halo2-axiom and turns its panic into an error.
///
/// Nothing that the closure touched is used after a panic: parameters and keys are taken by shared
/// reference.
pub(crate) fn guard<T>(during: &'static str, function: impl FnOnce() -> T) -> Result<T, Error> {
    catch_unwind(AssertUnwindSafe(function)).map_err(|payload| {
        // A card's fault is no panic. It goes on to the caller that chose the card.
        if payload.is::<aureole_kernels::device::Fault>() {
            std::panic::resume_unwind(payload);
        }
        Error::panicked(during, payload.as_ref())
    })
}

/// The same for a function that may refuse.
pub(crate) fn run<T, E: std::error::Error + Send + Sync + 'static>(
    during: &'static str,
    function: impl FnOnce() -> Result<T, E>,
) -> Result<T, Error> {
    guard(during, function)?.map_err(|source| Error::Halo2 {
        during,
        source: Box::new(source),
    })
}

// === impl Description ===

impl<F: Field> Description<F> {
    /// Copies and parses a checked circuit.
    pub(crate) fn new(checked: &CheckedCircuit) -> Result<Self, Error> {
        let circuit = checked.circuit();
        Ok(Self {
            fixed: fixed(&circuit.layout, checked.shape().rows_usable)?,
            selector_rows: circuit
                .layout
                .selector_rows
                .iter()
                .map(|on| (on.selector, on.row))
                .collect(),
            copies: circuit.layout.copies.clone(),
            ..Self::without_layout(checked)?
        })
    }

    /// As much of it as `configure` needs.
    pub(crate) fn without_layout(checked: &CheckedCircuit) -> Result<Self, Error> {
        let circuit = checked.circuit();
        let nodes = circuit.constraint_system.expressions.iter().enumerate();
        let constants = nodes.map(|(index, node)| match node {
            Node::Constant(value) | Node::Scaled(_, value) => {
                element(value, "the expressions", index)
            }
            _ => Ok(F::ZERO),
        });
        Ok(Self {
            constants: constants.collect::<Result<_, _>>()?,
            system: circuit.constraint_system.clone(),
            phases: circuit.phases(),
            ..Self::default()
        })
    }

    /// Makes every query in recorded order, before any polynomial does: the order of queries is the
    /// order of the proof's evaluations, and part of the key.
    fn query_all(&self, handles: &Handles, cells: &mut VirtualCells<'_, F>) -> Leaves<F> {
        let system = &self.system;
        let mut leaves = Leaves {
            advice: Vec::new(),
            instance: Vec::new(),
            fixed: Vec::new(),
        };
        for query in &system.advice_queries {
            if let Some(column) = handles.advice.get(query.column as usize) {
                let cell = cells.query_advice(*column, Rotation(query.rotation));
                leaves.advice.push(cell);
            }
        }
        for query in &system.instance_queries {
            if let Some(column) = handles.instance.get(query.column as usize) {
                let cell = cells.query_instance(*column, Rotation(query.rotation));
                leaves.instance.push(cell);
            }
        }
        for query in &system.fixed_queries {
            if let Some(column) = handles.fixed.get(query.column as usize) {
                let cell = cells.query_fixed(*column, Rotation(query.rotation));
                leaves.fixed.push(cell);
            }
        }
        leaves
    }

    /// The tree under a node. Its height and size are bounded by the circuit's check, as halo2-axiom
    /// needs it, which recurses over each tree itself.
    fn expression(&self, node: NodeIndex, handles: &Handles, leaves: &Leaves<F>) -> Expression<F> {
        let index = node as usize;
        let zero = || Expression::Constant(F::ZERO);
        let constant = self.constants.get(index).copied().unwrap_or(F::ZERO);
        let under = |node: NodeIndex| Box::new(self.expression(node, handles, leaves));
        let leaf = |list: &[Expression<F>], query: u32| list.get(query as usize).cloned();
        match self.system.expressions.get(index) {
            None => zero(),
            Some(Node::Constant(value)) => Phases::placeholder_of(value)
                .and_then(|challenge| handles.challenges.get(usize::from(challenge)))
                .map_or(Expression::Constant(constant), Challenge::expr),
            Some(Node::Selector(selector)) => handles
                .selectors
                .get(*selector as usize)
                .map_or_else(zero, |selector| Expression::Selector(*selector)),
            Some(Node::Fixed(query)) => leaf(&leaves.fixed, *query).unwrap_or_else(zero),
            Some(Node::Advice(query)) => leaf(&leaves.advice, *query).unwrap_or_else(zero),
            Some(Node::Instance(query)) => leaf(&leaves.instance, *query).unwrap_or_else(zero),
            Some(Node::Negated(a)) => Expression::Negated(under(*a)),
            Some(Node::Sum(a, b)) => Expression::Sum(under(*a), under(*b)),
            Some(Node::Product(a, b)) => Expression::Product(under(*a), under(*b)),
            Some(Node::Scaled(a, _)) => Expression::Scaled(under(*a), constant),
        }
    }

    /// Writes what the rows hold for every input.
    fn assign(&self, handles: &Handles, region: &mut Region<'_, F>) -> Result<(), plonk::Error> {
        for (column, row, value) in &self.fixed {
            let column = handles.fixed.get(*column as usize);
            let column = column.ok_or(plonk::Error::BoundsFailure)?;
            region.assign_fixed(*column, *row as usize, *value);
        }
        for (selector, row) in &self.selector_rows {
            let selector = handles.selectors.get(*selector as usize);
            let selector = selector.ok_or(plonk::Error::BoundsFailure)?;
            selector.enable(region, *row as usize)?;
        }
        let cell = |column: u32, row: u32| {
            let column = handles.permutation.get(column as usize).copied();
            column
                .map(|column| Cell {
                    row_offset: row as usize,
                    column,
                })
                .ok_or(plonk::Error::BoundsFailure)
        };
        for copy in &self.copies {
            region.constrain_equal(
                cell(copy.left_column, copy.left_row)?,
                cell(copy.right_column, copy.right_row)?,
            );
        }
        Ok(())
    }
}

/// Fills first, written out to the last usable row, then single cells.
fn fixed<F: Field>(layout: &Layout, rows: u32) -> Result<Vec<(u32, u32, F)>, Error> {
    let mut cells = Vec::with_capacity(layout.fixed_cells.len());
    for (index, fill) in layout.fixed_fills.iter().enumerate() {
        let value = element(&fill.value, "the fills", index)?;
        cells.extend((fill.from_row..rows).map(|row| (fill.column, row, value)));
    }
    for (index, cell) in layout.fixed_cells.iter().enumerate() {
        let value = element(&cell.value, "the fixed cells", index)?;
        cells.push((cell.column, cell.row, value));
    }
    Ok(cells)
}

// === impl Handles ===

impl Handles {
    fn new<F: Field>(description: &Description<F>, meta: &mut ConstraintSystem<F>) -> Self {
        let Description { system, phases, .. } = description;
        let mut handles = Self {
            advice: (0..system.advice_columns as usize)
                .map(|column| match phases.of_column(column) {
                    0 => meta.advice_column_in(FirstPhase),
                    _ => meta.advice_column_in(SecondPhase),
                })
                .collect(),
            challenges: (phases.challenges().into_iter())
                .map(|phase| match phase {
                    0 => meta.challenge_usable_after(FirstPhase),
                    _ => meta.challenge_usable_after(SecondPhase),
                })
                .collect(),
            fixed: (0..system.fixed_columns)
                .map(|_| meta.fixed_column())
                .collect(),
            instance: (0..system.instance_columns)
                .map(|_| meta.instance_column())
                .collect(),
            selectors: system
                .selectors
                .iter()
                .map(|kind| match kind {
                    SelectorKind::Simple => meta.selector(),
                    SelectorKind::Complex => meta.complex_selector(),
                })
                .collect(),
            permutation: Vec::new(),
        };
        let columns = system.permutation.iter();
        handles.permutation = columns.filter_map(|column| handles.any(column)).collect();
        handles
    }

    fn any(&self, column: &IrColumn) -> Option<Column<Any>> {
        let index = column.index as usize;
        match column.kind {
            ColumnKind::Advice => self.advice.get(index).map(|column| (*column).into()),
            ColumnKind::Fixed => self.fixed.get(index).map(|column| (*column).into()),
            ColumnKind::Instance => self.instance.get(index).map(|column| (*column).into()),
        }
    }
}

// === impl Rebuilt ===

impl<F: Field> Circuit<F> for Rebuilt<F> {
    type Config = Handles;
    type FloorPlanner = SimpleFloorPlanner;
    type Params = Arc<Description<F>>;

    fn without_witnesses(&self) -> Self {
        self.clone()
    }

    fn params(&self) -> Self::Params {
        Arc::clone(&self.0)
    }

    fn configure(meta: &mut ConstraintSystem<F>) -> Handles {
        Self::configure_with_params(meta, Arc::default())
    }

    /// Makes the constraint system that the author's `configure` made.
    fn configure_with_params(meta: &mut ConstraintSystem<F>, params: Self::Params) -> Handles {
        let system = &params.system;
        let handles = Handles::new(&params, meta);
        // A circuit with neither gate nor lookup has no queries but those that `enable_equality` makes
        // below, in the permutation's order.
        let mut leaves = None;
        for gate in &system.gates {
            // Names are no part of a key.
            meta.create_gate("", |cells| {
                let leaves = leaves.get_or_insert_with(|| params.query_all(&handles, cells));
                let constraints = gate.constraints.iter();
                constraints
                    .map(|constraint| params.expression(constraint.expression, &handles, leaves))
                    .collect::<Vec<_>>()
            });
        }
        for lookup in &system.lookups {
            meta.lookup_any("", |cells| {
                let leaves = leaves.get_or_insert_with(|| params.query_all(&handles, cells));
                let tree = |node: &NodeIndex| params.expression(*node, &handles, leaves);
                let table = (lookup.table.iter())
                    .filter_map(|column| handles.fixed.get(*column as usize))
                    .map(|column| cells.query_fixed(*column, Rotation::cur()))
                    .chain(lookup.computed_table.iter().map(tree));
                lookup.inputs.iter().map(tree).zip(table).collect()
            });
        }
        for column in &handles.permutation {
            meta.enable_equality(*column);
        }
        for column in &system.constants {
            if let Some(column) = handles.fixed.get(*column as usize) {
                meta.enable_constant(*column);
            }
        }
        if let Some(degree) = system.minimum_degree {
            meta.set_minimum_degree(degree as usize);
        }
        handles
    }

    fn synthesize(
        &self,
        handles: Handles,
        mut layouter: impl Layouter<F>,
    ) -> Result<(), plonk::Error> {
        layouter.assign_region(|| "", |mut region| self.0.assign(&handles, &mut region))
    }
}
