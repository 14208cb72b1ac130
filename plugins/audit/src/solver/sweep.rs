//! Leaves one variable unknown, computes the later ones as fractions in it, and solves for it:
//!
//! ```text
//! 2 * y * slope = 3 * x^2 + 1 computes the slope
//! its factor is zero for y = 0, and the other side is zero if x is a root of 3 * x^2 + 1
//! for that input, every slope satisfies the constraint
//! ```

use std::collections::{BTreeMap, BTreeSet, HashMap};

use super::schedule::{Schedule, Step};
use super::univariate::{Fraction, Univariate};
use super::{Halt, INVERSION_STEPS, Solver};
use crate::cells::Field;

/// A variable of a higher degree is not followed. That is one round of a hash, or two sums of points on a curve.
const DEGREE_MAX: usize = 8;

/// A constraint is given up when its sum exceeds this degree, since no common factor will bring it back.
const SUM_DEGREE_MAX: usize = 4 * DEGREE_MAX;

/// The steps of finding roots, for each product of two coefficients: a squaring for each bit of the modulus.
const ROOT_STEPS: usize = 512;

/// The other inputs that are tried for one factor. A formula for two points has three.
const PARTNERS_MAX: usize = 8;

/// Variables with new values.
pub(crate) type Assignment<F> = Vec<(usize, F)>;

/// A step as `factor * computed + rest = 0`, without denominators. A check has the factor zero.
struct Equation<F> {
    position: usize,
    factor: Univariate<F>,
    rest: Univariate<F>,
}

/// What a sweep starts from.
struct Start<'a, F> {
    /// An honest witness.
    hint: &'a [F],
    /// A variable that differs from it.
    changed: Option<(usize, F)>,
    unknown: usize,
    /// The position of the last step that matters.
    last: usize,
}

impl<F: Field> Solver<'_, F> {
    /// Adds changes of one or two inputs that make a computed variable's factor zero, the earliest factors first.
    pub(crate) fn zero_factors(
        &mut self,
        schedule: &Schedule<'_, F>,
        inputs: &[usize],
        hint: &[F],
        found: &mut Vec<Assignment<F>>,
    ) -> Result<(), Halt> {
        let mut of_steps = BTreeMap::<usize, Vec<(usize, Equation<F>)>>::new();
        // The other half of the steps is for the roots.
        let reserve = self.steps_left / 2;
        for &unknown in inputs {
            if self.steps_left < reserve {
                break;
            }
            let start = Start {
                hint,
                changed: None,
                unknown,
                last: usize::MAX,
            };
            for equation in self.sweep(schedule, &start)? {
                let equations = of_steps.entry(equation.position).or_default();
                equations.push((unknown, equation));
            }
        }
        for (last, equations) in of_steps {
            for (input, equation) in equations.iter().take(PARTNERS_MAX) {
                for root in self.roots(&equation.factor)? {
                    let change = (*input, root);
                    if equation.rest.is_zero_at(root) {
                        found.push(vec![change]);
                        continue;
                    }
                    let partners = equations.iter().map(|(partner, _)| *partner);
                    for unknown in partners.filter(|other| other != input).take(PARTNERS_MAX) {
                        let start = Start {
                            hint,
                            changed: Some(change),
                            unknown,
                            last,
                        };
                        let roots = self.common_roots(schedule, &start)?.into_iter();
                        found.extend(roots.map(|root| vec![change, (unknown, root)]));
                    }
                }
            }
        }
        Ok(())
    }

    /// Values that an open variable may need, if the other open ones follow from it and a constraint is left over.
    pub(super) fn solve_for(&mut self, unknown: usize, hint: &[F]) -> Result<Vec<F>, Halt> {
        let schedule = self.schedule(&[unknown], &[])?;
        let start = Start {
            hint,
            changed: None,
            unknown,
            last: usize::MAX,
        };
        let equations = self.sweep(&schedule, &start)?;
        let check = equations.iter().find(|equation| {
            schedule.steps[equation.position].computes.is_none() && equation.rest.degree() > 0
        });
        check.map_or(Ok(Vec::new()), |check| self.roots(&check.rest))
    }

    /// The values for which the factor and the rest of the last step are both zero.
    fn common_roots(
        &mut self,
        schedule: &Schedule<'_, F>,
        start: &Start<'_, F>,
    ) -> Result<Vec<F>, Halt> {
        let last = self.sweep(schedule, start)?.pop();
        let Some(equation) = last.filter(|equation| equation.position == start.last) else {
            return Ok(Vec::new());
        };
        let mut roots = self.roots(&equation.rest)?;
        roots.retain(|root| equation.factor.is_zero_at(*root));
        Ok(roots)
    }

    fn roots(&mut self, polynomial: &Univariate<F>) -> Result<Vec<F>, Halt> {
        self.spend(match polynomial.degree() {
            0 => 1,
            1 => INVERSION_STEPS,
            degree => ROOT_STEPS * degree * degree,
        })?;
        Ok(polynomial.roots())
    }

    /// The equations of the steps that the unknown or the changed variable reaches, in their order.
    fn sweep(
        &mut self,
        schedule: &Schedule<'_, F>,
        start: &Start<'_, F>,
    ) -> Result<Vec<Equation<F>>, Halt> {
        let model = self.model;
        let readers = |variable: usize| {
            let constraints = model.readers[variable].iter();
            constraints.filter_map(|constraint| schedule.positions[*constraint as usize])
        };
        let mut fractions = HashMap::from([(start.unknown, Fraction::unknown())]);
        if let Some((variable, value)) = start.changed {
            fractions.insert(variable, Fraction::number(value));
        }
        let mut pending = BTreeSet::from_iter(fractions.keys().copied().flat_map(readers));
        let mut equations = Vec::new();
        while let Some(position) = pending.pop_first().filter(|next| *next <= start.last) {
            let step = &schedule.steps[position];
            self.spend(INVERSION_STEPS + DEGREE_MAX * step.polynomial.0.len())?;
            let Some([factor, rest]) = self.split(step, &fractions, start.hint) else {
                continue;
            };
            if let Some(computed) = step.computes
                && let Some(solution) = Fraction::solution(&factor, &rest)
                && solution.degree() <= DEGREE_MAX
            {
                fractions.insert(computed, solution);
                pending.extend(readers(computed).filter(|later| *later > position));
            }
            equations.push(Equation {
                position,
                factor: factor.numerator,
                rest: rest.numerator,
            });
        }
        Ok(equations)
    }

    /// A step's factor and rest, unless their degree is too high.
    fn split(
        &self,
        step: &Step<'_, F>,
        fractions: &HashMap<usize, Fraction<F>>,
        hint: &[F],
    ) -> Option<[Fraction<F>; 2]> {
        let mut factor = Fraction::number(F::ZERO);
        let mut rest = Fraction::number(F::ZERO);
        for (monomial, coefficient) in &step.polynomial.0 {
            let mut sum = &mut rest;
            let mut term = Fraction::number(*coefficient);
            if monomial
                .variables()
                .any(|other| Some(other) == step.computes)
            {
                sum = &mut factor;
            }
            for variable in monomial.variables() {
                term = match fractions.get(&variable) {
                    _ if Some(variable) == step.computes => continue,
                    Some(fraction) => term.times(fraction),
                    None => term.times(&Fraction::number(
                        self.value(variable).unwrap_or(hint[variable]),
                    )),
                };
            }
            *sum = sum.plus(&term);
            if sum.degree() > SUM_DEGREE_MAX {
                return None;
            }
        }
        Some([factor, rest])
    }
}
