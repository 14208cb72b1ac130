//! Builds the plugin that interprets Midnight's ZKIR.
//!
//! It has its own workspace and profile, and a part in C. Midnight's crates also take WebAssembly for a browser, and
//! leave imports of JavaScript in code that the plugin never runs.

use std::{
    env, fs,
    path::{Path, PathBuf},
    process::Command,
};

use anyhow::{Context as _, ensure};
use aureole_build::{Component, ensure_target};
use wasm_encoder::{
    CodeSection, ExportKind, ExportSection, Function, FunctionSection, Module, RawSection,
};
use wasmparser::{BinaryReader, CodeSectionReader, ExternalKind, Parser, Payload, TypeRef};

const TARGET: &str = "wasm32-unknown-unknown";

pub(crate) fn build(workspace: &Path) -> anyhow::Result<Component> {
    ensure_target(workspace)?;
    let home = env::var_os("CARGO_HOME")
        .map(PathBuf::from)
        .or_else(|| Some(env::home_dir()?.join(".cargo")));
    let flags = [
        "--cfg=getrandom_backend=\"unsupported\"".to_owned(),
        format!(
            "--remap-path-prefix={}=/cargo",
            home.context("set CARGO_HOME")?.display()
        ),
        aureole_build::WIDE_ARITHMETIC_FLAG.to_owned(),
        format!("--remap-path-prefix={}=/aureole", workspace.display()),
    ];
    let target_dir = workspace.join("target/zkir");
    let status = Command::new("cargo")
        .current_dir(workspace.join("plugins/zkir"))
        .args(["build", "--release", "--locked", "--target", TARGET])
        .env("CARGO_TARGET_DIR", &target_dir)
        .env("CARGO_ENCODED_RUSTFLAGS", flags.join("\u{1f}"))
        .envs([("TARGET_CC", "clang"), ("TARGET_AR", "llvm-ar")])
        .status()
        .context("could not start cargo")?;
    ensure!(
        status.success(),
        "plugins/zkir did not build; it needs `clang` and `llvm-ar`"
    );
    let module = fs::read(target_dir.join(TARGET).join("release/aureole_zkir.wasm"))?;
    Ok(Component::from_module("zkir", without_imports(&module)?)?)
}

/// Makes each import a function that traps, and keeps only the contract's exports. Imports have the first indices, so
/// no other function moves.
fn without_imports(bytes: &[u8]) -> anyhow::Result<Vec<u8>> {
    let (mut module, mut functions, mut code) =
        (Module::new(), FunctionSection::new(), CodeSection::new());
    let mut trap = Function::new([]);
    trap.instructions().unreachable().end();
    for payload in Parser::new(0).parse_all(bytes) {
        match payload? {
            Payload::ImportSection(imports) => {
                for import in imports.into_imports() {
                    let TypeRef::Func(signature) = import?.ty else {
                        anyhow::bail!("the module imports more than functions");
                    };
                    functions.function(signature);
                    code.function(&trap);
                }
            }
            Payload::FunctionSection(signatures) => {
                for signature in signatures {
                    functions.function(signature?);
                }
                module.section(&functions);
            }
            Payload::CodeSectionStart {
                unchecked_range: range,
                ..
            } => {
                for body in
                    CodeSectionReader::new(BinaryReader::new(aureole_lower::part(bytes, range), 0))?
                {
                    code.raw(body?.as_bytes());
                }
                module.section(&code);
            }
            Payload::ExportSection(exports) => {
                let mut kept = ExportSection::new();
                for export in exports {
                    let export = export?;
                    let kind = match export.kind {
                        ExternalKind::Memory => ExportKind::Memory,
                        ExternalKind::Func if !export.name.starts_with("__") => ExportKind::Func,
                        _ => continue,
                    };
                    kept.export(export.name, kind, export.index);
                }
                module.section(&kept);
            }
            Payload::CustomSection(section) if section.name().starts_with("__wasm_bindgen") => {}
            other => {
                if let Some((id, range)) = other.as_section() {
                    module.section(&RawSection {
                        id,
                        data: aureole_lower::part(bytes, range),
                    });
                }
            }
        }
    }
    Ok(module.finish())
}
