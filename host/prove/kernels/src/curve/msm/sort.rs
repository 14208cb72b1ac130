//! Sorts the digits of an MSM into buckets, in two steps that both run side by side.
//!
//! A digit of size d belongs into bucket d - 1 of its window's set. The low bits of that number choose a *part*, so
//! parts are about equal also where digits are small. First each list of terms splits its digits by part. Then
//! each part sorts its own, which fit a cache.

use std::ops::Range;

use super::{Runs, terms::Terms};
use crate::Wiped;

/// Some sets of buckets. Window w has set `w % all_sets`, and the points of the table's copy `w / all_sets`.
pub(super) struct Buckets {
    pub(super) window_bits: usize,
    pub(super) sets: Range<usize>,
    pub(super) all_sets: usize,
    /// Points in a copy.
    pub(super) count: usize,
    /// The logarithm of the number of parts. It is below `window_bits`.
    pub(super) part_bits: usize,
}

/// The digits of one list of terms, part after part: each is a bucket's number, and the entry that goes into it.
pub(super) struct BucketedDigits {
    digits: Wiped<(u32, u32)>,
    ends: Vec<u32>,
}

impl Buckets {
    /// The logarithm of the buckets that a part has of each set.
    pub(super) fn own_bits(&self) -> usize {
        self.window_bits - 1 - self.part_bits
    }

    pub(super) fn bucket_digits(&self, terms: &Terms) -> BucketedDigits {
        let window_bits = self.window_bits;
        // Each window of these sets: its first bit, the bucket before its first, and the entry of its copy's first
        // point.
        let all = (0..256).step_by(window_bits).enumerate();
        let windows = Vec::from_iter(all.filter_map(|(window, from)| {
            let (copy, set) = (window / self.all_sets, window % self.all_sets);
            let first =
                (self.sets.contains(&set)).then(|| set - self.sets.start)? << (window_bits - 1);
            Some((
                from,
                (first as u32).wrapping_sub(1),
                (2 * copy * self.count) as u32,
            ))
        }));
        let reaching =
            |(from, ..): &(usize, _, _)| terms.by_bits[*from..].iter().sum::<u32>() as usize;
        let (mut digits, mut count) = (vec![(0, 0); windows.iter().map(reaching).sum()], 0);
        for term in terms.list.iter() {
            let (own, bits) = (term.digits(), term.bits as usize);
            for (from, before, copy) in windows.iter().take_while(|(from, ..)| *from <= bits) {
                let digit = own.at(*from, window_bits);
                if digit != 0 {
                    let entry = (term.entry + copy) ^ u32::from(digit < 0);
                    digits[count] = (before.wrapping_add(digit.unsigned_abs()), entry);
                    count += 1;
                }
            }
        }
        digits.truncate(count);
        let (mut digits, parts) = (Wiped(digits), 1 << self.part_bits);
        let mut ends = vec![digits.len() as u32];
        if parts > 1 {
            (digits, ends) = counting_sort(&[&digits], parts, |digit| {
                (digit.0 as usize & (parts - 1), digit)
            });
        }
        BucketedDigits { digits, ends }
    }

    /// One run for each bucket of a part, set after set.
    pub(super) fn runs(&self, bucketed: &[BucketedDigits], part: usize) -> Runs {
        let own = bucketed.iter().map(|BucketedDigits { digits, ends }| {
            let start = part.checked_sub(1).map_or(0, |before| ends[before]);
            &digits[start as usize..ends[part] as usize]
        });
        let (entries, ends) = counting_sort(
            &own.collect::<Vec<_>>(),
            self.sets.len() << self.own_bits(),
            |(bucket, entry)| (bucket as usize >> self.part_bits, entry),
        );
        Runs { entries, ends }
    }
}

/// `split` gives a digit's key and value. Returns the values in the order of keys, and where those of each key end.
fn counting_sort<T: Copy + Default>(
    lists: &[&[(u32, u32)]],
    keys: usize,
    split: impl Fn((u32, u32)) -> (usize, T),
) -> (Wiped<T>, Vec<u32>) {
    let all = || lists.iter().copied().flatten().copied().map(&split);
    // `ends` first has the sizes, then the starts, and at last the ends.
    let (mut ends, mut total) = (vec![0_u32; keys], 0);
    all().for_each(|(key, _)| ends[key] += 1);
    for end in &mut ends {
        (*end, total) = (total, total + *end);
    }
    let mut values = vec![T::default(); total as usize];
    all().for_each(|(key, value)| {
        values[ends[key] as usize] = value;
        ends[key] += 1;
    });
    (Wiped(values), ends)
}
