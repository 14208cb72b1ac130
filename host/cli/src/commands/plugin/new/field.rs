//! Guesses the field of an author's circuit from the names in its sources.

use std::fs;
use std::path::Path;

use clap::ValueEnum;

/// The field of a ported circuit.
#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
pub(super) enum Field {
    /// `bn256::Fr`, with KZG
    Bn254,
    /// `pasta::Fp`, with the inner product argument
    Pasta,
}

impl Field {
    /// The field that a crate's code names, unless it names both or neither.
    pub(super) fn named_in(folder: &Path) -> Option<Self> {
        let sources = folder.join("src");
        match [["bn256", "bn254"], ["pasta", "pasta_curves"]]
            .map(|modules| names(&sources, &modules))
        {
            [true, false] => Some(Self::Bn254),
            [false, true] => Some(Self::Pasta),
            _ => None,
        }
    }
}

/// Whether a Rust file below a folder has one of these words outside its comments. Modules named `tests` are left out.
fn names(folder: &Path, words: &[&str]) -> bool {
    let mut entries = fs::read_dir(folder).into_iter().flatten().flatten();
    entries.any(|entry| {
        let path = entry.path();
        if path.file_stem().is_some_and(|stem| stem == "tests") {
            return false;
        }
        if entry.file_type().is_ok_and(|kind| kind.is_dir()) {
            return names(&path, words);
        }
        path.extension().is_some_and(|kind| kind == "rs")
            && fs::read_to_string(path).is_ok_and(|text| {
                let code = text.lines().filter_map(|line| line.split("//").next());
                code.flat_map(|line| line.split(|it: char| !it.is_alphanumeric() && it != '_'))
                    .any(|word| words.contains(&word))
            })
    })
}
