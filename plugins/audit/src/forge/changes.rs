//! The changes of an input that are tried. They cross the borders at which a plugin usually refuses a number.

use crate::cells::Field;
use crate::solver::Wide;

/// How many later numbers each number is compared with. Related fields stand close together.
const NEIGHBOURS: usize = 3;

/// Above so many numbers, half of them change at once, which tells them apart with few witnesses.
const SINGLY_MAX: usize = 16;

/// Other values for some leaves of an input.
#[derive(Clone)]
pub(super) struct Change<F> {
    /// In the order of the leaves. If a leaf's integer is too large for the field, the value is added to it.
    pub(super) values: Vec<(usize, F)>,
    /// What happened, without a value of the input. `{0}` and `{1}` stand for the changed leaves, and
    /// `{values}` for their new numbers where those may be shown.
    pub(super) words: &'static str,
}

/// A neighbour that has no more bits.
fn flipped<F: Field>(value: F) -> F {
    if value.is_odd().into() {
        value - F::ONE
    } else {
        value + F::ONE
    }
}

/// For each bit of the numbers' positions, a change of the numbers that have it. No two numbers are in the same ones.
pub(super) fn of_halves<F: Field>(numbers: &[(usize, F)]) -> impl Iterator<Item = Change<F>> {
    let bits = if numbers.len() > SINGLY_MAX {
        numbers.len().ilog2() + 1
    } else {
        0
    };
    (0..bits).map(move |bit| {
        let half = (1_usize..).zip(numbers).filter(|it| it.0 >> bit & 1 == 1);
        let values = half.map(|(_, it)| (it.0, flipped(it.1))).collect();
        Change {
            values,
            words: "many numbers off by 1",
        }
    })
}

/// The changes of one number, the smallest first.
pub(super) fn of_one<F: Field>((leaf, value): (usize, F)) -> impl Iterator<Item = Change<F>> {
    let bits = Wide::of(value).bits();
    let power = |bits: u32| F::from(2).pow_vartime([u64::from(bits)]);
    let changes = [
        (flipped(value), "{0} off by 1"),
        (value.double() - flipped(value), "{0} off by 1"),
        (F::ZERO, "{0} = 0"),
        (F::ONE, "{0} = 1"),
        (value.double() + F::ONE, "twice {0}, plus 1"),
        (power(bits), "the next power of two for {0}"),
        (
            value + power(bits.max(1).next_multiple_of(8)),
            "one more byte in {0}",
        ),
        (-F::ONE, "{0} = -1"),
        (value + power(64), "{0} + 2^64"),
        (value + power(128), "{0} + 2^128"),
    ];
    changes.into_iter().map(move |(value, words)| Change {
        values: vec![(leaf, value)],
        words,
    })
}

/// The changes of an integer that is too large for the field. A modulus may have to stay odd.
pub(super) fn of_long<F: Field>(leaf: usize) -> impl Iterator<Item = Change<F>> {
    let changes = [(F::ONE, "{0} + 1"), (F::ONE.double(), "{0} + 2")];
    changes.into_iter().map(move |(value, words)| Change {
        values: vec![(leaf, value)],
        words,
    })
}

/// The changes that take the values of two neighbours into account.
pub(super) fn of_pairs<F: Field>(numbers: &[(usize, F)]) -> impl Iterator<Item = Change<F>> {
    let pairs = numbers.iter().enumerate().flat_map(|(at, first)| {
        numbers[at + 1..]
            .iter()
            .take(NEIGHBOURS)
            .map(|second| (*first, *second))
    });
    pairs.flat_map(|((first, a), (second, b))| {
        [
            ([b, b], "{0} equal to {1}"),
            ([a, a], "{1} equal to {0}"),
            ([b, a], "{0} and {1} swapped"),
            ([F::ZERO; 2], "{0} = 0 and {1} = 0"),
        ]
        .map(|([a, b], words)| Change {
            values: vec![(first, a), (second, b)],
            words,
        })
    })
}
