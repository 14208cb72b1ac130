//! The constraints while the passes change them, with a record of each change for the certificate.
//!
//! There are three changes: a new wire with its definition, a multiple of one constraint added to another, and a wire
//! that is solved for and substituted everywhere. Each keeps the R1CS's solutions, and only these.

use aureole_circom_check::{R1cs, Scalar, Step, Term};
use aureole_circom_tables::Wire;
use smallvec::SmallVec;

use crate::cover;
use crate::polynomial::{Inverses, Monomial, Polynomial};

/// The number of a constraint. Those of the R1CS come first, and the definitions of added wires follow.
pub(crate) type Id = u32;

/// The passes leave a longer constraint as it is: to change each of its terms would take quadratic time.
pub(crate) const TERMS_MAX: usize = 1024;

pub(crate) struct System<F> {
    /// Each must be zero. A constraint that was used up is empty.
    constraints: Vec<Polynomial<F>>,
    costs: Vec<Option<i64>>,
    /// For each wire, the constraints in which it occurs, and perhaps some in which it once did.
    uses: Vec<SmallVec<Id, 4>>,
    /// The wires up to this one are the main component's inputs and outputs. They stay, so that reports can name them.
    last_kept: Wire,
    pub(crate) circom_wires: Wire,
    /// The definition of each added wire.
    pub(crate) added: Vec<Polynomial<F>>,
    /// In the order of their elimination.
    pub(crate) solutions: Vec<(Wire, Vec<Term>)>,
    /// In the order in which they were added. The check undoes them.
    pub(crate) steps: Vec<Step>,
    pub(crate) inverses: Inverses<F>,
}

/// An added wire, and the constraint `wire - definition`.
#[derive(Clone, Copy)]
pub(crate) struct Added {
    pub(crate) wire: Wire,
    pub(crate) id: Id,
}

impl<F: Scalar> System<F> {
    /// A system in which each constraint of the R1CS is still empty.
    pub(crate) fn new(r1cs: &R1cs) -> Self {
        let last_input = u64::from(r1cs.public_signals()) + u64::from(r1cs.private_inputs);
        let kept = r1cs.labels[1..]
            .iter()
            .take_while(|&&label| label <= last_input);
        Self {
            constraints: vec![Polynomial::default(); r1cs.constraint_count as usize],
            costs: vec![None; r1cs.constraint_count as usize],
            uses: vec![SmallVec::new(); r1cs.labels.len()],
            last_kept: r1cs.public_signals().max(kept.count() as Wire),
            circom_wires: r1cs.wires(),
            added: Vec::new(),
            solutions: Vec::new(),
            steps: Vec::new(),
            inverses: Inverses::default(),
        }
    }

    pub(crate) fn wires(&self) -> Wire {
        self.uses.len() as Wire
    }

    pub(crate) fn ids(&self) -> std::ops::Range<Id> {
        0..self.constraints.len() as Id
    }

    pub(crate) fn get(&self, id: Id) -> &Polynomial<F> {
        &self.constraints[id as usize]
    }

    pub(crate) fn is_kept(&self, wire: Wire) -> bool {
        wire <= self.last_kept
    }

    pub(crate) fn cost(&mut self, id: Id) -> i64 {
        let polynomial = &self.constraints[id as usize];
        *self.costs[id as usize].get_or_insert_with(|| cover::cost(polynomial))
    }

    pub(crate) fn set(&mut self, id: Id, polynomial: Polynomial<F>) {
        self.note_uses(id, polynomial.wires());
        self.replace(id, polynomial, None);
    }

    /// As [`Self::set`], for a caller that has noted the new wires' uses.
    pub(crate) fn replace(&mut self, id: Id, polynomial: Polynomial<F>, cost: Option<i64>) {
        self.constraints[id as usize] = polynomial;
        self.costs[id as usize] = cost;
    }

    pub(crate) fn note_uses(&mut self, id: Id, wires: impl IntoIterator<Item = Wire>) {
        for wire in wires {
            let uses = &mut self.uses[wire as usize];
            if uses.last() != Some(&id) {
                uses.push(id);
            }
        }
    }

    /// At least the number of [`Self::users`], without the work of finding them.
    pub(crate) fn users_at_most(&self, wire: Wire) -> usize {
        self.uses[wire as usize].len()
    }

    /// The constraints in which a wire occurs, in their order.
    pub(crate) fn users(&mut self, wire: Wire) -> SmallVec<Id, 4> {
        let uses = &mut self.uses[wire as usize];
        uses.sort_unstable();
        uses.dedup();
        uses.retain(|id| {
            let polynomial = &self.constraints[*id as usize];
            // To search the products of a long constraint for each of its wires would take quadratic time.
            polynomial.len() > TERMS_MAX || polynomial.has_term(wire) || polynomial.has_factor(wire)
        });
        uses.clone()
    }

    /// Adds a wire that equals a linear combination.
    pub(crate) fn add_wire(&mut self, definition: Polynomial<F>) -> Added {
        let added = Added {
            wire: self.wires(),
            id: self.ids().end,
        };
        self.uses.push(SmallVec::new());
        self.constraints.push(Polynomial::default());
        self.costs.push(None);
        let wire = Polynomial::from_iter([(Monomial::Wire(added.wire), F::ONE)]);
        self.set(added.id, wire.plus(-F::ONE, &definition));
        self.added.push(definition);
        added
    }

    /// Records that `factor` times the constraint `other` was added to the constraint `id`.
    pub(crate) fn note_sum(&mut self, id: Id, other: Id, factor: &Polynomial<F>) {
        self.steps.push(Step {
            fact: id,
            other,
            factor: factor.for_certificate(),
        });
    }

    /// Removes the constraint that gave a wire's solution. No other constraint may have the wire any more.
    pub(crate) fn eliminate(&mut self, wire: Wire, pivot: Id, solution: &Polynomial<F>) {
        self.replace(pivot, Polynomial::default(), Some(0));
        self.uses[wire as usize] = SmallVec::new();
        self.solutions.push((wire, solution.for_certificate()));
    }

    pub(crate) fn solve(&mut self, pivot: Id, wire: Wire) -> Polynomial<F> {
        self.constraints[pivot as usize].solved_for(wire, &mut self.inverses)
    }
}
