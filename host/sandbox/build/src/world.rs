//! The plugins' WIT world, for modules that do not embed it: those written in other languages than
//! Rust.

use wasmparser::{Parser, Payload};
use wit_component::{StringEncoding, embed_component_metadata};
use wit_parser::Resolve;

use crate::error::Cause;

/// A version of the contract.
struct Version {
    /// The text in `wit/`, which may use those of earlier versions.
    contract: &'static str,
    /// The world in it that plugins implement.
    world: &'static str,
    /// How the names of a module's exports begin.
    exports: &'static str,
}

/// The versions of which a plugin implements one, the oldest first.
const VERSIONS: [Version; 4] = [
    Version {
        contract: include_str!("../../../../wit/circuit.wit"),
        world: "circuit-plugin",
        exports: "aureole:circuit/plugin@0.1.",
    },
    Version {
        contract: include_str!("../../../../wit/0.2.0/circuit.wit"),
        world: "circuit-component",
        exports: "aureole:circuit/plugin@0.2.",
    },
    Version {
        contract: include_str!("../../../../wit/0.3.0/circuit.wit"),
        world: "circuit-in-pieces",
        exports: "aureole:circuit/pieces@0.3.",
    },
    Version {
        contract: include_str!("../../../../wit/0.4.0/circuit.wit"),
        world: "encoded-circuit",
        exports: "aureole:circuit/encoded@0.4.",
    },
];

/// The versions that a plugin may implement beside any other.
const ADDITIONS: [Version; 2] = [
    Version {
        contract: include_str!("../../../../wit/0.5.0/circuit.wit"),
        world: "named-cells",
        exports: "aureole:circuit/names@0.5.",
    },
    Version {
        contract: include_str!("../../../../wit/0.6.0/circuit.wit"),
        world: "compared-layouts",
        exports: "aureole:circuit/layouts@0.6.",
    },
];

/// Appends the section that names a module's world, if it is missing.
pub(crate) fn name_world(module: &mut Vec<u8>) -> Result<(), Cause> {
    if names_world(module) {
        return Ok(());
    }
    // A module that exports nothing of any is refused later, with what the first version asks for.
    let version = newest(module, &VERSIONS)?.unwrap_or(0);
    let mut resolve = Resolve::default();
    let mut package = None;
    for earlier in &VERSIONS[..=version] {
        package = Some(resolve.push_str("circuit.wit", earlier.contract)?);
    }
    let world = resolve.select_world(package.as_slice(), Some(VERSIONS[version].world))?;
    embed_component_metadata(module, &resolve, world, StringEncoding::UTF8, false)?;
    for addition in &ADDITIONS {
        if newest(module, std::slice::from_ref(addition))?.is_some() {
            let package = resolve.push_str("circuit.wit", addition.contract)?;
            let world = resolve.select_world(&[package], Some(addition.world))?;
            embed_component_metadata(module, &resolve, world, StringEncoding::UTF8, false)?;
        }
    }
    Ok(())
}

/// Which of these versions a module was written for, by the names of its exports.
fn newest(module: &[u8], versions: &[Version]) -> Result<Option<usize>, Cause> {
    let mut newest = None;
    for payload in Parser::new(0).parse_all(module) {
        let Payload::ExportSection(exports) = payload? else {
            continue;
        };
        for export in exports {
            let name = export?.name;
            let found = versions
                .iter()
                .position(|version| name.starts_with(version.exports));
            newest = newest.max(found);
        }
    }
    Ok(newest)
}

/// Whether a module has a section that says which world it implements, as `export!` leaves it.
/// What the SDK says of the same world without its exports is no plugin yet.
pub(crate) fn names_world(module: &[u8]) -> bool {
    const NO_EXPORTS: &[u8] = b"with-all-of-its-exports-removed";
    const HEADER: usize = 8;
    const CUSTOM: u8 = 0;
    let mut rest = module.get(HEADER..).unwrap_or_default();
    while let Some((kind, after)) = rest.split_first() {
        let Some((body, next)) = sized(after) else {
            return false;
        };
        if *kind == CUSTOM
            && let Some((name, _)) = sized(body)
            && name.starts_with(b"component-type")
            && !name
                .windows(NO_EXPORTS.len())
                .any(|window| window == NO_EXPORTS)
        {
            return true;
        }
        rest = next;
    }
    false
}

/// Splits what a length (LEB128) announces from what follows.
fn sized(bytes: &[u8]) -> Option<(&[u8], &[u8])> {
    let mut length = 0_usize;
    for (at, byte) in bytes.iter().enumerate().take(5) {
        length |= usize::from(byte & 0x7f) << (7 * at);
        if byte & 0x80 == 0 {
            return bytes.get(at + 1..)?.split_at_checked(length);
        }
    }
    None
}

#[cfg(test)]
mod tests {
    //! Tests of which modules declare their world.
    #![allow(clippy::unwrap_used, reason = "a test that cannot go on fails")]

    use super::*;

    #[test]
    fn the_section_that_names_a_world_is_found_behind_others() {
        let module = |sections: &[u8]| [b"\0asm\x01\0\0\0", sections].concat();
        let named = [&[0, 16, 14][..], b"component-type", &[9]].concat();
        assert!(names_world(&module(&named)));
        assert!(names_world(&module(&[&[1, 2, 0, 0][..], &named].concat())));
        let name = b"component-type:plugin-with-all-of-its-exports-removed:encoded world";
        let length = u8::try_from(name.len()).unwrap();
        let without_exports = [&[0, length + 1, length][..], name].concat();
        assert!(!names_world(&module(&without_exports)));
        assert!(names_world(&module(&[without_exports, named].concat())));
        assert!(!names_world(&module(&[0, 5, 4, b'n', b'a', b'm', b'e'])));
        // A length that leads beyond the end.
        assert!(!names_world(&module(&[1, 0x80, 0x01])));
    }

    #[test]
    fn a_released_version_of_the_contract_never_changes() {
        use sha2::{Digest as _, Sha256};

        let digest = hex::encode(Sha256::digest(VERSIONS[0].contract));
        assert_eq!(
            digest,
            "6d0511cf0cc8ea131bcf9d02d457a815b8e2d11247ee9d8c90c729511d4fdcd1"
        );
    }

    #[test]
    fn a_module_gets_the_world_of_the_version_that_it_exports() {
        for (release, world) in [
            ("plugin@0.1.0", "circuit-plugin"),
            ("plugin@0.2.0", "circuit-component"),
            ("pieces@0.3.0", "circuit-in-pieces"),
            ("encoded@0.4.0", "encoded-circuit"),
        ] {
            let text = format!(r#"(module (func (export "aureole:circuit/{release}#circuit")))"#);
            let mut module = wat::parse_str(text).unwrap();
            name_world(&mut module).unwrap();
            let named = module
                .windows(world.len())
                .any(|part| part == world.as_bytes());
            assert!(named, "{release}");
        }
    }

    #[test]
    fn a_module_is_told_its_world_once() {
        let mut module = b"\0asm\x01\0\0\0".to_vec();
        name_world(&mut module).unwrap();
        assert!(names_world(&module));
        let length = module.len();
        name_world(&mut module).unwrap();
        assert_eq!(module.len(), length);
    }
}
