//! Narrows the ranges in a linear equation, as for integers:
//!
//! ```text
//! 256 * high + low = 1000
//! low is a byte, and high is a byte
//! so high is 3, and then low is 232
//! ```
//!
//! If the sum can exceed the modulus, it has a solution for each multiple of that. The ranges keep them all.

use super::polynomial::Polynomial;
use super::{Halt, Solver, Wide};
use crate::cells::Field;

/// How many coefficients are tried as the common factor of an equation, such as a flag's value or 1/256.
const TRIED_FACTORS: usize = 3;

/// A term as `weight * t`, where `t` is the variable's distance from one end of its range.
struct Distance {
    variable: usize,
    weight: Wide,
    is_from_top: bool,
    /// The term's largest value.
    largest: Wide,
}

/// The terms that have a range. Their sum is `least`, plus a number up to `span`.
struct Sum<F> {
    distances: Vec<Distance>,
    least: F,
    span: Wide,
}

impl<F: Field> Solver<'_, F> {
    pub(super) fn bound_sum(&mut self, equation: &Polynomial<F>) -> Result<(), Halt> {
        let terms = equation.split().1;
        let mut loose = terms
            .iter()
            .filter(|it| self.domains[it.0.first()].width.is_none());
        match (loose.next(), loose.next()) {
            (Some(_), Some(_)) => Ok(()),
            (Some(&(monomial, factor)), None) => {
                let by = self.inverse(factor)?;
                match self.sum(equation, by)?.filter(|it| it.span < self.modulus) {
                    Some(sum) => {
                        let low = -sum.least - sum.span.element::<F>();
                        self.narrow(monomial.first(), low, sum.span)
                    }
                    None => Ok(()),
                }
            }
            (None, _) => {
                let mut best = self.sum(equation, F::ONE)?;
                for term in terms.iter().take(TRIED_FACTORS) {
                    if best.as_ref().is_some_and(|it| it.span < self.modulus) {
                        break;
                    }
                    let by = self.inverse(term.1)?;
                    let other = self.sum(equation, by)?;
                    best = best.into_iter().chain(other).min_by_key(|it| it.span);
                }
                best.map_or(Ok(()), |sum| self.bound_terms(&sum))
            }
        }
    }

    /// The equation times a factor, unless its span is too large to compute.
    fn sum(&mut self, equation: &Polynomial<F>, by: F) -> Result<Option<Sum<F>>, Halt> {
        let (constant, terms) = equation.split();
        self.spend(2 * terms.len())?;
        let mut sum = Sum {
            distances: Vec::with_capacity(terms.len()),
            least: constant * by,
            span: Wide::ZERO,
        };
        for (monomial, factor) in terms {
            let (variable, factor) = (monomial.first(), *factor * by);
            let domain = &self.domains[variable];
            let Some(width) = domain.width else { continue };
            let (weight, is_from_top) = Wide::signed(factor);
            let largest = weight.checked_mul(width);
            let Some((largest, span)) =
                largest.zip(largest.and_then(|it| it.checked_add(sum.span)))
            else {
                return Ok(None);
            };
            let end = if is_from_top {
                domain.low + width.element::<F>()
            } else {
                domain.low
            };
            (sum.least, sum.span) = (sum.least + factor * end, span);
            sum.distances.push(Distance {
                variable,
                weight,
                is_from_top,
                largest,
            });
        }
        Ok(Some(sum))
    }

    fn bound_terms(&mut self, sum: &Sum<F>) -> Result<(), Halt> {
        // The least and the greatest integer that the terms can add up to.
        let first = Wide::of(-sum.least);
        let room = sum.span.checked_sub(first).ok_or(Halt::Conflict)?;
        let last = sum.span.saturating_sub(room.divide(self.modulus).1);
        for term in &sum.distances {
            let needed = first.saturating_sub(sum.span.saturating_sub(term.largest));
            if needed == Wide::ZERO && term.largest <= last {
                continue;
            }
            let (quotient, rest) = needed.divide(term.weight);
            let least = quotient
                .checked_add(Wide::small((rest != Wide::ZERO).into()))
                .unwrap_or(quotient);
            let most = last.min(term.largest).divide(term.weight).0;
            let width = most.checked_sub(least).ok_or(Halt::Conflict)?;
            let domain = &self.domains[term.variable];
            let offset = match term.is_from_top {
                true => domain.width.unwrap_or_default().saturating_sub(most),
                false => least,
            };
            self.narrow(term.variable, domain.low + offset.element::<F>(), width)?;
        }
        Ok(())
    }
}
