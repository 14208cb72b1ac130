//! Looks for two private inputs that give a hash the same arguments, so that its result does not bind them:
//!
//! ```text
//! the hash takes low + 256 * high, and neither has a range check
//! so another low has a high that makes up for it
//! ```

use std::collections::HashSet;

use super::Context;
use super::changes::Change;
use super::counterexample::{Counterexample, Kind};
use super::holders::Holders;
use super::questions::at;
use super::survey::Survey;
use crate::cells::{CONSTANT, Field};
use crate::report::without_numbers;
use crate::solver::{Halt, Schedule, Solver};

/// A variable of a higher degree keeps its value. A choice between products has this one, and a hash begins above it.
const OPEN_DEGREE_MAX: u64 = 4;

/// The changed numbers of a collision: one, and those that make up for it, such as a sibling and its side.
const CHANGED: std::ops::RangeInclusive<usize> = 2..=3;

impl<F: Field> Context<'_, F> {
    /// Changes each private number that goes into a hash, while the hashes and the public inputs are held.
    pub(super) fn collisions(
        &self,
        solver: &mut Solver<'_, F>,
        schedule: &Schedule<'_, F>,
        survey: &Survey<F>,
        holders: &Holders,
        add: &mut dyn FnMut(&Survey<F>, Counterexample<'_, F>) -> bool,
    ) -> Result<(), Halt> {
        let honest = &survey.own.values;
        let hint = solver.model.with_helpers(honest);
        let degrees = schedule.degrees(hint.len());
        let mut is_hashed = Vec::from_iter(degrees.iter().map(|degree| *degree == u64::MAX));
        if !is_hashed.contains(&true) {
            return Ok(());
        }
        schedule.mark_sources(&mut is_hashed);
        let mut kept = Vec::from_iter((1..hint.len()).filter(|at| degrees[*at] > OPEN_DEGREE_MAX));
        let publics = self.publics.iter().map(|(class, _)| *class);
        kept.extend(publics.filter(|class| *class != CONSTANT));
        kept.extend(&holders.doubtful);
        kept.extend(holders.derived());
        solver.hold(&at(&kept, &hint))?;

        let start = solver.mark();
        let mut reported = HashSet::new();
        for (leaf, holder) in holders.of_leaf.iter().enumerate() {
            let field = without_numbers(&survey.input.leaves[leaf].pointer);
            let Some(class) =
                holder.filter(|class| is_hashed[*class] && !reported.contains(&field))
            else {
                continue;
            };
            solver.undo(start);
            let change = (class, hint[class] + F::ONE);
            let Some(values) = solver.make_up_for(change, &degrees, &hint)? else {
                continue;
            };
            let changed = |(leaf, holder): (usize, &Option<usize>)| {
                let class = holder.filter(|class| values[*class] != hint[*class])?;
                Some((leaf, values[class]))
            };
            let change = Change {
                values: Vec::from_iter(holders.of_leaf.iter().enumerate().filter_map(changed)),
                words: "another {0} and {1}{values}",
            };
            if !CHANGED.contains(&change.values.len()) {
                continue;
            }
            let pointer = |(leaf, _): &(usize, F)| &survey.input.leaves[*leaf].pointer;
            let fields = change.values.iter().map(pointer);
            let fields = Vec::from_iter(fields.map(|pointer| without_numbers(pointer)));
            let found = Counterexample {
                kind: Kind::Collision { field },
                change: Some(&change),
                values,
                honest,
            };
            if add(survey, found) {
                reported.extend(fields);
            }
        }
        Ok(())
    }
}
