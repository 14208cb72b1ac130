//! Makes one term of the three constraints of a fifth power: `x * x = u`, `u * u = v` and `v * x = anything`.

use aureole_circom_check::{R1cs, Scalar};
use aureole_circom_tables::Wire;
use rustc_hash::FxHashMap;

use crate::polynomial::{Monomial, Polynomial};
use crate::system::{Id, System};

/// Fifth powers raise the degree to 6, which costs every row. So they must be one in so many constraints.
const WORTH_ONE_IN: usize = 10;

/// The constraints and inner wires of a fifth power.
#[derive(Clone, Copy)]
pub(crate) struct Power {
    pub(super) square: Square,
    fourth: Square,
    pub(super) fifth: Id,
}

/// A constraint `x * x = wire`, up to constant factors.
#[derive(Clone, Copy)]
pub(super) struct Square {
    pub(super) id: Id,
    wire: Wire,
}

/// The fifth powers whose inner wires occur nowhere else, unless they are too few.
pub(super) fn find<F: Scalar>(r1cs: &R1cs, system: &mut System<F>) -> Vec<Power> {
    let mut occurrences = vec![0_u8; r1cs.labels.len()];
    // By the wire of each square: its constraint, and its root.
    let mut squares = FxHashMap::<Wire, (Id, Polynomial<F>)>::default();
    for (id, sides) in (0..).zip(r1cs.constraints()) {
        let [a, b, c] = sides.map(Polynomial::from);
        for wire in a.wires().chain(b.wires()).chain(c.wires()) {
            occurrences[wire as usize] = occurrences[wire as usize].saturating_add(1);
        }
        if let Some(wire) = single_wire(&c)
            && are_proportional(system, &a, &b)
        {
            squares.insert(wire, (id, a));
        }
    }
    if 3 * squares.len() <= 2 * r1cs.constraint_count as usize / WORTH_ONE_IN {
        return Vec::new();
    }

    let mut power = |fifth: Id, v: &Polynomial<F>, x: &Polynomial<F>| {
        let v = single_wire(v)?;
        let (fourth, u) = squares.get(&v)?;
        let u = single_wire(u)?;
        let (square, root) = squares.get(&u)?;
        let is_inner =
            |wire: Wire, count| occurrences[wire as usize] == count && !system.is_kept(wire);
        (is_inner(v, 2) && is_inner(u, 3) && are_proportional(system, root, x)).then_some(Power {
            square: Square {
                id: *square,
                wire: u,
            },
            fourth: Square {
                id: *fourth,
                wire: v,
            },
            fifth,
        })
    };
    let mut powers = Vec::new();
    for (id, [a, b, _]) in (0..).zip(r1cs.constraints()) {
        let [a, b] = [a, b].map(Polynomial::from);
        powers.extend(power(id, &a, &b).or_else(|| power(id, &b, &a)));
    }
    if 3 * powers.len() <= r1cs.constraint_count as usize / WORTH_ONE_IN {
        powers.clear();
    }
    powers
}

fn single_wire<F: Scalar>(polynomial: &Polynomial<F>) -> Option<Wire> {
    match *polynomial.terms() {
        [(Monomial::Wire(wire), _)] => Some(wire),
        _ => None,
    }
}

fn are_proportional<F: Scalar>(
    system: &mut System<F>,
    a: &Polynomial<F>,
    b: &Polynomial<F>,
) -> bool {
    let inverses = &mut system.inverses;
    a.len() == b.len()
        && !a.variable_terms().is_empty()
        && a.wires().eq(b.wires())
        && inverses.direction(a.terms()) == inverses.direction(b.terms())
}

/// Eliminates the inner wires. `expand` has given each root a single wire.
pub(super) fn join<F: Scalar>(system: &mut System<F>, powers: &[Power]) {
    for power in powers {
        let u = system.solve(power.square.id, power.square.wire);
        let v = system.solve(power.fourth.id, power.fourth.wire);
        let (&[(Monomial::Two([x, _]), square)], &[(_, fourth)]) = (u.terms(), v.terms()) else {
            continue;
        };
        let term = |&(monomial, coefficient): &(Monomial, _)| {
            if monomial.wires().contains(&power.fourth.wire) {
                (Monomial::Fifth(x), coefficient * fourth * square * square)
            } else {
                (monomial, coefficient)
            }
        };
        let joined = system.get(power.fifth).terms().iter().map(term).collect();
        system.replace(power.fifth, joined, None);
        // The solution of `v` has `u`, and the check takes the later elimination first.
        system.eliminate(power.fourth.wire, power.fourth.id, &v);
        system.eliminate(power.square.wire, power.square.id, &u);
    }
}
