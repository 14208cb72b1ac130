//! Turns a program's steps into the instructions of the interpreting kernel.

use aureole_gpu_kernels::program::{Instruction, Operation, Place, Run};
use aureole_kernels::device::{Formula, Step, Value};

use crate::{Gpu, gpu, scalar};

/// The threads of a program with registers. They fill the largest cards, and their registers stay in the cache.
const THREADS_MAX: usize = 1 << 16;

/// The most values of all registers together, 1 GiB. A program with more registers gets fewer threads.
const REGISTER_VALUES_MAX: usize = 1 << 25;

fn parts<'a, 'v>(formula: &'a Formula<'v>) -> (Operation, &'a [Value<'v>]) {
    match formula {
        Formula::Copy(a) => (Operation::Copy, std::slice::from_ref(a)),
        Formula::Add(both) => (Operation::Add, both),
        Formula::Sub(both) => (Operation::Sub, both),
        Formula::Mul(both) => (Operation::Mul, both),
        Formula::MulPair(all) => (Operation::MulPair, all),
    }
}

fn register(value: &Value<'_>) -> Option<usize> {
    match value {
        Value::Register(register) => Some(*register),
        _ => None,
    }
}

/// Whether a step's operand is the result of the step before it, which a thread still has at hand.
fn is_last_result(steps: &[Step<'_>], step: usize, operand: &Value<'_>) -> bool {
    step > 0 && register(operand).is_some_and(|it| register(&steps[step - 1].1) == Some(it))
}

/// For each step whether its result must go to memory, and how many registers those results need.
fn stores(steps: &[Step<'_>]) -> (Vec<bool>, usize) {
    let all = steps
        .iter()
        .filter_map(|(_, target)| register(target))
        .max();
    let mut is_awaited = vec![false; all.map_or(0, |last| last + 1)];
    let (mut stores, mut registers) = (vec![true; steps.len()], 0);
    for (step, (formula, target)) in steps.iter().enumerate().rev() {
        if let Some(target) = register(target) {
            stores[step] = std::mem::take(&mut is_awaited[target]);
        }
        let operands = parts(formula).1.iter();
        for read in operands
            .filter(|it| !is_last_result(steps, step, it))
            .filter_map(register)
        {
            (is_awaited[read], registers) = (true, registers.max(read + 1));
        }
    }
    (stores, registers)
}

impl Gpu {
    pub(crate) fn run_steps(&self, rows: usize, steps: &[Step<'_>]) {
        if rows == 0 {
            return;
        }
        let (stores, count) = stores(steps);
        let threads = match REGISTER_VALUES_MAX.checked_div(count) {
            None => rows,
            Some(fitting) => 1 << rows.min(THREADS_MAX).min(fitting.max(1)).ilog2(),
        };
        let registers = self.allocate(count * threads);
        let operands = steps.iter().flat_map(|(formula, _)| parts(formula).1);
        let constants = self.upload(&Vec::from_iter(operands.filter_map(|value| match value {
            Value::Constant(words) => Some(scalar(*words)),
            _ => None,
        })));

        // The constants are met in the same order again.
        let mut next_constant = 0;
        let mut place = |value| {
            let (values, rotation, mask) = match value {
                Value::Register(at) => {
                    (registers.all().part(at * threads, threads), 0, threads - 1)
                }
                Value::Column(column, 0) => (gpu::rows(column), 0, usize::MAX),
                // Columns with rotations have 2^k rows.
                Value::Column(column, by) => (gpu::rows(column), by.cast_unsigned(), rows - 1),
                Value::Constant(_) => {
                    next_constant += 1;
                    (constants.all().part(next_constant - 1, 1), 0, 0)
                }
            };
            Place {
                values,
                rotation,
                mask: mask as u32,
            }
        };
        let instructions = steps.iter().enumerate().map(|(step, (formula, target))| {
            let ((operation, values), mut operands) = (parts(formula), [Place::LAST; 4]);
            for (operand, value) in operands.iter_mut().zip(values) {
                if !is_last_result(steps, step, value) {
                    *operand = place(*value);
                }
            }
            Instruction {
                operation,
                operands,
                target: if stores[step] {
                    place(*target)
                } else {
                    Place::LAST
                },
            }
        });
        let instructions = self.upload(&Vec::from_iter(instructions));
        self.launch(Run {
            instructions: instructions.all(),
            rows,
            threads,
        });
    }
}
