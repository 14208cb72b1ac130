//! WebAssembly's instructions for 128-bit products and sums, and the compilers that may write them.
//!
//! Field arithmetic is six times as fast with them. Before version 23, LLVM sometimes read their second result too
//! early (<https://github.com/llvm/llvm-project/issues/199910>), and such code cannot be told from correct code.

use wasmparser::{KnownCustom, Operator, Parser, Payload, Validator, WasmFeatures};

use crate::error::Cause;

/// Has rustc write these instructions.
pub const WIDE_ARITHMETIC_FLAG: &str = "-Ctarget-feature=+wide-arithmetic";

/// The first versions without the fault. Those of clang are LLVM's.
const LLVM_MIN: [u32; 2] = [23, 0];
const RUST_MIN: [u32; 2] = [1, 100];

fn is_at_least(version: &str, min: [u32; 2]) -> bool {
    let numbers = version
        .split('.')
        .take(2)
        .map_while(|it| it.parse::<u32>().ok());
    numbers.ge(min)
}

/// Whether the compiler that printed this for `rustc -vV` writes the instructions correctly. A distribution can build
/// a new Rust on an old LLVM.
pub(crate) fn has_mended_llvm(about: &str) -> bool {
    let mut lines = about.lines();
    let version = lines.find_map(|line| line.strip_prefix("LLVM version: "));
    version.is_some_and(|version| is_at_least(version, LLVM_MIN))
}

/// Whether a module's section `producers` names a compiler, and only such as write the instructions correctly.
#[must_use]
pub fn names_mended_compilers(module: &[u8]) -> bool {
    let payloads = Parser::new(0).parse_all(module).map_while(Result::ok);
    let sections = payloads.filter_map(|payload| match payload {
        Payload::CustomSection(section) => match section.as_known() {
            KnownCustom::Producers(fields) => Some(fields),
            _ => None,
        },
        _ => None,
    });
    let fields = sections.flatten().map_while(Result::ok);
    let tools = fields.flat_map(|field| field.values).map_while(Result::ok);
    let verdicts = Vec::from_iter(tools.filter_map(|tool| match tool.name {
        "rustc" => Some(is_at_least(tool.version, RUST_MIN)),
        name if name.ends_with("clang") => Some(is_at_least(tool.version, LLVM_MIN)),
        _ => None,
    }));
    !verdicts.is_empty() && !verdicts.contains(&false)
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

#[cfg(test)]
mod tests {
    //! Tests of which compilers are trusted.
    #![allow(clippy::unwrap_used, reason = "a test that cannot go on fails")]

    use super::*;

    #[test]
    fn a_new_rust_on_an_old_llvm_is_not_trusted() {
        let about = |llvm| format!("release: 1.100.1\nLLVM version: {llvm}\n");
        assert!(has_mended_llvm(&about("23.1.5")));
        assert!(!has_mended_llvm(&about("22.1.2")));
        assert!(!has_mended_llvm("release: 1.100.1\n"));
    }

    #[test]
    fn a_module_is_trusted_only_if_each_of_its_compilers_is_new() {
        let rustc = |version| format!(r#"(processed-by "rustc" "{version} (0123abc 2026-12-03)")"#);
        let clang = |version| format!(r#"(processed-by "Debian clang" "{version}")"#);
        for (tools, is_trusted) in [
            (rustc("1.100.1"), true),
            (clang("23.1.0"), true),
            (rustc("1.95.0"), false),
            (clang("22.1.2"), false),
            (rustc("1.100.1") + &clang("19.1.7"), false),
            (String::new(), false),
        ] {
            let module = wat::parse_str(format!("(module (@producers {tools}))")).unwrap();
            assert_eq!(names_mended_compilers(&module), is_trusted, "{tools}");
        }
    }
}
