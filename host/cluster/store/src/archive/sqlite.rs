//! One coordinator's archive: a SQLite file in WAL mode with full syncing.

mod compare;
mod copy;
mod expiries;
mod files;
mod upkeep;

use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Instant;

use async_trait::async_trait;
use aureole_ledger::{ArchiveMark, TaskId};
use parking_lot::Mutex;
use sqlx::pool::PoolConnection;
use sqlx::sqlite::{SqliteConnectOptions, SqliteJournalMode, SqliteSynchronous};
use sqlx::{Connection as _, Sqlite, SqliteConnection};
use tokio::sync::{Notify, RwLock};

pub use self::compare::{RowDigest, SPAN_ROWS, Span, Table};
pub use self::copy::{CopyPage, CopyPosition};
pub use self::expiries::RecordedExpiry;
use self::files::Pools;
use super::rows::{self, COLUMNS, stored_text, stored_time};
use super::{
    ActFilter, Archive, ArchiveError, ArchivedAct, ArchivedTask, Cursor, DigestPage, Expiry, Page,
    TaskFilter, pages,
};
use crate::limits::ARCHIVE_BUSY_TIMEOUT;

/// The size to which the write-ahead log is cut back: the thousand pages after which SQLite empties it.
const WAL_BYTES: &str = "4194304";

/// A handle to the file; clones share it.
#[derive(Clone, Debug)]
pub struct SqliteArchive(Arc<Parts>);

#[derive(Debug)]
struct Parts {
    path: PathBuf,
    /// Locked for writing while the file is replaced, which waits for every connection. So no caller may ask for a
    /// connection while it has one.
    pools: RwLock<Pools>,
    /// Held by each write, and for a whole rewrite. Take it before a connection.
    writing: tokio::sync::Mutex<()>,
    /// Held by a check and by a rewrite, so that readers never wait for a check. Take it before `writing`.
    maintaining: tokio::sync::Mutex<()>,
    /// A reader needs history that the file lacks, or the file has a fault.
    wanted: Notify,
    /// The file has taken another copy's mark, or its fault has ended.
    raised: Notify,
    fault: Mutex<Option<CopyFault>>,
    /// Whether the write-ahead log may have earlier versions of erased rows.
    wal_has_erased: AtomicBool,
    /// Whether recorded expiries may cover rows that are still here.
    has_expired: AtomicBool,
    rewritten_at: Mutex<Instant>,
}

/// Why a file must not be trusted, whatever its mark says.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum CopyFault {
    /// Another copy has rows that this one should have.
    Differs,
    /// It cannot be read.
    Damaged,
}

// === impl SqliteArchive ===

impl SqliteArchive {
    /// Opens the archive's file, creating it if needed, and brings its schema up to date.
    ///
    /// # Errors
    /// [`ArchiveError::Open`], [`ArchiveError::Migrate`].
    pub async fn open(path: &Path) -> Result<Self, ArchiveError> {
        files::prepare(path).await?;
        Ok(Self(Arc::new(Parts {
            path: path.to_owned(),
            pools: RwLock::new(Pools::of(path)),
            writing: tokio::sync::Mutex::default(),
            maintaining: tokio::sync::Mutex::default(),
            wanted: Notify::new(),
            raised: Notify::new(),
            fault: Mutex::default(),
            // The last process may have ended before it was done with either.
            wal_has_erased: AtomicBool::new(true),
            has_expired: AtomicBool::new(true),
            rewritten_at: Mutex::new(Instant::now()),
        })))
    }

    /// Returns what is known to be wrong with the file.
    #[must_use]
    pub fn fault(&self) -> Option<CopyFault> {
        *self.0.fault.lock()
    }

    /// Records a fault, unless the file has a worse one.
    pub fn note_fault(&self, fault: CopyFault) {
        let mut known = self.0.fault.lock();
        if *known < Some(fault) {
            *known = Some(fault);
            self.0.wanted.notify_one();
        }
    }

    /// Ends a fault, if it is the file's present one.
    pub fn end_fault(&self, fault: CopyFault) {
        self.0.fault.lock().take_if(|known| *known == fault);
        self.0.raised.notify_waiters();
    }

    /// Passes an error on, and remembers it if it shows damage.
    fn noted(&self, error: ArchiveError) -> ArchiveError {
        if error.is_damage() {
            self.note_fault(CopyFault::Damaged);
        }
        error
    }

    fn failed(&self, action: &'static str) -> impl Fn(sqlx::Error) -> ArchiveError + Copy {
        move |source| self.noted(ArchiveError::Query { action, source })
    }

    /// A connection for a write, or for a read of a few rows.
    async fn connection(&self) -> Result<PoolConnection<Sqlite>, ArchiveError> {
        let acquired = self.0.pools.read().await.short.acquire().await;
        acquired.map_err(self.failed("connect"))
    }

    /// A connection for a read of many rows.
    async fn scanner(&self) -> Result<PoolConnection<Sqlite>, ArchiveError> {
        let acquired = self.0.pools.read().await.scans.acquire().await;
        acquired.map_err(self.failed("connect"))
    }

    /// Stores tasks in one transaction, each in a batch or else in the one that the next mark covers. With `replaces`,
    /// a row that is there goes first.
    async fn write_tasks(
        &self,
        tasks: &[(Option<i64>, &ArchivedTask)],
        replaces: bool,
    ) -> Result<(), ArchiveError> {
        let failed = self.failed("store tasks");
        let (_writing, mut connection) = (self.0.writing.lock().await, self.connection().await?);
        let mut transaction = connection.begin().await.map_err(failed)?;
        for (batch, task) in tasks {
            if replaces {
                let remove =
                    sqlx::query("DELETE FROM tasks WHERE id = ?").bind(task.id.to_string());
                remove.execute(&mut *transaction).await.map_err(failed)?;
            }
            let inserted = insert_task(&mut transaction, task, *batch).await;
            inserted.map_err(|error| self.noted(error))?;
        }
        let has_erased = tasks.iter().any(|(_, task)| task.is_erased());
        if has_erased {
            let noted = sqlx::query(upkeep::NOTE_REMAINS).execute(&mut *transaction);
            noted.await.map_err(failed)?;
        }
        transaction.commit().await.map_err(failed)?;
        if has_erased {
            self.0.wal_has_erased.store(true, Ordering::SeqCst);
            // The next upkeep repeats a failure.
            let _ = self.empty_wal(&mut connection).await;
        }
        Ok(())
    }

    /// Stores acts in one transaction. With `replaces`, each takes the place of a row that is there.
    async fn write_acts(&self, acts: &[ArchivedAct], replaces: bool) -> Result<(), ArchiveError> {
        let failed = self.failed("store administrative acts");
        let statement = match replaces {
            true => "REPLACE INTO acts (number, tenant, document) VALUES (?, ?, ?)",
            false => {
                "INSERT INTO acts (number, tenant, document) VALUES (?, ?, ?) ON CONFLICT (number) DO NOTHING"
            }
        };
        let (_writing, mut connection) = (self.0.writing.lock().await, self.connection().await?);
        let mut transaction = connection.begin().await.map_err(failed)?;
        for act in acts {
            sqlx::query(statement)
                .bind(stored_time(act.number)?)
                .bind(stored_text(&act.tenant))
                .bind(act.document.to_string())
                .execute(&mut *transaction)
                .await
                .map_err(failed)?;
        }
        transaction.commit().await.map_err(failed)
    }

    /// Removes tasks that are past their time and meet a further condition.
    async fn remove(
        &self,
        expiry: &Expiry,
        condition: &str,
        limit: u32,
    ) -> Result<u64, ArchiveError> {
        let around = ["DELETE FROM tasks WHERE id IN (", condition, ")"];
        let mut query = rows::expired_query::<Sqlite>(around, expiry, limit)?;
        let (_writing, mut connection) = (self.0.writing.lock().await, self.connection().await?);
        let removed = query.build().execute(&mut *connection).await;
        Ok(removed
            .map_err(self.failed("remove tasks"))?
            .rows_affected())
    }
}

#[async_trait]
impl Archive for SqliteArchive {
    async fn put_tasks(&self, tasks: &[ArchivedTask]) -> Result<(), ArchiveError> {
        let tasks = Vec::from_iter(tasks.iter().map(|task| (None, task)));
        self.write_tasks(&tasks, false).await
    }

    async fn task(&self, id: TaskId) -> Result<Option<ArchivedTask>, ArchiveError> {
        let statement = format!("SELECT {COLUMNS} FROM tasks WHERE id = ?");
        let row = sqlx::query(sqlx::AssertSqlSafe(statement))
            .bind(id.to_string())
            .fetch_optional(&mut *self.connection().await?)
            .await
            .map_err(self.failed("read a task"))?;
        let task = row.map(|row| rows::read(&row)).transpose();
        task.map_err(|error| self.noted(error))
    }

    async fn list(&self, filter: &TaskFilter) -> Result<Page, ArchiveError> {
        let (failed, mut connection) = (self.failed("list tasks"), self.scanner().await?);
        let mut query = pages::bound_query::<Sqlite>(filter)?;
        let last = query.build_query_as().fetch_optional(&mut *connection);
        let bound = rows::read_bound(last.await.map_err(failed)?);
        let bound = bound.map_err(|error| self.noted(error))?;
        let mut query = pages::page_query::<Sqlite>(filter, bound)?;
        let found = query.build().fetch_all(&mut *connection).await;
        rows::page(&found.map_err(failed)?, filter, bound).map_err(|error| self.noted(error))
    }

    async fn expire(&self, expiry: &Expiry, limit: u32) -> Result<u64, ArchiveError> {
        self.remove(expiry, "", limit).await
    }

    async fn digests(&self, after: Option<Cursor>) -> Result<DigestPage, ArchiveError> {
        let found = pages::page_query::<Sqlite>(&rows::digest_filter(after), None)?
            .build()
            .fetch_all(&mut *self.scanner().await?)
            .await
            .map_err(self.failed("list its digests"))?;
        rows::digest_page(&found).map_err(|error| self.noted(error))
    }

    async fn put_acts(&self, acts: &[ArchivedAct]) -> Result<(), ArchiveError> {
        self.write_acts(acts, false).await
    }

    async fn acts(&self, filter: &ActFilter) -> Result<Vec<ArchivedAct>, ArchiveError> {
        let found = rows::acts_query::<Sqlite>(filter)
            .build()
            .fetch_all(&mut *self.scanner().await?)
            .await
            .map_err(self.failed("list administrative acts"))?;
        let acts: Result<_, _> = found.iter().map(rows::read_act).collect();
        acts.map_err(|error| self.noted(error))
    }

    async fn mark(&self) -> Result<ArchiveMark, ArchiveError> {
        let row = sqlx::query_as::<_, (String, i64)>("SELECT id, through FROM identity")
            .fetch_optional(&mut *self.connection().await?)
            .await
            .map_err(self.failed("read its identity"))?;
        let mark = row.ok_or(ArchiveError::Nameless).and_then(rows::read_mark);
        mark.map_err(|error| self.noted(error))
    }

    async fn raise_mark(&self, known: ArchiveMark) -> Result<Option<ArchiveMark>, ArchiveError> {
        let _writing = self.0.writing.lock().await;
        // All rows are fetched, though there is one at the most: the statement ends with the last.
        let raised = sqlx::query_as::<_, (String, i64)>(
            "UPDATE identity SET through = through + 1 WHERE id = ? AND through >= ? \
             RETURNING id, through",
        )
        .bind(known.archive.to_string())
        .bind(stored_time(known.through)?)
        .fetch_all(&mut *self.connection().await?)
        .await
        .map_err(self.failed("update its identity"))?;
        raised.into_iter().next().map(rows::read_mark).transpose()
    }

    fn as_file(&self) -> Option<&Self> {
        Some(self)
    }

    async fn now_ms(&self) -> Result<u64, ArchiveError> {
        let now =
            sqlx::query_scalar::<_, i64>("SELECT CAST(strftime('%s', 'now') AS INTEGER) * 1000")
                .fetch_one(&mut *self.connection().await?)
                .await
                .map_err(self.failed("read the time"))?;
        // A clock before 1970 is not set: nothing is old by it.
        Ok(u64::try_from(now).unwrap_or(0))
    }

    async fn ping(&self) -> Result<(), ArchiveError> {
        if self.fault() == Some(CopyFault::Damaged) {
            return Err(ArchiveError::Damaged);
        }
        let mut connection = self.connection().await?;
        let asked = sqlx::query("SELECT 1 FROM tasks LIMIT 1").execute(&mut *connection);
        asked.await.map(drop).map_err(self.failed("answer"))
    }

    async fn close(&self) {
        self.0.pools.read().await.close().await;
    }
}

/// Stores a task in a batch, by default the one that the next mark covers. A task that is stored
/// again joins the later batch, so that the copies fetch it with that one.
async fn insert_task(
    connection: &mut SqliteConnection,
    task: &ArchivedTask,
    batch: Option<i64>,
) -> Result<(), ArchiveError> {
    let statement = format!(
        "INSERT INTO tasks ({COLUMNS}, batch) \
         VALUES (?, ?, ?, ?, ?, ?, ?, ?, ?, ?, coalesce(?, (SELECT through + 1 FROM identity), 0)) \
         ON CONFLICT (id) DO UPDATE SET batch = max(batch, excluded.batch), \
         document = CASE WHEN ? THEN excluded.document ELSE document END"
    );
    let action = "store tasks";
    let failed = |source| ArchiveError::Query { action, source };
    let document = task.document.to_string();
    sqlx::query(sqlx::AssertSqlSafe(statement))
        .bind(task.id.to_string())
        .bind(stored_text(&task.tenant))
        .bind(stored_text(&task.kind))
        .bind(stored_text(&task.plugin))
        .bind(task.circuit.as_deref().map(stored_text))
        .bind(stored_text(&task.state))
        .bind(task.code.as_deref().map(stored_text))
        .bind(stored_time(task.submitted_at_ms)?)
        .bind(stored_time(task.finished_at_ms)?)
        .bind(&document)
        .bind(batch)
        .bind(task.is_erased())
        .execute(&mut *connection)
        .await
        .map_err(failed)?;
    if task.is_erased() {
        let remove =
            sqlx::query("DELETE FROM task_labels WHERE task = ?").bind(task.id.to_string());
        remove.execute(&mut *connection).await.map_err(failed)?;
    }
    for label in task.labels() {
        // A task that is erased here has another document, and must not get its labels back.
        sqlx::query(
            "INSERT INTO task_labels (task, label, owner, at_ms) \
             SELECT id, ?, tenant, submitted_at_ms FROM tasks WHERE id = ? AND document = ? \
             ON CONFLICT DO NOTHING",
        )
        .bind(label)
        .bind(task.id.to_string())
        .bind(&document)
        .execute(&mut *connection)
        .await
        .map_err(failed)?;
    }
    Ok(())
}

/// How the file is opened, wherever that is done.
pub(super) fn options(path: &Path) -> SqliteConnectOptions {
    SqliteConnectOptions::new()
        .filename(path)
        .journal_mode(SqliteJournalMode::Wal)
        // NORMAL may lose the last commits at a power cut, and the ledger has forgotten them.
        .synchronous(SqliteSynchronous::Full)
        // On macOS an fsync leaves the bytes in the disk's own memory unless more is asked for. Others ignore it.
        .pragma("fullfsync", "ON")
        .pragma("checkpoint_fullfsync", "ON")
        // A task's labels go with its row, and the bytes of removed rows are overwritten.
        .foreign_keys(true)
        .pragma("secure_delete", "ON")
        .pragma("journal_size_limit", WAL_BYTES)
        .busy_timeout(ARCHIVE_BUSY_TIMEOUT)
}

#[cfg(test)]
mod tests {
    //! Tests of what the query for a page reads.
    #![allow(clippy::unwrap_used, reason = "a test fails by panicking")]

    use super::*;

    /// Says by which columns the rows of a page are found.
    async fn found_by(archive: &SqliteArchive, filter: &TaskFilter) -> String {
        let page = pages::page_query::<Sqlite>(filter, None)
            .unwrap()
            .into_string();
        let explained = sqlx::AssertSqlSafe(format!("EXPLAIN QUERY PLAN {page}"));
        let steps = sqlx::query_as::<_, (i64, i64, i64, String)>(explained);
        let steps = steps
            .fetch_all(&mut *archive.scanner().await.unwrap())
            .await
            .unwrap();
        let steps: Vec<String> = steps.into_iter().map(|(.., step)| step).collect();
        steps.join("; ")
    }

    #[tokio::test]
    async fn what_is_stored_survives_a_power_cut_on_every_system() {
        let folder = tempfile::tempdir().unwrap();
        let archive = SqliteArchive::open(&folder.path().join("archive")).await;
        let archive = archive.unwrap();
        for (setting, wanted) in [
            ("PRAGMA synchronous", 2),
            ("PRAGMA fullfsync", 1),
            ("PRAGMA checkpoint_fullfsync", 1),
        ] {
            let set: i64 = sqlx::query_scalar(setting)
                .fetch_one(&mut *archive.connection().await.unwrap())
                .await
                .unwrap();
            assert_eq!(set, wanted, "{setting}");
        }
        archive.close().await;
    }

    #[tokio::test]
    async fn a_tenants_page_is_found_by_the_tenant_and_by_what_narrows_it() {
        let folder = tempfile::tempdir().unwrap();
        let archive = SqliteArchive::open(&folder.path().join("archive")).await;
        let archive = archive.unwrap();
        let text = |text: &str| Some(text.to_owned());
        let of_tenant = TaskFilter {
            tenant: text("acme"),
            kind: text("prove"),
            limit: 50,
            ..TaskFilter::default()
        };
        let failed = TaskFilter {
            state: text("failed"),
            ..of_tenant.clone()
        };
        let found = found_by(&archive, &failed).await;
        assert!(found.contains("(tenant=? AND state=?"), "{found}");
        let of_plugin = TaskFilter {
            plugin: text("merkle"),
            ..of_tenant
        };
        let found = found_by(&archive, &of_plugin).await;
        assert!(found.contains("(tenant=? AND plugin=?"), "{found}");
        for (tenant, index) in [(text("acme"), "labels_by_owner"), (None, "labels_by_time")] {
            let labelled = TaskFilter {
                tenant,
                label: Some(aureole_ledger::Label::new("order", "7")),
                ..failed.clone()
            };
            let found = found_by(&archive, &labelled).await;
            assert!(
                found.contains(index) && !found.contains("B-TREE"),
                "{found}"
            );
        }
        archive.close().await;
    }
}
