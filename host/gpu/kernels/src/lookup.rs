//! The permuted columns of a lookup. Only the table is sorted: each input is then found in it and counted.
//!
//! The sorted table holds integers, not Montgomery forms, because halo2 orders values as integers.

use crate::{Buffer, Element, Prime, Words, launch::Work};

/// The first index in `low..high` that is not before the wanted one, or `high`.
#[inline(always)]
fn partition_point(mut low: usize, mut high: usize, is_before: impl Fn(usize) -> bool) -> usize {
    while low < high {
        let middle = (low + high) / 2;
        match is_before(middle) {
            true => low = middle + 1,
            false => high = middle,
        }
    }
    low
}

/// One pass of a merge sort: joins neighbouring sorted runs. Each thread finds where its part of the result begins.
#[derive(Clone, Copy, Debug)]
#[repr(C)]
pub struct Merge<'a, P: Prime> {
    /// The runs.
    pub from: Buffer<'a, Element<P>>,
    /// The joined runs.
    pub to: Buffer<'a, Element<P>>,
    /// A run has 2^bits values.
    pub bits: usize,
}

impl<P: Prime> Merge<'_, P> {
    /// A thread writes two to this power of values.
    #[inline(always)]
    fn part_bits(&self) -> usize {
        (self.bits + 1).min(2)
    }
}

impl<P: Prime> Work for Merge<'_, P> {
    fn threads(&self) -> usize {
        (self.from.length() + (1 << self.part_bits()) - 1) >> self.part_bits()
    }

    #[inline(always)]
    fn run(&self, thread: usize) {
        let (first, length) = (thread << self.part_bits(), self.from.length());
        let start = first >> (self.bits + 1) << (self.bits + 1);
        let middle = length.min(start + (1 << self.bits));
        let end = length.min(start + (2 << self.bits));
        let takes_left = |left, right| !self.from.get(right).0.is_below(self.from.get(left).0);

        // The values before `first` come from before `left` and before `right`.
        let lowest = start.max((first + middle).saturating_sub(end));
        let mut left = partition_point(lowest, middle.min(first), |left| {
            takes_left(left, first + middle - left - 1)
        });
        let mut right = first + middle - left;
        for place in first..end.min(first + (1 << self.part_bits())) {
            let is_left = right == end || (left < middle && takes_left(left, right));
            let taken = if is_left { left } else { right };
            self.to.set(place, self.from.get(taken));
            (left, right) = (left + usize::from(is_left), right + usize::from(!is_left));
        }
    }
}

/// A sorted table, and how the inputs use it. Both lists of numbers have one more place than the table.
#[derive(Clone, Copy, Debug)]
#[repr(C)]
pub struct Uses<'a, P: Prime> {
    /// The table.
    pub sorted: Buffer<'a, Element<P>>,
    /// How many inputs each entry has. Of equal entries, the first has them all.
    pub inputs: Buffer<'a, u32>,
    /// 1 for each entry that has any.
    pub used: Buffer<'a, u32>,
}

/// Counts the inputs of each entry. An input that is not in the table is not counted.
#[derive(Clone, Copy, Debug)]
#[repr(C)]
pub struct Count<'a, P: Prime> {
    /// Its numbers begin at zero.
    pub uses: Uses<'a, P>,
    /// The inputs.
    pub values: Buffer<'a, Element<P>>,
}

impl<P: Prime> Work for Count<'_, P> {
    fn threads(&self) -> usize {
        self.values.length()
    }

    #[inline(always)]
    fn run(&self, row: usize) {
        let (sorted, value) = (self.uses.sorted, self.values.get(row).integer());
        let entry = partition_point(0, sorted.length(), |at| sorted.get(at).0.is_below(value));
        let is_found = entry < sorted.length() && !value.is_below(sorted.get(entry).0);
        if is_found && self.uses.inputs.count(entry) == 0 {
            self.uses.used.set(entry, 1);
        }
    }
}

/// Writes the sorted inputs, and the table with each used entry on the row where its inputs begin. The other entries
/// fill the other rows, from the last row up.
#[derive(Clone, Copy, Debug)]
#[repr(C)]
pub struct Expand<'a, P: Prime> {
    /// R^2 modulo the prime, which gives an integer its Montgomery form.
    pub factor: Element<P>,
    /// Each of its numbers is now the sum of those before it.
    pub uses: Uses<'a, P>,
    /// The permuted inputs.
    pub inputs: Buffer<'a, Element<P>>,
    /// The permuted table.
    pub table: Buffer<'a, Element<P>>,
}

impl<P: Prime> Work for Expand<'_, P> {
    fn threads(&self) -> usize {
        self.uses.sorted.length()
    }

    #[inline(always)]
    fn run(&self, row: usize) {
        let (sorted, rows) = (self.uses.sorted, self.uses.sorted.length());
        let first_row = |entry: usize| self.uses.inputs.get(entry) as usize;
        let used_before = |entry: usize| self.uses.used.get(entry) as usize;

        let entry = partition_point(0, rows, |entry| first_row(entry + 1) <= row);
        let mut beside = entry;
        if first_row(entry) < row {
            let later_repeats = (rows - 1 - row) - (used_before(rows) - used_before(entry + 1));
            let unused_up_to = |entry: usize| entry + 1 - used_before(entry + 1);
            beside = partition_point(0, rows, |entry| unused_up_to(entry) <= later_repeats);
        }
        self.inputs.set(row, self.factor * sorted.get(entry));
        self.table.set(row, self.factor * sorted.get(beside));
    }
}
