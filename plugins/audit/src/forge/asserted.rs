//! Asks whether a prover has a choice in a value that only the plugin checks.

use super::counterexample::{Counterexample, Kind};
use super::holders::Holders;
use super::questions::at;
use super::survey::Survey;
use super::{Context, Undecided};
use crate::cells::{CONSTANT, Field};
use crate::solver::Solver;
use aureole_ir::{Column, ColumnKind};

impl<F: Field> Context<'_, F> {
    /// Looks for a witness of the example's input that differs in [`super::Forge::asserted`]:
    ///
    /// ```text
    /// a = q * b + r, where q and r have 16 bits, and only the plugin checks that r < b
    /// q - 1 and r + b fit too
    /// ```
    pub(super) fn unchecked_value(
        &self,
        solver: &mut Solver<'_, F>,
        survey: &Survey<F>,
        holders: &Holders,
        add: &mut dyn FnMut(Counterexample<'_, F>) -> bool,
    ) -> Result<(), Undecided> {
        if self.forge.asserted.is_empty() {
            return Ok(());
        }
        solver.begin_question();
        solver.undo(0);
        let honest = &survey.own.values;
        let input = [
            holders.certain(&survey.numbers, honest),
            at(&holders.doubtful, honest),
        ];
        solver.hold(&input.concat())?;
        let mut watched = holders.clone();
        watched.results.clear();
        for &(index, row) in self.forge.asserted {
            let kind = ColumnKind::Advice;
            let class = self.cells.class_of((Column { kind, index }, row));
            // Sound circuits have idle values, such as the inverse of zero.
            if class != CONSTANT && !solver.is_idle(class)? {
                watched.results.push(class);
            }
        }
        let mut add = |mut found: Counterexample<'_, F>| {
            if let Kind::SecondResult { changed } = found.kind {
                found.kind = Kind::UncheckedValue { changed };
            }
            add(found)
        };
        Self::second_result(solver, survey, &watched, (None, &survey.own), &mut add)?
            .map(drop)
            .ok_or(Undecided::Open(
                "another value of an asserted signal was neither found nor ruled out",
            ))
    }
}
