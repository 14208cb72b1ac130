//! Writes each constraint `A * B = C` as a polynomial. Short factors are multiplied out, and long ones get a wire.

use aureole_circom_check::{R1cs, Scalar};
use rustc_hash::{FxHashMap, FxHashSet};

use super::Power;
use crate::polynomial::{Direction, Monomial, Polynomial};
use crate::system::{Added, Id, System};

/// Factors with more products of wires than this take fewer rows with a wire each.
const PRODUCTS_MAX: usize = 4;

struct Expander<'a, F> {
    system: &'a mut System<F>,
    /// The wires of long factors. Constraints with proportional factors share one.
    factors: FxHashMap<Direction, Added>,
}

pub(super) fn expand<F: Scalar>(r1cs: &R1cs, powers: &[Power], system: &mut System<F>) {
    let of_powers = FxHashSet::from_iter(
        powers
            .iter()
            .flat_map(|power| [power.square.id, power.fifth]),
    );
    let mut expander = Expander {
        system,
        factors: FxHashMap::default(),
    };
    for (id, sides) in (0..).zip(r1cs.constraints()) {
        let [mut a, mut b, c] = sides.map(Polynomial::from);
        let definitions = if of_powers.contains(&id) {
            // The root of a fifth power must be one wire, without a constant beside it.
            [&a, &b].map(|factor| (factor.len() > 1).then(|| factor.clone()))
        } else {
            expander.definitions(&a, &b, &c)
        };
        if let Some(definition) = &definitions[0] {
            a = expander.shorten(id, &a, definition, &b);
        }
        if let Some(definition) = &definitions[1] {
            b = expander.shorten(id, &b, definition, &a);
        }
        let Some(product) = a.times(&b) else {
            unreachable!("the gate has each product of two wires");
        };
        expander.system.set(id, product.plus(-F::ONE, &c));
    }
}

impl<F: Scalar> Expander<'_, F> {
    /// For each factor that is better off with a wire, that wire's definition.
    fn definitions(
        &mut self,
        a: &Polynomial<F>,
        b: &Polynomial<F>,
        c: &Polynomial<F>,
    ) -> [Option<Polynomial<F>>; 2] {
        let inverses = &mut self.system.inverses;
        let left = a.variable_terms();
        let right = b.variable_terms();
        let is_square = left.len() > 1
            && a.wires().eq(b.wires())
            && inverses.direction(left) == inverses.direction(right);
        if is_square && c.is_empty() {
            // (L + r) * (L + s) = 0 says that (L + r) / (r - s) is a bit, which needs no row of its own.
            let with_r = a.scaled(inverses.of(left[0].1));
            let s = b.coefficient(Monomial::One) * inverses.of(right[0].1);
            let gap = with_r.coefficient(Monomial::One) - s;
            if gap != F::ZERO {
                let bit = with_r.scaled(inverses.of(gap));
                return [Some(bit.clone()), Some(bit)];
            }
        }
        let is_long = is_square || left.len() * right.len() > PRODUCTS_MAX;
        [left, right]
            .map(|terms| (is_long && terms.len() > 1).then(|| terms.iter().copied().collect()))
    }

    /// Writes a factor with the wire of a definition that has the same wires in the same proportions.
    fn shorten(
        &mut self,
        id: Id,
        factor: &Polynomial<F>,
        definition: &Polynomial<F>,
        other: &Polynomial<F>,
    ) -> Polynomial<F> {
        let system = &mut *self.system;
        let direction = system.inverses.direction(definition.terms());
        let added = *self
            .factors
            .entry(direction)
            .or_insert_with(|| system.add_wire(definition.clone()));
        let (first_wire, coefficient) = factor.variable_terms()[0];
        let to_cancel = system.get(added.id).coefficient(first_wire);
        let multiple = -coefficient * system.inverses.of(to_cancel);
        system.note_sum(id, added.id, &other.scaled(multiple));
        factor.plus(multiple, system.get(added.id))
    }
}
