//! The parts of a core module that the linker needs.

use std::collections::BTreeMap;

use wasmparser::{
    ConstExpr, CustomSectionReader, DataKind, ElementItems, ElementKind, ExternalKind,
    FuncToValidate, FuncType, FunctionBody, Global, KnownCustom, Name, Operator, Parser, Payload,
    TypeRef, ValidPayload, Validator, ValidatorResources, WasmFeatures,
};

use super::ModuleError;

/// A module whose sections are valid. Each function's code is validated when it is moved.
#[derive(Default)]
pub(crate) struct Module<'a> {
    pub(super) types: Vec<FuncType>,
    pub(super) imports: Vec<Import<'a>>,
    pub(super) bodies: Vec<Body<'a>>,
    pub(super) table_size: u32,
    pub(super) pages: u64,
    pub(super) globals: Vec<Global<'a>>,
    /// The exported functions.
    pub(super) exports: BTreeMap<&'a str, u32>,
    /// Runs of the table's functions, each with its offset.
    pub(super) elements: Vec<(u32, Vec<u32>)>,
    /// Runs of bytes, each with its address.
    pub(super) data: Vec<(u32, &'a [u8])>,
    /// The custom sections that say which contract it implements.
    pub(super) world_sections: Vec<CustomSectionReader<'a>>,
    names: BTreeMap<u32, &'a str>,
}

/// An imported function.
pub(super) struct Import<'a> {
    pub(super) module: &'a str,
    pub(super) name: &'a str,
    pub(super) signature: u32,
}

/// A function of the module itself.
pub(super) struct Body<'a> {
    pub(super) function: u32,
    pub(super) signature: u32,
    pub(super) code: FunctionBody<'a>,
    resources: ValidatorResources,
    features: WasmFeatures,
}

impl<'a> Module<'a> {
    pub(super) fn read(bytes: &'a [u8], features: WasmFeatures) -> Result<Self, ModuleError> {
        let mut module = Self::default();
        let mut validator = Validator::new_with_features(features);
        for payload in Parser::new(0).parse_all(bytes) {
            let payload = payload?;
            if let ValidPayload::Func(function, code) = validator.payload(&payload)? {
                module.bodies.push(Body {
                    function: function.index,
                    signature: function.ty,
                    code,
                    resources: function.resources,
                    features,
                });
            }
            module.take(payload)?;
        }
        Ok(module)
    }

    fn take(&mut self, payload: Payload<'a>) -> Result<(), ModuleError> {
        match payload {
            Payload::TypeSection(types) => {
                self.types = types
                    .into_iter_err_on_gc_types()
                    .collect::<Result<_, _>>()?
            }
            Payload::ImportSection(imports) => {
                for import in imports.into_imports() {
                    let wasmparser::Import { module, name, ty } = import?;
                    let TypeRef::Func(signature) = ty else {
                        return Err(unknown(&format!(
                            "the import `{}.{}`",
                            module.escape_debug(),
                            name.escape_debug()
                        )));
                    };
                    self.imports.push(Import {
                        module,
                        name,
                        signature,
                    });
                }
            }
            Payload::TableSection(tables) => {
                for table in tables {
                    self.table_size = table?.ty.initial as u32;
                }
            }
            Payload::MemorySection(memories) => {
                for memory in memories {
                    self.pages = memory?.initial;
                }
            }
            Payload::GlobalSection(globals) => {
                self.globals = globals.into_iter().collect::<Result<_, _>>()?
            }
            Payload::ExportSection(exports) => {
                for export in exports {
                    let export = export?;
                    if export.kind == ExternalKind::Func {
                        self.exports.insert(export.name, export.index);
                    }
                }
            }
            Payload::StartSection { .. } => return Err(unknown("a start function")),
            Payload::ElementSection(elements) => {
                for element in elements {
                    let element = element?;
                    let (
                        ElementKind::Active { offset_expr, .. },
                        ElementItems::Functions(functions),
                    ) = (element.kind, element.items)
                    else {
                        return Err(unknown("a passive list of functions"));
                    };
                    let functions = functions.into_iter().collect::<Result<_, _>>()?;
                    self.elements.push((offset(&offset_expr)?, functions));
                }
            }
            Payload::DataSection(segments) => {
                for segment in segments {
                    let segment = segment?;
                    let DataKind::Active { offset_expr, .. } = segment.kind else {
                        return Err(unknown("passive data"));
                    };
                    self.data.push((offset(&offset_expr)?, segment.data));
                }
            }
            Payload::CustomSection(section) => self.take_custom(section)?,
            _ => {}
        }
        Ok(())
    }

    fn take_custom(&mut self, section: CustomSectionReader<'a>) -> Result<(), ModuleError> {
        if let KnownCustom::Name(parts) = section.as_known() {
            for part in parts {
                if let Name::Function(names) = part? {
                    for naming in names {
                        let naming = naming?;
                        self.names.insert(naming.index, naming.name);
                    }
                }
            }
        } else if section.name().starts_with("component-type") {
            self.world_sections.push(section);
        }
        Ok(())
    }

    /// A function's name, or an empty one.
    pub(super) fn name(&self, function: u32) -> &'a str {
        self.names.get(&function).copied().unwrap_or_default()
    }

    pub(super) fn signature(&self, body: &Body<'_>) -> &FuncType {
        &self.types[body.signature as usize]
    }

    /// The position among the bodies of the export with this name and signature.
    pub(super) fn exported_body(&self, name: &str, signature: &FuncType) -> Option<u32> {
        let position = self
            .exports
            .get(name)?
            .checked_sub(self.imports.len() as u32)?;
        (self.signature(&self.bodies[position as usize]) == signature).then_some(position)
    }
}

impl Body<'_> {
    pub(super) fn validator(&self) -> wasmparser::FuncValidator<ValidatorResources> {
        let function = FuncToValidate {
            resources: self.resources.clone(),
            index: self.function,
            ty: self.signature,
            features: self.features,
        };
        function.into_validator(Default::default())
    }
}

fn offset(expression: &ConstExpr<'_>) -> Result<u32, ModuleError> {
    match expression.get_operators_reader().read()? {
        Operator::I32Const { value } => Ok(value.cast_unsigned()),
        _ => Err(unknown("a computed address")),
    }
}

fn unknown(part: &str) -> ModuleError {
    ModuleError::Unknown(part.to_owned())
}
