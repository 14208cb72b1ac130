//! Gives a module's code the numbers and addresses that it has in the linked module.

use std::convert::Infallible;
use std::ops::Range;

use wasm_encoder::reencode::{self, Reencode};
use wasm_encoder::{Encode as _, InstructionSink, MemArg, ValType};
use wasmparser::Operator;

use super::module::Body;
use super::{ModuleError, WitnessModule};

/// circom's part of the memory.
#[derive(Clone, Copy)]
pub(super) struct Window {
    pub(super) start: u32,
    pub(super) pages: u32,
}

pub(super) struct Relocation {
    /// The new number of each function.
    pub(super) functions: Vec<u32>,
    pub(super) first_type: u32,
    /// Where its functions begin in the table.
    pub(super) first_element: u32,
    pub(super) window: Option<Window>,
    /// The adapter's function that notes which template or function is about to divide.
    pub(super) enter_division: Option<u32>,
}

/// A function of circom after its relocation.
pub(super) struct Moved {
    /// Without the parameters.
    pub(super) locals: Vec<ValType>,
    pub(super) code: Vec<u8>,
    pub(super) steps: Vec<Step>,
}

/// What one instruction has become.
pub(super) struct Step {
    pub(super) bytes: Range<usize>,
    pub(super) flow: Flow,
    /// The number of values on the stack after it.
    pub(super) height: u32,
}

#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Flow {
    Next,
    /// `block`, `loop` or `if`.
    Open,
    Else,
    End,
    /// A branch that leaves at most so many blocks besides its target.
    Branch(u32),
    Return,
}

impl Reencode for Relocation {
    type Error = Infallible;

    fn function_index(&mut self, function: u32) -> Result<u32, reencode::Error> {
        Ok(self.functions[function as usize])
    }

    fn type_index(&mut self, signature: u32) -> Result<u32, reencode::Error> {
        Ok(self.first_type + signature)
    }

    fn mem_arg(&mut self, argument: wasmparser::MemArg) -> Result<MemArg, reencode::Error> {
        Ok(MemArg {
            offset: argument.offset + self.window.map_or(0, |window| window.start.into()),
            align: argument.align.into(),
            target: wasm_encoder::MemArgTarget::Memory(0),
            ordering: None,
        })
    }
}

impl Relocation {
    /// One that changes only the functions' numbers.
    pub(super) fn new(functions: Vec<u32>) -> Self {
        Self {
            functions,
            first_type: 0,
            first_element: 0,
            window: None,
            enter_division: None,
        }
    }

    /// Validates and moves a function of circom.
    pub(super) fn body(
        &mut self,
        circom: &WitnessModule<'_>,
        body: &Body<'_>,
    ) -> Result<Moved, ModuleError> {
        let mut validator = body.validator();
        validator.read_locals(&mut body.code.get_binary_reader())?;
        let mut moved = Moved {
            locals: Vec::new(),
            code: Vec::new(),
            steps: Vec::new(),
        };
        for group in body.code.get_locals_reader()? {
            let (count, kind) = group?;
            moved
                .locals
                .extend(std::iter::repeat_n(self.val_type(kind)?, count as usize));
        }
        let divider = circom
            .dividers
            .binary_search(&body.function)
            .unwrap_or_default();
        let mut operators = body.code.get_operators_reader()?;
        while !operators.eof() {
            let (operator, offset) = operators.read_with_offset()?;
            validator.op(offset, &operator)?;
            let start = moved.code.len();
            if let Some(enter_division) = self
                .enter_division
                .filter(|_| circom.is_division(&operator))
            {
                InstructionSink::new(&mut moved.code)
                    .i32_const(divider as i32)
                    .call(enter_division);
            }
            let flow = Flow::of(&operator);
            self.write(operator, &mut moved.code)?;
            moved.steps.push(Step {
                bytes: start..moved.code.len(),
                flow,
                height: validator.operand_stack_height(),
            });
        }
        operators.finish()?;
        Ok(moved)
    }

    fn write(&mut self, operator: Operator<'_>, code: &mut Vec<u8>) -> Result<(), ModuleError> {
        let mut sink = InstructionSink::new(code);
        match (&operator, self.window) {
            // The window has a fixed size, so that circom's stack cannot grow into the adapter's heap.
            (Operator::MemorySize { .. }, Some(window)) => {
                sink.i32_const(window.pages.cast_signed());
            }
            (Operator::MemoryGrow { .. }, Some(_)) => {
                sink.drop().i32_const(-1);
            }
            (Operator::CallIndirect { type_index, .. }, _) => {
                sink.i32_const(self.first_element.cast_signed()).i32_add();
                sink.call_indirect(0, self.first_type + type_index);
            }
            _ => self.instruction(operator)?.encode(code),
        }
        Ok(())
    }
}

impl Flow {
    fn of(operator: &Operator<'_>) -> Self {
        match *operator {
            Operator::Block { .. } | Operator::Loop { .. } | Operator::If { .. } => Self::Open,
            Operator::Else => Self::Else,
            Operator::End => Self::End,
            Operator::Br { relative_depth } | Operator::BrIf { relative_depth } => {
                Self::Branch(relative_depth)
            }
            Operator::BrTable { .. } => Self::Branch(u32::MAX),
            Operator::Return => Self::Return,
            _ => Self::Next,
        }
    }
}
