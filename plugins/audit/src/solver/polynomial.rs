//! Polynomials in the solver's variables, written out as sums of terms.

use crate::cells::Field;

/// The most factors of a term. A fifth power under a flag has six, and a longer product gets a helper variable.
pub(crate) const DEGREE_MAX: usize = 8;

/// A product of variables, the highest first. There is no variable 0, so zeros fill the rest.
#[derive(Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub(crate) struct Monomial([u32; DEGREE_MAX]);

/// Terms in the order of their monomials, so a constant comes first. No coefficient is zero.
#[derive(Clone, Default)]
pub(crate) struct Polynomial<F>(pub(crate) Vec<(Monomial, F)>);

// === impl Monomial ===

impl Monomial {
    /// The product of these variables, which are in descending order.
    pub(crate) fn of(variables: impl IntoIterator<Item = usize>) -> Self {
        let mut monomial = Self::default();
        for (to, variable) in monomial.0.iter_mut().zip(variables) {
            *to = variable as u32;
        }
        monomial
    }

    pub(crate) fn variables(self) -> impl Iterator<Item = usize> {
        let variables = self.0.into_iter().take_while(|it| *it != 0);
        variables.map(|it| it as usize)
    }

    pub(crate) fn degree(self) -> usize {
        self.variables().count()
    }

    /// The highest variable, or 0 for a constant.
    pub(crate) fn first(self) -> usize {
        self.0[0] as usize
    }

    fn times(mut self, other: Self) -> Self {
        let own = self.degree();
        self.0[own..].copy_from_slice(&other.0[..DEGREE_MAX - own]);
        self.0.sort_unstable_by(|a, b| b.cmp(a));
        self
    }
}

// === impl Polynomial ===

impl<F: Field> Polynomial<F> {
    /// Sorts terms, and adds up those of one monomial.
    pub(crate) fn new(mut terms: Vec<(Monomial, F)>) -> Self {
        terms.sort_unstable_by_key(|term| term.0);
        terms.dedup_by(|next, kept| {
            if next.0 == kept.0 {
                kept.1 += next.1;
            }
            next.0 == kept.0
        });
        terms.retain(|term| !term.1.is_zero_vartime());
        Self(terms)
    }

    pub(crate) fn number(value: F) -> Self {
        Self::new(vec![(Monomial::default(), value)])
    }

    pub(crate) fn variable(variable: usize) -> Self {
        Self(vec![(Monomial::of([variable]), F::ONE)])
    }

    /// The constant, and the other terms.
    pub(crate) fn split(&self) -> (F, &[(Monomial, F)]) {
        match self.0.split_first() {
            Some((first, others)) if first.0.first() == 0 => (first.1, others),
            _ => (F::ZERO, &self.0),
        }
    }

    pub(crate) fn degree(&self) -> usize {
        self.0.iter().map(|it| it.0.degree()).max().unwrap_or(0)
    }

    /// Its variables, perhaps several times.
    pub(crate) fn variables(&self) -> impl Iterator<Item = usize> {
        self.0.iter().flat_map(|term| term.0.variables())
    }

    pub(crate) fn plus(&self, other: &Self) -> Self {
        Self::new([&*self.0, &*other.0].concat())
    }

    /// Removes a monomial with a multiple of a row in which it has the coefficient 1. Returns the terms that this took.
    pub(crate) fn cancel(&mut self, monomial: Monomial, row: &Self) -> usize {
        let Ok(position) = self.0.binary_search_by_key(&monomial, |term| term.0) else {
            return 0;
        };
        *self = self.plus(&row.scaled(-self.0[position].1));
        row.0.len()
    }

    pub(crate) fn scaled(&self, by: F) -> Self {
        Self::new(self.0.iter().map(|it| (it.0, it.1 * by)).collect())
    }

    /// The product, whose degree must be at most [`DEGREE_MAX`].
    pub(crate) fn times(&self, other: &Self) -> Self {
        let row = |a: (Monomial, F)| other.0.iter().map(move |b| (a.0.times(b.0), a.1 * b.1));
        Self::new(self.0.iter().copied().flat_map(row).collect())
    }

    pub(crate) fn value(&self, of: impl Fn(usize) -> F) -> F {
        let term = |it: &(Monomial, F)| it.0.variables().fold(it.1, |all, at| all * of(at));
        self.0.iter().map(term).sum()
    }
}
