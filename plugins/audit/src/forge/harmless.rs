//! Drops the suspicions about a circuit from circom that only say that a prover may choose the input.

use std::collections::BTreeSet;

use aureole_ir::{Column, ColumnKind};

use super::holders::Holders;
use super::questions::at;
use super::survey::Survey;
use super::{Context, Example, Undecided};
use crate::cells::{CONSTANT, Field};
use crate::solver::Solver;
use crate::{FoundCell, Report};

/// The rules that suspect a value because it can move, or equals another one.
const RULES: [&str; 5] = ["apart", "untied", "small", "free", "together"];

impl<F: Field> Context<'_, F> {
    /// Drops each of this example's suspicions whose cells all follow from the input.
    pub(super) fn drop_harmless(
        &self,
        solver: &mut Solver<'_, F>,
        example: &Example,
        survey: &Survey<F>,
        holders: &Holders,
        report: &mut Report,
    ) -> Result<(), Undecided> {
        if report.findings.is_empty() {
            return Ok(());
        }
        let honest = &survey.own.values;
        let input = [
            holders.certain(&survey.numbers, honest),
            at(&holders.doubtful, honest),
        ];
        solver.hold(&input.concat())?;
        // The solver cannot decide every bit or sign, and what follows from those is no more suspect than they are.
        let (mut chosen, mut are_all_fixed) = (BTreeSet::new(), true);
        let classes = 1..self.cells.classes.len();
        loop {
            let mark = solver.mark();
            for class in classes.clone() {
                if solver.values(class, 2).is_some_and(|it| it.len() == 2) {
                    chosen.insert(class);
                    solver.hold(&[(class, honest[class])])?;
                }
            }
            if solver.mark() == mark {
                break;
            }
        }
        for class in classes {
            // Sound circuits have idle values, such as the inverse of zero.
            are_all_fixed &= solver.value(class).is_some()
                || (!self.cells.classes[class].is_public && solver.is_idle(class)?);
        }
        // A large public input that equals a computed value without a constraint is a forgotten `===`.
        let is_claim = |leaf: &usize| holders.is_public[*leaf] && survey.is_large(*leaf);
        let claims = (0..holders.of_leaf.len()).filter(is_claim);
        let claims = Vec::from_iter(claims.filter_map(|leaf| survey.numbers[leaf]));
        let follows = |rule: &str, cell: &FoundCell| {
            let kind = match cell.kind {
                "advice" => ColumnKind::Advice,
                "instance" => ColumnKind::Instance,
                _ => return true,
            };
            let index = cell.column;
            let class = self.cells.class_of((Column { kind, index }, cell.row));
            if ["apart", "untied"].contains(&rule) && claims.contains(&honest[class]) {
                return false;
            }
            class == CONSTANT || (solver.value(class).is_some() && !chosen.contains(&class))
        };
        report.findings.retain(|finding| {
            // A finding lists only its first places.
            let is_whole = are_all_fixed || finding.count <= finding.places.len() as u64;
            let is_harmless = RULES.contains(&finding.rule)
                && finding.forgery.is_none()
                && finding.example.as_ref() == Some(&example.name)
                && is_whole
                && finding
                    .places
                    .iter()
                    .flatten()
                    .all(|it| follows(finding.rule, it));
            !is_harmless
        });
        Ok(())
    }
}
