//! Names for cells of a halo2 that has none of its own. `aureole_axiom::name_cell` is the authors' way in.

use std::cell::RefCell;
use std::collections::BTreeMap;
use std::panic::Location;

/// An advice column and a row.
type Cell = (u32, u32);

/// A name, and where its cell is once the circuit is laid out.
type Pending = (String, Box<dyn FnOnce() -> Option<Cell>>);

thread_local! {
    /// `None` unless names were asked for, so that a mark costs a proof nothing.
    static PENDING: RefCell<Option<Vec<Pending>>> = const { RefCell::new(None) };
}

/// Until this is dropped, marks are kept.
pub(crate) struct Collecting;

/// The marked cells, each with its name and its line of source.
pub(crate) struct Marks(BTreeMap<Cell, String>);

/// Names a cell, together with the caller's line.
#[track_caller]
pub fn mark(name: impl std::fmt::Display, place: impl FnOnce() -> Option<Cell> + 'static) {
    let source = Location::caller();
    PENDING.with_borrow_mut(|pending| {
        if let Some(pending) = pending {
            let name = format!("{name} ({}:{})", source.file(), source.line());
            pending.push((name, Box::new(place)));
        }
    });
}

// === impl Collecting ===

impl Collecting {
    pub(crate) fn start() -> Self {
        PENDING.set(Some(Vec::new()));
        Self
    }

    pub(crate) fn finish(self) -> Marks {
        let mut marks = BTreeMap::new();
        for (name, place) in PENDING.take().unwrap_or_default() {
            marks.extend(place().map(|cell| (cell, name)));
        }
        Marks(marks)
    }
}

impl Drop for Collecting {
    fn drop(&mut self) {
        PENDING.set(None);
    }
}

// === impl Marks ===

impl Marks {
    /// A cell's mark, or else its own name, or else the last mark before it. halo2-base fills its columns in the order
    /// of the author's calls, so that mark leads to the call that made the cell.
    pub(crate) fn name(&self, cell: Cell, own: String) -> String {
        match self.0.range(..=cell).next_back() {
            Some((marked, name)) if *marked == cell => name.clone(),
            Some((_, name)) if own.is_empty() => format!("after {name}"),
            _ => own,
        }
    }
}
