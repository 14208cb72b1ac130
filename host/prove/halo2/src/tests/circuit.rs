//! A small circuit with a gate, a lookup, a fraction, a constant and a public input.

use halo2_proofs::{
    circuit::{Layouter, SimpleFloorPlanner, Value},
    pasta::group::ff::PrimeField,
    plonk::{
        Advice, Assigned, Circuit, Column, ConstraintSystem, Error, Instance, Selector, TableColumn,
    },
    poly::Rotation,
};

/// The public input is the square of `root`, which is below 8. A cell without constraints is in `spare_row`.
#[derive(Clone, Copy)]
pub(crate) struct Square {
    pub(crate) root: Option<u64>,
    pub(crate) spare_row: usize,
}

impl Square {
    pub(crate) fn of(root: u64) -> Self {
        Self {
            root: Some(root),
            spare_row: 2,
        }
    }
}

impl<F: PrimeField> Circuit<F> for Square {
    type Config = ([Column<Advice>; 2], Column<Instance>, Selector, TableColumn);
    type FloorPlanner = SimpleFloorPlanner;

    fn without_witnesses(&self) -> Self {
        Self {
            root: None,
            ..*self
        }
    }

    fn configure(meta: &mut ConstraintSystem<F>) -> Self::Config {
        let (roots, squares) = (meta.advice_column(), meta.advice_column());
        let (public, constants) = (meta.instance_column(), meta.fixed_column());
        let (on, table) = (meta.selector(), meta.lookup_table_column());
        meta.enable_equality(squares);
        meta.enable_equality(public);
        meta.enable_constant(constants);
        meta.create_gate("square", |cells| {
            let root = cells.query_advice(roots, Rotation::cur());
            [cells.query_selector(on)
                * (root.square() - cells.query_advice(squares, Rotation::next()))]
        });
        meta.lookup(|cells| vec![(cells.query_advice(roots, Rotation::cur()), table)]);
        ([roots, squares], public, on, table)
    }

    fn synthesize(
        &self,
        config: Self::Config,
        mut layouter: impl Layouter<F>,
    ) -> Result<(), Error> {
        let ([roots, squares], public, on, table) = config;
        let fraction =
            |above, below| Value::known(Assigned::Rational(F::from(above), F::from(below)));
        layouter.assign_table(
            || "",
            |mut rows| {
                (0..8).try_for_each(|row| {
                    rows.assign_cell(|| "", table, row, || fraction(row as u64, 1))
                })
            },
        )?;
        layouter.assign_region(
            || "",
            |mut region| {
                on.enable(&mut region, 0)?;
                let root = self
                    .root
                    .map_or(Value::unknown(), |root| fraction(5 * root, 5));
                region.assign_advice(|| "", roots, 0, || root)?;
                region.assign_advice_from_constant(|| "", squares, 0, F::from(11))?;
                region.assign_advice_from_instance(|| "", public, 0, squares, 1)?;
                region.assign_advice(|| "", squares, self.spare_row, || fraction(3, 0))?;
                Ok(())
            },
        )
    }
}
