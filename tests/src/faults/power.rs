//! Simulates a power cut by undoing unsynced writes.
//!
//! The library records a file's contents before each write, and how far each sync reached (`struct
//! note` in `shim.c`). Undoing the unsynced writes, newest first, leaves each file as it was at its
//! last sync. Directory entries stay: a file that was never synced exists and is empty.

use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};
use std::fs::{self, OpenOptions};
use std::os::unix::fs::{FileExt as _, MetadataExt as _};
use std::path::{Path, PathBuf};

use anyhow::Context as _;

use crate::damage::files;

/// Numbers of eight bytes at the head of a note.
const HEAD: usize = 6;

/// A file by its device and its inode, whatever it is called.
type Inode = (i64, i64);

/// What stood in a file before a write.
#[derive(Debug)]
struct UndoRecord<'a> {
    write: i64,
    file: Inode,
    /// The file's length.
    length: u64,
    /// Where the bytes stood.
    at: u64,
    bytes: &'a [u8],
}

/// Reads the notes on writes that no sync has reached, the newest first.
fn unreached(notes: &[u8]) -> Vec<UndoRecord<'_>> {
    let (mut writes, mut reached) = (Vec::new(), BTreeMap::new());
    let mut rest = notes;
    while let Some((head, behind)) = rest.split_at_checked(HEAD * 8) {
        let numbers = head.as_chunks::<8>().0.iter();
        let mut numbers = numbers.map(|number| i64::from_ne_bytes(*number));
        let mut next = || numbers.next().unwrap_or_default();
        let (write, file) = (next(), (next(), next()));
        let (length, at, count) = (next(), next(), next());
        let count = usize::try_from(count).unwrap_or_default();
        // A note that is not whole is of a write that had not begun.
        let Some((bytes, behind)) = behind.split_at_checked(count) else {
            break;
        };
        rest = behind;
        match u64::try_from(length) {
            Ok(length) => writes.push(UndoRecord {
                write,
                file,
                length,
                at: u64::try_from(at).unwrap_or_default(),
                bytes,
            }),
            // A sync has no length.
            Err(_) => {
                let upto = reached.entry(file).or_insert(write);
                *upto = write.max(*upto);
            }
        }
    }
    writes.retain(|before| {
        reached
            .get(&before.file)
            .is_none_or(|upto| before.write > *upto)
    });
    writes.sort_by_key(|before| Reverse(before.write));
    writes
}

/// Every file below a folder.
fn inodes(folder: &Path) -> anyhow::Result<BTreeMap<Inode, PathBuf>> {
    let found = files(folder)?.into_iter().filter_map(|path| {
        // One that was removed meanwhile is gone either way.
        let about = fs::metadata(&path).ok()?;
        let inode = (about.dev().cast_signed(), about.ino().cast_signed());
        Some((inode, path))
    });
    Ok(found.collect())
}

/// Counts the writes below a folder that no sync has reached.
pub(super) fn unsynced(notes: &[u8], folder: &Path) -> anyhow::Result<usize> {
    let there = inodes(folder)?;
    let writes = unreached(notes);
    let here = writes
        .iter()
        .filter(|before| there.contains_key(&before.file));
    Ok(here.count())
}

/// Takes them back, and returns how many they were.
pub(super) fn take_back(notes: &[u8], folder: &Path) -> anyhow::Result<usize> {
    let there = inodes(folder)?;
    let mut begun = BTreeSet::new();
    let mut taken = 0;
    for before in unreached(notes) {
        let Some(path) = there.get(&before.file) else {
            continue;
        };
        // Earlier notes are of another file that had the number, or of what was cut off at once.
        if begun.contains(&before.file) {
            continue;
        }
        let open = OpenOptions::new().write(true).open(path);
        let open = open.with_context(|| format!("could not open {}", path.display()))?;
        open.write_all_at(before.bytes, before.at)?;
        open.set_len(before.length)?;
        if before.length == 0 {
            begun.insert(before.file);
        }
        taken += 1;
    }
    Ok(taken)
}

#[cfg(all(test, target_os = "linux"))]
mod tests {
    //! What was synced stays, what was not is gone, whatever the file is called by then.

    use std::fs::{self, File};
    use std::io::Write as _;
    use std::os::unix::fs::FileExt as _;
    use std::path::PathBuf;
    use std::process::Command;

    use crate::faults::Faults;

    /// Names the folder to a child of the test below.
    const FOLDER: &str = "AUREOLE_TEST_POWER_FOLDER";

    /// The body of the child. As a test of its own it has nothing to do.
    #[test]
    fn child_that_writes_and_syncs_some_of_it() -> anyhow::Result<()> {
        let Some(folder) = std::env::var_os(FOLDER).map(PathBuf::from) else {
            return Ok(());
        };
        let mut log = File::create(folder.join("log"))?;
        log.write_all(b"one two")?;
        log.sync_data()?;
        log.write_all_at(b"ONE", 0)?;
        log.write_all(b" three")?;
        let mut cut = File::create(folder.join("cut"))?;
        cut.write_all(b"whole")?;
        cut.sync_all()?;
        cut.set_len(2)?;
        fs::write(folder.join("new"), b"never synced")?;
        fs::rename(folder.join("new"), folder.join("named"))?;
        let mut synced = File::create(folder.join("synced"))?;
        synced.write_all(b"all of it")?;
        synced.sync_all()?;
        Ok(())
    }

    #[test]
    fn a_power_cut_takes_what_no_sync_has_reached_and_nothing_else() -> anyhow::Result<()> {
        let (control, folder) = (tempfile::tempdir()?, tempfile::tempdir()?);
        let faults = Faults::new(control.path())?;
        let mut child = Command::new(std::env::current_exe()?);
        child
            .args([
                "--exact",
                "faults::power::tests::child_that_writes_and_syncs_some_of_it",
            ])
            .env(FOLDER, folder.path());
        faults.apply_to(&mut child)?;
        let ended = child.output()?;
        assert!(ended.status.success(), "{ended:?}");
        let read = |name: &str| fs::read_to_string(folder.path().join(name));
        assert_eq!(read("log")?, "ONE two three");
        assert_eq!(faults.unsynced(folder.path())?, 4);
        assert_eq!(faults.cut_power(folder.path())?, 4);
        let left = ["log", "cut", "named", "synced"].map(read);
        let left = left.into_iter().collect::<Result<Vec<String>, _>>()?;
        assert_eq!(left, ["one two", "whole", "", "all of it"]);
        Ok(())
    }
}
