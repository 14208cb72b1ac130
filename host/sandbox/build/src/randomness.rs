//! Decides where a plugin's random bytes come from.
//!
//! The sandbox has none, so getrandom 0.2 calls the function that some crate has registered with it. Crates for smart
//! contracts register one that writes nothing, because a native build ignores it. In a plugin it would make every
//! salt zero. So only the SDK, the plugin's own crate, or the crate that `randomness-from` names may have that function.

use std::fs;

use cargo_metadata::Message;
use wasm_encoder::{
    BlockType, CodeSection, ComponentSectionId, ConstExpr, Encode as _, Function, GlobalSection,
    GlobalType, MemArg, Module, RawSection, ValType,
    reencode::{Reencode as _, RoundtripReencoder},
};
use wasmparser::{BinaryReader, Parser, Payload, TypeRef};

use crate::error::{Cause, Error};
use crate::files;
use crate::flags::Goal;
use crate::workspace::{Locked, Package, Workspace};

/// The registered function, which a module also exports. It takes a pointer and a length, and returns 0 for success.
const SOURCE: &str = "__getrandom_custom";

/// Part of the panic message of the SDK's source, in every release. The linker drops it together with that source.
const SDK_MARK: &str = "`aureole_axiom::allow_predictable_randomness`";

/// The multiplier and the increment of Knuth's linear congruential generator MMIX.
const GENERATOR: [i64; 2] = [6_364_136_223_846_793_005, 1_442_695_040_888_963_407];

/// The bytes before a component's first section.
const HEADER_BYTES: usize = 8;

/// A copy of a component whose source of random bytes gives other ones. It is only for tests of the component.
#[derive(Debug)]
#[non_exhaustive]
pub struct SecondStream {
    /// The copy.
    pub component: Vec<u8>,
    /// Whether the original has the SDK's source, which is a counter.
    pub replaces_counter: bool,
}

impl SecondStream {
    /// Makes the copy, if the component has a source of random bytes.
    ///
    /// # Errors
    /// [`Error::Module`] for a malformed component.
    pub fn of(component: &[u8]) -> Result<Option<Self>, Error> {
        let copy = with_generator(component).map_err(|source| Error::Module {
            module: "the plugin with other random bytes".to_owned(),
            source,
        })?;
        Ok(copy.map(|copy| Self {
            component: copy,
            replaces_counter: contains(component, SDK_MARK),
        }))
    }
}

impl Workspace {
    /// The dependency that `randomness-from` in a plugin's manifest allows to supply random bytes.
    ///
    /// # Errors
    /// [`Error::Setting`].
    pub fn randomness_from(&self, package: &Package) -> Result<Option<&str>, Error> {
        let name = "randomness-from";
        let setting = self.setting(package, name);
        if setting.is_null() || setting.is_string() {
            return Ok(setting.as_str());
        }
        let expected = "the name of a crate";
        Err(Error::Setting { name, expected })
    }

    /// Builds a plugin again for [`SecondStream::of`], unless `component` will do.
    ///
    /// Optimisation across crates can copy the source of random bytes into its callers, and replacing it then has no
    /// effect. With `system = true` the callers reach it through an import, which the compiler cannot follow.
    ///
    /// # Errors
    /// As [`Self::build`].
    pub fn build_with_replaceable_source(
        &self,
        package: &Package,
        component: &[u8],
    ) -> Result<Option<Vec<u8>>, Error> {
        if self.has_system || !contains(component, SOURCE) {
            return Ok(None);
        }
        let packages = std::slice::from_ref(package);
        let mut built = self.compile(packages, Goal::SeparateCrates, Locked::No, &mut drop)?;
        Ok(built.pop().map(|it| it.bytes))
    }

    /// Makes a module's source of random bytes fail, unless the plugin has asked for it. Then it returns a warning.
    /// `messages` has cargo's JSON messages about the build.
    pub(crate) fn disconnect_unasked_source(
        &self,
        package: &Package,
        goal: Goal,
        module: &mut Vec<u8>,
        messages: &str,
    ) -> Result<Option<String>, Error> {
        let named = self.randomness_from(package)?;
        if !contains(module, SOURCE) || contains(module, SDK_MARK) {
            return Ok(None);
        }
        let named = named.unwrap_or_default().replace('-', "_");
        let (mut unasked, mut has_rlib) = (Vec::new(), false);
        for message in Message::parse_stream(messages.as_bytes()) {
            let Ok(Message::CompilerArtifact(artifact)) = message else {
                continue;
            };
            let is_own = artifact.package_id.repr == package.id;
            let Some(path) = artifact.filenames.iter().find(|path| {
                path.extension() == Some("rlib") && path.iter().any(|part| part == self.target())
            }) else {
                continue;
            };
            has_rlib |= is_own;
            let rlib = fs::read(path).map_err(|it| files::failed(path.as_ref(), "read", it))?;
            if !contains(defined_symbols(&rlib), SOURCE) {
                continue;
            } else if is_own {
                return Ok(None);
            } else if !["aureole_axiom", &named].contains(&&*artifact.target.name) {
                unasked.push(artifact.target.name);
            }
        }
        let Some(name) = unasked.into_iter().min() else {
            return Ok(None);
        };
        // Cargo optimises a lone `cdylib` across crates, which can copy the source into its callers.
        if goal == Goal::Speed || !has_rlib && !self.has_system {
            return Err(Error::Randomness { name });
        }
        let mut failing = Function::new([]);
        match self.has_system {
            // `system/guest.rs` turns this error into a panic with advice.
            true => failing.instructions().i32_const(1).end(),
            false => failing.instructions().unreachable().end(),
        };
        let replaced = with_source(module, |_| failing.clone()).ok().flatten();
        *module = replaced.ok_or_else(|| Error::Randomness { name: name.clone() })?;
        Ok(Some(format!(
            "the crate `{name}` registers a source of random bytes with getrandom, and they would be predictable. \
             The plugin does not use it, and stops if the circuit asks for random bytes: take secret ones from the \
             input. If anyone may know them, add to Cargo.toml, below [package.metadata.aureole]: \
             randomness-from = \"{name}\""
        )))
    }
}

fn contains(bytes: &[u8], text: &str) -> bool {
    String::from_utf8_lossy(bytes).contains(text)
}

/// An archive's first member, which lists the symbols that it defines. All of it, if the header is unknown.
fn defined_symbols(archive: &[u8]) -> &[u8] {
    let table = || {
        let member = archive.strip_prefix(b"!<arch>\n")?;
        let (header, rest) = member.split_at_checked(60)?;
        let size: usize = str::from_utf8(&header[48..58]).ok()?.trim().parse().ok()?;
        rest.get(..size)
    };
    table().unwrap_or(archive)
}

/// The component with [`generator`] as its source, if it has a source.
fn with_generator(component: &[u8]) -> Result<Option<Vec<u8>>, Cause> {
    let mut reader = BinaryReader::new(component, 0);
    let (mut copy, mut has_source) = (reader.read_bytes(HEADER_BYTES)?.to_vec(), false);
    while !reader.eof() {
        let (id, size) = (reader.read_u8()?, reader.read_var_u32()?);
        let section = reader.read_bytes(size as usize)?;
        let is_module = id == ComponentSectionId::CoreModule as u8;
        let replaced = is_module.then(|| with_source(section, generator));
        let replaced = replaced.transpose()?.flatten();
        has_source |= replaced.is_some();
        copy.push(id);
        replaced.as_deref().unwrap_or(section).encode(&mut copy);
    }
    Ok(has_source.then_some(copy))
}

/// A source that takes each byte from the top of the global `state`.
fn generator(state: u32) -> Function {
    let ([pointer, length], [multiplier, increment]) = ([0, 1], GENERATOR);
    let mut function = Function::new([]);
    let mut code = function.instructions();
    code.loop_(BlockType::Empty)
        .local_get(length)
        .if_(BlockType::Empty);
    code.global_get(state).i64_const(multiplier).i64_mul();
    code.i64_const(increment).i64_add().global_set(state);
    code.local_get(length).i32_const(1).i32_sub();
    code.local_tee(length).local_get(pointer).i32_add();
    code.global_get(state).i64_const(56).i64_shr_u();
    code.i64_store8(MemArg {
        offset: 0,
        align: 0,
        target: wasm_encoder::MemArgTarget::Memory(0),
        ordering: None,
    });
    code.br(1).end().end().i32_const(0).end();
    function
}

/// The module with another body for its source, if it has a source. `body` gets the number of a new 64-bit global.
fn with_source(module: &[u8], body: impl Fn(u32) -> Function) -> Result<Option<Vec<u8>>, Cause> {
    let (mut copy, mut code) = (Module::new(), CodeSection::new());
    let (mut imported, mut bodies, mut state, mut source) = (0, 0, 0, None);
    for payload in Parser::new(0).parse_all(module) {
        let payload = payload?;
        let mut unchanged = payload.as_section();
        match payload {
            Payload::ImportSection(imports) => {
                for import in imports.into_imports() {
                    imported += u32::from(matches!(import?.ty, TypeRef::Func(_)));
                }
            }
            Payload::GlobalSection(own) => {
                let mut globals = GlobalSection::new();
                RoundtripReencoder.parse_global_section(&mut globals, own)?;
                (state, unchanged) = (globals.len(), None);
                let kind = GlobalType {
                    val_type: ValType::I64,
                    mutable: true,
                    shared: false,
                };
                copy.section(globals.global(kind, &ConstExpr::i64_const(0)));
            }
            Payload::ExportSection(exports) => {
                let export = exports.into_iter().flatten().find(|it| it.name == SOURCE);
                source = export.map(|export| export.index);
            }
            Payload::CodeSectionStart { count, .. } => (bodies, unchanged) = (count, None),
            Payload::CodeSectionEntry(own) => {
                match source == Some(imported + code.len()) {
                    true => code.function(&body(state)),
                    false => code.raw(own.as_bytes()),
                };
                if code.len() == bodies {
                    copy.section(&code);
                }
            }
            _ => {}
        }
        if let Some((id, range)) = unchanged {
            let data = aureole_lower::part(module, range);
            copy.section(&RawSection { id, data });
        }
    }
    Ok(source.map(|_| copy.finish()))
}
