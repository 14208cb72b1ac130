//! Joins the adapter, a circuit's tables and circom's witness module into one module.
//!
//! A node allows one memory and a browser one core module, so components cannot be composed for this. The memory is:
//!
//! ```text
//! the adapter's stack and data | the tables | circom's data, signals and stack | the adapter's heap
//! ```
//!
//! Each load and store of circom's code gets the start of its window as an offset.

mod module;
mod outline;
mod relocate;
mod witness_module;

use std::borrow::Cow;

use aureole_circom_tables::Tables;
use wasm_encoder::reencode::{Reencode as _, RoundtripReencoder};
use wasm_encoder::{
    CodeSection, ConstExpr, DataSection, ElementSection, Elements, EntityType, ExportKind,
    ExportSection, Function, FunctionSection, GlobalSection, ImportSection, MemorySection,
    MemoryType, RefType, TableSection, TableType, TypeSection,
};

use self::module::Module;
use self::outline::NewFunctions;
use self::relocate::{Relocation, Window};
pub(crate) use self::witness_module::WitnessModule;

const ADAPTER: &[u8] = include_bytes!(concat!(env!("MODULES"), "/adapter.wasm"));

const PAGE: u64 = 1 << 16;

/// circom's module would grow its memory for the variables of its functions. It gets 64 MiB for them from the start,
/// and only the pages that it touches take memory.
const STACK_PAGES: u64 = 1024;

/// The adapter's imports from the module `linker`, in the order of the functions that answer them.
const CONSTANTS: [&str; 3] = ["tables_start", "tables_length", "window_start"];

/// Why a witness module is refused. Each text continues a sentence that begins with the file's name.
#[derive(Debug, thiserror::Error)]
pub enum ModuleError {
    /// It is not valid WebAssembly, or has an instruction that circom does not write.
    #[error("is damaged, or is no witness module of circom 2 ({0}): make it with `circom --wasm`")]
    Invalid(#[from] wasmparser::BinaryReaderError),
    /// It has a part that circom 2.1 to 2.3 do not write.
    #[error(
        "has {0}, which this release does not know: compile the circuit with circom 2.1 to 2.3"
    )]
    Unknown(String),
    /// It does not fit the R1CS or the signals.
    #[error(
        "is from another compilation than the R1CS, because {0}: compile once with `--r1cs --wasm --sym`"
    )]
    OtherCompilation(String),
    /// Its signals do not fit a plugin's memory.
    #[error(
        "needs {0} MiB for its signals, and a plugin has at most 4096: make the circuit smaller"
    )]
    TooLarge(u64),
}

impl From<wasm_encoder::reencode::Error> for ModuleError {
    fn from(error: wasm_encoder::reencode::Error) -> Self {
        Self::Unknown(error.to_string())
    }
}

/// Where the parts go. The functions are the imported log, the adapter's, circom's, the constants, and the new ones.
struct Plan<'a> {
    adapter: &'a Module<'a>,
    circom: &'a WitnessModule<'a>,
    tables_start: u32,
    window: Window,
    /// How the names of the adapter's functions begin that replace those of circom.
    replacements: &'static [&'static str],
}

pub(crate) fn link(circom: &WitnessModule<'_>, tables: &Tables) -> Result<Vec<u8>, ModuleError> {
    let replacements: &[&str] = match tables.replayed_signals {
        Some(_) => &["replace", "replay"],
        None => &["replace"],
    };
    let tables = &tables.to_bytes();
    let adapter = Module::read(ADAPTER, wasmparser::WasmFeatures::all())?;
    let tables_start = adapter.pages * PAGE;
    let window_start = (tables_start + tables.len() as u64).next_multiple_of(PAGE);
    let window_pages = circom.module.pages + STACK_PAGES;
    if u32::try_from(window_start + window_pages * PAGE).is_err() {
        return Err(ModuleError::TooLarge((window_pages * PAGE) >> 20));
    }
    let plan = Plan {
        adapter: &adapter,
        circom,
        tables_start: tables_start as u32,
        window: Window {
            start: window_start as u32,
            pages: window_pages as u32,
        },
        replacements,
    };
    plan.write(tables)
}

impl Plan<'_> {
    /// The adapter's imports that stay imports.
    fn host_imports(&self) -> impl Iterator<Item = &module::Import<'_>> {
        self.adapter
            .imports
            .iter()
            .filter(|import| !["circom", "linker"].contains(&import.module))
    }

    fn first_of_adapter(&self) -> u32 {
        self.host_imports().count() as u32
    }

    fn first_of_circom(&self) -> u32 {
        self.first_of_adapter() + self.adapter.bodies.len() as u32
    }

    fn first_constant(&self) -> u32 {
        self.first_of_circom() + self.circom.module.bodies.len() as u32
    }

    fn adapter_export(&self, name: &str, signature: &wasmparser::FuncType) -> Option<u32> {
        Some(self.first_of_adapter() + self.adapter.exported_body(name, signature)?)
    }

    fn adapter_relocation(&self) -> Result<Relocation, ModuleError> {
        let mut functions = Vec::new();
        let mut next_import = 0..;
        for import in &self.adapter.imports {
            let function = match import.module {
                "circom" => {
                    let signature = &self.adapter.types[import.signature as usize];
                    let body = self.circom.module.exported_body(import.name, signature);
                    body.map(|body| self.first_of_circom() + body)
                }
                "linker" => (self.first_constant()..)
                    .zip(CONSTANTS)
                    .find(|(_, name)| *name == import.name)
                    .map(|(function, _)| function),
                _ => next_import.next(),
            };
            functions.push(function.ok_or_else(|| {
                ModuleError::Unknown(format!("no function `{}` of the usual type", import.name))
            })?);
        }
        functions.extend(self.first_of_adapter()..self.first_of_circom());
        Ok(Relocation::new(functions))
    }

    fn circom_relocation(&self) -> Result<Relocation, ModuleError> {
        let module = &self.circom.module;
        let mut functions = Vec::new();
        for import in &module.imports {
            let name = format!("{}.{}", import.module, import.name);
            let answer = self.adapter_export(&name, &module.types[import.signature as usize]);
            let answer = answer.filter(|_| import.module == "runtime");
            functions.push(answer.ok_or_else(|| {
                ModuleError::Unknown(format!("the import `{}`", name.escape_debug()))
            })?);
        }
        for (own, body) in (self.first_of_circom()..).zip(&module.bodies) {
            let replacement = self.replacements.iter().find_map(|kind| {
                let name = format!("{kind}.{}", module.name(body.function));
                self.adapter_export(&name, module.signature(body))
            });
            functions.push(replacement.unwrap_or(own));
        }
        let takes_number = wasmparser::FuncType::new([wasmparser::ValType::I32], []);
        Ok(Relocation {
            first_type: self.adapter.types.len() as u32,
            first_element: self.adapter.table_size,
            window: Some(self.window),
            enter_division: self.adapter_export("linker.enter_division", &takes_number),
            ..Relocation::new(functions)
        })
    }

    fn write(&self, tables: &[u8]) -> Result<Vec<u8>, ModuleError> {
        let mut of_adapter = self.adapter_relocation()?;
        let mut of_circom = self.circom_relocation()?;
        let (types, functions, code) =
            self.functions(&mut of_adapter, &mut of_circom, tables.len() as u32)?;

        let mut imports = ImportSection::new();
        for import in self.host_imports() {
            imports.import(
                import.module,
                import.name,
                EntityType::Function(import.signature),
            );
        }
        let table_size =
            u64::from(self.adapter.table_size) + u64::from(self.circom.module.table_size);
        let mut table = TableSection::new();
        table.table(TableType {
            element_type: RefType::FUNCREF,
            table64: false,
            minimum: table_size,
            maximum: Some(table_size),
            shared: false,
        });
        let mut memory = MemorySection::new();
        memory.memory(MemoryType {
            minimum: u64::from(self.window.start) / PAGE + u64::from(self.window.pages),
            maximum: None,
            memory64: false,
            shared: false,
            page_size_log2: None,
        });
        let mut globals = GlobalSection::new();
        for global in &self.adapter.globals {
            of_adapter.parse_global(&mut globals, global.clone())?;
        }
        let mut exports = ExportSection::new();
        exports.export("memory", ExportKind::Memory, 0);
        for (name, &function) in &self.adapter.exports {
            if name.contains("aureole:") || name.starts_with("cabi_") {
                exports.export(
                    name,
                    ExportKind::Func,
                    of_adapter.functions[function as usize],
                );
            }
        }
        let mut elements = ElementSection::new();
        for (module, relocation) in [
            (self.adapter, &of_adapter),
            (&self.circom.module, &of_circom),
        ] {
            for (offset, functions) in &module.elements {
                let moved = functions
                    .iter()
                    .map(|&function| relocation.functions[function as usize]);
                let offset = constant(relocation.first_element.wrapping_add(*offset));
                elements.active(
                    None,
                    &offset,
                    Elements::Functions(Cow::Owned(moved.collect())),
                );
            }
        }

        let mut linked = wasm_encoder::Module::new();
        linked
            .section(&types)
            .section(&imports)
            .section(&functions)
            .section(&table);
        linked
            .section(&memory)
            .section(&globals)
            .section(&exports)
            .section(&elements);
        linked.section(&code).section(&self.data(tables));
        for section in &self.adapter.world_sections {
            RoundtripReencoder.parse_custom_section(&mut linked, section.clone())?;
        }
        Ok(linked.finish())
    }

    fn functions(
        &self,
        of_adapter: &mut Relocation,
        of_circom: &mut Relocation,
        tables_length: u32,
    ) -> Result<(TypeSection, FunctionSection, CodeSection), ModuleError> {
        let circom = &self.circom.module;
        let mut types = Vec::new();
        for signature in self.adapter.types.iter().chain(&circom.types) {
            types.push(RoundtripReencoder.func_type(signature.clone())?);
        }
        let first_part = self.first_constant() + CONSTANTS.len() as u32;
        let mut new = NewFunctions::new(types, first_part);

        let mut functions = FunctionSection::new();
        let mut code = CodeSection::new();
        for body in &self.adapter.bodies {
            functions.function(body.signature);
            of_adapter.parse_function_body(&mut code, body.code.clone())?;
        }
        for body in &circom.bodies {
            functions.function(of_circom.first_type + body.signature);
            let moved = of_circom.body(self.circom, body)?;
            code.function(&outline::fit(&moved, circom.signature(body), &mut new)?);
        }
        let returns_number = new.type_index(wasm_encoder::FuncType::new(
            [],
            [wasm_encoder::ValType::I32],
        ));
        for value in [self.tables_start, tables_length, self.window.start] {
            let mut function = Function::new([]);
            function.instructions().i32_const(value.cast_signed()).end();
            functions.function(returns_number);
            code.function(&function);
        }
        let mut types = TypeSection::new();
        for signature in &new.types {
            types.ty().func_type(signature);
        }
        for (signature, function) in &new.functions {
            functions.function(*signature);
            code.function(function);
        }
        Ok((types, functions, code))
    }

    fn data(&self, tables: &[u8]) -> DataSection {
        let of_circom = self.circom.segments.iter();
        let of_circom = of_circom.map(|&(address, bytes)| (self.window.start + address, bytes));
        let segments = self
            .adapter
            .data
            .iter()
            .copied()
            .chain([(self.tables_start, tables)]);
        let mut data = DataSection::new();
        for (address, bytes) in segments.chain(of_circom) {
            data.active(0, &constant(address), bytes.iter().copied());
        }
        data
    }
}

fn constant(value: u32) -> ConstExpr {
    ConstExpr::i32_const(value.cast_signed())
}
