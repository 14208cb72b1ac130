//! Repairs a miscompilation of the upper half of 128-bit arithmetic.
//!
//! Plugins are compiled with instructions such as `i64.mul_wide_u`, which have two results; field arithmetic is
//! several times slower without them. LLVM 22, which Rust 1.95 has, sometimes reads the second result too early:
//!
//! ```text
//! local.get $high    the old value, and it waits on the stack
//! …
//! i64.mul_wide_u
//! local.set $high    the new value, which was meant
//! ```
//!
//! So `(x >> 64) as u64 ^ x as u64 >> 3` of a `u128`, or a checked product of two `i64`, came out wrong in the
//! sandbox alone. (Reported as <https://github.com/llvm/llvm-project/issues/199910>.) Such a read
//! can be recognised, because in correct code two live values never share a local. Each such read
//! is repeated once the value is available. A module without such reads is unchanged.

mod lower;

use wasm_encoder::{Encode as _, Instruction, ValType};
use wasmparser::{
    FuncValidator, FuncValidatorAllocations, FunctionBody, Operator, Parser, Payload, ValidPayload,
    Validator, ValidatorResources, WasmFeatures,
};

pub use self::lower::lower_wide_arithmetic;
use crate::error::Cause;

/// Returns a function's new body, if it changes. The validator has read the function's locals.
type Rewrite = fn(
    &[u8],
    &mut FuncValidator<ValidatorResources>,
    &FunctionBody<'_>,
) -> Result<Option<Vec<u8>>, Cause>;

/// The module as its sources mean it, or `None` if nothing in it is wrong.
pub(crate) fn mend(module: &[u8]) -> Result<Option<Vec<u8>>, Cause> {
    rewrite(module, function_mended)
}

/// The module with new bodies of its functions, or `None` if none changes.
fn rewrite(module: &[u8], each: Rewrite) -> Result<Option<Vec<u8>>, Cause> {
    let mut validator = Validator::new_with_features(WasmFeatures::all());
    let mut allocations = FuncValidatorAllocations::default();
    let mut rewritten = wasm_encoder::Module::new();
    let mut code = wasm_encoder::CodeSection::new();
    let mut functions_left = 0;
    let mut changed = false;
    for payload in Parser::new(0).parse_all(module) {
        let payload = payload?;
        let checked = validator.payload(&payload)?;
        if let ValidPayload::Func(function, body) = checked {
            let mut state = function.into_validator(allocations);
            state.read_locals(&mut body.get_binary_reader())?;
            let new = each(module, &mut state, &body)?;
            allocations = state.into_allocations();
            changed |= new.is_some();
            code.raw(new.as_deref().unwrap_or(&module[body.range()]));
            functions_left -= 1;
            if functions_left == 0 {
                rewritten.section(&code);
            }
        } else if let Payload::CodeSectionStart { count, .. } = payload {
            functions_left = count;
        } else if let Some((id, range)) = payload.as_section() {
            let data = &module[range];
            rewritten.section(&wasm_encoder::RawSection { id, data });
        }
    }
    Ok(changed.then(|| rewritten.finish()))
}

/// A body with the locals of an old one, then these, and this code.
fn body_with_locals(
    module: &[u8],
    old: &FunctionBody<'_>,
    locals: &[ValType],
    code: &[u8],
) -> Result<Vec<u8>, Cause> {
    let groups = old.get_locals_reader()?;
    let end = old.get_operators_reader()?.original_position();
    let mut new = Vec::new();
    (groups.get_count() + u32::try_from(locals.len())?).encode(&mut new);
    new.extend_from_slice(&module[groups.original_position()..end]);
    for kind in locals {
        1_u32.encode(&mut new);
        kind.encode(&mut new);
    }
    new.extend_from_slice(code);
    Ok(new)
}

fn function_mended(
    module: &[u8],
    state: &mut FuncValidator<ValidatorResources>,
    body: &FunctionBody<'_>,
) -> Result<Option<Vec<u8>>, Cause> {
    let mut operators = body.get_operators_reader()?;
    let begin = operators.original_position();

    // Reads of locals whose values wait on the stack: the place there, and the local.
    let mut waiting: Vec<(u32, u32)> = Vec::new();
    let mut spare = Spare::from(state.len_locals());
    let mut code = Vec::new();
    let mut copied = begin;
    let mut after_wide = false;
    while !operators.eof() {
        let (operator, offset) = operators.read_with_offset()?;
        let height = state.operand_stack_height();
        let arity = operator.operator_arity(&*state);
        let (taken, _) = arity.ok_or("an instruction takes an unknown number of values")?;
        waiting.retain(|(place, _)| place.saturating_add(taken) < height);
        state.op(offset, &operator)?;
        match operator {
            Operator::LocalGet { local_index } => waiting.push((height, local_index)),
            Operator::LocalSet { local_index } if after_wide => {
                for &(place, _) in waiting.iter().filter(|read| read.1 == local_index) {
                    code.extend_from_slice(&module[copied..operators.original_position()]);
                    copied = operators.original_position();
                    spare.read_again(local_index, &above(state, place)?, &mut code);
                }
            }
            _ => {}
        }
        after_wide = match operator {
            Operator::I64MulWideU
            | Operator::I64MulWideS
            | Operator::I64Add128
            | Operator::I64Sub128 => true,
            Operator::LocalSet { .. } => after_wide,
            _ => false,
        };
    }
    if copied == begin {
        return Ok(None);
    }
    code.extend_from_slice(&module[copied..body.range().end]);
    body_with_locals(module, body, &spare.types, &code).map(Some)
}

/// The types of the values above a place on the stack, the uppermost first.
fn above(state: &FuncValidator<ValidatorResources>, place: u32) -> Result<Vec<ValType>, Cause> {
    let count = state.operand_stack_height() - place - 1;
    let kind = |depth| match state.get_operand_type(depth).flatten() {
        Some(wasmparser::ValType::I32) => Ok(ValType::I32),
        Some(wasmparser::ValType::I64) => Ok(ValType::I64),
        Some(wasmparser::ValType::F32) => Ok(ValType::F32),
        Some(wasmparser::ValType::F64) => Ok(ValType::F64),
        other => Err(format!("the stack holds {other:?} above 128-bit arithmetic").into()),
    };
    (0..usize::try_from(count)?).map(kind).collect()
}

/// Locals that a function gets for what stands above a value on the stack while that is replaced.
struct Spare {
    /// The index of the first one.
    first: u32,
    types: Vec<ValType>,
}

// === impl Spare ===

impl From<u32> for Spare {
    fn from(first: u32) -> Self {
        Self {
            first,
            types: Vec::new(),
        }
    }
}

impl Spare {
    /// Puts the present value of a local in place of the one below these types.
    fn read_again(&mut self, local: u32, above: &[ValType], code: &mut Vec<u8>) {
        let mut kept = Vec::with_capacity(above.len());
        for kind in above {
            let index = self.free(*kind, &kept);
            Instruction::LocalSet(index).encode(code);
            kept.push(index);
        }
        Instruction::Drop.encode(code);
        Instruction::LocalGet(local).encode(code);
        for index in kept.into_iter().rev() {
            Instruction::LocalGet(index).encode(code);
        }
    }

    /// A local of this type that is not in use.
    fn free(&mut self, kind: ValType, used: &[u32]) -> u32 {
        let mut all = (self.first..).zip(&self.types);
        let found = all.find(|(index, has)| **has == kind && !used.contains(index));
        if let Some((index, _)) = found {
            return index;
        }
        self.types.push(kind);
        self.first + u32::try_from(self.types.len()).unwrap_or(u32::MAX) - 1
    }
}

#[cfg(test)]
mod tests {
    //! Tests of which reads are repeated. `host/sandbox/runtime/tests` checks that plugins compute the same
    //! as native code.
    #![allow(clippy::unwrap_used, reason = "a test that cannot go on fails")]

    use super::mend;

    /// A function with these locals: an `i32`, three `i64`, an `f32`.
    fn module(code: &str) -> Vec<u8> {
        let text =
            format!("(module (func (param i32 i64 i64) (result i64) (local i64 f32) {code}))");
        wat::parse_str(text).unwrap()
    }

    #[test]
    fn a_second_result_that_is_read_too_early_is_read_again() {
        let wrong = "local.get 3 local.get 0 local.get 1 local.get 2 i64.mul_wide_u local.set 3";
        let rest = "i64.eqz i32.add drop";
        let again = "local.set 5 local.set 6 drop local.get 3 local.get 6 local.get 5";
        let mended = mend(&module(&format!("{wrong} {rest}"))).unwrap().unwrap();
        let text = format!(
            "(module (func (param i32 i64 i64) (result i64) (local i64 f32 i64 i32) \
             {wrong} {again} {rest}))"
        );
        assert_eq!(mended, wat::parse_str(text).unwrap());
    }

    #[test]
    fn right_code_stays_as_it_is() {
        for right in [
            // The old value is meant: nothing is stored in its place.
            "local.get 3 local.get 1 local.get 2 i64.mul_wide_s drop i64.xor",
            // It has been taken from the stack before.
            "local.get 3 i64.eqz drop local.get 1 local.get 2 i64.mul_wide_u local.set 3",
            // An ordinary instruction has one result, and its local may be an old one.
            "local.get 3 local.get 1 local.get 2 i64.add local.set 3",
        ] {
            assert_eq!(mend(&module(right)).unwrap(), None, "{right}");
        }
    }
}
