//! Decodes a function's instructions, with their types and their places on the operand stack.

use wasm_encoder::ValType;
use wasmparser::{FunctionBody, Operator};

use super::State;
use crate::error::Cause;

/// One instruction.
pub(super) struct Step<'a> {
    pub(super) kind: Kind,
    pub(super) bytes: &'a [u8],
    /// The number of values on the stack that it leaves alone.
    pub(super) floor: u32,
    /// Types of its operands and its result. A boundary's may be missing.
    pub(super) operands: Vec<ValType>,
    pub(super) result: Option<ValType>,
}

/// What the rules know of an instruction.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Kind {
    /// Control flow, dead code, or an instruction with several results or other values than numbers.
    Boundary,
    Get(u32),
    Set(u32),
    Tee(u32),
    GetGlobal(u32),
    SetGlobal(u32),
    Const32(i32),
    Const64(i64),
    Add32,
    Sub32,
    Add64,
    /// `i64.lt_u`
    Below,
    /// `i64.extend_i32_u`
    Extend,
    /// Other arithmetic that cannot trap.
    Arithmetic,
    /// `i64.load` with its offset.
    Load(u64),
    /// Another load or store of at most eight bytes, with its offset.
    Access(u64),
    /// A call of `__multi3`, with its result's offset in the frame if that slot is private.
    Product {
        slot: Option<u64>,
    },
    /// A load from a private slot, with its offset in the frame.
    Half(u64),
    Other,
}

// === impl Kind ===

impl Kind {
    /// Whether the instruction may be moved, or left out if its result is unused.
    pub(super) fn is_pure(self) -> bool {
        use Kind::{Add32, Add64, Arithmetic, Below, Extend, Sub32};
        matches!(self, Add32 | Add64 | Arithmetic | Below | Extend | Sub32)
    }

    fn of(operator: &Operator<'_>, multi3: u32) -> Self {
        use Operator as O;
        match *operator {
            O::Block { .. }
            | O::Loop { .. }
            | O::If { .. }
            | O::Else
            | O::End
            | O::Br { .. }
            | O::BrIf { .. }
            | O::BrTable { .. }
            | O::Return
            | O::Unreachable => Self::Boundary,
            O::LocalGet { local_index } => Self::Get(local_index),
            O::LocalSet { local_index } => Self::Set(local_index),
            O::LocalTee { local_index } => Self::Tee(local_index),
            O::GlobalGet { global_index } => Self::GetGlobal(global_index),
            O::GlobalSet { global_index } => Self::SetGlobal(global_index),
            O::I32Const { value } => Self::Const32(value),
            O::I64Const { value } => Self::Const64(value),
            O::I32Add => Self::Add32,
            O::I32Sub => Self::Sub32,
            O::I64Add => Self::Add64,
            O::I64LtU => Self::Below,
            O::I64ExtendI32U => Self::Extend,
            O::I64Sub | O::I64Mul | O::I64And | O::I64ShrU | O::I64ShrS => Self::Arithmetic,
            O::I64Load { memarg } => Self::Load(memarg.offset),
            O::I32Load { memarg }
            | O::I32Load8U { memarg }
            | O::I32Load16U { memarg }
            | O::I64Load8U { memarg }
            | O::I64Load32U { memarg }
            | O::I32Store { memarg }
            | O::I32Store8 { memarg }
            | O::I32Store16 { memarg }
            | O::I64Store { memarg }
            | O::I64Store8 { memarg }
            | O::I64Store32 { memarg } => Self::Access(memarg.offset),
            O::Call { function_index } if function_index == multi3 => Self::Product { slot: None },
            _ => Self::Other,
        }
    }
}

/// The instructions of a function in WebAssembly 2.0.
pub(super) fn decode<'a>(
    module: &'a [u8],
    state: &mut State,
    body: &FunctionBody<'_>,
    multi3: u32,
) -> Result<Vec<Step<'a>>, Cause> {
    let mut steps = Vec::new();
    let mut operators = body.get_operators_reader()?;
    while !operators.eof() {
        let (operator, offset) = operators.read_with_offset()?;
        let arity = operator.operator_arity(&*state);
        let (takes, gives) = arity.ok_or("an instruction takes an unknown number of values")?;
        let is_dead = state.get_control_frame(0).is_none_or(|it| it.unreachable);
        let floor = state.operand_stack_height().saturating_sub(takes);
        let operands = numbers(state, takes);
        state.op(offset, &operator)?;
        let results = numbers(state, gives);
        let is_plain = !is_dead && gives <= 1 && operands.is_some() && results.is_some();
        steps.push(Step {
            kind: if is_plain {
                Kind::of(&operator, multi3)
            } else {
                Kind::Boundary
            },
            bytes: &module[offset..operators.original_position()],
            floor: floor.min(state.operand_stack_height()),
            operands: operands.unwrap_or_default(),
            result: results.and_then(|mut types| types.pop()),
        });
    }
    Ok(steps)
}

/// The types of the uppermost values, the top last, if all are numbers.
fn numbers(state: &State, count: u32) -> Option<Vec<ValType>> {
    let number = |depth| match state.get_operand_type(depth)?? {
        wasmparser::ValType::I32 => Some(ValType::I32),
        wasmparser::ValType::I64 => Some(ValType::I64),
        wasmparser::ValType::F32 => Some(ValType::F32),
        wasmparser::ValType::F64 => Some(ValType::F64),
        _ => None,
    };
    (0..count as usize).rev().map(number).collect()
}
