//! The kinds of lookup tables that halo2-axiom has.

use halo2_axiom::{
    circuit::{Layouter, Value},
    halo2curves::bn256::Fr,
    plonk::{
        Advice, Column, ConstraintSystem, Error, Expression, Fixed, Selector, TableColumn,
        VirtualCells,
    },
    poly::Rotation,
};

/// Where a table's rows are.
#[derive(Clone, Copy, Debug)]
pub(super) enum TableKind {
    /// In `TableColumn`s.
    Table,
    /// In ordinary fixed columns, which are read so many rows below.
    Fixed(usize),
    Advice,
    /// In advice columns, times a selector, read so many rows below.
    Selected(usize),
}

/// One column of a table, as its [`TableKind`] says.
#[derive(Clone, Copy, Debug)]
pub(super) enum Entries {
    Table(TableColumn),
    Fixed(Column<Fixed>, usize),
    Advice(Column<Advice>),
    Selected(Selector, Column<Advice>, usize),
}

impl Entries {
    pub(super) fn new(kind: TableKind, meta: &mut ConstraintSystem<Fr>) -> Self {
        match kind {
            TableKind::Table => Self::Table(meta.lookup_table_column()),
            TableKind::Fixed(below) => Self::Fixed(meta.fixed_column(), below),
            TableKind::Advice => Self::Advice(meta.advice_column()),
            TableKind::Selected(below) => {
                Self::Selected(meta.complex_selector(), meta.advice_column(), below)
            }
        }
    }

    pub(super) fn query(self, cells: &mut VirtualCells<'_, Fr>) -> Expression<Fr> {
        match self {
            Self::Table(column) => cells.query_fixed(column.inner(), Rotation::cur()),
            Self::Fixed(column, below) => cells.query_fixed(column, Rotation(below as i32)),
            Self::Advice(column) => cells.query_advice(column, Rotation::cur()),
            Self::Selected(on, column, below) => {
                cells.query_selector(on) * cells.query_advice(column, Rotation(below as i32))
            }
        }
    }

    pub(super) fn assign(
        self,
        values: &[Fr],
        layouter: &mut impl Layouter<Fr>,
    ) -> Result<(), Error> {
        let rows = || values.iter().copied().enumerate();
        if let Self::Table(column) = self {
            return layouter.assign_table(
                || "table",
                |mut table| {
                    rows().try_for_each(|(row, value)| {
                        table.assign_cell(|| "", column, row, || Value::known(value))
                    })
                },
            );
        }
        layouter.assign_region(
            || "table",
            |mut region| {
                for (row, value) in rows() {
                    match self {
                        Self::Table(_) => {}
                        Self::Fixed(column, below) => {
                            region.assign_fixed(column, row + below, value);
                        }
                        Self::Advice(column) => {
                            region.assign_advice(column, row, Value::known(value));
                        }
                        Self::Selected(on, column, below) => {
                            on.enable(&mut region, row)?;
                            region.assign_advice(column, row + below, Value::known(value));
                        }
                    }
                }
                Ok(())
            },
        )
    }
}
