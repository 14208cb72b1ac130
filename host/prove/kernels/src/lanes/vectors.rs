//! Vectors one after another, each in as many rows as its arithmetic needs.

use std::{
    ops::{Deref, DerefMut, Index, IndexMut, Range},
    slice::{ChunksExact, ChunksExactMut},
};

use super::{
    Lanes, Row,
    width::{Line, cast, cast_mut},
};
use crate::{Coordinate, Wiped, jobs, wiped};

/// Vectors that own or borrow their rows.
#[derive(Clone, Copy, Default)]
pub(crate) struct Vectors<R = Lines> {
    rows: R,
    count: usize,
    /// The rows of one vector.
    height: usize,
}

pub(crate) type Slice<'a> = Vectors<&'a [Row]>;
pub(crate) type SliceMut<'a> = Vectors<&'a mut [Row]>;

/// Rows that begin at a cache line, and are wiped when they are dropped.
#[derive(Clone, Default)]
pub(crate) struct Lines(Wiped<Line>);

impl Vectors {
    /// So many vectors of zeros, written in jobs of `size`.
    pub(crate) fn zeros<F: Coordinate>(lanes: Lanes<F>, count: usize, size: usize) -> Self {
        let height = lanes.height();
        let [lines, size] = [count, size].map(|vectors| (vectors * height).div_ceil(2));
        let lines = jobs::tabulate(lines, size, |_| Line::default());
        Self {
            rows: Lines(Wiped(lines)),
            count,
            height,
        }
    }

    /// Wipes them in jobs of `size`.
    pub(crate) fn wipe(mut self, size: usize) {
        let lines = (size * self.height).div_ceil(2);
        jobs::each(self.rows.0.vacate().chunks_mut(lines), wiped::overwrite);
    }
}

impl<R: Deref<Target = [Row]>> Vectors<R> {
    #[inline(always)]
    pub(crate) fn len(&self) -> usize {
        self.count
    }

    /// The rows of all vectors from this one on.
    #[inline(always)]
    pub(crate) fn rows_from(&self, index: usize) -> &[Row] {
        &self.rows[index * self.height..]
    }

    #[inline(always)]
    pub(crate) fn slice(&self, range: Range<usize>) -> Slice<'_> {
        Vectors {
            rows: &self.rows[range.start * self.height..range.end * self.height],
            count: range.len(),
            height: self.height,
        }
    }

    #[inline]
    pub(crate) fn iter(&self) -> ChunksExact<'_, Row> {
        self.rows.chunks_exact(self.height)
    }

    pub(crate) fn chunks(&self, size: usize) -> impl Iterator<Item = Slice<'_>> {
        jobs::ranges(self.count, size).map(|range| self.slice(range))
    }
}

impl<R: DerefMut<Target = [Row]>> Vectors<R> {
    #[inline(always)]
    pub(crate) fn slice_mut(&mut self, range: Range<usize>) -> SliceMut<'_> {
        Vectors {
            rows: &mut self.rows[range.start * self.height..range.end * self.height],
            count: range.len(),
            height: self.height,
        }
    }

    #[inline(always)]
    pub(crate) fn all_mut(&mut self) -> SliceMut<'_> {
        self.slice_mut(0..self.count)
    }

    #[inline]
    pub(crate) fn iter_mut(&mut self) -> ChunksExactMut<'_, Row> {
        self.batches_mut(1)
    }

    /// The rows of so many vectors at a time.
    #[inline]
    pub(crate) fn batches_mut(&mut self, size: usize) -> ChunksExactMut<'_, Row> {
        self.rows.chunks_exact_mut(size * self.height)
    }

    pub(crate) fn chunks_mut(&mut self, size: usize) -> impl Iterator<Item = SliceMut<'_>> {
        self.all_mut().into_chunks(size)
    }

    /// The two halves of an even number of vectors.
    #[inline(always)]
    pub(crate) fn halves(&mut self) -> (SliceMut<'_>, SliceMut<'_>) {
        let (count, height) = (self.count / 2, self.height);
        let (low, high) = self.rows.split_at_mut(count * height);
        let half = |rows| Vectors {
            rows,
            count,
            height,
        };
        (half(low), half(high))
    }
}

impl SliceMut<'_> {
    #[inline]
    pub(crate) fn into_chunks(self, size: usize) -> impl Iterator<Item = Self> {
        let height = self.height;
        self.rows.chunks_mut(size * height).map(move |rows| Self {
            count: rows.len() / height,
            rows,
            height,
        })
    }
}

impl<R: Deref<Target = [Row]>> Index<usize> for Vectors<R> {
    type Output = [Row];

    #[inline(always)]
    fn index(&self, index: usize) -> &[Row] {
        &self.rows_from(index)[..self.height]
    }
}

impl<R: DerefMut<Target = [Row]>> IndexMut<usize> for Vectors<R> {
    #[inline(always)]
    fn index_mut(&mut self, index: usize) -> &mut [Row] {
        &mut self.rows[index * self.height..][..self.height]
    }
}

impl Deref for Lines {
    type Target = [Row];

    #[inline(always)]
    fn deref(&self) -> &[Row] {
        cast(&self.0.0)
    }
}

impl DerefMut for Lines {
    #[inline(always)]
    fn deref_mut(&mut self) -> &mut [Row] {
        cast_mut(&mut self.0.0)
    }
}
