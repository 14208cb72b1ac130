//! Finds an author's circom sources, and what circom has made of them.

use std::path::{Path, PathBuf};

use walkdir::WalkDir;

/// A command may run in a home folder, and must not read all of it. circomlib's usual neighbours have some thousands.
const ENTRIES_MAX: usize = 100_000;

/// The files with an ending in a folder and below it, but for hidden folders and those of cargo.
pub(super) fn below(folder: &Path, ending: &'static str) -> impl Iterator<Item = PathBuf> + use<> {
    let is_wanted = |entry: &walkdir::DirEntry| {
        let name = entry.file_name().to_string_lossy();
        entry.depth() == 0 || !(name.starts_with('.') || name == "target")
    };
    let entries = WalkDir::new(folder)
        .into_iter()
        .filter_entry(is_wanted)
        .flatten();
    let files = entries
        .take(ENTRIES_MAX)
        .filter(|entry| entry.file_type().is_file());
    files
        .map(walkdir::DirEntry::into_path)
        .filter(move |path| path.extension().is_some_and(|it| it == ending))
}
