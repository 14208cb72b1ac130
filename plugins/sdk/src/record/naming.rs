//! Records the author's name for one advice cell. It runs when that cell has no value, and on a
//! circuit without a witness, so a name never contains witness data.

use ff::Field;
use halo2_proofs::{
    circuit::Value,
    plonk::{Advice, Assigned, Column, Error},
};

use super::Handles;
use super::assignment::Recorder;

pub(super) struct Naming<'a> {
    handles: &'a Handles,
    /// Column and row of the cell.
    cell: (u32, u64),
    namespaces: Vec<String>,
    region: String,
    found: Option<String>,
}

// === impl Naming ===

impl<'a> Naming<'a> {
    pub(super) fn new(handles: &'a Handles, cell: (u32, u64)) -> Self {
        Self {
            handles,
            cell,
            namespaces: Vec::new(),
            region: String::new(),
            found: None,
        }
    }

    /// The cell in its region, if it was met.
    pub(super) fn finish(self) -> Option<String> {
        self.found
    }
}

impl<F: Field> Recorder<F> for Naming<'_> {
    fn enter_region(&mut self, name: impl FnOnce() -> String) {
        let mut path = self.namespaces.clone();
        path.push(name());
        self.region = path.join("/");
    }

    fn push_namespace(&mut self, name: impl FnOnce() -> String) {
        self.namespaces.push(name());
    }

    fn pop_namespace(&mut self) {
        self.namespaces.pop();
    }

    fn advice_name(&mut self, column: Column<Advice>, row: usize, name: impl FnOnce() -> String) {
        let here = self.handles.advice(column).is_ok_and(|index| {
            u32::try_from(index).is_ok_and(|index| (index, row as u64) == self.cell)
        });
        if here {
            self.found = Some(format!("`{}` of region `{}`", name(), self.region));
        }
    }

    fn advice(
        &mut self,
        _: Column<Advice>,
        _: usize,
        _: impl FnOnce() -> Value<Assigned<F>>,
    ) -> Result<(), Error> {
        // Once the cell is met, the rest need not be laid out.
        match self.found {
            Some(_) => Err(Error::Synthesis),
            None => Ok(()),
        }
    }
}
