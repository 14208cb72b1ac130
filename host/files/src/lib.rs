//! Writes files whole or not at all, in folders that several processes may share.
//!
//! A file is written beside its place as `NAME.RANDOM.part`, synced and renamed. Then its folder is synced.
//! The writer locks the unfinished file, and the system releases that lock when the writer dies. So any process can
//! tell an abandoned file from one that is still being written.

use std::fs::{self, File, OpenOptions};
use std::hash::{BuildHasher as _, Hasher as _, RandomState};
use std::io;
use std::path::{Path, PathBuf};

/// A file that is being written. Dropping it removes the file.
#[derive(Debug)]
pub struct Unfinished {
    file: File,
    temporary: PathBuf,
    path: PathBuf,
}

/// Writes or replaces a file, and creates its folder. The file is on disk when this returns.
///
/// # Errors
/// Those of the disk and of `fill`. A file that had this name stays as it was.
pub fn write(path: &Path, fill: impl FnOnce(&mut File) -> io::Result<()>) -> io::Result<()> {
    let mut unfinished = Unfinished::create(path)?;
    fill(unfinished.file())?;
    unfinished.finish()
}

/// Removes the unfinished files that no process writes any more, from a folder and `depth` levels of folders below it.
/// Returns their number. What cannot be removed stays: it is never read.
pub fn remove_abandoned(folder: &Path, depth: u8) -> usize {
    let mut removed = 0;
    for entry in fs::read_dir(folder).into_iter().flatten().flatten() {
        let (Ok(kind), path) = (entry.file_type(), entry.path()) else {
            continue;
        };
        if kind.is_dir() && depth > 0 {
            removed += remove_abandoned(&path, depth - 1);
        } else if kind.is_file()
            && entry.file_name().to_str().is_some_and(is_temporary)
            && let Ok(file) = File::open(&path)
            && file.try_lock().is_ok()
        {
            removed += usize::from(fs::remove_file(&path).is_ok());
        }
    }
    removed
}

/// The forms are exact, because a user may keep other files in the folder, such as a browser's `.part`.
/// Those that end with `.tmp` are from releases up to 0.1.3.
fn is_temporary(name: &str) -> bool {
    let is_number = |text: &str| text.parse::<u64>().is_ok();
    match name.rsplitn(3, '.').collect::<Vec<_>>()[..] {
        ["tmp", numbers, ""] => numbers
            .split_once('-')
            .is_some_and(|(process, count)| is_number(process) && is_number(count)),
        ["part" | "tmp", random, _] => {
            random.len() == 16 && random.bytes().all(|byte| byte.is_ascii_hexdigit())
        }
        _ => false,
    }
}

fn folder_of(path: &Path) -> &Path {
    let folder = path.parent().filter(|it| !it.as_os_str().is_empty());
    folder.unwrap_or(Path::new("."))
}

// === impl Unfinished ===

impl Unfinished {
    /// Begins a file with the usual permissions, and creates its folder.
    ///
    /// # Errors
    /// Those of the disk.
    pub fn create(path: &Path) -> io::Result<Self> {
        Self::open(path, &mut OpenOptions::new())
    }

    /// Begins a file with these permissions, such as `0o600` for a secret.
    ///
    /// # Errors
    /// Those of the disk.
    #[cfg(unix)]
    pub fn with_mode(path: &Path, mode: u32) -> io::Result<Self> {
        use std::os::unix::fs::OpenOptionsExt as _;

        Self::open(path, OpenOptions::new().mode(mode))
    }

    fn open(path: &Path, options: &mut OpenOptions) -> io::Result<Self> {
        fs::create_dir_all(folder_of(path))?;
        // A child process may have been killed here while its node kept running.
        remove_abandoned(folder_of(path), 0);
        options.write(true).create_new(true);
        loop {
            let random = RandomState::new().build_hasher().finish();
            let temporary = path.with_extension(format!("{random:016x}.part"));
            let file = options.open(&temporary)?;
            // On a file system without locks, no process can lock the file to remove it either.
            let _ = file.lock();
            // Another process may have taken it for abandoned before it was locked.
            if temporary.try_exists()? {
                return Ok(Self {
                    file,
                    temporary,
                    path: path.to_owned(),
                });
            }
        }
    }

    /// The file to write to.
    pub fn file(&mut self) -> &mut File {
        &mut self.file
    }

    /// Gives the file its name, in place of any file that has it. It is on disk when this returns.
    ///
    /// # Errors
    /// Those of the disk.
    pub fn finish(self) -> io::Result<()> {
        self.file.sync_all()?;
        fs::rename(&self.temporary, &self.path)?;
        File::open(folder_of(&self.path))?.sync_all()
    }

    /// As [`Self::finish`], but a file that has the name already stays.
    ///
    /// # Errors
    /// Those of the disk.
    pub fn finish_unless_present(self) -> io::Result<()> {
        self.file.sync_all()?;
        match fs::hard_link(&self.temporary, &self.path) {
            Err(error) if error.kind() != io::ErrorKind::AlreadyExists => Err(error),
            _ => File::open(folder_of(&self.path))?.sync_all(),
        }
    }

    /// Gives the file its name without waiting for the disk. For a cache whose reader checks a checksum.
    ///
    /// # Errors
    /// Those of the disk.
    pub fn finish_unsynced(self) -> io::Result<()> {
        fs::rename(&self.temporary, &self.path)
    }
}

impl Drop for Unfinished {
    fn drop(&mut self) {
        // Half a file would take the last free space of a full disk. After a rename there is nothing to remove.
        let _ = fs::remove_file(&self.temporary);
    }
}

#[cfg(test)]
mod tests {
    #![allow(clippy::unwrap_used, reason = "a test fails by panicking")]

    use std::io::Write as _;

    use super::*;

    fn count(folder: &Path) -> usize {
        fs::read_dir(folder).unwrap().count()
    }

    #[test]
    fn a_file_that_several_writers_replace_at_once_is_whole_at_any_moment() {
        let folder = tempfile::tempdir().unwrap();
        let (path, bytes) = (folder.path().join("a.params"), vec![7; 1 << 20]);
        std::thread::scope(|scope| {
            for _ in 0..4 {
                scope.spawn(|| {
                    for _ in 0..8 {
                        write(&path, |file| file.write_all(&bytes)).unwrap();
                        assert!(fs::read(&path).unwrap() == bytes);
                    }
                });
            }
        });
        assert_eq!(count(folder.path()), 1);
    }

    #[test]
    fn a_failed_write_leaves_the_old_file_and_nothing_else() {
        let folder = tempfile::tempdir().unwrap();
        let path = folder.path().join("a");
        write(&path, |file| file.write_all(b"old")).unwrap();
        write(&path, |_| Err(io::ErrorKind::StorageFull.into())).unwrap_err();
        let mut late = Unfinished::create(&path).unwrap();
        late.file().write_all(b"new").unwrap();
        late.finish_unless_present().unwrap();
        assert_eq!(fs::read(&path).unwrap(), b"old");
        assert_eq!(count(folder.path()), 1);
    }

    #[test]
    fn only_our_files_without_a_writer_are_removed() {
        let root = tempfile::tempdir().unwrap();
        let folder = root.path().join("bn254");
        let running = Unfinished::create(&folder.join("a.params")).unwrap();
        let abandoned = [
            "b.0123456789abcdef.part",
            "c.0123456789abcdef.tmp",
            ".12-0.tmp",
        ];
        let foreign = ["hermez.ptau.part", "notes.tmp", ".a-b.tmp", "d.params"];
        for name in abandoned.iter().chain(&foreign) {
            fs::write(folder.join(name), b"half").unwrap();
        }
        assert_eq!(remove_abandoned(root.path(), 0), 0);
        assert_eq!(remove_abandoned(root.path(), 1), abandoned.len());
        running.finish().unwrap();
        assert_eq!(count(&folder), foreign.len() + 1);
    }
}
