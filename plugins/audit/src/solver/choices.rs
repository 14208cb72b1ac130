//! Chooses values for the variables that the constraints leave open. It stays close to a *hint*, an honest witness.

use super::model::Constraint;
use super::{Halt, LISTED_MAX, Solver};
use crate::cells::Field;

/// The most values of a variable that are all ruled out one by one: those of a window of four bits.
const FEW_VALUES: usize = 16;

/// The most rows of an advice table that are tried for one lookup. Its empty rows are all alike.
const TRIED_ROWS: usize = 8;

/// The conflicts after which one change is given up. A witness near the hint needs few.
const CONFLICTS_FOR_A_CHANGE: usize = 64;

/// The result of a search for any solution.
pub(crate) enum Completion<F> {
    /// The values of all variables.
    Found(Vec<F>),
    /// No values satisfy the constraints.
    Refuted,
    /// The values that the solver tried failed, but others may satisfy the constraints.
    Open,
}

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
        self.spend(hint.len() / FEW_VALUES)?;
        let is_open = |it: &usize| self.value(*it).is_none() && !self.model.readers[*it].is_empty();
        let open = Vec::from_iter((1..hint.len()).filter(is_open));
        self.complete(&open, hint, conflicts)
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
    ) -> Result<Completion<F>, Halt> {
        let open = self.connected_to(results)?;
        // Flags are the usual mistake, and each value that is ruled out may decide others.
        for most in [2, FEW_VALUES, usize::MAX] {
            for &variable in &open {
                let few = self.values(variable, most.min(FEW_VALUES));
                if self.are_known(results) {
                    return Ok(Completion::Refuted);
                }
                if self.value(variable).is_some() || (few.is_none() && most <= FEW_VALUES) {
                    continue;
                }
                let (mark, mut is_forced) = (self.mark(), few.is_some());
                for value in self.other_values(variable, hint[variable], FEW_VALUES)?.0 {
                    if !self.hold(&[(variable, value)])? {
                        continue;
                    }
                    is_forced = false;
                    let completion = self.complete(&open, hint, CONFLICTS_FOR_A_CHANGE)?;
                    self.undo(mark);
                    if matches!(&completion, Completion::Found(other) if results.iter().any(|it| other[*it] != hint[*it]))
                    {
                        return Ok(completion);
                    }
                }
                if is_forced {
                    self.hold(&[(variable, hint[variable])])?;
                }
            }
        }
        Ok(if self.are_known(results) {
            Completion::Refuted
        } else {
            Completion::Open
        })
    }

    /// The open variables that share constraints with these, directly or through others, in their order.
    fn connected_to(&mut self, variables: &[usize]) -> Result<Vec<usize>, Halt> {
        let model = self.model;
        let (mut is_reached, mut is_seen) = (
            vec![false; self.domains.len()],
            vec![false; model.constraints.len()],
        );
        let (mut pending, mut reached) = (variables.to_vec(), Vec::new());
        while let Some(variable) = pending.pop() {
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
        reached.sort_unstable();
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
        let domain = &self.domains[variable];
        // The ends of a range are the solutions of a sum that wraps around the modulus.
        let ends = domain
            .width
            .map(|width| [domain.low, domain.low + width.element::<F>()]);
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
    fn is_idle(&mut self, variable: usize) -> Result<bool, Halt> {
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
    fn complete(
        &mut self,
        open: &[usize],
        hint: &[F],
        mut conflicts: usize,
    ) -> Result<Completion<F>, Halt> {
        let (start, mut position) = (self.mark(), 0);
        let (mut branches, mut is_exhaustive) = (Vec::new(), true);
        while let Some(branch) = self.branch(open, position, hint, &mut is_exhaustive)? {
            branches.push(branch);
            loop {
                let Some(branch) = branches.last_mut().filter(|_| conflicts > 0) else {
                    self.undo(start);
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
