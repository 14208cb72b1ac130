//! The scalars of an MSM as signs and magnitudes, and the search for repeated ones.

use super::Runs;
use crate::{
    Integer, Wiped,
    field::{bit_length, subtract},
};

/// A value is worth an MSM of its own if it stands so often and has so many bits.
const REPEATS_MIN: usize = 3;
const REPEATED_BITS_MIN: u32 = 48;

/// With so many counters for each key, fewer than 3% of random keys share theirs with two others.
const SLOTS_FOR_KEY: usize = 4;

/// A scalar other than zero, as a sign and a magnitude below half the prime.
#[derive(Clone, Copy, Default)]
pub(super) struct Term {
    pub(super) magnitude: Integer,
    /// Twice the point's index, plus one for a negative scalar.
    pub(super) entry: u32,
    pub(super) bits: u32,
}

/// The terms that one job reads.
pub(super) struct Terms {
    pub(super) list: Wiped<Term>,
    /// How many have each number of bits.
    pub(super) by_bits: [u32; 256],
}

/// Twice a magnitude, in little-endian bytes that are followed by zeros. One load reads any window.
pub(super) struct Digits([u8; 36]);

impl Term {
    #[inline]
    pub(super) fn digits(&self) -> Digits {
        let (mut bytes, mut carry) = ([0; 36], 0);
        for (bytes, word) in bytes.as_chunks_mut().0.iter_mut().zip(self.magnitude) {
            (*bytes, carry) = ((word << 1 | carry).to_le_bytes(), word >> 63);
        }
        Digits(bytes)
    }
}

impl Digits {
    /// The digit in Booth's recoding of the window that begins at a bit below 256. Its size is at most half the
    /// window's range.
    #[inline]
    pub(super) fn at(&self, from: usize, window_bits: usize) -> i32 {
        let bytes = self.0[from / 8 % 32..].first_chunk().unwrap_or(&[0; 4]);
        let bits = (u32::from_le_bytes(*bytes) >> (from % 8) & ((2 << window_bits) - 1)) as i32;
        ((bits + 1) >> 1) - (bits & 1 << window_bits)
    }
}

impl Terms {
    pub(super) fn with_capacity(count: usize) -> Self {
        Self {
            list: Wiped(Vec::with_capacity(count)),
            by_bits: [0; 256],
        }
    }

    pub(super) fn push(&mut self, term: Term) {
        self.by_bits[term.bits as usize] += 1;
        self.list.push(term);
    }

    /// Adds the scalar of a point, unless it is zero.
    #[inline]
    pub(super) fn push_scalar(&mut self, prime: Integer, (point, scalar): (usize, Integer)) {
        if scalar != [0; 4] {
            let negated = subtract(prime, scalar).0;
            let negative = subtract(negated, scalar).1;
            let magnitude = [scalar, negated][usize::from(negative)];
            self.push(Term {
                magnitude,
                entry: 2 * point as u32 + u32::from(negative),
                bits: bit_length(&magnitude) as u32,
            });
        }
    }

    /// Adds a signed multiple of the point that an entry stands for, unless it is zero.
    pub(super) fn push_half(&mut self, entry: u32, half: i128) {
        let size = half.unsigned_abs();
        if size != 0 {
            self.push(Term {
                magnitude: [size as u64, (size >> 64) as u64, 0, 0],
                entry: entry ^ u32::from(half < 0),
                bits: size.ilog2() + 1,
            });
        }
    }

    /// For each repeated value, its places in the list.
    pub(super) fn repeats(&self) -> RepeatedScalars {
        // Equal values are next to each other in the order of a hash, unless another value has the same hash.
        let hash = |term: &Term| {
            term.magnitude.iter().fold(0, |hash: u64, word| {
                (hash ^ word).wrapping_mul(0x9e37_79b9_7f4a_7c15)
            })
        };
        let large = (0..)
            .zip(self.list.iter())
            .filter(|(_, term)| term.bits >= REPEATED_BITS_MIN);
        let mut keys = Wiped(Vec::with_capacity(self.list.len()));
        keys.extend(large.map(|(index, term): (u64, _)| hash(term) >> 32 << 32 | index));
        let mut order = crowded(&keys);
        order.sort_unstable();
        let value = |key: &u64| self.list[*key as u32 as usize].magnitude;
        let mut places = Runs::with_capacity(order.len());
        for keys in order.chunk_by(|a, b| (a ^ b) >> 32 == 0 && value(a) == value(b)) {
            if keys.len() >= REPEATS_MIN {
                places.entries.extend(keys.iter().map(|key| *key as u32));
                places.ends.push(places.entries.len() as u32);
            }
        }
        RepeatedScalars(places)
    }

    /// Removes the repeated terms. Returns one term and one run of points for each value.
    pub(super) fn take(
        &mut self,
        RepeatedScalars(mut runs): RepeatedScalars,
    ) -> (Wiped<Term>, Runs) {
        let last = |end: &u32| self.list[runs.entries[*end as usize - 1] as usize];
        let values = Wiped(runs.ends.iter().map(last).collect());
        for place in runs.entries.iter_mut() {
            let term = std::mem::take(&mut self.list[*place as usize]);
            self.by_bits[term.bits as usize] -= 1;
            *place = term.entry;
        }
        // Swaps leave only zeros behind the list's new end, where nothing is wiped.
        let mut kept = 0;
        for place in 0..self.list.len() {
            self.list.swap(kept, place);
            kept += usize::from(self.list[kept].bits > 0);
        }
        self.list.truncate(kept);
        (values, runs)
    }
}

/// The keys whose first bits are those of enough other keys. No other key can belong to a repeated value, and most
/// columns have few such keys, so this spares most of the sorting.
fn crowded(keys: &[u64]) -> Wiped<u64> {
    let slots = (SLOTS_FOR_KEY * keys.len().max(1)).next_power_of_two();
    let slot = |key: u64| (key >> (u64::BITS - slots.ilog2())) as usize;
    let mut counts = Wiped(vec![0_u8; slots]);
    for &key in keys {
        counts[slot(key)] = counts[slot(key)].saturating_add(1);
    }
    let is_crowded = |key: &u64| usize::from(counts[slot(*key)]) >= REPEATS_MIN;
    let mut crowded = Wiped(Vec::with_capacity(keys.len()));
    crowded.extend(keys.iter().copied().filter(is_crowded));
    crowded
}

/// Runs of places in a list of terms.
pub(super) struct RepeatedScalars(Runs);

impl RepeatedScalars {
    /// The work that [`Terms::take`] saves, in terms.
    pub(super) fn spared(&self) -> usize {
        self.0.entries.len() - (REPEATS_MIN - 1) * self.0.ends.len()
    }
}
