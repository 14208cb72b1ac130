//! Joins a sum and its carry into one `i64.add128`.
//!
//! `low = a + b` wraps exactly if `low < a`, and exactly if `low < b`. So `low` and `upper + (low < a)` are the
//! halves of `(a, upper) + (b, 0)`, for any `upper`.

use std::collections::BTreeMap;

use wasm_encoder::Instruction;

use super::block::{Block, Operation, Value, ZERO};
use super::step::Kind;
use crate::limits::HOISTED_DEPTH_MAX;

/// A block's operations while they get their new order.
struct Schedule<'a> {
    /// The operation that gives each value which is not computed yet.
    pending: BTreeMap<Value, &'a Operation>,
    /// For each sum, the pairs of `upper` and `upper + carry`.
    carries: BTreeMap<Value, Vec<(Value, Value)>>,
    placed: Vec<Operation>,
}

/// Returns whether the block has a carry. Only pure operations change places.
pub(super) fn fuse(block: &mut Block) -> bool {
    let operations = block.operations.iter();
    let sources = operations.flat_map(|it| it.outputs.iter().map(move |output| (*output, it)));
    let mut schedule = Schedule {
        pending: sources.collect(),
        carries: BTreeMap::new(),
        placed: Vec::new(),
    };
    for operation in &block.operations {
        match (
            operation.kind,
            &operation.inputs[..],
            &operation.outputs[..],
        ) {
            (Kind::Extend, _, &[carry]) => schedule.note(ZERO, carry, carry),
            (Kind::Add64, &[left, right], &[high]) => {
                schedule.note(left, right, high);
                schedule.note(right, left, high);
            }
            _ => {}
        }
    }
    for operation in &block.operations {
        schedule.place(operation);
    }
    let has_carry = !schedule.carries.is_empty();
    block.operations = schedule.placed;
    has_carry
}

// === impl Schedule ===

impl Schedule<'_> {
    /// Remembers `high = upper + carry`, if `carry` is that of a sum.
    fn note(&mut self, upper: Value, carry: Value, high: Value) {
        let inputs = |value, kind| {
            let source = self.pending.get(&value).filter(|it| it.kind == kind);
            source.map_or(&[][..], |it| &it.inputs)
        };
        if let &[is_below] = inputs(carry, Kind::Extend)
            && let &[low, term] = inputs(is_below, Kind::Below)
            && inputs(low, Kind::Add64).contains(&term)
        {
            self.carries.entry(low).or_default().push((upper, high));
        }
    }

    /// Appends an operation after those that it needs, unless its result is computed already.
    fn place(&mut self, operation: &Operation) {
        if operation
            .outputs
            .iter()
            .any(|it| !self.pending.contains_key(it))
        {
            return;
        }
        let operation = self.fused(operation).unwrap_or_else(|| operation.clone());
        for input in &operation.inputs {
            if let Some(&source) = self.pending.get(input) {
                self.place(source);
            }
        }
        for output in &operation.outputs {
            self.pending.remove(output);
        }
        self.placed.push(operation);
    }

    fn fused(&self, sum: &Operation) -> Option<Operation> {
        let (&[a, b], &[low]) = (&sum.inputs[..], &sum.outputs[..]) else {
            return None;
        };
        // The first pair is the bare carry, which saves the least. A sum with a carry of its own stays a lower half.
        let mut pairs = self.carries.get(&low)?.iter();
        let &(upper, high) = pairs.rfind(|(upper, high)| {
            !self.carries.contains_key(high) && self.is_ready(*upper, HOISTED_DEPTH_MAX)
        })?;
        let (inputs, outputs) = ([a, upper, b, ZERO], [low, high]);
        Some(Operation::new(
            Kind::Arithmetic,
            &Instruction::I64Add128,
            &inputs,
            &outputs,
        ))
    }

    /// Whether a value can be computed now, without an effect and without a sum that has a carry.
    fn is_ready(&self, value: Value, depth: u32) -> bool {
        self.pending.get(&value).is_none_or(|source| {
            depth > 0
                && source.kind.is_pure()
                && !self.carries.contains_key(&value)
                && source.inputs.iter().all(|it| self.is_ready(*it, depth - 1))
        })
    }
}
