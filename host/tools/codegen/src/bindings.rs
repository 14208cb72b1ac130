//! The SDK's bindings of the contract in `wit/`.
//!
//! wit-bindgen's macro gives the same code, but each plugin's first build would have to compile the generator.

use std::collections::BTreeMap;
use std::path::Path;

use anyhow::Context as _;
use wit_bindgen_core::{Files, WorldGenerator as _, wit_parser::Resolve};
use wit_bindgen_rust::{Opts, WithOption};

/// Where the bindings go, from the workspace root. Nothing else may live there.
pub(crate) const FOLDER: &str = "plugins/sdk/src/guest/generated";

const HEADER: &str = "// Written from `wit/` by `cargo xtask codegen`.\n";

/// One world of the contract.
struct World {
    name: &'static str,
    /// The folders of the packages that it adds to those of the earlier worlds.
    packages: &'static [&'static str],
    /// The SDK's module that includes the file.
    module: &'static str,
    /// The interfaces that it takes from the first world's bindings.
    shared: &'static [&'static str],
    /// Whether plugins implement its exports. The first world only gives the others its imports.
    is_exported: bool,
}

const WORLDS: [World; 4] = [
    World {
        name: "aureole:circuit/circuit-plugin@0.1.0",
        packages: &["wit"],
        module: "aureole_sdk::guest::bindings",
        shared: &[],
        is_exported: false,
    },
    World {
        name: "aureole:circuit/circuit-in-pieces@0.3.0",
        packages: &["wit/0.2.0", "wit/0.3.0"],
        module: "aureole_sdk::guest::v0_2::bindings",
        shared: &["log", "types"],
        is_exported: true,
    },
    World {
        name: "aureole:circuit/named-cells@0.5.0",
        packages: &["wit/0.5.0"],
        module: "aureole_sdk::guest::v0_5::bindings",
        shared: &["types"],
        is_exported: true,
    },
    World {
        name: "aureole:circuit/compared-layouts@0.6.0",
        packages: &["wit/0.6.0"],
        module: "aureole_sdk::guest::v0_6::bindings",
        shared: &["types"],
        is_exported: true,
    },
];

/// Returns each generated file by its name.
pub(crate) fn generate(workspace: &Path) -> anyhow::Result<BTreeMap<String, Vec<u8>>> {
    let (mut resolve, mut files) = (Resolve::default(), Files::default());
    let mut packages = Vec::new();
    for world in WORLDS {
        for package in world.packages {
            let (id, _) = resolve
                .push_path(workspace.join(package))
                .with_context(|| format!("reading {package}"))?;
            packages.push(id);
        }
        let shared = world.shared.iter().map(|name| {
            let path = format!("crate::guest::bindings::aureole::circuit::{name}");
            (
                format!("aureole:circuit/{name}@0.1.0"),
                WithOption::Path(path),
            )
        });
        let options = Opts {
            format: true,
            generate_all: true,
            with: shared.collect(),
            pub_export_macro: true,
            default_bindings_module: Some(world.module.to_owned()),
            ..Opts::default()
        };
        let mut id = resolve.select_world(&packages, Some(world.name))?;
        let mut own = resolve.clone();
        if !world.is_exported {
            // The whole world stays beside this copy, because wit-bindgen leaves out types that no world uses.
            let mut imports = own.worlds[id].clone();
            imports.exports.clear();
            id = own.worlds.alloc(imports);
        }
        options.build().generate(&mut own, id, &mut files)?;
    }
    let files = files.iter();
    Ok(files
        .map(|(name, text)| (name.to_owned(), [HEADER.as_bytes(), text].concat()))
        .collect())
}
