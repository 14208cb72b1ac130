//! `aureole plugin new --from`: its values, and the files of a copy of a first-party plugin.

use std::ffi::OsStr;
use std::path::{Path, PathBuf};

use clap::ValueEnum;
use clap::builder::{PossibleValue, StringValueParser, TypedValueParser};

/// What a new plugin begins with.
#[derive(Clone, Debug)]
pub(super) enum Origin {
    FirstParty(Original),
    Crate(Crate),
}

/// The crate with an author's circuit.
#[derive(Clone, Debug)]
pub(super) enum Crate {
    /// An absolute path.
    Folder(PathBuf),
    /// `NAME@VERSION`.
    Published(String),
}

/// Reads an [`Origin`], and offers the first-party plugins in help and completions.
#[derive(Clone, Debug)]
pub(super) struct OriginParser;

/// A first-party plugin to copy.
#[derive(Clone, Copy, Debug, ValueEnum)]
pub(super) enum Original {
    /// A leaf is in a Merkle tree
    Merkle,
    /// A committed value lies between two bounds
    Range,
    /// A member of a group sends a message; it also builds with `--for evm`
    Member,
}

/// A plugin's folder, and those of its files that a copy has.
macro_rules! sources {
    ($plugin:literal: $($path:literal),*) => {
        ($plugin, &[$(($path, include_str!(concat!("../../../../../../plugins/", $plugin, "/", $path)))),*])
    };
}

/// What the first-party plugins need beyond the template's dependencies.
const DEPENDENCIES: &str = r#"[dependencies]
aureole-gadgets = { path = ".aureole-sdk/plugins/gadgets" }
aureole-poseidon = { path = ".aureole-sdk/plugins/poseidon" }
ff = "0.14"
halo2_gadgets = { version = "0.6", default-features = false }
pasta_curves = { version = "0.6", default-features = false, features = ["alloc"] }
thiserror = "2"
"#;

/// The template's input and summary, which a copy replaces.
const TEMPLATE_INPUT: &str = "echo '{\"factors\": [3, 5, 7]}' > input.json";
pub(super) const TEMPLATE_SUMMARY: &str =
    "description = \"Proves knowledge of numbers with a given product.\"\n";

// === impl OriginParser ===

impl TypedValueParser for OriginParser {
    type Value = Origin;

    fn parse_ref(
        &self,
        command: &clap::Command,
        argument: Option<&clap::Arg>,
        value: &OsStr,
    ) -> Result<Origin, clap::Error> {
        let parser = StringValueParser::new().try_map(|text| {
            if let Ok(original) = Original::from_str(&text, false) {
                Ok(Origin::FirstParty(original))
            } else if let Ok(folder) = Path::new(&text).canonicalize()
                && folder.join("Cargo.toml").is_file()
            {
                Ok(Origin::Crate(Crate::Folder(folder)))
            } else if text.contains('@') {
                Ok(Origin::Crate(Crate::Published(text)))
            } else {
                Err("give merkle, range, member, a crate's folder, or NAME@VERSION")
            }
        });
        parser.parse_ref(command, argument, value)
    }

    fn possible_values(&self) -> Option<Box<dyn Iterator<Item = PossibleValue> + '_>> {
        let originals = Original::value_variants().iter();
        Some(Box::new(originals.filter_map(Original::to_possible_value)))
    }
}

// === impl Original ===

impl Original {
    /// The crate's files, with the placeholders of the template.
    pub(super) fn files(self, template: &[(&'static str, &str)]) -> Vec<(&'static str, String)> {
        let (plugin, sources): (&str, &[(&str, &str)]) = match self {
            Self::Merkle => sources!("merkle": "src/lib.rs", "src/circuit.rs", "src/limits.rs",
                "src/plugin.rs", "src/tree.rs", "src/example.json", "tests/circuit.rs",
                "audit.toml"),
            Self::Range => sources!("range": "src/lib.rs", "src/circuit.rs", "src/limits.rs",
                "src/plugin.rs", "src/example.json", "tests/circuit.rs"),
            Self::Member => sources!("member": "src/lib.rs", "src/circuit.rs", "src/group.rs",
                "src/limits.rs", "src/plugin.rs", "src/example.json",
                "src/example-evm.json", "tests/circuit.rs"),
        };
        let mut files = Vec::new();
        for &(path, text) in template {
            let text = match path {
                "Cargo.toml" => self.manifest(text),
                "README.md" => text.replace(TEMPLATE_INPUT, "cp src/example.json input.json"),
                ".gitignore" => text.to_owned(),
                _ => continue,
            };
            files.push((path, text));
        }
        for &(path, text) in sources {
            if path == "src/example.json" {
                let example = format!(
                    r#"{{"name": "the example", "expect": "proves", "input": {}}}"#,
                    text.trim()
                );
                files.push(("examples/proves.json", example + "\n"));
            }
            let text = text
                .replace(&format!("\"{plugin}\""), "\"__name__\"")
                .replace(&format!("\"{plugin}-evm\""), "\"__name__-evm\"")
                .replace(&format!("aureole_{plugin}"), "__ident__");
            files.push((path, text));
        }
        files
    }

    fn manifest(self, template: &str) -> String {
        let features = match self {
            Self::Member => "[features]\n# `--for evm` builds with it.\nevm = []\n\n",
            Self::Merkle | Self::Range => "",
        };
        let manifest = template.replace(TEMPLATE_SUMMARY, "");
        manifest.replace("[dependencies]\n", &format!("{features}{DEPENDENCIES}"))
    }
}
