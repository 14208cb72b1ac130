//! Pippenger's bucket method, with signed digits and affine additions.
//!
//! A zero costs nothing, a small value or its negative only its digits, and a repeated value one addition.

use std::ops::Range;

use rayon::prelude::*;

use super::{Bases, Curve, Jacobian, batch::Point, runs::Runs};
use crate::{
    Field, Integer, Wiped,
    field::{bit_length, bits_from, subtract},
};

/// Wider windows have more buckets than a cache holds.
pub(super) const WINDOW_BITS_MAX: usize = 17;

/// Digits that one thread sorts and sums at a time, unless one set of buckets has more.
const JOB_DIGITS: usize = 1 << 16;

/// A value is worth a multiexponentiation of its own if it stands so often and has so many bits.
const REPEATS_MIN: usize = 3;
const REPEATED_BITS_MIN: u32 = 48;

/// That second multiexponentiation must spare so many terms, because it has 255 doublings of its own.
const SPARED_TERMS_MIN: usize = 256;

/// A scalar other than zero, as a sign and a magnitude below half the prime.
#[derive(Clone, Copy, Default)]
struct Term {
    magnitude: Integer,
    /// Twice the point's index, plus one for a negative scalar.
    entry: u32,
    bits: u32,
}

/// A bucket, and the entry that a digit puts into it.
type Digit = (u32, u32);

/// How many signed digits a magnitude of so many bits has.
pub(super) fn windows(bits: usize, window_bits: usize) -> usize {
    bits / window_bits + 1
}

impl Term {
    /// The digit of a window in Booth's recoding: its size is at most half the window's range.
    #[inline]
    fn digit(&self, window: usize, window_bits: usize) -> i32 {
        let bits = match (window * window_bits).checked_sub(1) {
            Some(below) => bits_from(&self.magnitude, below),
            None => self.magnitude[0] << 1,
        };
        let bits = (bits & ((2 << window_bits) - 1)) as i32;
        (bits + 1) / 2 - (bits & 1 << window_bits)
    }
}

impl<C: Curve> Bases<C> {
    /// The sum of the points with these indices, each times its scalar. Scalars are below the prime.
    pub fn multiexp(&self, scalars: impl Iterator<Item = (usize, Integer)>) -> Jacobian<C::Base> {
        let mut terms = Wiped(Vec::with_capacity(scalars.size_hint().0));
        for (index, scalar) in scalars.filter(|(_, scalar)| *scalar != [0; 4]) {
            let negated = subtract(C::Scalar::PRIME, scalar).0;
            let negative = subtract(negated, scalar).1;
            let magnitude = [scalar, negated][usize::from(negative)];
            let (entry, bits) = (
                2 * index as u32 + u32::from(negative),
                bit_length(&magnitude) as u32,
            );
            terms.push(Term {
                magnitude,
                entry,
                bits,
            });
        }
        let repeated = self.take_repeated(&mut terms);
        self.sum_terms(&terms) + repeated
    }

    /// Removes the terms whose value is repeated, and returns their sum. Their points are added first.
    fn take_repeated(&self, terms: &mut Vec<Term>) -> Jacobian<C::Base> {
        // Equal values are next to each other in the order of a hash, unless another value has the same hash.
        let hash = |term: &Term| {
            term.magnitude.iter().fold(0, |hash: u64, word| {
                (hash ^ word).wrapping_mul(0x9e37_79b9_7f4a_7c15)
            })
        };
        let large = (0..)
            .zip(terms.iter())
            .filter(|(_, term)| term.bits >= REPEATED_BITS_MIN);
        let mut order = Wiped(Vec::with_capacity(terms.len()));
        order.extend(large.map(|(index, term): (u64, _)| hash(term) >> 32 << 32 | index));
        order.sort_unstable();
        let index = |key: &u64| *key as u32 as usize;
        let equal = |a: &u64, b: &u64| {
            (a ^ b) >> 32 == 0 && terms[index(a)].magnitude == terms[index(b)].magnitude
        };
        let repeats: Vec<&[u64]> = order
            .chunk_by(equal)
            .filter(|keys| keys.len() >= REPEATS_MIN)
            .collect();
        if repeats
            .iter()
            .map(|keys| keys.len() + 1 - REPEATS_MIN)
            .sum::<usize>()
            < SPARED_TERMS_MIN
        {
            return Jacobian::default();
        }

        let (mut runs, mut merged) = (Runs::default(), Wiped(Vec::with_capacity(repeats.len())));
        for (entry, keys) in (0..).step_by(2).zip(repeats) {
            merged.push(Term {
                entry,
                ..terms[index(&keys[0])]
            });
            runs.entries.extend(
                keys.iter()
                    .map(|key| std::mem::take(&mut terms[index(key)]).entry),
            );
            runs.ends.push(runs.entries.len() as u32);
        }
        terms.retain(|term| term.bits > 0);
        let sums = Self::plain(self.lanes, runs.sum(self.lanes, &self.points));
        merged.retain(|term| !sums.points[term.entry as usize / 2].is_identity());
        sums.sum_terms(&merged)
    }

    fn sum_terms(&self, terms: &[Term]) -> Jacobian<C::Base> {
        let Some(bits) = terms.iter().map(|term| term.bits as usize).max() else {
            return Jacobian::default();
        };
        let (window_bits, bucket_sets) = match self.table {
            Some(plan) => (
                plan.window_bits,
                plan.windows_per_copy.min(windows(bits, plan.window_bits)),
            ),
            None => {
                let window_bits = best_window_bits(terms);
                (window_bits, windows(bits, window_bits))
            }
        };
        let digits: usize =
            terms.iter().map(|term| term.bits as usize).sum::<usize>() / window_bits;
        let jobs = digits.div_ceil(JOB_DIGITS).clamp(1, bucket_sets);
        let by_bit: Vec<Vec<Point>> = (0..jobs)
            .into_par_iter()
            .map(|job| {
                let sets = job * bucket_sets / jobs..(job + 1) * bucket_sets / jobs;
                let buckets = self
                    .sort(terms, window_bits, sets, bucket_sets)
                    .sum(self.lanes, &self.points);
                self.sum_by_bit(&buckets, window_bits)
            })
            .collect();
        let by_bit = Point::unpack_all(self.lanes, &by_bit.concat());
        by_bit
            .into_iter()
            .rev()
            .fold(Jacobian::default(), |sum, point| match point {
                Some(point) => sum.doubled() + point.into(),
                None => sum.doubled(),
            })
    }

    /// One run for each bucket of some sets. Window w has set `w % all_sets` and the points of copy `w / all_sets`.
    fn sort(
        &self,
        terms: &[Term],
        window_bits: usize,
        sets: Range<usize>,
        all_sets: usize,
    ) -> Runs {
        let buckets = 1 << (window_bits - 1);
        let each_digit = |visit: &mut dyn FnMut(&[Digit])| {
            let mut digits = Wiped(Vec::with_capacity(1024));
            for term in terms {
                let (mut first, mut entry) = (0, term.entry);
                while (first + sets.start) * window_bits <= term.bits as usize {
                    for set in sets.clone() {
                        let digit = term.digit(first + set, window_bits);
                        if digit != 0 {
                            let bucket =
                                ((set - sets.start) * buckets) as u32 + digit.unsigned_abs() - 1;
                            digits.push((bucket, entry ^ u32::from(digit < 0)));
                        }
                    }
                    (first, entry) = (first + all_sets, entry + 2 * self.count as u32);
                }
                if digits.len() >= 768 {
                    visit(&digits);
                    digits.clear();
                }
            }
            visit(&digits);
        };

        // A counting sort: `ends` first has the buckets' sizes, then their starts, and at last their ends.
        let (mut ends, mut total) = (vec![0_u32; sets.len() * buckets], 0);
        each_digit(&mut |digits| {
            digits
                .iter()
                .for_each(|(bucket, _)| ends[*bucket as usize] += 1)
        });
        for end in &mut ends {
            (*end, total) = (total, total + *end);
        }
        let mut entries = Wiped(vec![0; total as usize]);
        each_digit(&mut |digits| {
            for (bucket, entry) in digits {
                entries[ends[*bucket as usize] as usize] = *entry;
                ends[*bucket as usize] += 1;
            }
        });
        Runs { entries, ends }
    }

    /// For each set of buckets and each bit of a window, the sum of the buckets whose digit has that bit.
    ///
    /// The buckets are first summed by the low half of their digit and by the high half: two additions for each.
    fn sum_by_bit(&self, buckets: &[Point], window_bits: usize) -> Vec<Point> {
        let (largest, low_bits) = (1 << (window_bits - 1), window_bits / 2);
        let (lows, highs) = ((1 << low_bits) - 1, largest >> low_bits);
        let mut halves = Runs::default();
        for first in (0..buckets.len()).step_by(largest) {
            let bucket = |digit: usize| first + digit - 1;
            for low in 1..=lows {
                halves.push(buckets, (low..=largest).step_by(lows + 1).map(bucket));
            }
            for high in 1..=highs {
                halves.push(
                    buckets,
                    (high << low_bits..=largest).take(lows + 1).map(bucket),
                );
            }
        }
        let halves = halves.sum(self.lanes, buckets);

        let mut by_bit = Runs::default();
        for first in (0..halves.len()).step_by(lows + highs) {
            for (first, count, bits) in [
                (first, lows, low_bits),
                (first + lows, highs, window_bits - low_bits),
            ] {
                for bit in 0..bits {
                    let with_bit = (1..=count).filter(|half| half >> bit & 1 == 1);
                    by_bit.push(&halves, with_bit.map(|half| first + half - 1));
                }
            }
        }
        by_bit.sum(self.lanes, &halves)
    }
}

/// The width of a window that takes the fewest additions for these scalars, without a table.
fn best_window_bits(terms: &[Term]) -> usize {
    let mut at_least = [0_usize; 257];
    terms
        .iter()
        .for_each(|term| at_least[term.bits as usize] += 1);
    (0..256)
        .rev()
        .for_each(|bits| at_least[bits] += at_least[bits + 1]);
    let additions = |window_bits: &usize| {
        let buckets = 1 << (window_bits - 1);
        let digits = at_least
            .iter()
            .step_by(*window_bits)
            .filter(|digits| **digits > 0);
        // An empty bucket costs an eighth of an addition.
        digits
            .map(|digits| digits + 3 * buckets.min(*digits) / 2 + buckets / 8)
            .sum::<usize>()
    };
    (2..=WINDOW_BITS_MAX).min_by_key(additions).unwrap_or(2)
}
