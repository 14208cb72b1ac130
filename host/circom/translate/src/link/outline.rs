//! Splits large functions, and keeps equal parts once.
//!
//! circom writes one function for a whole template, which can be too large for a node. It also writes an array among a
//! template's arguments as code, once for each instance. For Poseidon's constants, that is most of the module.
//!
//! Runs of whole statements move into new functions. Each takes all locals of the old one. It returns a value, a flag
//! that says whether the old function is to return that value, and all locals again.

use std::ops::Range;

use rustc_hash::FxHashMap;
use wasm_encoder::{BlockType, FuncType, Function, InstructionSink, ValType};

use super::ModuleError;
use super::relocate::{Flow, Moved};

/// A shorter function stays whole. It is within a node's limits on bytes and on blocks, which take three bytes each.
const UNSPLIT_BYTES_MAX: usize = 12 << 10;

/// The size of a new function. A shorter run is not worth the code of a call, and longer ones are less often equal.
const PART_BYTES: Range<usize> = 512..4 << 10;

/// A node takes 32 results, of which two are the value and the flag.
const LOCALS_MAX: usize = 30;

/// A node takes no deeper blocks, and this file's recursion follows them.
const DEPTH_MAX: u32 = 500;

/// The functions that the linker adds, and the types of all functions.
pub(super) struct NewFunctions {
    pub(super) types: Vec<FuncType>,
    pub(super) functions: Vec<(u32, Function)>,
    first: u32,
    /// The number of each function, by its type and code.
    known: FxHashMap<(u32, Vec<u8>), u32>,
}

/// Instructions after which the stack is as high as before them, or which reach the end of their block.
struct Statement {
    end: usize,
    /// Its bytes in a new function.
    bytes: usize,
    /// Whether it leaves its block or a value, which it could not do from another function.
    must_stay: bool,
}

struct Splitter<'a> {
    moved: &'a Moved,
    /// The types of the parameters and the locals.
    locals: Vec<ValType>,
    new: &'a mut NewFunctions,
    /// The code that stays in the old function.
    rest: Vec<u8>,
}

impl NewFunctions {
    pub(super) fn new(types: Vec<FuncType>, first: u32) -> Self {
        Self {
            types,
            functions: Vec::new(),
            first,
            known: FxHashMap::default(),
        }
    }

    /// The number of a type, which is added if it is new.
    pub(super) fn type_index(&mut self, signature: FuncType) -> u32 {
        let known = self.types.iter().position(|other| *other == signature);
        let index = known.unwrap_or_else(|| {
            self.types.push(signature);
            self.types.len() - 1
        });
        index as u32
    }

    /// The number of a function, which is added if it is new.
    fn add(&mut self, signature: FuncType, function: Function) -> u32 {
        let signature = self.type_index(signature);
        let key = (signature, function.clone().into_raw_body());
        *self.known.entry(key).or_insert_with(|| {
            self.functions.push((signature, function));
            self.first + self.functions.len() as u32 - 1
        })
    }
}

/// The function as it is, or what stays of it after a split.
pub(super) fn fit(
    moved: &Moved,
    signature: &wasmparser::FuncType,
    new: &mut NewFunctions,
) -> Result<Function, ModuleError> {
    let mut types = signature.params().iter().chain(signature.results());
    let is_usual =
        signature.results().len() == 1 && types.all(|kind| *kind == wasmparser::ValType::I32);
    let locals = [
        &vec![ValType::I32; signature.params().len()],
        &moved.locals[..],
    ]
    .concat();
    // If a function of another form is too large, the node's scan says so.
    if moved.code.len() <= UNSPLIT_BYTES_MAX || !is_usual || locals.len() > LOCALS_MAX {
        return Ok(function(moved.locals.iter().copied(), &moved.code));
    }
    let mut splitter = Splitter {
        moved,
        locals,
        new,
        rest: Vec::new(),
    };
    splitter.sequence(0, 0)?;
    InstructionSink::new(&mut splitter.rest).end();
    let value_and_flag = [ValType::I32; 2];
    Ok(function(
        moved.locals.iter().copied().chain(value_and_flag),
        &splitter.rest,
    ))
}

fn function(locals: impl IntoIterator<Item = ValType>, code: &[u8]) -> Function {
    let mut function = Function::new_with_locals_types(locals);
    function.raw(code.iter().copied());
    function
}

impl<'a> Splitter<'a> {
    fn ends_sequence(&self, step: usize) -> bool {
        matches!(self.moved.steps[step].flow, Flow::Else | Flow::End)
    }

    fn bytes(&self, steps: Range<usize>) -> &'a [u8] {
        let all = &self.moved.steps;
        &self.moved.code[all[steps.start].bytes.start..all[steps.end].bytes.start]
    }

    /// Writes the instructions from `start` up to their block's `else` or `end`, and returns the place of that.
    fn sequence(&mut self, start: usize, depth: u32) -> Result<usize, ModuleError> {
        if depth > DEPTH_MAX {
            return Err(ModuleError::Unknown(format!(
                "blocks more than {DEPTH_MAX} deep"
            )));
        }
        let mut run = start..start;
        let mut run_bytes = 0;
        while !self.ends_sequence(run.end) {
            let statement = self.statement(run.end);
            let can_move = !statement.must_stay && statement.bytes <= PART_BYTES.end;
            if !can_move || run_bytes + statement.bytes > PART_BYTES.end {
                self.write_run(run.clone());
                run.start = run.end;
                run_bytes = 0;
            }
            if can_move {
                run_bytes += statement.bytes;
            } else {
                self.keep(run.end..statement.end, depth)?;
                run.start = statement.end;
            }
            run.end = statement.end;
        }
        self.write_run(run.clone());
        Ok(run.end)
    }

    fn statement(&self, start: usize) -> Statement {
        let steps = &self.moved.steps;
        let height_before = start
            .checked_sub(1)
            .map_or(0, |before| steps[before].height);
        let mut statement = Statement {
            end: start,
            bytes: 0,
            must_stay: false,
        };
        let mut depth = 0;
        loop {
            let step = &steps[statement.end];
            statement.end += 1;
            statement.bytes += step.bytes.len();
            match step.flow {
                Flow::Open => depth += 1,
                Flow::End => depth -= 1,
                Flow::Branch(target) => statement.must_stay |= target >= depth,
                Flow::Return => {
                    statement.must_stay |= depth == 0;
                    // The flag and each local take two bytes.
                    statement.bytes += 2 * (1 + self.locals.len());
                }
                Flow::Next | Flow::Else => {}
            }
            if depth == 0 && (step.height <= height_before || self.ends_sequence(statement.end)) {
                statement.must_stay |= step.height != height_before;
                return statement;
            }
        }
    }

    /// Leaves a statement in the old function, and splits the blocks inside it.
    fn keep(&mut self, statement: Range<usize>, depth: u32) -> Result<(), ModuleError> {
        let mut next = statement.start;
        while next < statement.end {
            let flow = self.moved.steps[next].flow;
            self.rest.extend(self.bytes(next..next + 1));
            next += 1;
            if matches!(flow, Flow::Open | Flow::Else) {
                next = self.sequence(next, depth + 1)?;
            }
        }
        Ok(())
    }

    fn write_run(&mut self, run: Range<usize>) {
        let bytes = self.bytes(run.clone());
        if bytes.len() < PART_BYTES.start {
            self.rest.extend(bytes);
            return;
        }
        let results = [&[ValType::I32; 2], &self.locals[..]].concat();
        let part = self.part(run);
        let part = self
            .new
            .add(FuncType::new(self.locals.clone(), results), part);
        let value = self.locals.len() as u32;
        let flag = value + 1;
        push_locals(&mut self.rest, value);
        let mut code = InstructionSink::new(&mut self.rest);
        code.call(part);
        for local in (0..value).rev() {
            code.local_set(local);
        }
        code.local_set(flag).local_set(value);
        code.local_get(flag)
            .if_(BlockType::Empty)
            .local_get(value)
            .return_()
            .end();
    }

    fn part(&self, run: Range<usize>) -> Function {
        let locals = self.locals.len() as u32;
        let mut code = Vec::new();
        for step in run {
            if self.moved.steps[step].flow == Flow::Return {
                InstructionSink::new(&mut code).i32_const(1);
                push_locals(&mut code, locals);
            }
            code.extend(self.bytes(step..step + 1));
        }
        InstructionSink::new(&mut code).i32_const(0).i32_const(0);
        push_locals(&mut code, locals);
        InstructionSink::new(&mut code).end();
        function([], &code)
    }
}

fn push_locals(code: &mut Vec<u8>, count: u32) {
    let mut code = InstructionSink::new(code);
    for local in 0..count {
        code.local_get(local);
    }
}
