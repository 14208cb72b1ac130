//! Writes files so that after a crash they are either complete or missing.
//!
//! The order is the one that every file system honours: write a temporary file, sync it, move it to its name, and
//! sync the destination's folder. A crash before the move leaves a temporary file, which is removed at the next start.

use std::fs::{self, DirBuilder, File, OpenOptions};
use std::io::{self, Write};
use std::os::unix::fs::{DirBuilderExt, OpenOptionsExt};
use std::path::{Path, PathBuf};
use std::sync::atomic::{AtomicU64, Ordering};

use aureole_ledger::Digest;
use rustix::fs::Access;
use zeroize::Zeroizing;

/// Names temporary files of this process apart.
static NEXT_TEMP: AtomicU64 = AtomicU64::new(0);

/// A file under a temporary name; removed on drop unless it was moved to its own name.
#[derive(Debug)]
pub(crate) struct TempFile {
    path: PathBuf,
    kept: bool,
}

/// Fails if a folder is gone, read-only or closed to this user. It writes nothing.
pub(crate) fn check_folder(folder: &Path) -> io::Result<()> {
    let access = Access::READ_OK | Access::WRITE_OK;
    Ok(rustix::fs::access(folder.join("."), access)?)
}

// === impl TempFile ===

impl TempFile {
    /// Creates an empty file that only this user can read.
    pub(crate) fn create(folder: &Path) -> io::Result<(Self, File)> {
        let number = NEXT_TEMP.fetch_add(1, Ordering::Relaxed);
        let path = folder.join(format!("{}-{number}", std::process::id()));
        let file = OpenOptions::new()
            .read(true)
            .write(true)
            .create_new(true)
            .mode(0o600)
            .open(&path)?;
        Ok((Self { path, kept: false }, file))
    }

    /// Moves the file to its name, over what stands there. The contents must have been synced
    /// before. It is durable only once [`sync_parent`] has returned.
    pub(crate) fn rename(mut self, to: &Path) -> io::Result<()> {
        fs::rename(&self.path, to)?;
        self.kept = true;
        Ok(())
    }
}

impl Drop for TempFile {
    fn drop(&mut self) {
        if !self.kept {
            // Best effort: what stays is swept at the next start.
            let _ = fs::remove_file(&self.path);
        }
    }
}

/// Creates a folder that only this user can enter, with its parents, and makes each durable.
pub(crate) fn create_folder(path: &Path) -> io::Result<()> {
    if path.is_dir() {
        return Ok(());
    }
    if let Some(parent) = path
        .parent()
        .filter(|parent| !parent.as_os_str().is_empty())
    {
        create_folder(parent)?;
    }
    match DirBuilder::new().mode(0o700).create(path) {
        // Another writer was faster. The file is durable only after one of both has synced it.
        Err(error) if error.kind() == io::ErrorKind::AlreadyExists => {}
        result => result?,
    }
    sync_parent(path)
}

/// Removes what an interrupted process left in the folder of temporary files.
pub(crate) fn sweep(folder: &Path) -> io::Result<u64> {
    let mut removed = 0;
    for entry in fs::read_dir(folder)? {
        fs::remove_file(entry?.path())?;
        removed += 1;
    }
    Ok(removed)
}

/// Writes a temporary file and syncs its contents.
pub(crate) fn write_temp(folder: &Path, bytes: &[u8]) -> io::Result<TempFile> {
    let (temp, mut file) = TempFile::create(folder)?;
    file.write_all(bytes)?;
    file.sync_all()?;
    Ok(temp)
}

/// Finishes the moves of release 0.1.3, which acknowledged a file while it was still `NUMBER~DIGEST~NAME` on disk.
/// A file without that digest was never acknowledged.
pub(crate) fn recover(folder: &Path, path_of: impl Fn(&Digest, &str) -> PathBuf) -> io::Result<()> {
    for entry in fs::read_dir(folder)? {
        let (staged, name) = entry.map(|it| (it.path(), it.file_name()))?;
        let name = name.to_string_lossy();
        let [_, digest, name] = name.split('~').collect::<Vec<_>>()[..] else {
            continue;
        };
        let found = Digest::of(&Zeroizing::new(fs::read(&staged)?));
        if found.to_string() == digest {
            // The process may have ended before its sync.
            File::open(&staged)?.sync_all()?;
            let path = path_of(&found, name);
            fs::rename(&staged, &path)?;
            sync_parent(&path)?;
        }
    }
    Ok(())
}

/// Makes the names in a path's folder durable.
pub(crate) fn sync_parent(path: &Path) -> io::Result<()> {
    match path.parent() {
        Some(parent) if !parent.as_os_str().is_empty() => File::open(parent)?.sync_all(),
        _ => File::open(".")?.sync_all(),
    }
}
