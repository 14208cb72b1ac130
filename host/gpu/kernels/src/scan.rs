//! Steps in which each row needs the one before it, as Blelloch's scan.
//!
//! [`Up`] reduces each group of rows to one total. The shorter list of totals is scanned in the same way, and [`Down`]
//! then starts each group from its total. In the end each row has the state that it found.

use core::marker::PhantomData;

use crate::{Buffer, Element, Prime, launch::Work};

/// How a row changes the state.
pub trait Rule: Copy {
    /// A row, and the state.
    type Value: Copy + core::fmt::Debug;

    /// The state that the first row finds. The state after that row must be the row.
    const START: Self::Value;
    /// Whether the rows go from the last to the first.
    const IS_BACKWARD: bool = false;
    /// The rows of one thread.
    const GROUP: usize = 8;

    /// The state after a row.
    fn next(self, state: Self::Value, row: Self::Value) -> Self::Value;

    /// The rule for the groups' totals.
    #[must_use]
    fn of_groups(self) -> Self {
        self
    }
}

/// `state + row`.
#[derive(Clone, Copy, Debug)]
#[repr(C)]
pub struct Sum;

/// `state * row`.
#[derive(Clone, Copy, Debug)]
#[repr(C)]
pub struct Product<P>(pub PhantomData<P>);

/// `state * x + row`, from the last row on. It divides a polynomial by `X - x`.
#[derive(Clone, Copy, Debug)]
#[repr(C)]
pub struct Horner<P: Prime>(pub Element<P>);

impl Rule for Sum {
    type Value = u32;

    const START: u32 = 0;
    const GROUP: usize = 16;

    #[inline(always)]
    fn next(self, state: u32, row: u32) -> u32 {
        state + row
    }
}

impl<P: Prime> Rule for Product<P> {
    type Value = Element<P>;

    const START: Element<P> = Element::ONE;

    #[inline(always)]
    fn next(self, state: Element<P>, row: Element<P>) -> Element<P> {
        state * row
    }
}

impl<P: Prime> Rule for Horner<P> {
    type Value = Element<P>;

    const START: Element<P> = Element::ZERO;
    const IS_BACKWARD: bool = true;

    #[inline(always)]
    fn next(self, state: Element<P>, row: Element<P>) -> Element<P> {
        state * self.0 + row
    }

    fn of_groups(self) -> Self {
        Self((0..Self::GROUP.ilog2()).fold(self.0, |power, _| power * power))
    }
}

/// One level of a scan.
#[derive(Clone, Copy, Debug)]
#[repr(C)]
pub struct Level<'a, R: Rule> {
    /// The rule.
    pub rule: R,
    /// The rows.
    pub values: Buffer<'a, R::Value>,
    /// One for each group. A single group needs no total.
    pub totals: Buffer<'a, R::Value>,
}

/// Writes the totals.
#[derive(Clone, Copy, Debug)]
#[repr(C)]
pub struct Up<'a, R: Rule>(pub Level<'a, R>);

/// Replaces the rows, given the scanned totals.
#[derive(Clone, Copy, Debug)]
#[repr(C)]
pub struct Down<'a, R: Rule>(pub Level<'a, R>);

impl<R: Rule> Level<'_, R> {
    #[inline(always)]
    fn groups(&self) -> usize {
        self.values.length().div_ceil(R::GROUP)
    }

    /// A group's rows, in the rule's order.
    #[inline(always)]
    fn rows(&self, group: usize) -> impl Iterator<Item = usize> {
        let first = group * R::GROUP;
        let count = R::GROUP.min(self.values.length() - first);
        (0..count).map(move |index| match R::IS_BACKWARD {
            true => first + count - 1 - index,
            false => first + index,
        })
    }
}

impl<R: Rule> Work for Up<'_, R> {
    fn threads(&self) -> usize {
        self.0.groups()
    }

    #[inline(always)]
    fn run(&self, group: usize) {
        let rows = self.0.rows(group).map(|row| self.0.values.get(row));
        let total = rows.reduce(|state, row| self.0.rule.next(state, row));
        self.0.totals.set(group, total.unwrap_or(R::START));
    }
}

impl<R: Rule> Work for Down<'_, R> {
    fn threads(&self) -> usize {
        self.0.groups()
    }

    #[inline(always)]
    fn run(&self, group: usize) {
        let mut state = match self.0.totals.length() {
            0 => R::START,
            _ => self.0.totals.get(group),
        };
        for row in self.0.rows(group) {
            let value = self.0.values.get(row);
            self.0.values.set(row, state);
            state = self.0.rule.next(state, value);
        }
    }
}
