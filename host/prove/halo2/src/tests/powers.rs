//! A circuit whose `configure` makes its gates and lookups in another order at each call, as with a `HashMap`.

use std::{cell::Cell, marker::PhantomData};

use halo2_proofs::{
    circuit::{Layouter, Value},
    pasta::group::ff::PrimeField,
    plonk::*,
    poly::Rotation,
};

thread_local!(static CALLS: Cell<usize> = const { Cell::new(0) });

/// Each of three columns has a small number and then a power of it, in a region of its own. The last is public.
pub(crate) struct Powers<P> {
    pub(crate) root: Value<u64>,
    /// Regions at the end that have no constraint.
    pub(crate) spare_regions: usize,
    pub(crate) planner: PhantomData<P>,
}

impl<F: PrimeField, P: FloorPlanner> Circuit<F> for Powers<P> {
    type Config = (
        [(Column<Advice>, Selector, Selector); 3],
        Column<Instance>,
        TableColumn,
    );
    type FloorPlanner = P;

    fn without_witnesses(&self) -> Self {
        Self {
            root: Value::unknown(),
            ..*self
        }
    }

    fn configure(meta: &mut ConstraintSystem<F>) -> Self::Config {
        let columns = [(); 3].map(|()| {
            (
                meta.advice_column(),
                meta.selector(),
                meta.complex_selector(),
            )
        });
        let (public, constants, table) = (
            meta.instance_column(),
            meta.fixed_column(),
            meta.lookup_table_column(),
        );
        meta.enable_equality(public);
        meta.enable_constant(constants);
        columns.iter().for_each(|it| meta.enable_equality(it.0));
        let call = CALLS.replace(CALLS.get() + 1);
        for index in (0..3).map(|index| (index + call) % 3) {
            let (column, on, is_small) = columns[index];
            meta.create_gate("power", |meta| {
                let [root, power] = [0, 1].map(|row| meta.query_advice(column, Rotation(row)));
                [meta.query_selector(on)
                    * ((0..index).fold(root.clone(), |it, _| it * root.clone()) - power)]
            });
            meta.lookup(|meta| {
                vec![(
                    meta.query_selector(is_small) * meta.query_advice(column, Rotation::cur()),
                    table,
                )]
            });
        }
        // With this gate, the circuit has every kind of expression.
        meta.create_gate("0, 27 or -0x7f81", |meta| {
            let public = meta.query_instance(public, Rotation::cur());
            let large = public.clone() + Expression::Constant(F::from(0x7f81));
            [public.clone() * large * (public * F::from(2) - Expression::Constant(F::from(54)))]
        });
        (columns, public, table)
    }

    fn synthesize(
        &self,
        (columns, public, table): Self::Config,
        mut layouter: impl Layouter<F>,
    ) -> Result<(), Error> {
        layouter.assign_table(
            || "",
            |mut rows| {
                (0..4).try_for_each(|row| {
                    rows.assign_cell(|| "", table, row, || Value::known(F::from(row as u64)))
                })
            },
        )?;
        for (exponent, (column, on, is_small)) in (1..).zip(columns) {
            let power = layouter.assign_region(
                || "",
                |mut region| {
                    on.enable(&mut region, 0)?;
                    is_small.enable(&mut region, 0)?;
                    region.assign_advice(|| "", column, 0, || self.root.map(F::from))?;
                    region.assign_advice_from_constant(|| "", column, 2, F::from(5))?;
                    region.assign_advice(
                        || "",
                        column,
                        1,
                        || self.root.map(|it| F::from(it.pow(exponent))),
                    )
                },
            )?;
            if exponent == 3 {
                layouter.constrain_instance(power.cell(), public, 0)?;
            }
        }
        (0..self.spare_regions).try_for_each(|_| layouter.assign_region(|| "", |_| Ok(())))
    }
}
