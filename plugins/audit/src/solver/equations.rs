//! Solves an equation for its last unknown, and small linear systems for several.

use super::model::Constraint;
use super::polynomial::{Monomial, Polynomial};
use super::{Halt, INVERSION_STEPS, Solver};
use crate::cells::Field;

/// The most unknowns of a system: the width of a hash's state.
const SYSTEM_MAX: usize = 6;

/// The most equations that are looked at for one system. A cell with more readers is a shared operand.
const NEIGHBOURS_MAX: usize = 16;

/// The most values that are tried as roots: those of a window of four bits, and -1.
const TRIED_ROOTS: usize = 17;

impl<F: Field> Solver<'_, F> {
    /// The polynomial with all known values put in.
    pub(super) fn reduced(&mut self, polynomial: &Polynomial<F>) -> Result<Polynomial<F>, Halt> {
        self.spend(polynomial.0.len())?;
        let terms = polynomial.0.iter().map(|&(monomial, mut factor)| {
            let unknown = monomial.variables().filter(|it| {
                let value = self.value(*it);
                value.inspect(|value| factor *= value).is_none()
            });
            (Monomial::of(unknown), factor)
        });
        Ok(Polynomial::new(terms.collect()))
    }

    pub(super) fn solve(&mut self, index: usize, polynomial: &Polynomial<F>) -> Result<(), Halt> {
        let reduced = self.reduced(polynomial)?;
        let (constant, terms) = reduced.split();
        match *terms {
            [] if constant.is_zero_vartime() => Ok(()),
            [] => Err(Halt::Conflict),
            [(monomial, factor)] if monomial.degree() == 1 => {
                let value = match constant.is_zero_vartime() {
                    true => constant,
                    false => -constant * self.inverse(factor)?,
                };
                self.assign(monomial.first(), value)
            }
            [(monomial, _), ..] if reduced.variables().all(|it| it == monomial.first()) => {
                self.keep_roots(monomial.first(), &reduced)
            }
            _ if reduced.degree() == 1 => {
                self.postponed
                    .extend((terms.len() <= SYSTEM_MAX).then_some(index));
                self.bound_sum(&reduced)
            }
            _ => Ok(()),
        }
    }

    /// Keeps the roots of a polynomial in one variable, if it can find them all:
    ///
    /// ```text
    /// x = 49
    /// y * y = x
    /// so y is 7 or -7
    /// ```
    fn keep_roots(&mut self, variable: usize, polynomial: &Polynomial<F>) -> Result<(), Halt> {
        let factor = |degree| {
            let term = polynomial.0.iter().find(|it| it.0.degree() == degree);
            term.map_or(F::ZERO, |it| it.1)
        };
        let few = self.values(variable, TRIED_ROOTS);
        let is_complete = few.is_some();
        let small = std::iter::successors(Some(-F::ONE), |it| Some(*it + F::ONE));
        let mut roots = few.unwrap_or_else(|| small.take(TRIED_ROOTS).collect());
        self.spend(roots.len() * polynomial.0.len())?;
        roots.retain(|root| polynomial.value(|_| *root).is_zero_vartime());
        if is_complete || roots.len() == polynomial.degree() {
            return self.keep(variable, roots);
        }
        if polynomial.degree() != 2 {
            return Ok(());
        }
        self.spend(INVERSION_STEPS)?;
        let [c, b, a] = [0, 1, 2].map(factor);
        let root = Option::<F>::from((b.square() - (a * c).double().double()).sqrt());
        let (root, by) = (root.ok_or(Halt::Conflict)?, self.inverse(a.double())?);
        self.keep(variable, vec![(root - b) * by, (-root - b) * by])
    }

    /// Solves the linear equations that have no other unknowns than this one:
    ///
    /// ```text
    /// x + y = 10
    /// x - y = 4
    /// so x is 7 and y is 3
    /// ```
    pub(super) fn eliminate(&mut self, equation: usize) -> Result<(), Halt> {
        let model = self.model;
        let Constraint::Zero(first) = &model.constraints[equation] else {
            return Ok(());
        };
        let unknowns = Vec::from_iter(self.reduced(first)?.variables());
        let mut neighbours = Vec::from_iter(
            (unknowns.iter().map(|it| &model.readers[*it]))
                .filter(|it| it.len() <= NEIGHBOURS_MAX)
                .flatten()
                .copied(),
        );
        neighbours.sort_unstable();
        // An equation that has only one of the unknowns is solved already.
        let shared = neighbours.chunk_by(|a, b| a == b).filter(|it| it.len() > 1);
        let shared = Vec::from_iter(shared.map(|it| it[0] as usize));
        if shared.len() < 2 {
            return Ok(());
        }
        // Each row has a highest variable that no other row has.
        let mut rows = Vec::<Polynomial<F>>::new();
        for index in shared {
            let Constraint::Zero(polynomial) = &model.constraints[index] else {
                continue;
            };
            let row = self.reduced(polynomial)?;
            if row.degree() != 1 || !row.variables().all(|it| unknowns.contains(&it)) {
                continue;
            }
            self.spend(rows.len() * row.0.len())?;
            let row = rows
                .iter()
                .fold(row, |row, other| without_highest(&row, other));
            match row.split() {
                (constant, []) if constant.is_zero_vartime() => {}
                (_, []) => return Err(Halt::Conflict),
                (_, [.., highest]) => {
                    let row = row.scaled(self.inverse(highest.1)?);
                    for other in &mut rows {
                        *other = without_highest(other, &row);
                    }
                    rows.push(row);
                }
            }
        }
        rows.iter().try_for_each(|row| match row.split() {
            (constant, [(monomial, _)]) => self.assign(monomial.first(), -constant),
            _ => Ok(()),
        })
    }
}

/// Removes from a row the highest variable of another row, in which it has the coefficient 1.
fn without_highest<F: Field>(row: &Polynomial<F>, other: &Polynomial<F>) -> Polynomial<F> {
    let highest = other.0.last().map(|it| it.0);
    match row.0.iter().find(|it| Some(it.0) == highest) {
        Some(term) => row.plus(&other.scaled(-term.1)),
        None => row.clone(),
    }
}
