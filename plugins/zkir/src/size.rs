//! Finds a program's k, as Midnight's compiler chooses it.
//!
//! Their search records every cell once for each width of the range table, which takes minutes for a large contract.
//! This one only measures the regions, and stops when no wider table can help.

use std::collections::BTreeMap;

use midnight_curves::Fq;
use midnight_proofs::{
    circuit::{
        Cell, Layouter, Region, Table, TableLayouter, Value,
        layouter::{RegionColumn, RegionLayouter, RegionShape},
    },
    plonk::{Challenge, Circuit as _, Column, ConstraintSystem, Error, Instance, TableColumn},
    utils::rational::Rational,
};
use midnight_zk_stdlib::{MidnightCircuit, Relation as _, ZkStdLib};
use midnight_zkir::IrSource;

use crate::{
    Problem,
    record::{check_bits, no_circuit},
};

/// The widths of the range table that Midnight tries.
const TABLE_BITS_MIN: u8 = 8;
const TABLE_BITS_MAX: u8 = 24;

/// The rows that a synthesis takes.
#[derive(Debug, Default)]
struct Rows {
    /// The first free row of each column.
    free: BTreeMap<RegionColumn, usize>,
    region_count: usize,
    of_regions: usize,
    /// The longest table, or the public inputs if they are more.
    of_others: usize,
}

pub(crate) fn k(program: &IrSource) -> Result<u8, Problem> {
    check_bits(program)?;
    let mut system = ConstraintSystem::default();
    let config = ZkStdLib::configure(&mut system, program.used_chips());
    let measure = |bits| {
        let mut rows = Rows::default();
        MidnightCircuit::new(program, Value::unknown(), Value::unknown(), Some(bits))
            .synthesize(config.clone(), &mut rows)
            .map(|()| rows)
            .map_err(no_circuit)
    };
    let k_for = |rows: usize| {
        let rows = (rows + system.blinding_factors() + 1).max(system.minimum_rows() + 1);
        rows.next_power_of_two().ilog2() as u8
    };
    let (mut best, mut floor) = (u8::MAX, 0);
    for bits in TABLE_BITS_MIN..=TABLE_BITS_MAX {
        let rows = measure(bits)?;
        best = best.min(k_for(rows.of_regions.max(rows.of_others)));
        if rows.of_regions < 2 << bits {
            break;
        }
        if bits == TABLE_BITS_MIN {
            // A wider table never makes the regions longer, and the search ends at this width at the latest.
            floor = k_for(measure(TABLE_BITS_MAX.min(best - 1))?.of_regions);
        }
        if best <= floor {
            break;
        }
    }
    Ok(best)
}

impl Layouter<Fq> for &mut Rows {
    type Root = Self;

    /// Places a region as `SimpleFloorPlanner` does. Midnight's chips have no column of constants.
    fn assign_region<A, AR, N, NR>(&mut self, _: N, mut assign: A) -> Result<AR, Error>
    where
        A: FnMut(Region<'_, Fq>) -> Result<AR, Error>,
    {
        let mut shape = RegionShape::new(self.region_count.into());
        let result = assign((&mut shape as &mut dyn RegionLayouter<Fq>).into())?;
        self.place(&shape);
        Ok(result)
    }

    fn assign_table<A, N, NR>(&mut self, _: N, mut assign: A) -> Result<(), Error>
    where
        A: FnMut(Table<'_, Fq>) -> Result<(), Error>,
    {
        assign((&mut **self as &mut dyn TableLayouter<Fq>).into())
    }

    fn constrain_instance(
        &mut self,
        _: Cell,
        _: Column<Instance>,
        row: usize,
    ) -> Result<(), Error> {
        self.of_others = self.of_others.max(row + 1);
        Ok(())
    }

    fn get_challenge(&self, _: Challenge) -> Value<Fq> {
        Value::unknown()
    }

    fn get_root(&mut self) -> &mut Self {
        self
    }

    fn push_namespace<NR, N>(&mut self, _: N) {}
    fn pop_namespace(&mut self, _: Option<String>) {}
}

impl Rows {
    #[inline(never)]
    fn place(&mut self, shape: &RegionShape) {
        let columns = shape.columns().iter();
        let start = columns.clone().filter_map(|it| self.free.get(it)).max();
        let end = start.unwrap_or(&0) + shape.row_count();
        self.free.extend(columns.map(|column| (*column, end)));
        self.of_regions = self.of_regions.max(end);
        self.region_count += 1;
    }
}

impl TableLayouter<Fq> for Rows {
    fn assign_cell<'v>(
        &'v mut self,
        _: &'v (dyn Fn() -> String + 'v),
        _: TableColumn,
        row: usize,
        _: &'v mut (dyn FnMut() -> Value<Rational<Fq>> + 'v),
    ) -> Result<(), Error> {
        self.of_others = self.of_others.max(row + 1);
        Ok(())
    }
}
