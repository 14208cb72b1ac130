//! Puts WebAssembly's instructions for 128-bit products and sums into a module that was compiled without them.
//!
//! Field arithmetic is six times slower without these instructions. But LLVM 22 sometimes reads their second
//! result too early (<https://github.com/llvm/llvm-project/issues/199910>), and such code cannot be told from
//! correct code. So the compiler never gets the feature, and three rules rewrite its plain output:
//!
//! | plain code | becomes | in |
//! |---|---|---|
//! | a call of `__multi3`, which stores a product | `i64.mul_wide_u`, and two stores | `block` |
//! | these stores and their loads, in a private slot of the stack frame | the values themselves | `frame` |
//! | `low = a + b` and `high = h + (low < a)` | `i64.add128` of `(a, h)` and `(b, 0)` | `carries` |
//!
//! Code that fits no rule keeps its instructions. `host/sandbox/runtime/tests` compares random functions with
//! their native build.

mod block;
mod carries;
mod emit;
mod frame;
mod step;

use sha2::{Digest as _, Sha256};
use wasm_encoder::{Encode as _, ValType};
use wasmparser::{
    FuncValidator, FuncValidatorAllocations, FunctionBody, Operator, Parser, Payload, ValidPayload,
    Validator, ValidatorResources, WasmFeatures,
};

use self::block::Block;
use self::emit::Locals;
use self::step::{Kind, Step};
use crate::error::Cause;
use crate::limits::ADDED_LOCALS_MAX;

type State = FuncValidator<ValidatorResources>;

/// SHA-256 of the body of `__multi3(result, a_low, a_high, b_low, b_high)` in Rust's standard library, and its
/// number of parameters and locals. A test fails if a new toolchain has another body: add that one.
const MULTI3: [(&str, u32); 1] = [(
    "29e3afdce382a0d12f23600a5aba649983589c1335710a32769b608320380102",
    11,
)];

/// Returns a module that computes the same with the wide-arithmetic proposal.
///
/// A module is unchanged if it lacks Rust's `__multi3`, or uses more than WebAssembly 2.0 with threads.
///
/// # Errors
/// If the bytes are not a valid module.
pub fn raise_wide_arithmetic(module: &[u8]) -> Result<Vec<u8>, Cause> {
    let mut multi3 = None;
    let unchanged = rewrite(module, |state, body| {
        let digest = hex::encode(Sha256::digest(body.as_bytes()));
        if MULTI3.contains(&(&digest, state.len_locals())) {
            multi3 = Some(state.index());
        }
        Ok(None)
    })?;
    // Later proposals have more ways to leave a block than `step` knows.
    let mut known = Validator::new_with_features(WasmFeatures::WASM2 | WasmFeatures::THREADS);
    let Some(multi3) = multi3.filter(|_| known.validate_all(module).is_ok()) else {
        return Ok(unchanged);
    };
    rewrite(module, |state, body| {
        let mut steps = step::decode(module, state, body, multi3)?;
        frame::mark_private_slots(&mut steps);
        let mut locals = Locals::after(state.len_locals());
        let code = raised(&steps, &mut locals)?;
        code.filter(|_| locals.added().len() <= ADDED_LOCALS_MAX)
            .map(|code| body_with_locals(module, body, locals.added(), &code))
            .transpose()
    })
}

/// Returns a module that computes the same without the wide-arithmetic proposal.
///
/// # Errors
/// If the bytes are not a valid module.
pub fn lower_wide_arithmetic(module: &[u8]) -> Result<Vec<u8>, Cause> {
    let lowered = aureole_lower::lower(module, None)?;
    let features = WasmFeatures::all().difference(WasmFeatures::WIDE_ARITHMETIC);
    Validator::new_with_features(features).validate_all(&lowered)?;
    Ok(lowered)
}

/// A function's new code, if a rule applies to one of its blocks.
fn raised(steps: &[Step<'_>], locals: &mut Locals) -> Result<Option<Vec<u8>>, Cause> {
    let (mut code, mut changed) = (Vec::new(), false);
    for steps in steps.chunk_by(|a, b| a.kind != Kind::Boundary && b.kind != Kind::Boundary) {
        let has = |wanted: fn(Kind) -> bool| steps.iter().any(|step| wanted(step.kind));
        let multiplies = has(|kind| matches!(kind, Kind::Product { .. }));
        if multiplies || has(|kind| kind == Kind::Below) {
            let mut block = Block::read(steps)?;
            if carries::fuse(&mut block) || multiplies {
                emit::block(&block, locals, &mut code)?;
                changed = true;
                continue;
            }
        }
        code.extend(steps.iter().flat_map(|step| step.bytes));
    }
    Ok(changed.then_some(code))
}

/// Whether a module or a component has an instruction of the wide-arithmetic proposal.
#[must_use]
pub fn has_wide_arithmetic(module: &[u8]) -> bool {
    use Operator::{I64Add128, I64MulWideS, I64MulWideU, I64Sub128};
    let payloads = Parser::new(0).parse_all(module).map_while(Result::ok);
    let bodies = payloads.filter_map(|payload| match payload {
        Payload::CodeSectionEntry(body) => body.get_operators_reader().ok(),
        _ => None,
    });
    bodies
        .flat_map(|body| body.into_iter().map_while(Result::ok))
        .any(|operator| matches!(operator, I64Add128 | I64Sub128 | I64MulWideS | I64MulWideU))
}

/// The module with the function bodies that `each` returns. Its validator has read the function's locals.
fn rewrite(
    module: &[u8],
    mut each: impl FnMut(&mut State, &FunctionBody<'_>) -> Result<Option<Vec<u8>>, Cause>,
) -> Result<Vec<u8>, Cause> {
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
            let new = each(&mut state, &body)?;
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
    Ok(if changed {
        rewritten.finish()
    } else {
        module.to_vec()
    })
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
