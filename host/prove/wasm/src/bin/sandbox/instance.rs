//! The plugin's instance, which JavaScript makes beside this module.
#![expect(unsafe_code, reason = "a module's imports are foreign functions")]

use aureole_prove_wasm::host::{ask, json, parse};
use aureole_runtime::{Error, TrapKind, WASM_STACK, portable::Instance};

#[link(wasm_import_module = "aureole")]
unsafe extern "C" {
    safe fn plugin_pages() -> u32;
    fn plugin_read(at: u32, into: *mut u8, length: usize);
    fn plugin_write(at: u32, from: *const u8, length: usize);
}

/// JavaScript makes a new instance for each request to this module.
pub(crate) struct JsInstance;

impl Instance for JsInstance {
    fn call(&mut self, export: &str, arguments: &[u32]) -> Result<u32, Error> {
        let answer = ask(&[b"call", export.as_bytes(), &json(&arguments)]);
        let text = |at: usize| parse::<String>(answer.get(at)?).ok();
        // The answer is the result, or the engine's words for a trap. Engines have no codes for traps.
        let said = text(0).unwrap_or_default().to_lowercase();
        said.parse().map_err(|_| {
            if said.contains("stack") || said.contains("recursion") {
                let size = said
                    .strip_prefix("stack_overflow_at_")
                    .and_then(|it| it.parse().ok());
                return Error::StackOverflow {
                    limit: size.unwrap_or(WASM_STACK as u64),
                };
            }
            let kinds = [
                ("unreachable", TrapKind::Unreachable),
                ("table", TrapKind::TableOutOfBounds),
                ("out of bounds", TrapKind::MemoryOutOfBounds),
                ("by zero", TrapKind::DivisionByZero),
            ];
            let found = kinds.into_iter().find(|(words, _)| said.contains(words));
            Error::Trap {
                kind: found.map_or(TrapKind::Other, |(_, kind)| kind),
                panic: text(1),
            }
        })
    }

    fn pages(&self) -> u32 {
        plugin_pages()
    }

    fn read(&self, at: u32, into: &mut [u8]) {
        // SAFETY: JavaScript writes only these bytes.
        unsafe { plugin_read(at, into.as_mut_ptr(), into.len()) }
    }

    fn write(&mut self, at: u32, bytes: &[u8]) {
        // SAFETY: JavaScript only reads these bytes.
        unsafe { plugin_write(at, bytes.as_ptr(), bytes.len()) }
    }
}
