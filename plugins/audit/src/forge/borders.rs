//! Looks for public numbers that the plugin refuses because of the private input, such as a limit above the age.
//!
//! A verifier can check a public number by itself, so a limit of -1 or of 256 proves nothing false. A refused number
//! counts only if it is the first one beyond the accepted ones, and if one of these shows that the border is private:
//!
//! - The refusal points at a private part of the input.
//! - The border lies at a private number.
//! - The plugin accepts the number together with another private number.
//!
//! In circom each border is the author's own statement, an `assert`. So there all of them count, also of private numbers.

use std::collections::BTreeSet;

use super::changes::{self, Change};
use super::holders::Holders;
use super::natural::Natural;
use super::survey::{Survey, Trial, VALUES_MAX};
use super::{Context, Undecided, Witnesses};
use crate::cells::Field;
use crate::effort::Effort;
use crate::report::without_numbers;

/// The most inputs that are tried for one example. A border among numbers of 64 bits takes about 50.
const TRIES_MAX: usize = 512;

/// The private numbers that are changed to move a border, and the changes of each.
const MOVED_NUMBERS: usize = 8;
const MOVES: usize = 5;

/// The sizes of the usual integer types. Most borders are theirs, and those need no bisection.
const TYPE_BITS: [u32; 5] = [8, 16, 32, 63, 64];

/// What the plugin makes of an input.
enum Answer {
    Proof,
    /// With the JSON pointer of the refusal, if it has one.
    Refusal(Option<String>),
    /// The tries or the time are used up.
    NotAsked,
}

struct Borders<'a, 'b, F> {
    context: &'a Context<'b, F>,
    survey: &'a Survey<F>,
    plugin: &'a mut dyn Witnesses,
    effort: &'a Effort,
    /// The private leaves.
    private: Vec<usize>,
    tries_left: usize,
}

impl<F: Field> Context<'_, F> {
    /// The refused changes of public numbers that a verifier cannot rule out.
    pub(super) fn borders(
        &self,
        survey: &Survey<F>,
        holders: &Holders,
        plugin: &mut dyn Witnesses,
        effort: &Effort,
    ) -> Result<Vec<Trial<F>>, Undecided> {
        let (public, private): (Vec<_>, Vec<_>) =
            (0..survey.numbers.len()).partition(|leaf| holders.is_public[*leaf]);
        let mut borders = Borders {
            context: self,
            survey,
            plugin,
            effort,
            private,
            tries_left: TRIES_MAX.min(VALUES_MAX / survey.own.values.len()),
        };
        let mut trials = Vec::new();
        for leaf in public {
            let Some(own) = survey.numbers[leaf].filter(|_| holders.has_number(leaf)) else {
                continue;
            };
            let directions = match small(own) {
                Some(own) => [
                    (
                        borders.first_refused(leaf, own, &above(own))?,
                        "a public {0} that is too large for its private numbers",
                    ),
                    (
                        borders.first_refused(leaf, own, &below(own))?,
                        "a public {0} that is too small for its private numbers",
                    ),
                ],
                // A hash has no border.
                None => [
                    (
                        Some((own, own + F::ONE)),
                        "a public {0} that does not fit its private numbers",
                    ),
                    (None, ""),
                ],
            };
            for (border, words) in directions {
                let Some((accepted, refused)) = border else {
                    continue;
                };
                if borders.is_private(leaf, accepted, refused)? {
                    trials.push(refusal(leaf, refused, words));
                } else if survey.input.is_circom && small(own).is_some() {
                    trials.push(refusal(
                        leaf,
                        refused,
                        "a public {0} beyond a limit that only the verifier could check{values}",
                    ));
                }
            }
        }
        let mut fields = BTreeSet::new();
        for leaf in borders
            .private
            .clone()
            .into_iter()
            .filter(|_| survey.input.is_circom)
        {
            let own = survey.numbers[leaf]
                .and_then(small)
                .filter(|_| holders.has_number(leaf));
            if let Some(own) =
                own.filter(|_| fields.insert(without_numbers(&survey.input.leaves[leaf].pointer)))
            {
                for steps in [above(own), below(own)] {
                    let border = borders.first_refused(leaf, own, &steps)?;
                    trials.extend(border.map(|(_, refused)| {
                        refusal(
                            leaf,
                            refused,
                            "{0} just beyond the numbers that it takes{values}",
                        )
                    }));
                }
            }
        }
        Ok(trials)
    }
}

// === impl Borders ===

impl<F: Field> Borders<'_, '_, F> {
    fn ask(&mut self, values: &[(usize, F)]) -> Result<Answer, Undecided> {
        self.effort.check(0)?;
        let Some(left) = self.tries_left.checked_sub(1) else {
            return Ok(Answer::NotAsked);
        };
        self.tries_left = left;
        let mut pointer = None;
        for input in self.survey.input.spellings(values) {
            match self.plugin.witness(&input).map_err(Undecided::Failed)? {
                Some(witness) if self.context.accepts(&witness) => return Ok(Answer::Proof),
                Some(_) => return Ok(Answer::Refusal(None)),
                None => pointer = pointer.or(self.plugin.refused_at().map(str::to_owned)),
            }
        }
        Ok(Answer::Refusal(pointer))
    }

    /// Walks from an accepted number along the steps, and returns the neighbours between which the proofs end.
    fn first_refused(
        &mut self,
        leaf: usize,
        mut accepted: u128,
        steps: &[u128],
    ) -> Result<Option<(F, F)>, Undecided> {
        let mut steps = steps.iter().copied();
        let mut refused = None::<u128>;
        loop {
            let next = match refused {
                Some(refused) if refused.abs_diff(accepted) == 1 => {
                    return Ok(Some((F::from_u128(accepted), F::from_u128(refused))));
                }
                Some(refused) => Some(refused.midpoint(accepted)),
                None => steps.next(),
            };
            let Some(next) = next else { return Ok(None) };
            match self.ask(&[(leaf, F::from_u128(next))])? {
                Answer::Proof => accepted = next,
                Answer::Refusal(_) => refused = Some(next),
                Answer::NotAsked => return Ok(None),
            }
        }
    }

    /// Whether the private input is the reason to refuse a number.
    fn is_private(&mut self, leaf: usize, accepted: F, refused: F) -> Result<bool, Undecided> {
        let survey = self.survey;
        let Answer::Refusal(pointer) = self.ask(&[(leaf, refused)])? else {
            return Ok(false);
        };
        let is_blamed = |at: &usize| {
            pointer
                .as_ref()
                .is_some_and(|pointer| survey.input.leaves[*at].is_in(pointer))
        };
        if !is_blamed(&leaf) && self.private.iter().any(is_blamed) {
            return Ok(true);
        }
        // Types and sizes end at a power of two, and a private number may lie there by chance.
        let upper = small(accepted).zip(small(refused)).map(|(a, b)| a.max(b));
        let is_round = upper.is_none_or(u128::is_power_of_two);
        let is_at_border =
            |at: &usize| [Some(accepted), Some(refused)].contains(&survey.numbers[*at]);
        if !is_round && self.private.iter().any(is_at_border) {
            return Ok(true);
        }
        let varying = self.private.iter().filter(|at| survey.varies[**at]);
        let numbers = Vec::from_iter(
            varying
                .filter_map(|at| Some((*at, survey.numbers[*at]?)))
                .take(MOVED_NUMBERS),
        );
        let moves = if is_round { 2 } else { MOVES };
        for mut change in numbers
            .into_iter()
            .flat_map(|number| changes::of_one(number).take(moves))
        {
            change.values.push((leaf, refused));
            change.values.sort_by_key(|value| value.0);
            if let Answer::Proof = self.ask(&change.values)? {
                return Ok(true);
            }
        }
        Ok(false)
    }
}

fn refusal<F>(leaf: usize, number: F, words: &'static str) -> Trial<F> {
    let values = vec![(leaf, number)];
    Trial {
        change: Change { values, words },
        sample: None,
    }
}

fn small<F: Field>(value: F) -> Option<u128> {
    let bytes = value.to_repr();
    let low = u128::from_le_bytes(*bytes.first_chunk()?);
    (Natural::of(value).bits() <= 128).then_some(low)
}

/// The next number, and then both sides of each type's end.
fn above(own: u128) -> Vec<u128> {
    let ends = TYPE_BITS
        .into_iter()
        .flat_map(|bits| [(1_u128 << bits) - 1, 1 << bits]);
    let next = own.checked_add(1);
    let ends = ends
        .chain([u128::MAX])
        .filter(|end| next.is_some_and(|next| *end > next));
    next.into_iter().chain(ends).collect()
}

fn below(own: u128) -> Vec<u128> {
    let previous = own.checked_sub(1);
    let ends = [1, 0].into_iter().filter(|end| Some(*end) < previous);
    previous.into_iter().chain(ends).collect()
}
