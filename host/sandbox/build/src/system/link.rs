//! Turns a module's imports of WASI and wasm-bindgen into functions of the module, and guards its stack.
//!
//! The new functions take the numbers that the imports leave free, so the module's own functions keep theirs.

use std::collections::HashMap;
use std::convert::Infallible;

use wasm_encoder::reencode::{self, Reencode};
use wasm_encoder::{
    BlockType, CodeSection, ElementSection, EntityType, ExportSection, Function, FunctionSection,
    ImportSection, Module, NameMap, NameSection, RawSection, StartSection,
};
use wasmparser::{FunctionBody, Operator, Parser, Payload, TypeRef};

use crate::error::Cause;

/// Begins the name of each export of `guest.rs`.
const PREFIX: &str = "aureole_system_";

/// WASI's error for a function that the system lacks.
const UNSUPPORTED: i32 = 52;

/// The number of the global that points to the top of the stack. The stack grows down to address 0.
const STACK_POINTER: u32 = 0;

/// An imported function.
struct Import<'a> {
    module: &'a str,
    name: &'a str,
    type_index: u32,
    old_index: u32,
    /// The export that takes its place, if the module has that. Nothing if the function stays an import.
    answer: Option<String>,
}

/// What the new module is written from.
#[derive(Default)]
struct Linker<'a> {
    /// The number of parameters of each type.
    parameters: Vec<u32>,
    /// In their new order: first those that stay imports.
    imports: Vec<Import<'a>>,
    /// The type of each function, by its old number.
    types: Vec<u32>,
    exports: HashMap<&'a str, u32>,
    bodies: Vec<FunctionBody<'a>>,
    stack_bytes: i32,
}

/// Links a module that was compiled together with `guest.rs`.
pub(crate) fn link(module: &[u8]) -> Result<Vec<u8>, Cause> {
    let payloads: Vec<_> = Parser::new(0).parse_all(module).collect::<Result<_, _>>()?;
    let mut linker = Linker::read(&payloads)?;
    let start = linker.exports.get(&*format!("{PREFIX}start"));
    let start = *start.ok_or("the module was linked without the system")?;
    let overflow = u32::try_from(linker.types.len())?;
    let mut linked = Module::new();
    for payload in payloads {
        match payload {
            Payload::ImportSection(_) => {
                let mut section = ImportSection::new();
                for import in linker.imports.iter().filter(|it| it.answer.is_none()) {
                    section.import(
                        import.module,
                        import.name,
                        EntityType::Function(import.type_index),
                    );
                }
                linked.section(&section);
            }
            Payload::FunctionSection(own) => {
                let mut section = FunctionSection::new();
                for import in linker.imports.iter().filter(|it| it.answer.is_some()) {
                    section.function(import.type_index);
                }
                linker.parse_function_section(&mut section, own)?;
                linked.section(section.function(linker.types[start as usize]));
            }
            Payload::ExportSection(exports) => {
                let mut section = ExportSection::new();
                for export in exports {
                    let export = export?;
                    // The SDK's exports run the constructors themselves.
                    if !export.name.starts_with(PREFIX) && export.name != "_initialize" {
                        linker.parse_export(&mut section, export)?;
                    }
                }
                linked.section(&section).section(&StartSection {
                    function_index: start,
                });
            }
            Payload::ElementSection(elements) => {
                let mut section = ElementSection::new();
                linker.parse_element_section(&mut section, elements)?;
                linked.section(&section);
            }
            Payload::CodeSectionStart { .. } => {
                linked.section(&linker.code(overflow)?);
            }
            // wasm-bindgen's section describes the exports that are gone.
            Payload::CustomSection(section) if !section.name().starts_with("component-type") => {}
            other => {
                if let Some((id, range)) = other.as_section() {
                    let data = aureole_lower::part(module, range);
                    linked.section(&RawSection { id, data });
                }
            }
        }
    }
    // The sandbox finds this name in a trap's backtrace. Unlike a log line, it cannot show a private input.
    let (mut section, mut names) = (NameSection::new(), NameMap::new());
    names.append(
        overflow,
        &format!("stack_overflow_at_{}", linker.stack_bytes),
    );
    section.functions(&names);
    linked.section(&section);
    Ok(linked.finish())
}

impl<'a> Linker<'a> {
    fn read(payloads: &[Payload<'a>]) -> Result<Self, Cause> {
        let mut linker = Self::default();
        for payload in payloads {
            match payload {
                Payload::TypeSection(types) => {
                    for function in types.clone().into_iter_err_on_gc_types() {
                        linker.parameters.push(function?.params().len().try_into()?);
                    }
                }
                Payload::ImportSection(imports) => {
                    for (old_index, import) in (0..).zip(imports.clone().into_imports()) {
                        let wasmparser::Import { module, name, ty } = import?;
                        let TypeRef::Func(type_index) = ty else {
                            return Err(format!("the import `{name}` is not a function").into());
                        };
                        let answer = match module {
                            "wasi_snapshot_preview1" => Some(format!("{PREFIX}{name}")),
                            "plugin" => Some(name.to_owned()),
                            _ => is_javascript(module).then(|| format!("{PREFIX}javascript")),
                        };
                        linker.types.push(type_index);
                        linker.imports.push(Import {
                            module,
                            name,
                            type_index,
                            old_index,
                            answer,
                        });
                    }
                    linker.imports.sort_by_key(|import| import.answer.is_some());
                }
                Payload::FunctionSection(types) => {
                    for type_index in types.clone() {
                        linker.types.push(type_index?);
                    }
                }
                Payload::GlobalSection(globals) => {
                    if let Some(pointer) = globals.clone().into_iter().next()
                        && let Operator::I32Const { value } =
                            pointer?.init_expr.get_operators_reader().read()?
                    {
                        linker.stack_bytes = value;
                    }
                }
                Payload::ExportSection(exports) => {
                    for export in exports.clone() {
                        let export = export?;
                        linker.exports.insert(export.name, export.index);
                    }
                }
                Payload::CodeSectionEntry(body) => linker.bodies.push(body.clone()),
                _ => {}
            }
        }
        Ok(linker)
    }

    /// The functions for the imports, then the module's own, and last the function `overflow`.
    fn code(&mut self, overflow: u32) -> Result<CodeSection, Cause> {
        let mut section = CodeSection::new();
        for import in &self.imports {
            let Some(answer) = &import.answer else {
                continue;
            };
            let mut function = Function::new([]);
            let mut code = function.instructions();
            match self.exports.get(&**answer) {
                Some(&answer) if is_javascript(import.module) => code.call(answer).unreachable(),
                Some(&answer) => {
                    for parameter in 0..self.parameters[import.type_index as usize] {
                        code.local_get(parameter);
                    }
                    code.call(answer)
                }
                None => code.i32_const(UNSUPPORTED),
            };
            code.end();
            section.function(&function);
        }
        for body in std::mem::take(&mut self.bodies) {
            section.function(&self.guarded(&body, overflow)?);
        }
        let mut function = Function::new([]);
        function.instructions().unreachable().end();
        section.function(&function);
        Ok(section)
    }

    /// The function, which now calls `overflow` if the stack has no room for its frame.
    fn guarded(&mut self, body: &FunctionBody<'_>, overflow: u32) -> Result<Function, Cause> {
        use Operator::{GlobalGet, I32Const, I32Sub};
        let mut function = self.new_function_with_parsed_locals(body)?;
        let operators: Vec<_> = body
            .get_operators_reader()?
            .into_iter()
            .collect::<Result<_, _>>()?;
        for (at, operator) in operators.iter().enumerate() {
            if let [
                GlobalGet {
                    global_index: STACK_POINTER,
                },
                I32Const { value },
                I32Sub,
                ..,
            ] = operators[at..]
            {
                let mut code = function.instructions();
                code.global_get(STACK_POINTER).i32_const(value).i32_lt_u();
                code.if_(BlockType::Empty)
                    .call(overflow)
                    .unreachable()
                    .end();
            }
            function.instruction(&self.instruction(operator.clone())?);
        }
        Ok(function)
    }
}

impl Reencode for Linker<'_> {
    type Error = Infallible;

    fn function_index(&mut self, old: u32) -> Result<u32, reencode::Error> {
        let moved = (0..)
            .zip(&self.imports)
            .find(|(_, import)| import.old_index == old);
        Ok(moved.map_or(old, |(new, _)| new))
    }
}

fn is_javascript(module: &str) -> bool {
    module.starts_with("__wbindgen_")
}
