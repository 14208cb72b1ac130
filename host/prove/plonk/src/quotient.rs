//! The quotient of all constraints by the polynomial that vanishes on the domain.
//!
//! For a circuit of degree d it has d - 1 pieces of n coefficients, so its values on d - 1 cosets determine it.
//! halo2 takes the next power of two, and all cosets at once. Here only one coset is in memory at a time, unless
//! one is too little work for the threads.
//!
//! On a coset X^n is a constant t. So a polynomial `sum_i X^(n i) p_i(X)` equals `sum_i t^i p_i(X)` there. That is its
//! *remainder*, which has n coefficients. Interpolation over the constants leads from the remainders back to the
//! pieces.

mod plan;

use std::{borrow::Cow, collections::BTreeMap};

use aureole_ir::Shape;
use aureole_kernels::{Column, Field, ScalarField, Wiped, jobs, powers};

use self::plan::Job;
pub(crate) use self::plan::{MemoryAllowance, Plan, Term, Terms};
use crate::{
    Error, Polynomial, ProvingKey, Scalar, Scheme,
    constraints::{CIRCUIT_CHALLENGES, Constraints, Y},
    key::KeyColumns,
};

/// Rows of a coset that keep one thread busy.
const ROWS_OF_THREAD: usize = 1024;

/// The shifts of the cosets. Delta has a large odd order, so the cosets differ from each other and from the domain.
pub(crate) fn shifts<F: ScalarField>(shape: &Shape) -> Vec<F> {
    powers(F::DELTA)
        .skip(1)
        .take(shape.degree as usize - 1)
        .collect()
}

/// A quotient while its cosets are evaluated.
struct Cosets<'a, S: Scheme> {
    of_key: &'a KeyColumns<'a, S>,
    witnesses: &'a [Vec<Polynomial<Scalar<S>>>],
    challenges: &'a [Scalar<S>],
    plan: &'a Plan<Scalar<S>>,
    shifts: Vec<Scalar<S>>,
    /// X^n on each coset.
    constants: Vec<Scalar<S>>,
    /// For each of the plan's outputs, its remainders on the cosets so far.
    remainders: Vec<Vec<Column<Scalar<S>>>>,
}

/// The plan for a proof of so many witnesses, with the tables that the key has now.
pub(crate) fn plan<S: Scheme>(
    key: &ProvingKey<S>,
    terms: &Terms<Scalar<S>>,
    allowance: MemoryAllowance,
    witnesses: usize,
) -> Plan<Scalar<S>> {
    let kept = key.kept_on_coset(key.shape.degree as usize - 2).len();
    terms.plan(&Job {
        allowance,
        k: key.shape.k,
        witnesses,
        own: key.slots.witness()..key.slots.trash.end,
        challenges: CIRCUIT_CHALLENGES + key.phases.challenges().len(),
        is_kept: &|slot| slot < kept || slot == key.slots.x,
    })
}

/// The coefficients of the pieces, the lowest first.
pub(crate) fn pieces<S: Scheme>(
    of_key: &KeyColumns<'_, S>,
    witnesses: &[Vec<Polynomial<Scalar<S>>>],
    challenges: &[Scalar<S>],
) -> Result<Vec<Column<Scalar<S>>>, Error> {
    let (key, rows) = (of_key.key, of_key.key.domain.rows());
    let shifts = shifts::<Scalar<S>>(&key.shape);
    let plan = match &key.programs.constraints {
        Constraints::Plain(plan) => plan,
        Constraints::Planned(terms, allowance) => &plan(key, terms, *allowance, witnesses.len()),
    };
    let mut cosets = Cosets {
        of_key,
        witnesses,
        challenges,
        plan,
        constants: shifts.iter().map(|shift| shift.power(rows)).collect(),
        shifts,
        remainders: plan.cosets_of_outputs().map(|_| Vec::new()).collect(),
    };
    cosets.evaluate_all()?;

    // A sum of constraints is its quotient times X^n - 1.
    let mut terms = vec![Vec::new(); cosets.shifts.len()];
    for remainders in &cosets.remainders {
        let constants = &cosets.constants[..remainders.len()];
        for (own, remainder) in constants.iter().zip(remainders) {
            let weights = lagrange(constants, *own, *own - Field::ONE)?;
            for (terms, weight) in terms.iter_mut().zip(weights) {
                terms.push((weight, remainder));
            }
        }
    }
    let pieces = jobs::map(terms, |terms| match terms.is_empty() {
        true => Column::zeros(key.arithmetic(), rows),
        false => Column::combination(&terms),
    });
    jobs::each(cosets.remainders.into_iter().flatten(), drop);
    Ok(pieces)
}

/// The coefficients of the polynomial that is `1 / divisor` at one of the points, and zero at the others.
fn lagrange<F: Field>(points: &[F], own: F, mut divisor: F) -> Result<Vec<F>, Error> {
    let mut basis = vec![F::ONE];
    for other in points.iter().filter(|other| **other != own) {
        basis.insert(0, F::ZERO);
        for index in 1..basis.len() {
            basis[index - 1] = basis[index - 1] - *other * basis[index];
        }
        divisor *= own - *other;
    }
    let scale = divisor.inverse().ok_or(Error::ZeroDenominator)?;
    Ok(basis.into_iter().map(|it| it * scale).collect())
}

/// Cuts the quotient anew, into pieces h_i of n - 1 coefficients, and hides them with a random t_i for each but the
/// last, as round 3 of the PLONK paper does:
///
/// ```text
/// h(X) = sum_i X^((n - 1) i) (h_i(X) + t_i X^(n - 1) - t_(i - 1))
/// ```
///
/// Nothing is cut off: the constraints have a degree of at most d (n - 1), so h has (d - 1) (n - 1) coefficients.
pub(crate) fn blinded<F: Field>(pieces: &[Column<F>], random: &[F]) -> Vec<Column<F>> {
    let (arithmetic, rows) = (pieces[0].arithmetic(), pieces[0].rows());
    let old: Vec<_> = jobs::map(pieces, Column::elements);
    jobs::map(0..pieces.len(), |piece| {
        let powers = piece * (rows - 1)..(piece + 1) * (rows - 1);
        let own = powers.map(|power| old[power / rows][power % rows]);
        let mut own = Wiped(own.chain(random.get(piece).copied()).collect());
        if piece > 0 {
            own[0] += -random[piece - 1];
        }
        Column::from_elements(arithmetic, rows, &own)
    })
}

impl<S: Scheme> Cosets<'_, S> {
    /// Leaves the remainders of the sums of constraints.
    fn evaluate_all(&mut self) -> Result<(), Error> {
        let (plan, rows) = (self.plan, self.of_key.key.domain.rows());
        let count = plan.sums.last().copied().unwrap_or(0);
        let at_once = (ROWS_OF_THREAD * jobs::threads()).div_ceil(rows);
        let (mut first, mut spare) = (0, vec![Vec::new(); at_once.min(count)]);
        while first < count {
            // An extrapolation waits for all remainders that it starts from.
            let waiting = plan.extrapolated.iter().map(|it| it.computed);
            let end = waiting.filter(|coset| *coset > first).min();
            let cosets = first..end.unwrap_or(count).min(first + at_once);
            let made: Result<Vec<_>, _> =
                jobs::map(cosets.clone().zip(&mut spare), |(coset, spare)| {
                    self.evaluate(coset, spare)
                });
            for (coset, remainders) in cosets.clone().zip(made?) {
                for (output, remainder) in plan.outputs(coset).zip(remainders) {
                    self.remainders[output].push(remainder);
                }
            }
            first = cosets.end;
        }
        let extrapolated = self.remainders.drain(plan.sums.len()..);
        jobs::each(
            spare.into_iter().chain(extrapolated).flatten(),
            Column::wipe,
        );
        Ok(())
    }

    /// The remainders of the plan's outputs on one coset.
    ///
    /// A column that no later part reads goes to `spare`, and the next transform overwrites it. So it is neither wiped
    /// nor cleared in between.
    fn evaluate(
        &self,
        index: usize,
        spare: &mut Vec<Column<Scalar<S>>>,
    ) -> Result<Vec<Column<Scalar<S>>>, Error> {
        let (key, plan) = (self.of_key.key, self.plan);
        let (coset, parts) = (key.domain.coset(self.shifts[index]), plan.programs(index));
        let (kept, own) = (
            key.kept_on_coset(index),
            key.slots.witness()..key.slots.trash.end,
        );
        let first_extrapolated = own.start + plan.group * own.len();
        let mut last_part = vec![0; first_extrapolated + plan.extrapolated.len()];
        for (part, program) in parts.iter().enumerate() {
            program
                .columns()
                .iter()
                .for_each(|slot| last_part[*slot] = part);
        }
        let zeros = || Column::zeros(key.arithmetic(), key.domain.rows());
        let (points, mut values) = (coset.points(), BTreeMap::new());
        let mut sums = Vec::from_iter(plan.outputs(index).map(|_| zeros()));
        let next_witness = self.challenges[Y].power(key.programs.constraint_count);

        // `left` witnesses follow a group. The first group may be short: its absent witnesses have the weight zero, and
        // read the column of X.
        for left in (0..self.witnesses.len()).step_by(plan.group).rev() {
            let end = self.witnesses.len() - left;
            let absent = plan.group.saturating_sub(end);
            let weight = |copy: usize| match copy < absent {
                true => Field::ZERO,
                false => next_witness.power(plan.group - 1 - copy),
            };
            let mut parameters = self.challenges.to_vec();
            parameters.extend((0..plan.group - 1).map(weight));
            if end > plan.group {
                let next_group = next_witness.power(plan.group);
                jobs::each(&mut sums, |sum| sum.scale(next_group, Field::ONE));
            }

            let polynomial = |slot: usize| {
                if slot < own.start {
                    Ok(self.of_key.coefficients(slot))
                } else if slot < first_extrapolated {
                    let place = slot - own.start;
                    let witness = &self.witnesses[end + place / own.len() - plan.group];
                    Ok(Cow::Borrowed(&witness[place % own.len()].coefficients))
                } else {
                    let remainder = self.extrapolate(slot - first_extrapolated, index);
                    remainder.map(Cow::Owned)
                }
            };
            let of_absent = own.start..own.start + absent * own.len();
            let known = |slot: &usize| {
                let is_x = *slot == key.slots.x || of_absent.contains(slot);
                kept.get(*slot).or(is_x.then_some(&points))
            };
            for (part, program) in parts.iter().enumerate() {
                let missing = program
                    .columns()
                    .iter()
                    .filter(|slot| known(slot).is_none() && !values.contains_key(*slot));
                // An extrapolated value is the sum over all groups, so only the last group gets it.
                let (evaluated, unused): (Vec<usize>, Vec<_>) =
                    missing.partition(|slot| **slot < first_extrapolated || left == 0);
                let made = coset.evaluate_all(evaluated.iter().copied(), spare, polynomial)?;
                values.extend(evaluated.into_iter().zip(made));
                values.extend(unused.into_iter().map(|slot| {
                    spare.pop().into_iter().for_each(Column::wipe);
                    (slot, zeros())
                }));

                let column = |slot: usize| known(&slot).unwrap_or_else(|| &values[&slot]);
                program.add_to_each(&mut sums, &parameters, column);
                // The key's columns stay for the next group.
                let done: BTreeMap<_, _>;
                (values, done) = values.into_iter().partition(|(slot, _)| {
                    last_part[*slot] > part || (*slot < own.start && left > 0)
                });
                spare.extend(done.into_values());
            }
        }
        points.wipe();
        Ok(coset.interpolate_all(sums))
    }

    /// The remainder of an extrapolated node on a later coset.
    fn extrapolate(&self, number: usize, coset: usize) -> Result<Column<Scalar<S>>, Error> {
        let remainders = &self.remainders[self.plan.sums.len() + number];
        let (constants, at) = (&self.constants[..remainders.len()], self.constants[coset]);
        let mut terms = Vec::new();
        for (own, remainder) in constants.iter().zip(remainders) {
            let basis = lagrange(constants, *own, Field::ONE)?.into_iter();
            let weight = basis.rfold(Scalar::<S>::ZERO, |sum, next| sum * at + next);
            terms.push((weight, remainder));
        }
        Ok(Column::combination(&terms))
    }
}
