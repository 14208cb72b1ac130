//! Splits a list of bundles into batches that fit in memory together, and shows the progress.

use std::fs;
use std::path::{Path, PathBuf};

use aureole_proof_file::limits::FILE_BYTES_MAX;

use crate::output::Output;
use crate::progress;

/// Bundles of a batch: enough to give many cores work, and few enough to move the progress bar every second.
const BUNDLES_MAX: usize = 512;

/// Bytes of a batch on disk, unless it is a single bundle. A batch then takes no more memory than the largest file.
const BYTES_MAX: u64 = FILE_BYTES_MAX as u64;

/// The batches, in order. A batch counts as done when the caller asks for the next one.
pub(crate) fn of<'a>(
    paths: &'a [PathBuf],
    output: Output,
    message: &str,
) -> impl Iterator<Item = &'a [PathBuf]> + use<'a> {
    let bar = match paths {
        [_] => progress::spinner(output, message),
        _ => progress::values(output, message),
    };
    bar.enable_steady_tick(progress::TURN);
    let mut done = 0;
    std::iter::from_fn(move || {
        let rest = &paths[done..];
        if rest.is_empty() {
            bar.finish_and_clear();
            return None;
        }
        progress::set(&bar, (done as u64, paths.len() as u64));
        let length = batch_length(rest.iter().map(|path| bytes_on_disk(path)));
        done += length;
        Some(&rest[..length])
    })
}

/// How many of the bundles with these sizes go into the next batch.
fn batch_length(sizes: impl Iterator<Item = u64>) -> usize {
    let mut total = 0_u64;
    let fitting = sizes.take(BUNDLES_MAX).take_while(|&bytes| {
        total = total.saturating_add(bytes);
        total <= BYTES_MAX
    });
    fitting.count().max(1)
}

/// The bytes of a file, or of a folder's files. Errors are left to the bundle's reader.
fn bytes_on_disk(path: &Path) -> u64 {
    let of_file = |path: &Path| fs::metadata(path).map_or(0, |file| file.len());
    if !path.is_dir() {
        return of_file(path);
    }
    // A folder that cannot be listed may still have large files that can be read.
    path.read_dir().map_or(u64::MAX, |entries| {
        let sizes = entries.flatten().map(|entry| of_file(&entry.path()));
        sizes.fold(0, u64::saturating_add)
    })
}

#[cfg(test)]
mod tests {
    #![allow(clippy::unwrap_used, reason = "a test that cannot go on fails")]

    use super::*;

    #[test]
    fn batches_have_every_bundle_in_order_and_keep_both_limits() {
        let folder = tempfile::tempdir().unwrap();
        let large = folder.path().join("circuit.bin");
        let file = fs::File::create(&large).unwrap();
        file.set_len(BYTES_MAX + 1).unwrap();
        let missing = |number: usize| folder.path().join(number.to_string());
        let mut paths = Vec::from_iter((0..BUNDLES_MAX + 2).map(missing));
        paths.extend([large, missing(0), folder.path().to_owned()]);

        let batches = Vec::from_iter(of(&paths, Output::Json, "verifying"));
        let lengths = Vec::from_iter(batches.iter().map(|batch| batch.len()));
        assert_eq!(lengths, [BUNDLES_MAX, 2, 1, 1, 1]);
        assert_eq!(batches.concat(), paths);
    }
}
