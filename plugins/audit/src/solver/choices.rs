//! Chooses values for the variables that the constraints leave open. It stays close to a *hint*, an honest witness.

use std::collections::{BTreeSet, VecDeque};

use super::model::Constraint;
use super::{Halt, LISTED_MAX, Solver};
use crate::cells::Field;

/// The most values of a variable that are all ruled out one by one: those of a window of four bits.
const FEW_VALUES: usize = 16;

/// The most rows of an advice table that are tried for one lookup. Its empty rows are all alike.
const TRIED_ROWS: usize = 8;

/// The conflicts after which one change is given up. A witness near the hint needs few.
pub(super) const CONFLICTS_FOR_A_CHANGE: usize = 64;

/// The result of a search for any solution.
pub(crate) enum Completion<F> {
    /// The values of all variables.
    Found(Vec<F>),
    /// No values satisfy the constraints.
    Refuted,
    /// The values that the solver tried failed, but others may satisfy the constraints.
    Open,
}

/// The result of a search for a second result.
pub(crate) enum OtherSolution<F> {
    /// The variable that the solver changed, and the values of all.
    Found {
        changed: usize,
        values: Vec<F>,
    },
    Refuted,
    Open,
}

/// The variables that are changed in the search for a second result.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Round {
    /// The first result, if it has a range. A hash has none, and cannot be chosen.
    Limb,
    /// The bits that decide their neighbours, as the top bit does in a sum that can wrap around the modulus.
    DecisiveBits,
    Bits,
    Digits,
    All,
}

/// The cheap rounds come first. Flags are the usual mistake, and each value that is ruled out may decide others.
const ROUNDS: [Round; 5] = [
    Round::Limb,
    Round::DecisiveBits,
    Round::Bits,
    Round::Digits,
    Round::All,
];

enum Choice<'a, F> {
    Value(usize, F),
    /// A lookup's inputs, and the row of an advice table that they equal.
    Row(&'a [usize], &'a [usize]),
}

/// A point to which the search returns after a conflict.
struct Branch<'a, F> {
    mark: usize,
    /// The position among the open variables.
    position: usize,
    /// The next one is last.
    choices: Vec<Choice<'a, F>>,
    /// The variable whose other values are listed once the hint has failed.
    unlisted: Option<usize>,
}

impl<'a, F: Field> Solver<'a, F> {
    /// Looks for any solution.
    pub(crate) fn any_solution(
        &mut self,
        hint: &[F],
        conflicts: usize,
    ) -> Result<Completion<F>, Halt> {
        let open = self.all_open()?;
        self.complete(&open, hint, conflicts)
    }

    /// The same for a hint of another input. Its bits may still fit, while what is computed from them is stale.
    pub(crate) fn solution_from_digits(
        &mut self,
        hint: &[F],
        conflicts: usize,
    ) -> Result<Completion<F>, Halt> {
        let mut open = self.all_open()?;
        open.sort_by_key(|variable| self.values(*variable, FEW_VALUES).is_none());
        self.complete(&open, hint, conflicts)
    }

    fn all_open(&mut self) -> Result<Vec<usize>, Halt> {
        self.spend(self.domains.len() / FEW_VALUES)?;
        let is_open = |it: &usize| self.value(*it).is_none() && !self.model.readers[*it].is_empty();
        Ok(Vec::from_iter((1..self.domains.len()).filter(is_open)))
    }

    /// Rules out each value of a bit or a digit that leads to a conflict. Returns false if a variable has none left.
    pub(crate) fn rule_out_digits(&mut self) -> Result<bool, Halt> {
        loop {
            let before = self.mark();
            for variable in 1..self.domains.len() {
                let values = self.values(variable, FEW_VALUES).filter(|it| it.len() > 1);
                let (mark, mut left) = (self.mark(), Vec::new());
                let Some(values) = values else { continue };
                for value in values {
                    left.extend(self.hold(&[(variable, value)])?.then_some(value));
                    self.undo(mark);
                }
                if !self.attempt(|solver| solver.keep(variable, left))? {
                    return Ok(false);
                }
            }
            if self.mark() == before {
                return Ok(true);
            }
        }
    }

    /// Looks for a solution in which a result differs from the hint, which is a solution too. It changes one variable,
    /// and solves the others again:
    ///
    /// ```text
    /// x = 7, which is held
    /// x = 2 * half + odd, where odd is a bit and half has no range
    /// odd = 0 gives half = 7/2, which is a field element
    /// ```
    pub(crate) fn other_solution(
        &mut self,
        results: &[usize],
        hint: &[F],
    ) -> Result<OtherSolution<F>, Halt> {
        let mut open = self.connected_to(results)?;
        // The results follow from the mistake, so they come last.
        let is_result = self.with_twins(results);
        open.sort_by_key(|variable| is_result.contains(variable));
        if self.effort.scale() > 1
            && let Some(found) = self.other_operands(&open, results, hint)?
        {
            return Ok(found);
        }
        for round in ROUNDS {
            for &variable in &open {
                if self.are_known(results) {
                    return Ok(OtherSolution::Refuted);
                }
                if !self.has_turn(variable, round, results) {
                    continue;
                }
                let mark = self.mark();
                let (values, mut is_forced) =
                    self.other_values(variable, hint[variable], FEW_VALUES)?;
                for value in values {
                    if !self.hold(&[(variable, value)])? {
                        continue;
                    }
                    is_forced = false;
                    let completion = match round {
                        Round::DecisiveBits if !self.has_known_neighbours(variable) => {
                            Completion::Open
                        }
                        // The hint of a later value is stale, so the flags near the change are chosen first.
                        Round::DecisiveBits => {
                            let mut order = self.near_changes(mark)?;
                            order.retain(|near| !is_result.contains(near));
                            order.sort_by_key(|near| self.values(*near, FEW_VALUES).is_none());
                            order.extend(&open);
                            self.complete(&order, hint, CONFLICTS_FOR_A_CHANGE)?
                        }
                        _ => self.complete(&open, hint, CONFLICTS_FOR_A_CHANGE)?,
                    };
                    self.undo(mark);
                    if let Completion::Found(values) = completion
                        && results
                            .iter()
                            .any(|result| values[*result] != hint[*result])
                    {
                        return Ok(OtherSolution::Found {
                            changed: variable,
                            values,
                        });
                    }
                }
                if is_forced {
                    self.hold(&[(variable, hint[variable])])?;
                }
            }
        }
        Ok(if self.are_known(results) {
            OtherSolution::Refuted
        } else {
            OtherSolution::Open
        })
    }

    /// These variables, and those that an equation of two terms ties to them in place of a copy.
    pub(super) fn with_twins(&self, variables: &[usize]) -> BTreeSet<usize> {
        let model = self.model;
        let mut all = BTreeSet::from_iter(variables.iter().copied());
        for reader in variables
            .iter()
            .flat_map(|variable| &model.readers[*variable])
        {
            if let Constraint::Zero(tie) = &model.constraints[*reader as usize]
                && tie.0.len() == 2
                && tie.degree() == 1
            {
                all.extend(tie.variables());
            }
        }
        all
    }

    /// Whether a variable is open, and is changed in this round.
    fn has_turn(&self, variable: usize, round: Round, results: &[usize]) -> bool {
        let has_at_most = |most| self.values(variable, most).is_some();
        self.value(variable).is_none()
            && match round {
                Round::Limb => results.first() == Some(&variable) && self.ends(variable).is_some(),
                Round::DecisiveBits | Round::Bits => has_at_most(2),
                Round::Digits => has_at_most(FEW_VALUES),
                Round::All => true,
            }
    }

    fn has_known_neighbours(&self, variable: usize) -> bool {
        let mut readers = self.model.readers[variable].iter();
        readers.all(|reader| self.are_known(&self.model.variables(*reader as usize)))
    }

    /// Looks for a solution that has one change and is otherwise near the hint. Variables of a high degree are the
    /// first to keep their values, so that the inputs make up for the change.
    pub(crate) fn make_up_for(
        &mut self,
        change: (usize, F),
        degrees: &[u64],
        hint: &[F],
    ) -> Result<Option<Vec<F>>, Halt> {
        let mut open = self.connected_to(&[change.0])?;
        if !self.hold(&[change])? {
            return Ok(None);
        }
        open.sort_by_key(|variable| std::cmp::Reverse(degrees[*variable]));
        for &variable in &open {
            self.hold(&[(variable, hint[variable])])?;
        }
        for &variable in &open {
            if self.value(variable).is_some() {
                continue;
            }
            let mut is_held = false;
            for value in self.solve_for(variable, hint)? {
                is_held = is_held || self.hold(&[(variable, value)])?;
            }
            if !is_held {
                break;
            }
        }
        Ok(match self.complete(&open, hint, CONFLICTS_FOR_A_CHANGE)? {
            Completion::Found(values) => Some(values),
            Completion::Refuted | Completion::Open => None,
        })
    }

    /// The open variables that the changes since a mark can reach, the nearest first.
    fn near_changes(&mut self, mark: usize) -> Result<Vec<usize>, Halt> {
        let model = self.model;
        let changed = self.trail[mark..].iter().map(|change| change.0);
        let readers = changed.flat_map(|variable| &model.readers[variable]);
        let readers = BTreeSet::from_iter(readers.map(|reader| *reader as usize));
        self.by_distance(
            readers
                .into_iter()
                .flat_map(|reader| model.variables(reader))
                .collect(),
        )
    }

    /// The open variables that share constraints with these, directly or through others, in their order.
    fn connected_to(&mut self, variables: &[usize]) -> Result<Vec<usize>, Halt> {
        let mut reached = self.by_distance(variables.iter().copied().collect())?;
        reached.sort_unstable();
        Ok(reached)
    }

    /// The same variables, the nearest first.
    fn by_distance(&mut self, mut pending: VecDeque<usize>) -> Result<Vec<usize>, Halt> {
        let model = self.model;
        let (mut is_reached, mut is_seen) = (
            vec![false; self.domains.len()],
            vec![false; model.constraints.len()],
        );
        let mut reached = Vec::new();
        while let Some(variable) = pending.pop_front() {
            if self.value(variable).is_some() || std::mem::replace(&mut is_reached[variable], true)
            {
                continue;
            }
            reached.push(variable);
            let mut constraints =
                Vec::from_iter(model.readers[variable].iter().map(|it| *it as usize));
            while let Some(index) = constraints.pop() {
                if std::mem::replace(&mut is_seen[index], true) {
                    continue;
                }
                self.spend(1)?;
                pending.extend(model.variables(index));
                // A table's own constraint follows those of its lookups.
                match model.constraints[index] {
                    Constraint::Advice(_, table) => constraints
                        .extend(model.advice_tables[table].lookups.last().map(|it| it + 1)),
                    Constraint::Table(table) => {
                        constraints.extend(&model.advice_tables[table].lookups)
                    }
                    Constraint::Zero(_) | Constraint::Fixed(..) => {}
                }
            }
        }
        Ok(reached)
    }

    /// The values to try besides the hint, and whether no others need a try.
    fn other_values(
        &mut self,
        variable: usize,
        hint: F,
        most: usize,
    ) -> Result<(Vec<F>, bool), Halt> {
        let all = self.values(variable, most);
        let is_complete = all.is_some();
        // The ends of a range are the solutions of a sum that wraps around the modulus.
        let ends = self.ends(variable);
        let usual = [hint + F::ONE, hint - F::ONE, F::ZERO, F::ONE, -hint].into_iter();
        let mut values = Vec::new();
        for value in all.unwrap_or_else(|| usual.chain(ends.into_iter().flatten()).collect()) {
            if value != hint
                && self.allows(variable, value)
                && (is_complete || !values.contains(&value))
            {
                values.push(value);
            }
        }
        self.spend(values.len())?;
        Ok((values, is_complete))
    }

    /// Whether no constraint depends on a variable any more, as for the inverse of zero.
    pub(crate) fn is_idle(&mut self, variable: usize) -> Result<bool, Halt> {
        let model = self.model;
        for reader in &model.readers[variable] {
            match &model.constraints[*reader as usize] {
                Constraint::Zero(it) if self.reduced(it)?.variables().all(|it| it != variable) => {}
                _ => return Ok(false),
            }
        }
        Ok(true)
    }

    /// Gives the open variables values, one after the other, and goes back after a conflict. The state stays as it was.
    pub(super) fn complete(
        &mut self,
        open: &[usize],
        hint: &[F],
        conflicts: usize,
    ) -> Result<Completion<F>, Halt> {
        // The conflicts grow more slowly than the steps, so that each round reaches more variables.
        let mut conflicts = (conflicts as u64).saturating_mul(self.effort.scale().isqrt());
        let (start, mut position) = (self.mark(), 0);
        let (mut branches, mut is_exhaustive) = (Vec::new(), true);
        while let Some(branch) = self.branch(open, position, hint, &mut is_exhaustive)? {
            branches.push(branch);
            loop {
                let Some(branch) = branches.last_mut().filter(|_| conflicts > 0) else {
                    self.undo(start);
                    if conflicts == 0 {
                        self.effort.note_limit();
                    }
                    let is_refuted = is_exhaustive && branches.is_empty();
                    return Ok(if is_refuted {
                        Completion::Refuted
                    } else {
                        Completion::Open
                    });
                };
                self.undo(branch.mark);
                position = branch.position;
                let holds = match branch.choices.pop() {
                    Some(Choice::Value(variable, value)) => self.hold(&[(variable, value)])?,
                    Some(Choice::Row(inputs, row)) => {
                        self.attempt(|solver| solver.tie(inputs, row))?
                    }
                    None => {
                        match branch.unlisted.take() {
                            Some(variable) if !self.is_idle(variable)? => {
                                let (values, are_all) =
                                    self.other_values(variable, hint[variable], LISTED_MAX)?;
                                is_exhaustive &= are_all;
                                branch.choices.extend(
                                    values
                                        .into_iter()
                                        .rev()
                                        .map(|it| Choice::Value(variable, it)),
                                );
                            }
                            _ => drop(branches.pop()),
                        }
                        continue;
                    }
                };
                if holds {
                    break;
                }
                conflicts -= 1;
            }
        }
        self.spend(hint.len() / FEW_VALUES)?;
        let values = (0..hint.len())
            .map(|it| self.nearest(it, hint[it]))
            .collect();
        self.undo(start);
        Ok(Completion::Found(values))
    }

    /// The hint, or else another value of the variable.
    fn nearest(&self, variable: usize, hint: F) -> F {
        if self.allows(variable, hint) {
            hint
        } else {
            self.domains[variable].low
        }
    }

    /// The next decision, unless all are made.
    fn branch(
        &mut self,
        open: &[usize],
        from: usize,
        hint: &[F],
        is_exhaustive: &mut bool,
    ) -> Result<Option<Branch<'a, F>>, Halt> {
        let (model, mark) = (self.model, self.mark());
        // A lookup gets its row before the hint fills the table's empty rows with zeros.
        for lookup in model.advice_tables.iter().flat_map(|it| &it.lookups) {
            let Constraint::Advice(inputs, table) = &model.constraints[*lookup] else {
                continue;
            };
            self.spend(1)?;
            if !self.are_known(inputs) {
                continue;
            }
            let mut rows = self.fitting_rows(inputs, *table)?;
            if rows.len() > 1 {
                let changes = |row: &&[usize]| {
                    let cells = inputs.iter().zip(*row);
                    cells
                        .filter(|(a, b)| self.value(**a) != Some(hint[**b]))
                        .count()
                };
                rows.sort_by_cached_key(changes);
                *is_exhaustive &= rows.len() <= TRIED_ROWS;
                let choices = rows
                    .into_iter()
                    .take(TRIED_ROWS)
                    .rev()
                    .map(|row| Choice::Row(inputs, row));
                return Ok(Some(Branch {
                    mark,
                    position: from,
                    choices: choices.collect(),
                    unlisted: None,
                }));
            }
        }
        let position = (from..open.len()).find(|at| self.value(open[*at]).is_none());
        Ok(position.map(|position| {
            let variable = open[position];
            let choices = vec![Choice::Value(
                variable,
                self.nearest(variable, hint[variable]),
            )];
            Branch {
                mark,
                position,
                choices,
                unlisted: Some(variable),
            }
        }))
    }
}
