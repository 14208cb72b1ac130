//! Where each virtual cell is in the circuit, as runs of consecutive rows instead of a hash map of all cells.
//!
//! The map is a public field. So this type has the calls that circuits commonly make, and for any other it becomes the
//! hash map.

use std::collections::{hash_map, HashMap};
use std::ops::{Deref, DerefMut, Index, Range};
use std::sync::OnceLock;

use crate::halo2_proofs::circuit::{Cell, Region, Value};
use crate::halo2_proofs::plonk::{Advice, Column};
use crate::utils::ScalarField;
use crate::{Context, ContextCell};

/// Contexts are numbered from zero. With a higher number than this, a list of them would be too long.
const CONTEXTS_MAX: usize = 1 << 20;

type Map = HashMap<ContextCell, Cell>;

/// Stands in for a `HashMap<ContextCell, Cell>`.
#[derive(Clone, Debug, Default)]
pub struct Places {
    /// For each kind of context and each of its contexts, the runs in the order of their offsets.
    runs: Vec<(&'static str, Vec<Vec<Run>>)>,
    /// Once it exists, the runs no longer count.
    map: OnceLock<Map>,
}

#[derive(Clone, Debug)]
struct Run {
    offsets: Range<usize>,
    first: Cell,
    /// Only for callers that need a reference.
    cells: OnceLock<Vec<Cell>>,
}

impl Run {
    #[inline]
    fn at(&self, offset: usize) -> Cell {
        Cell {
            row_offset: self.first.row_offset + (offset - self.offsets.start),
            ..self.first
        }
    }
}

#[inline]
fn is_same(a: Cell, b: Cell) -> bool {
    (a.row_offset, a.column) == (b.row_offset, b.column)
}

impl Places {
    #[inline]
    fn kind(&self, name: &str) -> Option<usize> {
        self.runs
            .iter()
            .position(|it| std::ptr::eq(it.0, name) || it.0 == name)
    }

    #[inline]
    fn run(&self, cell: &ContextCell) -> Option<&Run> {
        let runs = self.runs[self.kind(cell.type_id)?].1.get(cell.context_id)?;
        let next = runs.get(runs.partition_point(|run| run.offsets.end <= cell.offset));
        next.filter(|run| run.offsets.start <= cell.offset)
    }

    #[inline]
    pub(crate) fn find(&self, cell: &ContextCell) -> Option<Cell> {
        match self.map.get() {
            Some(map) => map.get(cell).copied(),
            None => Some(self.run(cell)?.at(cell.offset)),
        }
    }

    /// As `HashMap::get`.
    pub fn get(&self, cell: &ContextCell) -> Option<&Cell> {
        if let Some(map) = self.map.get() {
            return map.get(cell);
        }
        let run = self.run(cell)?;
        let cells = run
            .cells
            .get_or_init(|| run.offsets.clone().map(|it| run.at(it)).collect());
        cells.get(cell.offset - run.offsets.start)
    }

    /// As `HashMap::insert`.
    pub fn insert(&mut self, cell: ContextCell, place: Cell) -> Option<Cell> {
        if self.append(cell, place, 1) {
            return None;
        }
        // Each key and each proof lays the circuit out again.
        let same = self.find(&cell).filter(|old| is_same(*old, place));
        same.or_else(|| self.deref_mut().insert(cell, place))
    }

    /// Does nothing, because runs need no room for each cell.
    pub fn reserve(&mut self, _: usize) {}

    /// As `HashMap::clear`.
    pub fn clear(&mut self) {
        *self = Self::default();
    }

    /// Adds so many consecutive cells in consecutive rows. Fails unless they come after all others of their context.
    fn append(&mut self, cell: ContextCell, first: Cell, count: usize) -> bool {
        if self.map.get().is_some() || cell.context_id > CONTEXTS_MAX {
            return false;
        }
        let kind = self.kind(cell.type_id).unwrap_or_else(|| {
            self.runs.push((cell.type_id, Vec::new()));
            self.runs.len() - 1
        });
        let contexts = &mut self.runs[kind].1;
        contexts.resize_with(contexts.len().max(cell.context_id + 1), Vec::new);
        let (runs, offsets) = (
            &mut contexts[cell.context_id],
            cell.offset..cell.offset + count,
        );
        match runs.last_mut() {
            Some(last) if last.offsets.end > offsets.start => return false,
            Some(last)
                if last.offsets.end == offsets.start
                    && is_same(last.at(offsets.start), first)
                    && last.cells.get().is_none() =>
            {
                last.offsets.end = offsets.end
            }
            _ => runs.push(Run {
                offsets,
                first,
                cells: OnceLock::new(),
            }),
        }
        true
    }
}

impl<F: ScalarField> Context<F> {
    /// Assigns the cells from `offset` on to these rows as one run, without selectors. Returns how many it assigned.
    pub(crate) fn write_values(
        &self,
        offset: usize,
        column: Column<Advice>,
        rows: Range<usize>,
        region: &mut Region<F>,
        places: &mut Places,
    ) -> usize {
        let count = rows.len().min(self.advice.len() - offset);
        let cell = ContextCell::new(self.type_id, self.context_id, offset);
        let first = Cell {
            row_offset: rows.start,
            column: column.into(),
        };
        if count == 0 || !places.append(cell, first, count) {
            return 0;
        }
        for (row, value) in rows.zip(&self.advice[offset..]) {
            region.assign_advice(column, row, Value::known(value));
        }
        count
    }
}

impl Deref for Places {
    type Target = Map;

    fn deref(&self) -> &Map {
        self.map.get_or_init(|| {
            let mut map = Map::new();
            for (kind, contexts) in &self.runs {
                for (context, runs) in contexts.iter().enumerate() {
                    for run in runs {
                        let entry = |it| (ContextCell::new(kind, context, it), run.at(it));
                        map.extend(run.offsets.clone().map(entry));
                    }
                }
            }
            map
        })
    }
}

impl DerefMut for Places {
    fn deref_mut(&mut self) -> &mut Map {
        Self::deref(self);
        self.map.get_mut().expect("`deref` has made it")
    }
}

impl Index<&ContextCell> for Places {
    type Output = Cell;

    fn index(&self, cell: &ContextCell) -> &Cell {
        self.get(cell).expect("virtual cell not assigned")
    }
}

impl<'a> IntoIterator for &'a Places {
    type Item = (&'a ContextCell, &'a Cell);
    type IntoIter = hash_map::Iter<'a, ContextCell, Cell>;

    fn into_iter(self) -> Self::IntoIter {
        self.iter()
    }
}
