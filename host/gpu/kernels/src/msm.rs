//! Multi-scalar multiplications by Pippenger's method, with signed digits, for several columns at once.
//!
//! The digits are sorted by bucket. Each thread then adds an equal *slice* of that list, however the digits are spread:
//! a witness often has millions of them in one bucket. The sum of slice t within bucket b is *piece* `t + b`. Both
//! numbers only grow along the list, so no two sums share a piece.

use crate::{Affine, Buffer, Element, Prime, Words, Xyzz, launch::Work};

/// The bit of [`Digit::point`] that subtracts the point. A table must have fewer points.
pub const NEGATED: u32 = 1 << 31;

/// [`Join`] adds two to this power of pieces.
pub const JOINED_BITS: usize = 2;

/// A digit other than zero.
#[derive(Clone, Copy, Debug)]
#[repr(C, align(8))]
pub struct Digit {
    bucket: u32,
    point: u32,
}

/// Fills a table: each copy of the points is the one before it times a power of two.
#[derive(Clone, Copy, Debug)]
#[repr(C)]
pub struct Table<'a, P: Prime> {
    /// The points.
    pub points: Buffer<'a, Affine<P>>,
    /// The copies, one after another.
    pub table: Buffer<'a, Affine<P>>,
    /// The doublings from one copy to the next.
    pub doublings: usize,
}

impl<P: Prime> Work for Table<'_, P> {
    fn threads(&self) -> usize {
        self.points.length()
    }

    #[inline(always)]
    fn run(&self, mut place: usize) {
        let mut point = self.points.get(place);
        loop {
            self.table.set(place, point);
            place += self.points.length();
            if place >= self.table.length() {
                return;
            }
            point = (0..self.doublings)
                .fold(Xyzz::from(point), |point, _| point.doubled())
                .affine();
        }
    }
}

/// Counts the digits of each bucket. With `SORTS`, the counters begin at their buckets' places in the list, and the
/// digits are written there.
#[derive(Clone, Copy, Debug)]
#[repr(C)]
pub struct Digits<'a, P: Prime, const SORTS: bool> {
    /// The scalars.
    pub columns: Buffer<'a, Buffer<'a, Element<P>>>,
    /// One for each bucket: column after column, and set after set.
    pub counters: Buffer<'a, u32>,
    /// The sorted list.
    pub digits: Buffer<'a, Digit>,
    /// A column has at most 2^row_bits rows.
    pub row_bits: usize,
    /// The bits of a window. A set has 2^(window_bits - 1) buckets.
    pub window_bits: usize,
    /// The windows that one copy of the points serves. Each has its own set of buckets.
    pub sets: usize,
    /// The points of one copy.
    pub points: usize,
}

impl<P: Prime, const SORTS: bool> Work for Digits<'_, P, SORTS> {
    fn threads(&self) -> usize {
        self.columns.length() << self.row_bits
    }

    #[inline(always)]
    fn run(&self, thread: usize) {
        let (column, row) = (thread >> self.row_bits, thread & ((1 << self.row_bits) - 1));
        let scalars = self.columns.get(column);
        if row >= scalars.length() {
            return;
        }
        // A small negative value has as few digits as a small positive one.
        let scalar = scalars.get(row).integer();
        let negated = P::P.minus(scalar).0;
        let is_negative = negated.is_below(scalar);
        let mut rest = Words::choose(is_negative, negated, scalar);

        let half = 1_u32 << (self.window_bits - 1);
        let (mut set, mut point, mut carry) = (0, row, false);
        while carry || !rest.is_zero() {
            let window = (rest[0] & (2 * half - 1)) + u32::from(carry);
            carry = window > half;
            let size = if carry { 2 * half - window } else { window };
            if size > 0 {
                let bucket = (column * self.sets + set) as u32 * half + size - 1;
                let place = self.counters.count(bucket as usize);
                if SORTS {
                    let point = point as u32 | if carry == is_negative { 0 } else { NEGATED };
                    self.digits.set(place as usize, Digit { bucket, point });
                }
            }
            (rest, set) = (rest.shifted(self.window_bits), set + 1);
            if set == self.sets {
                (set, point) = (0, point + self.points);
            }
        }
    }
}

/// The sorted digits, and the sums of their slices.
#[derive(Clone, Copy, Debug)]
#[repr(C)]
pub struct Slices<'a, P: Prime> {
    /// The sorted list.
    pub digits: Buffer<'a, Digit>,
    /// One for each slice and each bucket.
    pub pieces: Buffer<'a, Xyzz<P>>,
    /// A slice has 2^bits digits.
    pub bits: usize,
}

/// Adds the points of each slice.
#[derive(Clone, Copy, Debug)]
#[repr(C)]
pub struct Accumulate<'a, P: Prime> {
    /// The digits, and the results.
    pub slices: Slices<'a, P>,
    /// The table.
    pub points: Buffer<'a, Affine<P>>,
}

impl<P: Prime> Work for Accumulate<'_, P> {
    fn threads(&self) -> usize {
        (self.slices.digits.length() + (1 << self.slices.bits) - 1) >> self.slices.bits
    }

    #[inline(always)]
    fn run(&self, slice: usize) {
        let (digits, pieces) = (self.slices.digits, self.slices.pieces);
        let first = slice << self.slices.bits;
        let (mut bucket, mut sum) = (digits.get(first).bucket, Xyzz::INFINITY);
        for place in first..digits.length().min(first + (1 << self.slices.bits)) {
            let digit = digits.get(place);
            let mut point = self.points.get((digit.point & !NEGATED) as usize);
            if digit.bucket != bucket {
                pieces.set(slice + bucket as usize, sum);
                (bucket, sum) = (digit.bucket, Xyzz::INFINITY);
            }
            if digit.point & NEGATED != 0 {
                point.y = -point.y;
            }
            sum = sum.plus_affine(point);
        }
        pieces.set(slice + bucket as usize, sum);
    }
}

/// One level of a tree over the slices of large buckets. If an aligned group of slices lies wholly in one bucket, its
/// first piece becomes the sum of the group.
#[derive(Clone, Copy, Debug)]
#[repr(C)]
pub struct Join<'a, P: Prime> {
    /// The pieces.
    pub slices: Slices<'a, P>,
    /// A group has 2^bits slices. It is a multiple of [`JOINED_BITS`], and the smaller groups are joined already.
    pub bits: usize,
}

impl<P: Prime> Work for Join<'_, P> {
    fn threads(&self) -> usize {
        self.slices.digits.length() >> (self.slices.bits + self.bits)
    }

    #[inline(always)]
    fn run(&self, group: usize) {
        let (digits, pieces) = (self.slices.digits, self.slices.pieces);
        let bits = self.slices.bits + self.bits;
        let bucket = digits.get(group << bits).bucket;
        if digits.get(((group + 1) << bits) - 1).bucket != bucket {
            return;
        }
        let first = (group << self.bits) + bucket as usize;
        let (mut sum, mut piece) = (Xyzz::INFINITY, first);
        while piece < first + (1 << self.bits) {
            sum = sum.plus(pieces.get(piece));
            piece += 1 << (self.bits - JOINED_BITS);
        }
        pieces.set(first, sum);
    }
}

/// Adds the pieces of each bucket.
#[derive(Clone, Copy, Debug)]
#[repr(C)]
pub struct Buckets<'a, P: Prime> {
    /// The joined pieces.
    pub slices: Slices<'a, P>,
    /// Where each bucket ends in the list.
    pub ends: Buffer<'a, u32>,
    /// The results.
    pub sums: Buffer<'a, Xyzz<P>>,
}

impl<P: Prime> Work for Buckets<'_, P> {
    fn threads(&self) -> usize {
        self.sums.length()
    }

    #[inline(always)]
    fn run(&self, bucket: usize) {
        let start = bucket.checked_sub(1).map_or(0, |it| self.ends.get(it)) as usize;
        let (end, bits) = (self.ends.get(bucket) as usize, self.slices.bits);
        let (mut sum, mut slice) = (Xyzz::INFINITY, start >> bits);
        while start.max(slice << bits) < end {
            sum = sum.plus(self.slices.pieces.get(slice + bucket));
            let is_joined = |count: usize| {
                slice & (count - 1) == 0 && start <= slice << bits && (slice + count) << bits <= end
            };
            let mut count = 1;
            while is_joined(count << JOINED_BITS) {
                count <<= JOINED_BITS;
            }
            slice += count;
        }
        self.sums.set(bucket, sum);
    }
}

/// One level of the sums of buckets by the bits of their numbers, from the highest bit down.
///
/// It adds the upper half of a set's first block to the lower half. The upper half stays as the block of its bit, and is
/// halved from then on too. In the end place 0 has the sum of all buckets, and place 2^j the sum of those with bit j.
#[derive(Clone, Copy, Debug)]
#[repr(C)]
pub struct Halve<'a, P: Prime> {
    /// The buckets, set after set.
    pub sums: Buffer<'a, Xyzz<P>>,
    /// A set has 2^set_bits buckets.
    pub set_bits: usize,
    /// The bit of this level.
    pub bit: usize,
}

impl<P: Prime> Work for Halve<'_, P> {
    fn threads(&self) -> usize {
        ((self.sums.length() >> self.set_bits) * (self.set_bits - self.bit)) << self.bit
    }

    #[inline(always)]
    fn run(&self, thread: usize) {
        let (half, blocks) = (1 << self.bit, ((self.set_bits - self.bit) as u32).max(1));
        let number = (thread >> self.bit) as u32;
        let start = match number % blocks {
            0 => 0,
            block => half << block,
        };
        let place = (((number / blocks) as usize) << self.set_bits) + start + (thread & (half - 1));
        let sum = self.sums.get(place).plus(self.sums.get(place + half));
        self.sums.set(place, sum);
    }
}

/// Collects what [`Halve`] has left of each set, in Jacobian coordinates: the sum of all buckets, and then of each bit.
#[derive(Clone, Copy, Debug)]
#[repr(C)]
pub struct Results<'a, P: Prime> {
    /// The halved buckets.
    pub sums: Buffer<'a, Xyzz<P>>,
    /// `set_bits + 1` points for each set.
    pub results: Buffer<'a, [Element<P>; 3]>,
    /// A set has 2^set_bits buckets.
    pub set_bits: usize,
}

impl<P: Prime> Work for Results<'_, P> {
    fn threads(&self) -> usize {
        self.results.length()
    }

    #[inline(always)]
    fn run(&self, thread: usize) {
        let points = (self.set_bits as u32).saturating_add(1);
        let (set, index) = (thread as u32 / points, thread as u32 % points);
        let place = ((set as usize) << self.set_bits) + ((1 << index) >> 1);
        self.results.set(thread, self.sums.get(place).jacobian());
    }
}
