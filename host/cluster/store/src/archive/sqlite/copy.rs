//! Brings one coordinator's SQLite archive up to date from another's, page by page.
//!
//! Each task is stored with the number of its batch, so a copy reads only the batches above its own
//! mark. It takes the source's mark last: an interrupted transfer claims nothing that it lacks.

use std::time::Duration;

use aureole_ledger::{ArchiveId, ArchiveMark};
use futures::TryStreamExt as _;
use serde::{Deserialize, Serialize};
use sqlx::Row as _;
use tokio::time::{Instant, timeout_at};

use super::{RecordedExpiry, SqliteArchive};
use crate::archive::rows::{self, COLUMNS, stored_time};
use crate::archive::{Archive as _, ArchiveError, ArchivedAct, ArchivedTask};

/// The most tasks, and the most acts, in a page. It is one transaction at the receiver.
const PAGE_ROWS: usize = 512;

/// A page ends with the task that brings its documents to this size.
const PAGE_BYTES: usize = 1 << 20;

/// Where a transfer continues. The default is the start of the history.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub struct CopyPosition {
    /// The number of the last act that the receiver has.
    act: i64,
    /// The batch and the id of the last task that the receiver has.
    task: (i64, String),
}

/// A part of an archive, on its way to another.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct CopyPage {
    /// The source's mark. A receiver of this page and all later ones has reached it.
    pub mark: ArchiveMark,
    /// Administrative acts, oldest first.
    pub acts: Vec<ArchivedAct>,
    /// Tasks, each after the number of its batch.
    pub tasks: Vec<(i64, ArchivedTask)>,
    /// All of the source's expiries. A member of 0.2.0 sends none.
    #[serde(default)]
    pub expiries: Vec<RecordedExpiry>,
    /// Where the next page starts; `None` at the end.
    pub next: Option<CopyPosition>,
}

// === impl SqliteArchive ===

impl SqliteArchive {
    /// Returns where this file continues as a copy of `archive`.
    ///
    /// # Errors
    /// [`ArchiveError`]: the file cannot be read.
    pub async fn position(&self, archive: Option<ArchiveId>) -> Result<CopyPosition, ArchiveError> {
        let own = self.mark().await?;
        if archive != Some(own.archive) {
            return Ok(CopyPosition::default());
        }
        let act = sqlx::query_scalar("SELECT coalesce(max(number), 0) FROM acts")
            .fetch_one(&mut *self.connection().await?)
            .await
            .map_err(self.failed("find its newest act"))?;
        let task = (stored_time(own.through.saturating_add(1))?, String::new());
        Ok(CopyPosition { act, task })
    }

    /// Reads the page at a position.
    ///
    /// # Errors
    /// [`ArchiveError`]: the file cannot be read, or has a damaged row.
    pub async fn read_page(&self, mut at: CopyPosition) -> Result<CopyPage, ArchiveError> {
        let failed = self.failed("read a page for a copy");
        // Before the rows, which may have grown by then.
        let (mark, expiries) = (self.mark().await?, self.expiries().await?);
        let (noted, mut connection) = (|error| self.noted(error), self.connection().await?);
        let statement = format!(
            "SELECT number, tenant, document FROM acts WHERE number > ? \
             ORDER BY number LIMIT {PAGE_ROWS}"
        );
        let found = sqlx::query(sqlx::AssertSqlSafe(statement)).bind(at.act);
        let found = found.fetch_all(&mut *connection).await.map_err(failed)?;
        let acts: Result<Vec<_>, _> = found.iter().map(rows::read_act).collect();
        let acts = acts.map_err(noted)?;
        if let Some(last) = acts.last() {
            at.act = stored_time(last.number)?;
        }
        let statement = format!(
            "SELECT batch, {COLUMNS} FROM tasks WHERE (batch, id) > (?, ?) \
             ORDER BY batch, id LIMIT {PAGE_ROWS}"
        );
        let mut found = sqlx::query(sqlx::AssertSqlSafe(statement))
            .bind(at.task.0)
            .bind(at.task.1.clone())
            .fetch(&mut *connection);
        let (mut tasks, mut bytes) = (Vec::new(), 0);
        while bytes < PAGE_BYTES
            && let Some(row) = found.try_next().await.map_err(failed)?
        {
            let (batch, task) = (
                row.try_get("batch").map_err(failed)?,
                rows::read(&row).map_err(noted)?,
            );
            bytes += row.try_get::<&str, _>("document").map_err(failed)?.len();
            at.task = (batch, task.id.to_string());
            tasks.push((batch, task));
        }
        let is_full = bytes >= PAGE_BYTES || acts.len().max(tasks.len()) == PAGE_ROWS;
        Ok(CopyPage {
            mark,
            acts,
            tasks,
            expiries,
            next: is_full.then_some(at),
        })
    }

    /// Stores the rows of another copy's page.
    ///
    /// # Errors
    /// [`ArchiveError`]: the file cannot be written.
    pub async fn store_page(&self, page: &CopyPage) -> Result<(), ArchiveError> {
        self.merge_expiries(&page.expiries).await?;
        self.put_acts(&page.acts).await?;
        // The source may not have removed its expired tasks yet.
        let expiries = self.expiries().await?;
        let kept = page
            .tasks
            .iter()
            .filter(|(batch, task)| !expiries.iter().any(|expiry| expiry.covers(*batch, task)));
        let kept = Vec::from_iter(kept.map(|(batch, task)| (Some(*batch), task)));
        self.write_tasks(&kept, false).await
    }

    /// Notes where a transfer towards a mark goes on, or with `None` that it has ended.
    ///
    /// # Errors
    /// [`ArchiveError`]: the file cannot be written.
    pub async fn note_transfer(
        &self,
        transfer: Option<(ArchiveMark, &CopyPosition)>,
    ) -> Result<(), ArchiveError> {
        let _writing = self.0.writing.lock().await;
        let noted = sqlx::query("REPLACE INTO transfer VALUES (1, ?)");
        let noted = noted.bind(serde_json::json!(transfer).to_string());
        let noted = noted.execute(&mut *self.connection().await?).await;
        noted.map(drop).map_err(self.failed("note a transfer"))
    }

    /// Returns the mark and the position of a transfer that was interrupted.
    ///
    /// # Errors
    /// [`ArchiveError`]: the file cannot be read.
    pub async fn transfer(&self) -> Result<Option<(ArchiveMark, CopyPosition)>, ArchiveError> {
        let noted: Option<String> = sqlx::query_scalar("SELECT position FROM transfer")
            .fetch_optional(&mut *self.connection().await?)
            .await
            .map_err(self.failed("read its transfer"))?;
        Ok(noted.and_then(|noted| serde_json::from_str(&noted).ok()))
    }

    /// Makes this file a copy that has reached `mark`. Within one archive the mark never falls.
    ///
    /// # Errors
    /// [`ArchiveError`]: the file cannot be written.
    pub async fn take_mark(&self, mark: ArchiveMark) -> Result<(), ArchiveError> {
        let _writing = self.0.writing.lock().await;
        sqlx::query("UPDATE identity SET id = ?1, through = ?2 WHERE id != ?1 OR through < ?2")
            .bind(mark.archive.to_string())
            .bind(stored_time(mark.through)?)
            .execute(&mut *self.connection().await?)
            .await
            .map_err(self.failed("update its identity"))?;
        self.0.raised.notify_waiters();
        Ok(())
    }

    /// Says whether this file has reached `mark`, and has no fault. If not, it first wakes
    /// [`Self::wanted`] and waits for at most `patience`.
    ///
    /// # Errors
    /// [`ArchiveError`]: the file cannot be read.
    pub async fn reaches(
        &self,
        mark: ArchiveMark,
        patience: Duration,
    ) -> Result<bool, ArchiveError> {
        let deadline = Instant::now() + patience;
        loop {
            let raised = self.0.raised.notified();
            if self.fault().is_none() && self.mark().await?.includes(mark) {
                return Ok(true);
            }
            self.0.wanted.notify_one();
            if timeout_at(deadline, raised).await.is_err() {
                return Ok(false);
            }
        }
    }

    /// Waits until a caller of [`Self::reaches`] needs more than this file has, or the file has a new fault.
    pub async fn wanted(&self) {
        self.0.wanted.notified().await;
    }
}

#[cfg(test)]
mod tests {
    //! What a copy fetches.
    #![allow(clippy::unwrap_used, reason = "a test fails by panicking")]

    use std::ops::Range;

    use aureole_ledger::TaskId;

    use super::*;

    fn id(number: u128) -> TaskId {
        TaskId::from_bytes(number.to_be_bytes())
    }

    /// Stores one batch of tasks, as a leader does.
    async fn put(file: &SqliteArchive, numbers: Range<u128>) {
        let task = |number| ArchivedTask {
            id: id(number),
            tenant: "default".to_owned(),
            kind: "prove".to_owned(),
            plugin: String::new(),
            circuit: None,
            state: "done".to_owned(),
            code: None,
            submitted_at_ms: 1,
            finished_at_ms: 2,
            document: serde_json::Value::Null,
        };
        let tasks = Vec::from_iter(numbers.map(task));
        file.put_tasks(&tasks).await.unwrap();
        file.raise_mark(file.mark().await.unwrap()).await.unwrap();
    }

    /// Returns how many tasks were sent.
    async fn copy(from: &SqliteArchive, to: &SqliteArchive) -> usize {
        let mark = from.mark().await.unwrap();
        let (mut next, mut sent) = (to.position(Some(mark.archive)).await.ok(), 0);
        while let Some(at) = next {
            let page = from.read_page(at).await.unwrap();
            to.store_page(&page).await.unwrap();
            sent += page.tasks.len();
            next = page.next;
        }
        to.take_mark(mark).await.unwrap();
        assert!(to.reaches(mark, Duration::ZERO).await.unwrap());
        sent
    }

    #[tokio::test]
    async fn a_copy_fetches_only_what_it_lacks_even_after_a_batch_that_was_never_committed() {
        let folder = tempfile::tempdir().unwrap();
        let open = async |name| SqliteArchive::open(&folder.path().join(name)).await;
        let (first, second) = (open("1").await.unwrap(), open("2").await.unwrap());
        put(&first, 0..1200).await;
        let mark = first.mark().await.unwrap();
        assert!(!second.reaches(mark, Duration::ZERO).await.unwrap());
        assert_eq!(copy(&first, &second).await, 1200);
        put(&first, 1200..1203).await;
        assert_eq!(copy(&first, &second).await, 3);
        // The first leader is lost with a batch. The second starts above it, with another.
        put(&first, 2000..2002).await;
        let above = ArchiveMark {
            through: 1 << 20,
            ..mark
        };
        second.take_mark(above).await.unwrap();
        put(&second, 2001..2005).await;
        assert_eq!(copy(&second, &first).await, 4);
        for number in (0..1203).chain(2001..2005) {
            assert!(first.task(id(number)).await.unwrap().is_some(), "{number}");
        }
        first.close().await;
        second.close().await;
    }
}
