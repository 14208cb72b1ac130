//! Collects what a circuit fixes in its keys: the fixed columns, the selectors and the copies.

use halo2_axiom::{
    arithmetic::Field,
    circuit::Value,
    halo2curves::ff::BatchInvert as _,
    plonk::{
        Advice, Any, Assigned, Assignment, Challenge, Circuit, Column, ConstraintSystem, Error,
        Fixed, FloorPlanner as _, Instance, Selector,
    },
};

/// It refuses what stock refuses, with the same errors and panics, so that a circuit's tests see no difference.
pub(crate) struct Assembly<F> {
    k: u32,
    usable_rows: usize,
    fixed: Vec<Vec<Assigned<F>>>,
    selectors: Vec<Vec<bool>>,
    /// By [`slot`], the first cell of each column of the permutation.
    first_cells: Vec<Option<usize>>,
    successors: Vec<usize>,
    /// A union-find forest, which tells whether two cells are in one cycle already.
    parents: Vec<usize>,
}

/// A synthesized circuit. Its constraint system still has selectors.
pub(crate) struct Layout<F: Field> {
    pub(crate) system: ConstraintSystem<F>,
    pub(crate) fixed: Vec<Vec<F>>,
    pub(crate) selectors: Vec<Vec<bool>>,
    /// For each cell of the permutation, `column * 2^k + row`, the next one of its cycle.
    pub(crate) successors: Vec<usize>,
}

/// A new constraint system of the circuit, and its configuration.
pub(crate) fn configure<F: Field, C: Circuit<F>>(
    #[cfg_attr(
        not(feature = "circuit-params"),
        allow(unused_variables, reason = "only its parameters are read")
    )]
    circuit: &C,
) -> (ConstraintSystem<F>, C::Config) {
    let mut system = ConstraintSystem::default();
    #[cfg(feature = "circuit-params")]
    let config = C::configure_with_params(&mut system, circuit.params());
    #[cfg(not(feature = "circuit-params"))]
    let config = C::configure(&mut system);
    (system, config)
}

/// A number for each column, of whatever kind.
fn slot(column: Column<Any>) -> usize {
    let kind = match column.column_type() {
        Any::Advice(_) => 0,
        Any::Fixed => 1,
        Any::Instance => 2,
    };
    3 * column.index() + kind
}

/// The cells' values. As in stock, a zero denominator makes the value zero.
fn evaluate<F: Field>(cells: &[Assigned<F>]) -> Vec<F> {
    let mut inverses = Vec::from_iter(cells.iter().filter_map(Assigned::denominator));
    inverses.iter_mut().batch_invert();
    let mut inverses = inverses.into_iter();
    let value = |cell: &Assigned<F>| match cell.denominator().and_then(|_| inverses.next()) {
        Some(inverse) => cell.numerator() * inverse,
        None => cell.numerator(),
    };
    cells.iter().map(value).collect()
}

impl<F: Field> Assembly<F> {
    pub(crate) fn synthesize<C: Circuit<F>>(k: u32, circuit: &C) -> Result<Layout<F>, Error> {
        let (rows, (system, config)) = (1 << k, configure(circuit));
        if rows < system.minimum_rows() {
            return Err(Error::NotEnoughRowsAvailable { current_k: k });
        }
        let (columns, mut first_cells) = (system.permutation().get_columns(), Vec::new());
        for (place, slot) in columns.iter().copied().map(slot).enumerate() {
            first_cells.resize(first_cells.len().max(slot + 1), None);
            first_cells[slot] = Some(place * rows);
        }
        let mut assembly = Self {
            k,
            usable_rows: rows - system.blinding_factors() - 1,
            fixed: vec![vec![Assigned::Zero; rows]; system.num_fixed_columns()],
            selectors: vec![vec![false; rows]; system.num_selectors()],
            first_cells,
            successors: (0..columns.len() * rows).collect(),
            parents: (0..columns.len() * rows).collect(),
        };
        C::FloorPlanner::synthesize(&mut assembly, circuit, config, system.constants().clone())?;
        Ok(Layout {
            system,
            fixed: assembly.fixed.into_iter().map(|it| evaluate(&it)).collect(),
            selectors: assembly.selectors,
            successors: assembly.successors,
        })
    }

    fn check(&self, row: usize) -> Result<(), Error> {
        match row < self.usable_rows {
            true => Ok(()),
            false => Err(Error::NotEnoughRowsAvailable { current_k: self.k }),
        }
    }

    fn fixed_column(&mut self, column: Column<Fixed>) -> Result<&mut [Assigned<F>], Error> {
        match self.fixed.get_mut(column.index()) {
            Some(cells) => Ok(&mut cells[..self.usable_rows]),
            None => Err(Error::BoundsFailure),
        }
    }

    /// Joins two cycles as stock does, by exchanging the cells' successors. The key depends on a cycle's order.
    fn join(&mut self, [left, right]: [(Column<Any>, usize); 2]) -> Result<(), Error> {
        self.check(left.1.max(right.1))?;
        let cell = |(column, row)| match self.first_cells.get(slot(column)) {
            Some(Some(first)) => Ok(first + row),
            _ => Err(Error::ColumnNotInPermutation(column)),
        };
        let (left, right) = (cell(left)?, cell(right)?);
        let [left_root, right_root] = [left, right].map(|mut cell| {
            while self.parents[cell] != cell {
                self.parents[cell] = self.parents[self.parents[cell]];
                cell = self.parents[cell];
            }
            cell
        });
        if left_root != right_root {
            self.parents[left_root.max(right_root)] = left_root.min(right_root);
            self.successors.swap(left, right);
        }
        Ok(())
    }
}

#[allow(clippy::panic, reason = "stock's trait has no other way to refuse")]
impl<F: Field> Assignment<F> for Assembly<F> {
    fn enable_selector<A: FnOnce() -> AR, AR: Into<String>>(
        &mut self,
        _: A,
        selector: &Selector,
        row: usize,
    ) -> Result<(), Error> {
        self.check(row)?;
        self.selectors[selector.index()][row] = true;
        Ok(())
    }

    fn assign_fixed(&mut self, column: Column<Fixed>, row: usize, to: Assigned<F>) {
        match self.check(row).and_then(|()| self.fixed_column(column)) {
            Ok(cells) => cells[row] = to,
            Err(error) => panic!("Assign Fixed {error:?}"),
        }
    }

    fn fill_from_row(
        &mut self,
        column: Column<Fixed>,
        row: usize,
        to: Value<Assigned<F>>,
    ) -> Result<(), Error> {
        self.check(row)?;
        let (cells, mut known) = (self.fixed_column(column)?, None);
        to.map(|value| known = Some(value));
        cells[row..].fill(known.ok_or(Error::Synthesis)?);
        Ok(())
    }

    fn copy(&mut self, left: Column<Any>, left_row: usize, right: Column<Any>, right_row: usize) {
        if let Err(error) = self.join([(left, left_row), (right, right_row)]) {
            panic!("{error:?}");
        }
    }

    fn query_instance(&self, _: Column<Instance>, row: usize) -> Result<Value<F>, Error> {
        self.check(row).map(|()| Value::unknown())
    }

    // The rest belongs to a witness, or only names things.

    fn assign_advice<'v>(
        &mut self,
        _: Column<Advice>,
        _: usize,
        _: Value<Assigned<F>>,
    ) -> Value<&'v Assigned<F>> {
        Value::unknown()
    }

    fn get_challenge(&self, _: Challenge) -> Value<F> {
        Value::unknown()
    }

    fn annotate_column<A: FnOnce() -> AR, AR: Into<String>>(&mut self, _: A, _: Column<Any>) {}

    fn enter_region<NR: Into<String>, N: FnOnce() -> NR>(&mut self, _: N) {}

    fn exit_region(&mut self) {}

    fn push_namespace<NR: Into<String>, N: FnOnce() -> NR>(&mut self, _: N) {}

    fn pop_namespace(&mut self, _: Option<String>) {}
}
