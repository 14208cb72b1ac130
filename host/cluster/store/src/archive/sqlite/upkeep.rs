//! Keeps the file sound and small, and clears it of erased bytes.
//!
//! `secure_delete` overwrites a removed row. But earlier versions stay in the write-ahead log, and SQLite leaves copies
//! in the unused space of pages when it balances a tree. Only writing the file anew removes those.

use std::sync::atomic::Ordering;
use std::time::{Duration, Instant};

use sqlx::{AssertSqlSafe, ConnectOptions as _, Connection as _, SqliteConnection};

use super::files::{self, NEW, with_ending};
use super::{CopyFault, SqliteArchive, options};
use crate::Space;
use crate::archive::ArchiveError;
use crate::limits::ARCHIVE_BUSY_TIMEOUT;

/// Notes in the file's header that its unused space may have erased bytes.
pub(super) const NOTE_REMAINS: &str = "PRAGMA user_version = 1";

/// The pause between two rewrites is a second for so many bytes of the file. Rewrites then take about 1% of the time.
const BYTES_PER_SECOND_OF_PAUSE: u64 = 1 << 20;

/// The longest such pause.
const PAUSE_MAX: Duration = Duration::from_hours(24);

/// The pause that a collection skips. Collections come hourly, so this adds at most one rewrite in an hour.
const SKIPPED_BY_COLLECTION: Duration = Duration::from_hours(1);

/// How long emptying the write-ahead log waits for readers. Our own are done by then, and writes wait meanwhile.
const READERS_WAIT_MS: u32 = 500;

/// Free pages that one transaction gives back. It may move as many, through the write-ahead log.
const PAGES_AT_ONCE: u32 = 1024;

/// The value of `auto_vacuum` in a file that can shrink. Files of 0.2.0 lack it.
const INCREMENTAL: u64 = 2;

impl SqliteArchive {
    /// Reads every page, and records whether the file is damaged.
    ///
    /// # Errors
    /// [`ArchiveError::Damaged`], or why the file cannot be read.
    pub async fn check(&self) -> Result<(), ArchiveError> {
        let _alone = self.0.maintaining.lock().await;
        let verdict: String = sqlx::query_scalar("PRAGMA quick_check(1)")
            .fetch_one(&mut *self.scanner().await?)
            .await
            .map_err(self.failed("check its pages"))?;
        match verdict == "ok" {
            true => Ok(()),
            false => Err(self.noted(ArchiveError::Damaged)),
        }
    }

    /// Gives free pages back to the disk, and removes erased bytes if that is due. In a collection it is due sooner.
    ///
    /// # Errors
    /// [`ArchiveError`]: erased bytes may still be there. The next call tries again.
    pub async fn tidy(&self, space: Space, is_collection: bool) -> Result<(), ArchiveError> {
        let _alone = match is_collection {
            true => self.0.maintaining.lock().await,
            false => match self.0.maintaining.try_lock() {
                Ok(alone) => alone,
                Err(_) => return Ok(()),
            },
        };
        if self.fault() == Some(CopyFault::Damaged) {
            return Err(ArchiveError::Damaged);
        }
        let _writing = self.0.writing.lock().await;
        let mut connection = self.scanner().await?;
        let can_shrink = self.pragma(&mut connection, "auto_vacuum").await? == INCREMENTAL;
        if can_shrink {
            self.shrink(&mut connection).await?;
        }
        if self.0.wal_has_erased.load(Ordering::SeqCst) {
            self.empty_wal(&mut connection).await?;
        }
        let has_remains = self.pragma(&mut connection, "user_version").await? != 0;
        let pages = self.pragma(&mut connection, "page_count").await?
            - self.pragma(&mut connection, "freelist_count").await?;
        let bytes = pages * self.pragma(&mut connection, "page_size").await?;
        let pause = Duration::from_secs(bytes / BYTES_PER_SECOND_OF_PAUSE).min(PAUSE_MAX);
        let is_due = self.0.rewritten_at.lock().elapsed() >= pause
            || (is_collection && pause <= SKIPPED_BY_COLLECTION);
        if !is_due || (can_shrink && !has_remains) {
            return Ok(());
        }
        // The old file's room comes back at once, so half of the reserve may be borrowed.
        if space.free.saturating_sub(bytes) < space.reserve / 2 {
            return Err(ArchiveError::NoRoom { bytes });
        }
        self.empty_wal(&mut connection).await?;
        *self.0.rewritten_at.lock() = Instant::now();
        let copied = self.write_new(&mut connection).await;
        drop(connection);
        if copied.is_err() {
            let _ = files::remove(&with_ending(&self.0.path, NEW));
        }
        copied?;
        self.take_new(files::remove_wal).await
    }

    /// Writes the rows into a new file beside this one.
    async fn write_new(&self, connection: &mut SqliteConnection) -> Result<(), ArchiveError> {
        let (failed, new) = (
            self.failed("write a new file"),
            with_ending(&self.0.path, NEW),
        );
        files::remove(&new).map_err(ArchiveError::Replace)?;
        // The new file takes this setting.
        let set = sqlx::query("PRAGMA auto_vacuum = INCREMENTAL").execute(&mut *connection);
        set.await.map_err(failed)?;
        self.empty_wal(connection).await?;
        let copy = sqlx::query("VACUUM INTO ?").bind(new.display().to_string());
        copy.execute(&mut *connection).await.map_err(failed)?;
        // Its commit also syncs the file.
        let mut fresh = options(&new).connect().await.map_err(failed)?;
        let cleared = sqlx::query("PRAGMA user_version = 0").execute(&mut fresh);
        cleared.await.map_err(failed)?;
        fresh.close().await.map_err(failed)
    }

    async fn shrink(&self, connection: &mut SqliteConnection) -> Result<(), ArchiveError> {
        let free = self.pragma(connection, "freelist_count").await?;
        for _ in 0..free.div_ceil(PAGES_AT_ONCE.into()) {
            let step = sqlx::query(AssertSqlSafe(format!(
                "PRAGMA incremental_vacuum({PAGES_AT_ONCE})"
            )));
            let stepped = step.execute(&mut *connection).await;
            stepped.map_err(self.failed("give free pages back"))?;
            // The file is cut only when the log is moved into it.
            self.0.wal_has_erased.store(true, Ordering::SeqCst);
        }
        Ok(())
    }

    /// Moves the write-ahead log into the file, and cuts it to nothing. The caller holds the lock `writing`.
    pub(super) async fn empty_wal(
        &self,
        connection: &mut SqliteConnection,
    ) -> Result<(), ArchiveError> {
        self.pragma(connection, &format!("busy_timeout = {READERS_WAIT_MS}"))
            .await?;
        // A checkpoint that a reader prevents is no error: its first column says so.
        let is_busy = self.pragma(connection, "wal_checkpoint(TRUNCATE)").await;
        let usual = ARCHIVE_BUSY_TIMEOUT.as_millis();
        self.pragma(connection, &format!("busy_timeout = {usual}"))
            .await?;
        if is_busy? != 0 {
            return Err(ArchiveError::InUse);
        }
        self.0.wal_has_erased.store(false, Ordering::SeqCst);
        Ok(())
    }

    async fn pragma(
        &self,
        connection: &mut SqliteConnection,
        pragma: &str,
    ) -> Result<u64, ArchiveError> {
        let value = sqlx::query_scalar(AssertSqlSafe(format!("PRAGMA {pragma}")));
        let values = value.fetch_all(connection).await;
        let values: Vec<u64> = values.map_err(self.failed("maintain its file"))?;
        Ok(values.first().copied().unwrap_or(0))
    }
}
