//! Creates the archive's file, and puts another in its place while the process runs.

use std::path::{Path, PathBuf};
use std::{fs, io};

use sqlx::sqlite::{SqliteAutoVacuum, SqlitePool, SqlitePoolOptions};
use sqlx::{ConnectOptions as _, Connection as _};

use super::{CopyFault, SqliteArchive, options};
use crate::archive::{ArchiveError, schema};
use crate::durable::sync_parent;
use crate::limits::{ARCHIVE_CONNECTIONS, SCAN_CONNECTIONS};

/// The ending of the file that is about to replace the archive.
pub(super) const NEW: &str = ".new";

/// The ending of a file that was set aside.
const DAMAGED: &str = ".damaged";

/// The endings of a database's files. The main one comes last: a write-ahead log must never lie beside another.
const PARTS: [&str; 4] = ["-wal", "-shm", "-journal", ""];

/// Lists have their own connections, so that a task's lookup never waits behind them.
#[derive(Debug)]
pub(super) struct Pools {
    pub(super) short: SqlitePool,
    pub(super) scans: SqlitePool,
}

impl Pools {
    pub(super) fn of(path: &Path) -> Self {
        let pool = |size| {
            let pool = SqlitePoolOptions::new().max_connections(size);
            pool.connect_lazy_with(options(path))
        };
        Self {
            short: pool(ARCHIVE_CONNECTIONS),
            // A check and a rewrite hold theirs for long, and so may other members' audits.
            scans: pool(2 * SCAN_CONNECTIONS),
        }
    }

    pub(super) async fn close(&self) {
        self.scans.close().await;
        self.short.close().await;
    }
}

pub(super) fn with_ending(path: &Path, ending: &str) -> PathBuf {
    let mut name = path.as_os_str().to_owned();
    name.push(ending);
    name.into()
}

/// Creates the archive's file if it is missing, and applies the migrations that it lacks.
pub(super) async fn prepare(path: &Path) -> Result<(), ArchiveError> {
    let place = || path.display().to_string();
    let unopened = |source| ArchiveError::Open {
        place: place(),
        source,
    };
    // An interrupted rewrite may have left tasks there that are erased by now.
    remove(&with_ending(path, NEW)).map_err(ArchiveError::Replace)?;
    let mut settings = options(path).create_if_missing(true);
    if !path.exists() {
        settings = settings.auto_vacuum(SqliteAutoVacuum::Incremental);
    }
    let mut connection = settings.connect().await.map_err(unopened)?;
    let prepared = async {
        let migrated = schema::SQLITE.run_direct(None, &mut connection, false);
        migrated.await.map_err(ArchiveError::Migrate)?;
        let made = sqlx::query(schema::SQLITE_COPIES).execute(&mut connection);
        made.await.map(drop).map_err(unopened)
    };
    let prepared = prepared.await;
    prepared.and(connection.close().await.map_err(unopened))
}

fn unless_absent(done: io::Result<()>) -> io::Result<()> {
    done.or_else(|error| match error.kind() {
        io::ErrorKind::NotFound => Ok(()),
        _ => Err(error),
    })
}

/// Removes a database's files.
pub(super) fn remove(path: &Path) -> io::Result<()> {
    let mut parts = PARTS.iter().map(|part| with_ending(path, part));
    parts.try_for_each(|part| unless_absent(fs::remove_file(part)))
}

fn move_aside(path: &Path) -> io::Result<()> {
    let aside = with_ending(path, DAMAGED);
    // If one is there already, its replacement never became whole. So the earlier one may have more of the history.
    if aside.exists() {
        return remove(path);
    }
    PARTS.iter().try_for_each(|part| {
        unless_absent(fs::rename(
            with_ending(path, part),
            with_ending(&aside, part),
        ))
    })
}

// === impl SqliteArchive ===

impl SqliteArchive {
    /// As [`Self::open`], but sets a file aside that is too damaged to open, and begins an empty one.
    ///
    /// # Errors
    /// As [`Self::open`].
    pub async fn open_or_set_aside(path: &Path) -> Result<Self, ArchiveError> {
        match Self::open(path).await {
            Err(error) if error.is_damage() => {
                let error: &dyn std::error::Error = &error;
                tracing::error!(error, "archive.sqlite is damaged, and is set aside");
                move_aside(path).map_err(ArchiveError::Replace)?;
                Self::open(path).await
            }
            opened => opened,
        }
    }

    /// Renames the file to `archive.sqlite.damaged`, and begins an empty one.
    ///
    /// # Errors
    /// [`ArchiveError`]: the new file cannot be made.
    pub async fn set_aside(&self) -> Result<(), ArchiveError> {
        let _alone = (self.0.maintaining.lock().await, self.0.writing.lock().await);
        let new = with_ending(&self.0.path, NEW);
        remove(&new).map_err(ArchiveError::Replace)?;
        prepare(&new).await?;
        self.take_new(move_aside).await?;
        self.end_fault(CopyFault::Damaged);
        Ok(())
    }

    /// Removes a file that was set aside. It must go once its replacement is whole, because no erasure reaches it.
    ///
    /// # Errors
    /// [`ArchiveError::Replace`].
    pub fn remove_damaged(&self) -> Result<(), ArchiveError> {
        remove(&with_ending(&self.0.path, DAMAGED)).map_err(ArchiveError::Replace)
    }

    /// Closes the file, calls `clear`, and renames the new file to it. The caller holds the lock `writing`.
    pub(super) async fn take_new(
        &self,
        clear: fn(&Path) -> io::Result<()>,
    ) -> Result<(), ArchiveError> {
        let parts = self.0.clone();
        // Spawned, because a caller that went away would leave the pools closed.
        let replaced = tokio::spawn(async move {
            let (path, mut pools) = (parts.path.clone(), parts.pools.write().await);
            pools.close().await;
            let renamed = tokio::task::spawn_blocking(move || {
                clear(&path)?;
                fs::rename(with_ending(&path, NEW), &path)?;
                sync_parent(&path)
            });
            let renamed = renamed.await;
            *pools = Pools::of(&parts.path);
            renamed?
        });
        let replaced = replaced.await.map_err(io::Error::from).flatten();
        replaced.map_err(ArchiveError::Replace)
    }
}

/// Removes a database's write-ahead log, which must be empty. Another program's idle connection keeps it there.
pub(super) fn remove_wal(path: &Path) -> io::Result<()> {
    let mut parts = ["-wal", "-shm"].iter().map(|part| with_ending(path, part));
    parts.try_for_each(|part| unless_absent(fs::remove_file(part)))
}
