//! Takes the core module with a plugin's code out of its component.

use aureole_lower::{Caps, lower};
use wasmparser::{ExternalKind, Parser, Payload, TypeRef};

use super::PAGE;
use crate::{Error, Limits, ScanError};

const LOG: &str = "aureole:circuit/log@0.1.";

/// Returns the module, lowered and capped, and the names of its exported functions.
pub(super) fn extract(component: &[u8], limits: &Limits) -> Result<(Vec<u8>, Vec<String>), Error> {
    let found = find(component).map_err(ScanError::from)?;
    let (module, exports) = found.ok_or_else(|| {
        foreign("it has no module that exports its memory and imports only the log")
    })?;
    // A memory above the limit shows that the plugin has asked for too much.
    let pages = (limits.memory_bytes / PAGE + 1).min(1 << 16) as u32;
    let caps = Caps::new(pages, limits.table_elements);
    Ok((lower(module, Some(caps)).map_err(ScanError::from)?, exports))
}

fn find(component: &[u8]) -> wasmparser::Result<Option<(&[u8], Vec<String>)>> {
    let (mut module, mut imports_only_log) = (None, true);
    for payload in Parser::new(0).parse_all(component) {
        match payload? {
            Payload::ModuleSection {
                unchecked_range: range,
                ..
            } => {
                module = component.get(range.start as usize..range.end as usize);
                imports_only_log = true;
            }
            Payload::ImportSection(section) => {
                for import in section.into_imports() {
                    let import = import?;
                    imports_only_log &=
                        import.module.starts_with(LOG) && matches!(import.ty, TypeRef::Func(_));
                }
            }
            Payload::ExportSection(section) if imports_only_log => {
                let exports = section.into_iter().collect::<Result<Vec<_>, _>>()?;
                if exports
                    .iter()
                    .any(|it| it.kind == ExternalKind::Memory && it.name == "memory")
                {
                    let functions = exports.iter().filter(|it| it.kind == ExternalKind::Func);
                    return Ok(module.zip(Some(functions.map(|it| it.name.to_owned()).collect())));
                }
            }
            _ => {}
        }
    }
    Ok(None)
}

pub(super) fn foreign(fault: &str) -> Error {
    Error::World {
        detail: format!(
            "{fault}; make it with `aureole plugin build` or `aureole plugin encode`, or prove on a node"
        ),
    }
}
