//! The points of the public parameters, their tables, and commitments with them.

use std::{
    cell::Cell,
    fmt,
    sync::{Arc, Mutex, OnceLock, PoisonError, Weak},
};

use aureole_kernels::{Affine, Arithmetic, Bases, Column, Curve, Field, jobs};

use crate::{Budget, Point, Polynomial, Scalar, Scheme, budget::Reservation};

/// The points that polynomials of 2^k rows are committed with, in both bases.
#[derive(Debug)]
pub struct Generators<C: Curve> {
    for_coefficients: Bases<C>,
    for_values: Bases<C>,
    /// Keys own the tables, so that they go with the last key that uses them.
    tables: Mutex<Weak<Tables<C>>>,
}

/// Tables of both bases, as far as a budget allowed.
#[derive(Debug)]
pub(crate) struct Tables<C: Curve> {
    /// For coefficients, for values, and for their steps. Empty while the first key that asked is making them.
    bases: OnceLock<[Option<Bases<C>>; 3]>,
    _reserved: Reservation,
}

/// Commits to polynomials, with tables where there are any.
pub struct Committer<'a, S: Scheme> {
    for_coefficients: &'a Bases<S::Curve>,
    for_values: &'a Bases<S::Curve>,
    /// The running sums of the generators for values.
    for_steps: Option<&'a Bases<S::Curve>>,
}

/// A column, its blind, and whether many of its rows equal the next one.
type RoundColumn<'a, F> = (&'a Column<F>, F, bool);

/// Copies of the generators in [a small table](crate::TableSize::is_small). Twice as many save under a tenth of the additions.
const SMALL_COPIES: usize = 10;

/// The most rows with a table for steps. For more, its memory saves more time as a key's values on cosets.
const STEPS_K_MAX: u32 = 14;

/// The bytes of the tables within a budget. The coefficients' table comes first: its scalars are never small. The
/// steps' table is as large as the values', and comes last.
fn table_bytes<C: Curve>(bases: &Bases<C>, budget: u64, are_small: bool) -> [u64; 3] {
    let points = bases.count();
    let most = match are_small {
        true => (SMALL_COPIES * Bases::<C>::POINT_BYTES) as u64 * points as u64,
        false => u64::MAX,
    };
    let within = |budget| {
        bases
            .table_plan(most.min(budget))
            .map_or(0, |it| it.bytes())
    };
    let first = within(budget);
    let second = within(budget - first);
    let takes_steps = !are_small && !bases.arithmetic().is_on_device::<C::Scalar>();
    let has_steps = takes_steps && points.ilog2() <= STEPS_K_MAX && first + 2 * second <= budget;
    [first, second, if has_steps { second } else { 0 }]
}

// === impl Generators ===

impl<C: Curve> Generators<C> {
    /// Each list has a point for each row. The scheme's further points follow them, the one for blinds first.
    #[must_use]
    pub fn new(
        arithmetic: Arithmetic,
        for_coefficients: &[Affine<C::Base>],
        for_values: &[Affine<C::Base>],
    ) -> Self {
        Self {
            for_coefficients: Bases::new(arithmetic, for_coefficients),
            for_values: Bases::new(arithmetic, for_values),
            tables: Mutex::default(),
        }
    }

    /// The arithmetic of the keys and proofs that are made with them.
    #[must_use]
    pub fn arithmetic(&self) -> Arithmetic {
        self.for_values.arithmetic()
    }

    /// The generators for coefficients, without a table.
    #[must_use]
    pub fn for_coefficients(&self) -> &Bases<C> {
        &self.for_coefficients
    }

    /// The tables that another key has or is making, or new ones. No lock is held while they are made, because the
    /// thread may take other work from its pool meanwhile.
    pub(crate) fn tables(&self, budget: &Budget, are_small: bool) -> Arc<Tables<C>> {
        let mut shared = self.tables.lock().unwrap_or_else(PoisonError::into_inner);
        if let Some(tables) = shared.upgrade() {
            return tables;
        }
        // Half of the budget stays for the keys' own tables.
        let points = self.for_coefficients.count();
        let bytes = Cell::new([0; 3]);
        let reserved = budget.reserve(|left| {
            bytes.set(table_bytes(
                &self.for_coefficients,
                left.min(budget.limit() / 2),
                are_small,
            ));
            bytes.get().iter().sum()
        });
        let [first, second, third] = bytes.get();
        let tables = Arc::new(Tables {
            bases: OnceLock::new(),
            _reserved: reserved,
        });
        *shared = Arc::downgrade(&tables);
        drop(shared);
        let for_values = self.for_values.with_table(second);
        let for_steps = for_values.as_ref().filter(|_| third > 0);
        let for_steps = for_steps.and_then(|table| table.running_sums(1 << points.ilog2()));
        let for_coefficients = self.for_coefficients.with_table(first);
        let _ = tables.bases.set([for_coefficients, for_values, for_steps]);
        tables
    }
}

// === impl Committer ===

impl<'a, S: Scheme> Committer<'a, S> {
    pub(crate) fn new(
        generators: &'a Generators<S::Curve>,
        tables: Option<&'a Tables<S::Curve>>,
    ) -> Self {
        let bases = tables.and_then(|tables| tables.bases.get());
        let [coefficients, values, steps] = bases.map_or([&None; 3], |bases| bases.each_ref());
        Self {
            for_coefficients: coefficients
                .as_ref()
                .unwrap_or(&generators.for_coefficients),
            for_values: values.as_ref().unwrap_or(&generators.for_values),
            for_steps: steps.as_ref(),
        }
    }

    /// The generators for coefficients, followed by the scheme's further points.
    #[must_use]
    pub fn generators(self) -> &'a Bases<S::Curve> {
        self.for_coefficients
    }

    /// 2^k.
    #[must_use]
    pub fn rows(self) -> usize {
        1 << self.for_values.count().ilog2()
    }

    /// Commits to the polynomial with these coefficients.
    #[must_use]
    pub fn coefficients(self, coefficients: &Column<Scalar<S>>, blind: Scalar<S>) -> Point<S> {
        Self::commit(self.for_coefficients, coefficients, blind)
    }

    /// Commits to the polynomial with these values on the domain.
    pub(crate) fn values(self, values: &Column<Scalar<S>>, blind: Scalar<S>) -> Point<S> {
        Self::commit(self.for_values, values, blind)
    }

    /// [`Committer::coefficients`] of a round's polynomials.
    pub(crate) fn all_coefficients(self, all: &[Polynomial<Scalar<S>>]) -> Vec<Point<S>> {
        Self::commit_all(self.for_coefficients, all.iter().map(Polynomial::parts))
    }

    /// [`Committer::values`] of a round's columns.
    pub(crate) fn all_values(self, all: &[RoundColumn<'_, Scalar<S>>]) -> Vec<Point<S>> {
        let Some(for_steps) = self.for_steps else {
            return Self::commit_all(self.for_values, all.iter().map(|it| (it.0, it.1)));
        };
        jobs::map(all, |&(values, blind, has_runs)| match has_runs {
            true => Self::commit(for_steps, &values.steps(), blind),
            false => self.values(values, blind),
        })
    }

    /// Commits to the polynomial with one coefficient.
    #[must_use]
    pub fn monomial(self, power: usize, coefficient: Scalar<S>, blind: Scalar<S>) -> Point<S> {
        let blind = S::BLINDS_COMMITMENTS.then(|| (self.rows(), blind.integer()));
        self.for_coefficients
            .multiexp([(power, coefficient.integer())].into_iter().chain(blind))
    }

    fn commit(bases: &Bases<S::Curve>, column: &Column<Scalar<S>>, blind: Scalar<S>) -> Point<S> {
        let blind = S::BLINDS_COMMITMENTS.then_some(blind);
        bases.commit(column, blind)
    }

    fn commit_all<'c>(
        bases: &Bases<S::Curve>,
        all: impl Iterator<Item = (&'c Column<Scalar<S>>, Scalar<S>)>,
    ) -> Vec<Point<S>> {
        let all = all.map(|(column, blind)| (column, S::BLINDS_COMMITMENTS.then_some(blind)));
        bases.commit_all(&Vec::from_iter(all))
    }
}

impl<S: Scheme> Clone for Committer<'_, S> {
    fn clone(&self) -> Self {
        *self
    }
}

impl<S: Scheme> Copy for Committer<'_, S> {}

impl<S: Scheme> fmt::Debug for Committer<'_, S> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_tuple("Committer")
            .field(self.for_coefficients)
            .field(self.for_values)
            .finish()
    }
}
