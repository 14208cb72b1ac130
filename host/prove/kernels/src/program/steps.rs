//! A program as the steps that a device runs.

use super::{Operand, Operation, Program};
use crate::{
    Column, Field,
    device::{Formula, Step, Value},
};

impl<F: Field> Program<F> {
    /// Computes the outputs on their device. With `adds`, each is added to what its column has.
    pub(super) fn run_on_device<'a>(
        &self,
        outputs: &[Column<F>],
        adds: bool,
        constants: &[F],
        column: &dyn Fn(usize) -> &'a Column<F>,
    ) {
        let cell = |index, rotation| Value::Column(&column(index).on_device().memory, rotation);
        // A device reads a rotated column where it is, so a register may only stand for one.
        let mut registers = Vec::from_iter((0..self.registers).map(Value::Register));
        let value = |registers: &[Value<'a>], operand| match operand {
            Operand::Register(register) => registers[register as usize],
            Operand::Column(index) => cell(index as usize, 0),
            Operand::Constant(index) => Value::Constant(constants[index as usize].montgomery()),
        };
        let mut steps: Vec<Step<'_>> = Vec::new();
        for instruction in &self.instructions {
            let value = |operand| value(&registers, operand);
            let formula = match instruction.operation {
                Operation::Rotate { column, rotation } => {
                    registers[instruction.register] = cell(column, rotation);
                    continue;
                }
                Operation::Add(both) | Operation::AddFactor(both) => Formula::Add(both.map(value)),
                Operation::Sub(both) | Operation::SubFactor(both) => Formula::Sub(both.map(value)),
                Operation::Mul(both) => Formula::Mul(both.map(value)),
                Operation::Square(a) => Formula::Mul([value(a); 2]),
                Operation::MulPair(all) => Formula::MulPair(all.map(value)),
            };
            registers[instruction.register] = Value::Register(instruction.register);
            steps.push((formula, registers[instruction.register]));
        }
        for (output, operand) in outputs.iter().zip(&self.outputs) {
            let (target, result) = (output.on_device().value(), value(&registers, *operand));
            match adds {
                true => steps.push((Formula::Add([result, target]), target)),
                false => steps.push((Formula::Copy(result), target)),
            }
        }
        let first = outputs[0].on_device();
        first.device.run(first.rows, &steps);
    }
}
