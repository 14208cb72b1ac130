//! Changes a valid witness value by value, and lists the changes that no constraint detects.
//!
//! Public inputs and constants stay as they are. If a change breaks a gate, the probe tries to repair that gate with
//! one other value. It takes the values from all over the table, so it samples every region even if its time runs out.

use aureole_ir::{ColumnKind, Phases};

use crate::cells::Field;
use crate::effort::Effort;
use crate::equations::{Equations, Role};

/// The most values by which one broken gate is repaired: about as many as a gate reads.
const PARTNERS_MAX: usize = 12;

/// How many of the changes are tried together with a repair.
const REPAIRED_CHANGES: usize = 3;

/// How much a probe has looked at.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
#[cfg_attr(feature = "findings", derive(serde::Serialize))]
pub struct Counts {
    /// Values that were changed. Cells that are copies of each other have one value.
    pub values: u64,
    /// Values that are copies of a public input or of a constant.
    pub pinned: u64,
    /// Changes that were tried.
    pub changes: u64,
    /// Cells of regions that look unassigned.
    pub padding: u64,
    /// Values that were not reached in time.
    pub unseen: u64,
}

/// A changed class, the class that repairs it, and the change in words.
pub(crate) type Change = (usize, Option<usize>, &'static str);

pub(crate) struct Probe<'a, F> {
    pub(crate) equations: &'a Equations<F>,
    pub(crate) phases: Phases,
    pub(crate) has_regions: bool,
}

// === impl Probe ===

impl<F: Field> Probe<'_, F> {
    pub(crate) fn run(&self, effort: &Effort) -> (Counts, Vec<Change>) {
        let cells = &self.equations.cells;
        let (mut counts, mut found) = (
            Counts {
                pinned: cells.constants,
                ..Counts::default()
            },
            Vec::new(),
        );
        let all = cells.classes.len() - 1;
        effort.begin(all);
        // Neighbours in memory are quicker to read, so they stay together.
        let (together, stride) = (64, 64 * (all / 64 + 1).isqrt());
        let starts = (1..=stride)
            .step_by(together)
            .flat_map(|first| (first..=all).step_by(stride));
        for (step, class) in starts
            .flat_map(|start| (start..=all).take(together))
            .enumerate()
        {
            if effort.check(step).is_err() {
                counts.unseen = (all - step) as u64;
                break;
            }
            let of = &cells.classes[class];
            if of.is_public {
                counts.pinned += u64::from(of.cell.0.kind == ColumnKind::Advice);
            } else if self.equations.is_padding(class) {
                counts.padding += u64::from(of.region.is_some() || !self.has_regions);
            } else {
                counts.values += 1;
                found.extend(self.change(class, &mut counts));
            }
            effort.advance();
        }
        found.sort_unstable();
        (counts, found)
    }

    fn change(&self, class: usize, counts: &mut Counts) -> Option<Change> {
        let (value, readers) = (
            self.equations.cells.value(class),
            self.equations.readers(class),
        );
        if readers.is_empty() {
            return Some((class, None, "anything"));
        }
        let changes = [
            ("plus 1", value + F::ONE),
            ("minus 1", value - F::ONE),
            ("1 minus it", F::ONE - value),
            ("zero", F::ZERO),
            ("twice it", value.double()),
            ("a large number", value + F::DELTA),
        ];
        for (index, (words, changed)) in changes
            .into_iter()
            .enumerate()
            .filter(|(_, it)| it.1 != value)
        {
            counts.changes += 1;
            let mut broken = readers
                .iter()
                .copied()
                .filter(|it| !self.holds(*it, &[(class, changed)]));
            let Some(first) = broken.next() else {
                return Some((class, None, words));
            };
            if index < REPAIRED_CHANGES
                && let Some(partner) = self.repair((class, changed), first, broken.next_back())
            {
                return Some((class, Some(partner), words));
            }
        }
        None
    }

    fn holds(&self, equation: usize, changes: &[(usize, F)]) -> bool {
        let (equations, row) = (self.equations, self.equations.all[equation].row);
        match equations.role(equation) {
            Role::Constraint(..) => equations.value(equation, changes) == F::ZERO,
            Role::Input(lookup) => {
                let lookup = &equations.lookups[lookup];
                lookup.entries.contains_key(&equations.fingerprint(
                    lookup.inputs.clone(),
                    row,
                    changes,
                ))
            }
            Role::Table(lookup) => {
                let lookup = &equations.lookups[lookup];
                let [before, after] =
                    [&[], changes].map(|it| equations.fingerprint(lookup.table.clone(), row, it));
                before == after
                    || lookup
                        .entries
                        .get(&before)
                        .is_some_and(|it| it.is_repeated || !it.is_looked_up)
            }
        }
    }

    /// Another class whose change mends the broken equations, of which these are the first and the last.
    fn repair(&self, change: (usize, F), first: usize, last: Option<usize>) -> Option<usize> {
        let (equations, classes) = (self.equations, &self.equations.cells.classes);
        if !matches!(equations.role(first), Role::Constraint(..)) {
            return None;
        }
        let is_late =
            |class: usize| self.phases.of_column(classes[class].cell.0.index as usize) > 0;
        // A prover commits to the first phase before it knows the challenges.
        let needs_late =
            equations.program(first).has_challenge || equations.reads(first).any(is_late);
        let partners = equations.reads(first).filter(|it| {
            let is_in = |last| equations.readers(*it).binary_search(&last).is_ok();
            *it > change.0
                && !classes[*it].is_public
                && last.is_none_or(is_in)
                && (is_late(*it) || !needs_late)
        });
        partners.take(PARTNERS_MAX).find(|&partner| {
            let value = equations.cells.value(partner);
            // A gate's value and slope, if it is linear in the partner.
            let line = |gate| {
                let [zero, one, two] = [F::ZERO, F::ONE, F::ONE.double()]
                    .map(|by| equations.value(gate, &[change, (partner, value + by)]));
                (two - one == one - zero).then_some((zero, one - zero))
            };
            let Some((error, slope)) = line(first).filter(|it| it.1 != F::ZERO) else {
                return false;
            };
            let mut readers = equations
                .readers(partner)
                .iter()
                .chain(equations.readers(change.0))
                .copied();
            // Most repairs contradict another gate, which shows without the cost of an inversion.
            let gates = readers
                .clone()
                .filter(|it| *it != first && matches!(equations.role(*it), Role::Constraint(..)));
            if gates
                .filter_map(line)
                .any(|other| other.0 * slope != error * other.1)
            {
                return false;
            }
            let repaired = value - error * slope.invert().unwrap_or(F::ZERO);
            readers.all(|it| self.holds(it, &[change, (partner, repaired)]))
        })
    }
}
