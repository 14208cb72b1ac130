//! Writes the most common gates cell by cell. Arrays and iterators of `QuantumCell` move each one several times.

use std::collections::BTreeMap;

use super::stage;
use crate::halo2_proofs::plonk::Assigned::Trivial;
use crate::utils::ScalarField;
use crate::QuantumCell::{self, Constant, Existing, Witness};
use crate::{AssignedValue, Context, ContextTag};

impl<F: ScalarField> Context<F> {
    #[inline(always)]
    pub(crate) fn needs_copies(&self) -> bool {
        !self.witness_gen_only && !stage::is_witness_call()
    }

    #[inline(always)]
    pub(crate) fn put(&mut self, cell: &QuantumCell<F>) {
        match cell {
            Witness(value) => self.put_value(value),
            Constant(value) => self.put_constant(value),
            Existing(cell) => self.put_copy(cell),
            _ => self.put_with_constraint(*cell),
        }
    }

    #[inline(always)]
    fn put_value(&mut self, value: &F) {
        // With the room known to be there, the compiler writes the cell in place.
        self.advice.reserve(1);
        self.advice.push(Trivial(*value));
    }

    #[inline]
    fn put_copy(&mut self, cell: &AssignedValue<F>) {
        match &cell.value {
            Trivial(value) if !self.needs_copies() => self.put_value(value),
            _ => self.put_with_constraint(Existing(*cell)),
        }
    }

    /// A witness call still records each constant once, because `calculate_params` counts the different ones.
    #[inline(never)]
    fn put_constant(&mut self, value: &F) {
        if self.witness_gen_only || stage::is_witness_call() && self.has_recorded(value) {
            self.put_value(value)
        } else {
            self.put_with_constraint(Constant(*value))
        }
    }

    /// Turns on every third selector from `start` on, as far as the cells make whole gates.
    #[inline]
    fn enable_gates(&mut self, start: usize) {
        if !self.witness_gen_only {
            self.selector.resize(start, false);
            for _ in 0..(self.advice.len() - start) / 3 {
                self.selector.extend([true, false, false]);
            }
            self.selector.push(false);
        }
    }

    /// The gate `a + b * c = d`. Returns the cell of `d`.
    #[inline(never)]
    pub(crate) fn put_gate(&mut self, [a, b, c, d]: [&QuantumCell<F>; 4]) -> AssignedValue<F> {
        let start = self.advice.len();
        self.put(a);
        self.put(b);
        self.put(c);
        self.put(d);
        self.enable_gates(start);
        self.get(-1)
    }

    /// Returns whether `right` begins with the constant one, in which case the first product needs no gate.
    pub(crate) fn put_inner_product(
        &mut self,
        mut left: impl Iterator<Item = impl Into<QuantumCell<F>>>,
        right: impl Iterator<Item = QuantumCell<F>>,
    ) -> bool {
        let (start, mut right) = (self.advice.len(), right.fuse());
        let mut factor = right.next();
        let skips_gate = matches!(&factor, Some(Constant(value)) if *value == F::ONE);
        let first = if skips_gate {
            left.next().unwrap().into()
        } else {
            Constant(F::ZERO)
        };
        self.put(&first);
        let (mut sum, mut is_used) = (*first.value(), skips_gate);
        for term in left {
            if std::mem::replace(&mut is_used, true) {
                factor = right.next();
            }
            let Some(factor) = &factor else { break };
            self.put_term(&mut sum, &term.into(), factor);
        }
        self.enable_gates(start);
        skips_gate
    }

    #[inline(never)]
    fn put_term(&mut self, sum: &mut F, left: &QuantumCell<F>, right: &QuantumCell<F>) {
        *sum += *left.value() * right.value();
        self.put(left);
        self.put(right);
        self.put_value(sum);
    }

    /// The inner product with bits of which at most one is set. There must be a bit for each choice.
    pub(crate) fn put_selection(
        &mut self,
        choices: impl Iterator<Item = impl Into<QuantumCell<F>>>,
        mut bits: impl Iterator<Item = AssignedValue<F>>,
    ) -> AssignedValue<F> {
        let (start, mut chosen) = (self.advice.len(), F::ZERO);
        self.put_constant(&F::ZERO);
        for choice in choices {
            let bit = &bits.next().expect("the caller has compared the lengths");
            let choice = choice.into();
            if *bit.value() != F::ZERO {
                chosen = *choice.value();
            }
            self.put(&choice);
            self.put_copy(bit);
            self.put_value(&chosen);
        }
        self.enable_gates(start);
        self.get(-1)
    }
}

/// Adds to a context's list of lookups. That is nearly always the last one, and then no names are compared.
#[inline]
pub(crate) fn add_lookup<T>(all: &mut BTreeMap<ContextTag, Vec<T>>, tag: ContextTag, cells: T) {
    match all.last_entry() {
        Some(last) if std::ptr::eq(last.key().0, tag.0) && last.key().1 == tag.1 => last.into_mut(),
        _ => all.entry(tag).or_default(),
    }
    .push(cells)
}
