//! Finds checks whose result the circuit computes and then forgets:
//!
//! ```text
//! less = 1 if amount < limit, and else 0
//! no other constraint reads less, so a proof verifies for every amount
//! ```

use std::collections::BTreeMap;

use aureole_ir::Witness;

use super::survey::Survey;
use super::{Context, Example};
use crate::Finding;
use crate::cells::Field;
use crate::solver::{Schedule, Solver};

impl<F: Field> Context<'_, F> {
    /// One finding for each gadget with a private flag that follows the input and that nothing reads.
    pub(super) fn unused_checks(
        &self,
        example: &Example,
        survey: &Survey<F>,
        solver: &Solver<'_, F>,
        schedule: &Schedule<'_, F>,
    ) -> Vec<Finding> {
        let own = &survey.own.values;
        let is_bit = |value: F| value == F::ZERO || value == F::ONE;
        let is_flag = |class: usize| {
            let values = || survey.samples().map(|(_, sample)| sample.values[class]);
            is_bit(own[class]) && values().all(is_bit) && values().any(|value| value != own[class])
        };
        // The cells have the values, so the search needs no witness to describe them.
        let nothing = Witness::default();
        let search = self.forge.around(&nothing);
        let mut findings = BTreeMap::new();
        for class in schedule.dead_ends(solver.model) {
            let Some(of) = self.cells.classes.get(class) else {
                continue;
            };
            if of.is_public || !is_flag(class) {
                continue;
            }
            let region = search.gadget(of.region);
            let finding = findings.entry(region.clone()).or_insert_with(|| {
                let cell = search.describe_value(&self.cells, of.cell, own[class]);
                let mut finding = Finding {
                    rule: "unused_check",
                    region,
                    title: format!("{cell} is the result of a check, and nothing reads it"),
                    why: "it is 1 for some inputs and 0 for others, and a proof says neither"
                        .to_owned(),
                    cure: "constrain the result to the value that it must have, or make it public",
                    places: vec![vec![cell]],
                    ..Finding::default()
                };
                finding.set_example(&example.name, self.forge.params);
                finding
            });
            finding.count += 1;
        }
        findings.into_values().collect()
    }
}
