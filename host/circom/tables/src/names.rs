//! The signals' names, for reports about cells and rows.

use std::collections::BTreeMap;

use aureole_ir::{Column, ColumnKind, Region};
use serde::{Deserialize, Serialize};

use crate::{Layout, Wire};

/// A circuit with more runs of rows gets regions for its outer components only. Each report reads all regions.
const REGIONS_MAX: usize = 20_000;

/// The name of each wire without `main.`, such as `tree.hash[3].out`.
#[derive(Debug, Default, Serialize, Deserialize)]
pub struct Names {
    /// The templates by their numbers.
    pub templates: BTreeMap<u32, String>,
    entries: Vec<Entry>,
    /// The ends of all names, one after another.
    endings: String,
    #[serde(skip)]
    last_name: String,
}

/// A name has the beginning of the name before it, and an ending of its own.
#[derive(Debug, Serialize, Deserialize)]
struct Entry {
    shared: u16,
    ending: u16,
    template: u32,
}

impl Names {
    /// The longest name that can be added.
    pub const LENGTH_MAX: usize = u16::MAX as usize;

    /// Adds the name of the next wire, beginning with wire 1, and the number of its template. The name must be ASCII.
    pub fn push(&mut self, name: &str, template: u32) {
        let pairs = name.bytes().zip(self.last_name.bytes());
        let shared = pairs.take_while(|(new, old)| new == old).count();
        let ending = &name[shared..];
        self.entries.push(Entry {
            shared: shared as u16,
            ending: ending.len() as u16,
            template,
        });
        self.endings.push_str(ending);
        name.clone_into(&mut self.last_name);
    }

    fn for_each(&self, mut visit: impl FnMut(Wire, &str)) {
        let mut name = String::new();
        let mut endings = &*self.endings;
        for (wire, entry) in (1..).zip(&self.entries) {
            let (ending, rest) = endings.split_at(entry.ending.into());
            endings = rest;
            name.truncate(entry.shared.into());
            name.push_str(ending);
            visit(wire, &name);
        }
    }

    /// The name of the signal in each of these pairs of advice column and row, or an empty one, with its template.
    #[must_use]
    pub fn of_cells(
        &self,
        layout: &Layout,
        cells: &[(u32, u32)],
    ) -> Vec<(String, Option<&String>)> {
        let wires = layout.wires();
        let wire_of = |&(column, row): &(u32, u32)| {
            let row = wires.chunks(layout.width).nth(row as usize)?;
            row.get(column as usize).copied()
        };
        let asked = cells.iter().filter_map(wire_of);
        let mut names = BTreeMap::from_iter(asked.map(|wire| (wire, String::new())));
        self.for_each(|wire, name| {
            if let Some(place) = names.get_mut(&wire) {
                name.clone_into(place);
            }
        });
        let template_of = |wire: Wire| {
            self.templates
                .get(&self.entries.get(wire.checked_sub(1)? as usize)?.template)
        };
        let name_of = |cell| wire_of(cell).map(|wire| (names[&wire].clone(), template_of(wire)));
        cells
            .iter()
            .map(|cell| name_of(cell).unwrap_or_default())
            .collect()
    }

    /// A region for each run of rows that belongs to one component, with a name such as `main.tree.hash[3] (Poseidon)`.
    ///
    /// An R1CS does not say which component wrote a constraint. circom numbers a component's signals after those of its
    /// parent, so the component of a row's highest wire is nearly always the right one.
    #[must_use]
    pub fn regions(&self, layout: &Layout) -> Vec<Region> {
        let mut components = vec!["main".to_owned()];
        let mut component_of_wire = vec![0];
        let mut templates = BTreeMap::new();
        self.for_each(|wire, name| {
            let component = match name.rsplit_once('.') {
                Some((path, _)) => format!("main.{path}"),
                None => "main".to_owned(),
            };
            if components.last() != Some(&component) || wire == 1 {
                let template = self.entries[wire as usize - 1].template;
                templates.insert(component.clone(), self.templates.get(&template));
                components.push(component);
            }
            component_of_wire.push(components.len() - 1);
        });
        let wires = layout.wires();
        let component_of_row = |row: &[Wire]| {
            let highest = |cells: &[Wire]| {
                let signals = cells
                    .iter()
                    .copied()
                    .filter(|wire| (1..layout.circom_wires).contains(wire));
                signals.max()
            };
            // The last cell may only check the bit of another component.
            let highest = highest(&row[..row.len() - 1]).or_else(|| highest(row));
            &*components[component_of_wire[highest.map_or(0, |wire| wire as usize)]]
        };
        let mut rows = Vec::from_iter(wires.chunks(layout.width).map(component_of_row));
        let depth = |path: &str| path.matches('.').count();
        while rows.chunk_by(PartialEq::eq).count() > REGIONS_MAX {
            let deepest = rows.iter().map(|path| depth(path)).max();
            for path in rows.iter_mut().filter(|path| Some(depth(path)) == deepest) {
                *path = path.rsplit_once('.').map_or(*path, |(parent, _)| parent);
            }
        }

        let columns = Vec::from_iter((0..layout.width as u32).map(|index| Column {
            kind: ColumnKind::Advice,
            index,
        }));
        let mut next_row = 0;
        let region = |run: &[&str]| {
            let first_row = next_row;
            next_row += run.len() as u32;
            Region {
                name: match templates.get(run[0]) {
                    Some(Some(template)) => format!("{} ({template})", run[0]),
                    _ => run[0].to_owned(),
                },
                columns: columns.clone(),
                first_row,
                rows: run.len() as u32,
            }
        };
        rows.chunk_by(PartialEq::eq).map(region).collect()
    }
}
