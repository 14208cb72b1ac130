//! Rewrites a WebAssembly module for engines without wide arithmetic, and caps its memory.
//!
//! This crate runs in browsers, where a validator would be a large download. The engine validates the result.

mod wide;

use std::ops::Range;

use wasm_encoder::{
    BlockType, CodeSection, Encode as _, InstructionSink, MemorySection, MemoryType, Module,
    RawSection, RefType, TableSection, TableType, ValType,
};
use wasmparser::{FunctionBody, Operator, Parser, Payload, Result};

/// How far a module's memory and tables may grow.
#[derive(Clone, Copy, Debug)]
pub struct Caps {
    pages: u32,
    elements: u32,
}

impl Caps {
    /// A module that asks for more than `pages` of 64 KiB grows to exactly that size, and traps. By that size, its
    /// host can tell this trap from others.
    #[must_use]
    pub fn new(pages: u32, elements: u32) -> Self {
        Self { pages, elements }
    }
}

/// Returns a module that computes the same without the wide-arithmetic proposal, and stays within the caps.
///
/// # Errors
/// If the module is malformed, or has types for garbage collection, whose objects no cap would limit.
pub fn lower(module: &[u8], caps: Option<Caps>) -> Result<Vec<u8>> {
    let (mut lowered, mut code) = (Module::new(), CodeSection::new());
    // The number of parameters of each type, and of each function with a body.
    let (mut types, mut functions) = (Vec::new(), Vec::new());
    for payload in Parser::new(0).parse_all(module) {
        let payload = payload?;
        let mut unchanged = payload.as_section();
        match (payload, caps) {
            (Payload::TypeSection(section), _) => {
                for function in section.into_iter_err_on_gc_types() {
                    types.push(function?.params().len() as u32);
                }
            }
            (Payload::FunctionSection(section), _) => {
                for index in section {
                    functions.push(types.get(index? as usize).copied().unwrap_or(0));
                }
            }
            (Payload::MemorySection(section), Some(caps)) => {
                let mut memories = MemorySection::new();
                for memory in section {
                    memories.memory(MemoryType {
                        minimum: memory?.initial,
                        maximum: Some(caps.pages.into()),
                        memory64: false,
                        shared: false,
                        page_size_log2: None,
                    });
                }
                lowered.section(&memories);
                unchanged = None;
            }
            (Payload::TableSection(section), Some(caps)) => {
                let mut tables = TableSection::new();
                for table in section {
                    tables.table(TableType {
                        element_type: RefType::FUNCREF,
                        minimum: table?.ty.initial,
                        maximum: Some(caps.elements.into()),
                        table64: false,
                        shared: false,
                    });
                }
                lowered.section(&tables);
                unchanged = None;
            }
            (Payload::CodeSectionStart { .. }, _) => unchanged = None,
            (Payload::CodeSectionEntry(body), _) => {
                let parameters = functions.get(code.len() as usize).copied().unwrap_or(0);
                let new = function(module, &body, parameters, caps)?;
                code.raw(new.as_deref().unwrap_or(body.as_bytes()));
                if code.len() as usize == functions.len() {
                    lowered.section(&code);
                }
            }
            _ => {}
        }
        if let Some((id, range)) = unchanged {
            lowered.section(&RawSection {
                id,
                data: part(module, range),
            });
        }
    }
    Ok(lowered.finish())
}

/// The bytes at a range that wasmparser has found in them.
///
/// # Panics
/// If the range is from other bytes.
#[must_use]
pub fn part(bytes: &[u8], range: Range<u64>) -> &[u8] {
    &bytes[range.start as usize..range.end as usize]
}

/// A function's new body, with four more locals, if one of its instructions must be replaced.
fn function(
    module: &[u8],
    body: &FunctionBody<'_>,
    parameters: u32,
    caps: Option<Caps>,
) -> Result<Option<Vec<u8>>> {
    let (groups, mut operators) = (body.get_locals_reader()?, body.get_operators_reader()?);
    let mut new = Vec::new();
    (groups.get_count() + 1).encode(&mut new);
    new.extend_from_slice(part(
        module,
        groups.original_position()..operators.original_position(),
    ));
    4_u32.encode(&mut new);
    ValType::I64.encode(&mut new);
    let mut locals = parameters;
    for group in groups {
        locals = locals.saturating_add(group?.0);
    }
    let (spare, mut changed) = ([0, 1, 2, 3].map(|at| locals.saturating_add(at)), false);
    while !operators.eof() {
        let (operator, offset) = operators.read_with_offset()?;
        let mut sink = InstructionSink::new(&mut new);
        match (operator, caps) {
            (Operator::I64Add128, _) => wide::add(&mut sink, spare),
            (Operator::I64Sub128, _) => wide::subtract(&mut sink, spare),
            (Operator::I64MulWideU, _) => wide::multiply(&mut sink, spare),
            (Operator::I64MulWideS, _) => wide::multiply_signed(&mut sink, spare),
            (Operator::MemoryGrow { mem }, Some(caps)) => grow(&mut sink, mem, spare[0], caps),
            _ => {
                new.extend_from_slice(part(module, offset..operators.original_position()));
                continue;
            }
        }
        changed = true;
    }
    Ok(changed.then_some(new))
}

/// `memory.grow`, which traps at the cap instead of returning -1.
fn grow(code: &mut InstructionSink<'_>, memory: u32, result: u32, caps: Caps) {
    code.memory_grow(memory)
        .i64_extend_i32_s()
        .local_tee(result);
    code.i64_const(-1).i64_eq().if_(BlockType::Empty);
    code.i32_const(caps.pages.cast_signed())
        .memory_size(memory)
        .i32_sub();
    code.memory_grow(memory).unreachable().end();
    code.local_get(result).i32_wrap_i64();
}
