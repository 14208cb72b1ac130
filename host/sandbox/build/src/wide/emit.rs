//! Writes a block as instructions again.
//!
//! Computed values live in new locals. The function's own locals are set at the block's end, so until then they
//! hold what [`Value::Local`] means.

use std::collections::BTreeMap;

use wasm_encoder::{InstructionSink, ValType};

use super::block::{Block, Value};
use crate::error::Cause;

/// The locals that a function gains. Its blocks share them.
pub(super) struct Locals {
    first: u32,
    types: Vec<ValType>,
    /// The value in each local, until its last use.
    values: Vec<Option<Value>>,
}

/// The state of writing one block.
struct Writer<'a> {
    types: &'a [ValType],
    /// How often each value is still to be read.
    uses: BTreeMap<Value, usize>,
    locals: &'a mut Locals,
    code: &'a mut Vec<u8>,
}

/// Appends a block to a function's code, without the pure operations whose results are unused.
pub(super) fn block(block: &Block, locals: &mut Locals, code: &mut Vec<u8>) -> Result<(), Cause> {
    let results = Vec::from_iter(block.stack.iter().chain(block.locals.values()).copied());
    let mut writer = Writer {
        types: &block.types,
        uses: BTreeMap::new(),
        locals,
        code,
    };
    writer.count(&results);
    let mut needed = Vec::new();
    for operation in block.operations.iter().rev() {
        let mut outputs = operation.outputs.iter();
        if !operation.kind.is_pure() || outputs.any(|it| writer.uses.contains_key(it)) {
            writer.count(&operation.inputs);
            needed.push(operation);
        }
    }
    let taken = Vec::from_iter(block.taken.iter().rev().copied());
    let mut on_stack = &taken;
    for operation in needed.into_iter().rev() {
        writer.exchange(on_stack, &operation.inputs)?;
        writer.code.extend(&operation.code);
        on_stack = &operation.outputs;
    }
    writer.exchange(on_stack, &results)?;
    for local in block.locals.keys().rev() {
        InstructionSink::new(code).local_set(*local);
    }
    Ok(())
}

// === impl Locals ===

impl Locals {
    /// For a function with this many parameters and locals.
    pub(super) fn after(first: u32) -> Self {
        Self {
            first,
            types: Vec::new(),
            values: Vec::new(),
        }
    }

    pub(super) fn added(&self) -> &[ValType] {
        &self.types
    }

    /// Chooses a free local for a value.
    fn assign(&mut self, value: Value, of: ValType) -> Result<u32, Cause> {
        let mut all = self.types.iter().zip(&self.values);
        let free = all.position(|(has, held)| *has == of && held.is_none());
        let at = free.unwrap_or_else(|| {
            self.types.push(of);
            self.values.push(None);
            self.types.len() - 1
        });
        self.values[at] = Some(value);
        Ok(self.first + u32::try_from(at)?)
    }

    fn find(&mut self, value: Value, is_last_use: bool) -> Result<u32, Cause> {
        let mut all = (self.first..).zip(&mut self.values);
        let found = all.find(|(_, held)| **held == Some(value));
        let (local, held) = found.ok_or("a value is read before it is computed")?;
        held.take_if(|_| is_last_use);
        Ok(local)
    }
}

// === impl Writer ===

impl Writer<'_> {
    fn count(&mut self, values: &[Value]) {
        for value in values {
            *self.uses.entry(*value).or_default() += 1;
        }
    }

    /// Replaces the values on top of the stack by others.
    fn exchange(&mut self, old: &[Value], new: &[Value]) -> Result<(), Cause> {
        let stays = |(old, new): &(&Value, &Value)| old == new && self.uses.get(old) == Some(&1);
        let staying = old.iter().zip(new).take_while(stays).count();
        let mut code = InstructionSink::new(self.code);
        for &value in old[staying..].iter().rev() {
            match value {
                Value::Computed(index) if self.uses.contains_key(&value) => {
                    code.local_set(self.locals.assign(value, self.types[index])?)
                }
                _ => code.drop(),
            };
        }
        for &value in &new[staying..] {
            let uses = self.uses.get_mut(&value).ok_or("a use was not counted")?;
            *uses -= 1;
            match value {
                Value::Local(local) => code.local_get(local),
                Value::Const32(number) => code.i32_const(number),
                Value::Const64(number) => code.i64_const(number),
                Value::Computed(_) => code.local_get(self.locals.find(value, *uses == 0)?),
            };
        }
        Ok(())
    }
}
