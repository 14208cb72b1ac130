//! Polynomials in wires, with only the monomials that the gate has.

use aureole_circom_check::{Combination, Scalar, Term};
use aureole_circom_tables::{Element, Wire};
use rustc_hash::FxHashMap;
use smallvec::SmallVec;

/// A product of wires, which are sorted. In a polynomial, the real products come last.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub(crate) enum Monomial {
    One,
    Wire(Wire),
    Two([Wire; 2]),
    Three([Wire; 3]),
    Fifth(Wire),
}

/// Terms sorted by their monomials, each with a coefficient other than zero.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct Polynomial<F>(Vec<(Monomial, F)>);

/// A polynomial up to a constant factor, as the key of a map.
pub(crate) type Direction = Vec<(Monomial, Element)>;

/// An inversion costs 400 multiplications, and a circuit has few different coefficients.
#[derive(Default)]
pub(crate) struct Inverses<F>(FxHashMap<Element, F>);

impl Monomial {
    /// Its factors. A fifth power has its wire once.
    pub(crate) fn wires(&self) -> &[Wire] {
        match self {
            Self::One => &[],
            Self::Wire(wire) | Self::Fifth(wire) => std::slice::from_ref(wire),
            Self::Two(wires) => wires,
            Self::Three(wires) => wires,
        }
    }

    pub(crate) fn is_product(self) -> bool {
        !matches!(self, Self::One | Self::Wire(_))
    }

    /// `None` if the gate lacks the product.
    pub(crate) fn times(self, other: Self) -> Option<Self> {
        match (self, other) {
            (Self::One, monomial) | (monomial, Self::One) => Some(monomial),
            (Self::Fifth(_), _) | (_, Self::Fifth(_)) => None,
            _ => Self::of(self.wires().iter().chain(other.wires()).copied()),
        }
    }

    fn of(wires: impl Iterator<Item = Wire>) -> Option<Self> {
        let mut wires = SmallVec::<Wire, 6>::from_iter(wires);
        wires.sort_unstable();
        match *wires {
            [] => Some(Self::One),
            [a] => Some(Self::Wire(a)),
            [a, b] => Some(Self::Two([a, b])),
            [a, b, c] => Some(Self::Three([a, b, c])),
            _ => None,
        }
    }
}

impl<F: Scalar> FromIterator<(Monomial, F)> for Polynomial<F> {
    fn from_iter<I: IntoIterator<Item = (Monomial, F)>>(terms: I) -> Self {
        let mut terms = Vec::from_iter(terms);
        // The stable sort merges sorted runs in linear time.
        terms.sort_by_key(|&(monomial, _)| monomial);
        terms.dedup_by(|later, kept| {
            let is_same = later.0 == kept.0;
            if is_same {
                kept.1 += later.1;
            }
            is_same
        });
        terms.retain(|&(_, coefficient)| coefficient != F::ZERO);
        terms.shrink_to_fit();
        Self(terms)
    }
}

impl<F: Scalar> From<Combination<'_>> for Polynomial<F> {
    fn from(combination: Combination<'_>) -> Self {
        let term = |(wire, coefficient)| match wire {
            0 => (Monomial::One, F::of(&coefficient)),
            _ => (Monomial::Wire(wire), F::of(&coefficient)),
        };
        combination.terms().map(term).collect()
    }
}

impl<F: Scalar> Polynomial<F> {
    pub(crate) fn constant(value: F) -> Self {
        Self::from_iter([(Monomial::One, value)])
    }

    pub(crate) fn terms(&self) -> &[(Monomial, F)] {
        &self.0
    }

    pub(crate) fn len(&self) -> usize {
        self.0.len()
    }

    pub(crate) fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    /// The terms without the constant.
    pub(crate) fn variable_terms(&self) -> &[(Monomial, F)] {
        match &*self.0 {
            [(Monomial::One, _), rest @ ..] => rest,
            all => all,
        }
    }

    pub(crate) fn products(&self) -> &[(Monomial, F)] {
        let first = self
            .0
            .partition_point(|(monomial, _)| !monomial.is_product());
        &self.0[first..]
    }

    /// The wires that are a term by themselves.
    pub(crate) fn linear_wires(&self) -> impl Iterator<Item = Wire> {
        self.variable_terms().iter().map_while(|term| match term.0 {
            Monomial::Wire(wire) => Some(wire),
            _ => None,
        })
    }

    /// Each wire as often as it occurs.
    pub(crate) fn wires(&self) -> impl Iterator<Item = Wire> {
        self.0
            .iter()
            .flat_map(|(monomial, _)| monomial.wires())
            .copied()
    }

    /// Zero if it lacks the monomial.
    pub(crate) fn coefficient(&self, monomial: Monomial) -> F {
        let found = self.0.binary_search_by_key(&monomial, |term| term.0);
        found.map_or(F::ZERO, |index| self.0[index].1)
    }

    pub(crate) fn has_term(&self, wire: Wire) -> bool {
        self.coefficient(Monomial::Wire(wire)) != F::ZERO
    }

    pub(crate) fn has_factor(&self, wire: Wire) -> bool {
        self.products()
            .iter()
            .any(|(monomial, _)| monomial.wires().contains(&wire))
    }

    /// The wire `b`, if this is a multiple of `b^2 - b`.
    pub(crate) fn bit(&self) -> Option<Wire> {
        match *self.0 {
            [(Monomial::Wire(wire), linear), (square, quadratic)]
                if square == Monomial::Two([wire, wire]) && linear == -quadratic =>
            {
                Some(wire)
            }
            _ => None,
        }
    }

    pub(crate) fn scaled(&self, factor: F) -> Self {
        self.scaled_terms(factor).collect()
    }

    fn scaled_terms(&self, factor: F) -> impl Iterator<Item = (Monomial, F)> {
        self.0
            .iter()
            .map(move |&(monomial, coefficient)| (monomial, coefficient * factor))
    }

    /// `self + factor * other`
    pub(crate) fn plus(&self, factor: F, other: &Self) -> Self {
        self.0
            .iter()
            .copied()
            .chain(other.scaled_terms(factor))
            .collect()
    }

    /// `None` if the gate lacks a monomial of the product.
    pub(crate) fn times(&self, other: &Self) -> Option<Self> {
        let pairs = self
            .0
            .iter()
            .flat_map(|left| other.0.iter().map(move |right| (left, right)));
        pairs
            .map(|(left, right)| Some((left.0.times(right.0)?, left.1 * right.1)))
            .collect()
    }

    /// The wire's value where this polynomial is zero. The wire must be a term, and no factor.
    pub(crate) fn solved_for(&self, wire: Wire, inverses: &mut Inverses<F>) -> Self {
        let factor = -inverses.of(self.coefficient(Monomial::Wire(wire)));
        self.scaled_terms(factor)
            .filter(|term| term.0 != Monomial::Wire(wire))
            .collect()
    }

    /// `None` if the gate lacks a monomial of the result.
    pub(crate) fn substituted(&self, wire: Wire, solution: &Self) -> Option<Self> {
        let mut terms = Vec::with_capacity(self.len() + solution.len());
        for &(monomial, coefficient) in &self.0 {
            match monomial {
                _ if !monomial.wires().contains(&wire) => terms.push((monomial, coefficient)),
                Monomial::Wire(_) => terms.extend(solution.scaled_terms(coefficient)),
                Monomial::Fifth(_) => {
                    terms.extend(solution.fifth_power()?.scaled_terms(coefficient))
                }
                _ => {
                    let factors = monomial.wires().iter().copied();
                    let rest = Monomial::of(factors.clone().filter(|&factor| factor != wire))?;
                    let mut product = Self(vec![(rest, coefficient)]);
                    for _ in factors.filter(|&factor| factor == wire) {
                        product = product.times(solution)?;
                    }
                    terms.extend(product.0);
                }
            }
        }
        Some(terms.into_iter().collect())
    }

    fn fifth_power(&self) -> Option<Self> {
        let term = match *self.0 {
            [] => return Some(Self::default()),
            [(Monomial::One, value)] => (Monomial::One, value),
            [(Monomial::Wire(wire), value)] => (Monomial::Fifth(wire), value),
            _ => return None,
        };
        Some(Self(vec![(term.0, term.1.square().square() * term.1)]))
    }

    /// In the form that the check takes.
    pub(crate) fn for_certificate(&self) -> Vec<Term> {
        let term = |&(monomial, coefficient): &(Monomial, F)| Term {
            coefficient: coefficient.element(),
            wires: match monomial {
                Monomial::Fifth(wire) => [wire; 5],
                _ => std::array::from_fn(|index| monomial.wires().get(index).copied().unwrap_or(0)),
            },
        };
        self.0.iter().map(term).collect()
    }
}

impl<F: Scalar> Inverses<F> {
    /// Zero for zero.
    pub(crate) fn of(&mut self, value: F) -> F {
        if value == F::ONE || value == -F::ONE {
            return value;
        }
        let invert = || value.invert().unwrap_or(F::ZERO);
        *self.0.entry(value.to_repr()).or_insert_with(invert)
    }

    /// Equal for terms that differ by a constant factor.
    pub(crate) fn direction(&mut self, terms: &[(Monomial, F)]) -> Direction {
        let factor = self.of(terms.last().map_or(F::ONE, |last| last.1));
        let scaled =
            |&(monomial, coefficient): &(Monomial, F)| (monomial, (coefficient * factor).to_repr());
        terms.iter().map(scaled).collect()
    }
}
