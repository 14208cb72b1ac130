//! Reads code without branches as operations on values that never change, and inlines its products.

use std::collections::BTreeMap;

use wasm_encoder::{Encode as _, Instruction, MemArg, ValType};

use super::frame::HALF;
use super::step::{Kind, Step};
use crate::error::Cause;

/// An operand. Equal values hold the same number.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Value {
    /// What a local held at the start of the block.
    Local(u32),
    Const32(i32),
    Const64(i64),
    /// A result, or a value from the stack: an index into [`Block::types`].
    Computed(usize),
}

pub(super) const ZERO: Value = Value::Const64(0);

/// An instruction with named operands and results.
#[derive(Clone)]
pub(super) struct Operation {
    pub(super) kind: Kind,
    pub(super) code: Vec<u8>,
    pub(super) inputs: Vec<Value>,
    pub(super) outputs: Vec<Value>,
}

/// The code between two boundaries.
#[derive(Default)]
pub(super) struct Block {
    pub(super) types: Vec<ValType>,
    /// Values that it takes from the stack, the top first.
    pub(super) taken: Vec<Value>,
    pub(super) operations: Vec<Operation>,
    /// Values that it leaves on the stack, the top last.
    pub(super) stack: Vec<Value>,
    /// The last value of each local that it sets.
    pub(super) locals: BTreeMap<u32, Value>,
}

// === impl Operation ===

impl Operation {
    pub(super) fn new(
        kind: Kind,
        instruction: &Instruction<'_>,
        inputs: &[Value],
        outputs: &[Value],
    ) -> Self {
        let mut code = Vec::new();
        instruction.encode(&mut code);
        Self {
            kind,
            code,
            inputs: inputs.to_vec(),
            outputs: outputs.to_vec(),
        }
    }
}

// === impl Block ===

impl Block {
    pub(super) fn read(steps: &[Step<'_>]) -> Result<Self, Cause> {
        let mut block = Self::default();
        let mut halves = BTreeMap::new();
        for step in steps {
            let mut inputs = Vec::from_iter(step.operands.iter().rev().map(|it| block.pop(*it)));
            inputs.reverse();
            let result = match (step.kind, &inputs[..]) {
                (Kind::Const32(number), _) => Some(Value::Const32(number)),
                (Kind::Const64(number), _) => Some(Value::Const64(number)),
                (Kind::Get(local), _) => {
                    Some(*block.locals.get(&local).unwrap_or(&Value::Local(local)))
                }
                (Kind::Set(local) | Kind::Tee(local), &[value]) => {
                    block.locals.insert(local, value);
                    step.result.map(|_| value)
                }
                (Kind::Product { slot }, &[address, a_low, a_high, b_low, b_high]) => {
                    let [low, high] = block.multiply([a_low, a_high], [b_low, b_high]);
                    match slot {
                        Some(slot) => halves.extend([(slot, low), (slot + HALF, high)]),
                        None => block.store(address, [low, high]),
                    }
                    None
                }
                (Kind::Half(offset), _) => Some(
                    *halves
                        .get(&offset)
                        .ok_or("a private slot is read too early")?,
                ),
                (kind, _) => {
                    let result = step.result.map(|it| block.value(it));
                    let (code, outputs) = (step.bytes.to_vec(), Vec::from_iter(result));
                    block.operations.push(Operation {
                        kind,
                        code,
                        inputs,
                        outputs,
                    });
                    result
                }
            };
            block.stack.extend(result);
        }
        Ok(block)
    }

    fn value(&mut self, of: ValType) -> Value {
        self.types.push(of);
        Value::Computed(self.types.len() - 1)
    }

    fn pop(&mut self, of: ValType) -> Value {
        self.stack.pop().unwrap_or_else(|| {
            let value = self.value(of);
            self.taken.push(value);
            value
        })
    }

    /// Modulo 2^128, `a * b` is `a_low * b_low + 2^64 * (a_high * b_low + b_high * a_low)`.
    fn multiply(&mut self, [a_low, a_high]: [Value; 2], [b_low, b_high]: [Value; 2]) -> [Value; 2] {
        let [low, mut high] = self.compute(&Instruction::I64MulWideU, [a_low, b_low]);
        for factors in [[a_high, b_low], [b_high, a_low]] {
            if !factors.contains(&ZERO) {
                let [term] = self.compute(&Instruction::I64Mul, factors);
                [high] = self.compute(&Instruction::I64Add, [high, term]);
            }
        }
        [low, high]
    }

    fn compute<const N: usize>(
        &mut self,
        instruction: &Instruction<'_>,
        inputs: [Value; 2],
    ) -> [Value; N] {
        let outputs = [(); N].map(|()| self.value(ValType::I64));
        let operation = Operation::new(Kind::Arithmetic, instruction, &inputs, &outputs);
        self.operations.push(operation);
        outputs
    }

    fn store(&mut self, address: Value, [low, high]: [Value; 2]) {
        for (offset, half) in [(0, low), (HALF, high)] {
            let store = Instruction::I64Store(MemArg {
                offset,
                align: 3,
                memory_index: 0,
            });
            let operation = Operation::new(Kind::Other, &store, &[address, half], &[]);
            self.operations.push(operation);
        }
    }
}
