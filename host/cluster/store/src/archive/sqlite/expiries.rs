//! The expiries that leaders have recorded. They travel with the pages, so every copy removes the same tasks.

use std::sync::atomic::Ordering;

use serde::{Deserialize, Serialize};
use sqlx::Sqlite;

use super::SqliteArchive;
use crate::archive::rows::{self, stored_time};
use crate::archive::{Archive as _, ArchiveError, ArchivedTask, Expiry};

/// An expiry that holds for every copy. Two lists of them merge in any order.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct RecordedExpiry {
    expiry: Expiry,
    /// It covers only the tasks of this batch and earlier ones, so it does not matter when a copy applies it.
    batch: i64,
}

impl RecordedExpiry {
    /// Whether a task of this batch has expired.
    #[must_use]
    pub fn covers(&self, batch: i64, task: &ArchivedTask) -> bool {
        batch <= self.batch && self.expiry.covers(task)
    }
}

impl SqliteArchive {
    /// Records those expiries that cover a task here, and says whether there were any. The leader then raises the mark.
    ///
    /// # Errors
    /// [`ArchiveError`]: the file cannot be read or written.
    pub async fn record_expiries(&self, expiries: Vec<Expiry>) -> Result<bool, ArchiveError> {
        let (batch, mut due) = (stored_time(self.mark().await?.through)?, Vec::new());
        for expiry in expiries {
            let mut query = rows::expired_query::<Sqlite>([""; 3], &expiry, 1)?;
            let mut connection = self.scanner().await?;
            let found = query.build().fetch_optional(&mut *connection).await;
            if found.map_err(self.failed("find expired tasks"))?.is_some() {
                // A batch that failed may have left rows above the mark. The next mark covers them.
                let batch = batch + 1;
                due.push(RecordedExpiry { expiry, batch });
            }
        }
        self.merge_expiries(&due).await?;
        Ok(!due.is_empty())
    }

    /// Returns all recorded expiries.
    ///
    /// # Errors
    /// [`ArchiveError`]: the file cannot be read.
    pub async fn expiries(&self) -> Result<Vec<RecordedExpiry>, ArchiveError> {
        let found: Vec<(String, u64, i64)> =
            sqlx::query_as("SELECT selector, before_ms, batch FROM expiries")
                .fetch_all(&mut *self.connection().await?)
                .await
                .map_err(self.failed("read its expiries"))?;
        let read = |(selector, finished_before_ms, batch): (String, u64, i64)| {
            let selector = serde_json::from_str(&selector);
            let selector = selector.map_err(|_| self.noted(ArchiveError::Damaged))?;
            let expiry = Expiry {
                finished_before_ms,
                ..selector
            };
            Ok(RecordedExpiry { expiry, batch })
        };
        found.into_iter().map(read).collect()
    }

    /// Adds another copy's expiries.
    ///
    /// # Errors
    /// [`ArchiveError`]: the file cannot be written.
    pub async fn merge_expiries(&self, expiries: &[RecordedExpiry]) -> Result<(), ArchiveError> {
        for RecordedExpiry { expiry, batch } in expiries {
            let selector = Expiry {
                finished_before_ms: 0,
                ..expiry.clone()
            };
            let _writing = self.0.writing.lock().await;
            let merged = sqlx::query(
                "INSERT INTO expiries VALUES (?1, ?2, ?3) ON CONFLICT DO UPDATE \
                 SET before_ms = max(before_ms, ?2), batch = max(batch, ?3) WHERE before_ms < ?2 OR batch < ?3",
            )
            .bind(serde_json::json!(selector).to_string())
            .bind(stored_time(expiry.finished_before_ms)?)
            .bind(batch)
            .execute(&mut *self.connection().await?)
            .await
            .map_err(self.failed("record an expiry"))?;
            if merged.rows_affected() > 0 {
                self.0.has_expired.store(true, Ordering::SeqCst);
            }
        }
        Ok(())
    }

    /// Removes the tasks that recorded expiries cover, at most `limit` for each. Returns how many; call it until that
    /// is 0.
    ///
    /// # Errors
    /// [`ArchiveError`]: the file cannot be written.
    pub async fn apply_expiries(&self, limit: u32) -> Result<u64, ArchiveError> {
        if !self.0.has_expired.swap(false, Ordering::SeqCst) {
            return Ok(0);
        }
        let removed = async {
            let mut removed = 0;
            for RecordedExpiry { expiry, batch } in self.expiries().await? {
                removed += self
                    .remove(&expiry, &format!(" AND +batch <= {batch}"), limit)
                    .await?;
            }
            Ok(removed)
        };
        let removed = removed.await;
        if !matches!(removed, Ok(0)) {
            self.0.has_expired.store(true, Ordering::SeqCst);
        }
        removed
    }
}
