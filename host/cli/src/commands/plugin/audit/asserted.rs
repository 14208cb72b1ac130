//! Finds the cells that an author's `assert` depends on, beside the input.
//!
//! Only the witness code evaluates an `assert`. So a prover who has a choice in these cells may break it.

use std::collections::{BTreeMap, BTreeSet};

use aureole_ir::Annotations;

use super::{Auditor, signals::Signal, sources::Sources};
use crate::host::{Recording, failure};

/// As many as a plugin names in one call.
const NAMES_AT_ONCE: usize = 20_000;

/// The `assert`s that read computed signals.
pub(super) struct Asserts<'a> {
    #[cfg_attr(
        not(feature = "evm"),
        expect(dead_code, reason = "only a replay reads them")
    )]
    pub(super) sources: &'a Sources,
    /// The column and the row of each cell that is known to hold such a signal.
    pub(super) cells: Vec<(u32, u32)>,
}

/// `None` if the sources have no such `assert`.
pub(super) async fn find<'a>(
    auditor: &Auditor<'_>,
    recording: &Recording,
    regions: &Annotations,
    sources: &'a Sources,
) -> anyhow::Result<Option<Asserts<'a>>> {
    // The name of a region is such as `main.tree.hash[3] (Poseidon)`.
    let components = regions.regions.iter().filter_map(|region| {
        let (path, template) = region.name.strip_suffix(')')?.split_once(" (")?;
        let prefix = format!("{path}.").strip_prefix("main.")?.to_owned();
        Some((prefix, template))
    });
    let asserted = sources.asserted();
    let components = components.filter_map(|(prefix, it)| Some((prefix, asserted.get(it)?)));
    let components = BTreeMap::from_iter(components);
    if components.is_empty() {
        let cells = Vec::new();
        return Ok((!asserted.is_empty()).then_some(Asserts { sources, cells }));
    }

    let shape = recording.circuit.shape();
    let rows = |column| (0..shape.rows_usable).map(move |row| (column, row));
    let all = Vec::from_iter((0..shape.advice_columns).flat_map(rows));
    let mut named = BTreeMap::new();
    for cells in all.chunks(NAMES_AT_ONCE) {
        let names = auditor.host.cell_names(recording, cells).await;
        let names = names.map_err(failure)?;
        let names = names.iter().map(|it| Signal::of(it).name.to_owned());
        named.extend(names.zip(cells.iter().copied()));
    }
    named.retain(|name, _| !name.is_empty() && !name.starts_with('/'));

    let mut cells = BTreeSet::new();
    for (prefix, signals) in components {
        let inner = named.range(prefix.clone()..);
        let inner =
            Vec::from_iter(inner.map_while(|it| Some((it.0.strip_prefix(&prefix)?, *it.1))));
        for signal in signals {
            let own = inner
                .iter()
                .filter(|(name, _)| name.split(['.', '[']).next() == Some(signal));
            // The translation may have written the signal as a sum of the component's others.
            match own.clone().next() {
                Some(_) => cells.extend(own.map(|it| it.1)),
                None => cells.extend(inner.iter().map(|it| it.1)),
            }
        }
    }
    let cells = Vec::from_iter(cells);
    Ok(Some(Asserts { sources, cells }))
}
