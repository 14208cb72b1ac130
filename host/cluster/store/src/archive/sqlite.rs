//! One coordinator's archive: a SQLite file in WAL mode with full syncing.

mod copy;

use std::path::Path;
use std::sync::Arc;

use async_trait::async_trait;
use aureole_ledger::{ArchiveMark, TaskId};
use sqlx::sqlite::{
    SqliteConnectOptions, SqliteJournalMode, SqlitePool, SqlitePoolOptions, SqliteSynchronous,
};
use sqlx::{Sqlite, SqliteConnection};
use tokio::sync::Notify;

pub use self::copy::{CopyPage, CopyPosition};
use super::rows::{self, COLUMNS, stored_text, stored_time};
use super::{
    ActFilter, Archive, ArchiveError, ArchivedAct, ArchivedTask, Cursor, DigestPage, Expiry, Page,
    TaskFilter, schema,
};
use crate::limits::{ARCHIVE_BUSY_TIMEOUT, ARCHIVE_CONNECTIONS};

/// A handle to the file; clones share it.
#[derive(Clone, Debug)]
pub struct SqliteArchive {
    pool: SqlitePool,
    /// A reader needs history that the file lacks.
    wanted: Arc<Notify>,
    /// The file has taken another copy's mark.
    raised: Arc<Notify>,
}

// === impl SqliteArchive ===

impl SqliteArchive {
    /// Opens the archive's file, creating it if needed, and brings its schema up to date.
    ///
    /// # Errors
    /// [`ArchiveError::Open`], [`ArchiveError::Migrate`].
    pub async fn open(path: &Path) -> Result<Self, ArchiveError> {
        let pool = SqlitePoolOptions::new()
            .max_connections(ARCHIVE_CONNECTIONS)
            .connect_with(options(path).create_if_missing(true))
            .await
            .map_err(|source| ArchiveError::Open {
                place: path.display().to_string(),
                source,
            })?;
        schema::SQLITE
            .run(&pool)
            .await
            .map_err(ArchiveError::Migrate)?;
        Ok(Self {
            pool,
            wanted: Arc::default(),
            raised: Arc::default(),
        })
    }

    /// Empties the write-ahead log, which has earlier versions of erased rows. If a reader prevents
    /// that, later writes overwrite them.
    async fn empty_wal(&self) {
        let emptied = sqlx::query("PRAGMA wal_checkpoint(TRUNCATE)").execute(&self.pool);
        if let Err(error) = emptied.await {
            let error: &dyn std::error::Error = &error;
            tracing::warn!(error, "cannot empty the archive's write-ahead log");
        }
    }
}

#[async_trait]
impl Archive for SqliteArchive {
    async fn put_tasks(&self, tasks: &[ArchivedTask]) -> Result<(), ArchiveError> {
        let failed = |source| failed("store tasks", source);
        let mut transaction = self.pool.begin().await.map_err(failed)?;
        for task in tasks {
            insert_task(&mut transaction, task, None).await?;
        }
        transaction.commit().await.map_err(failed)?;
        if tasks.iter().any(ArchivedTask::is_erased) {
            self.empty_wal().await;
        }
        Ok(())
    }

    async fn task(&self, id: TaskId) -> Result<Option<ArchivedTask>, ArchiveError> {
        let statement = format!("SELECT {COLUMNS} FROM tasks WHERE id = ?");
        let row = sqlx::query(sqlx::AssertSqlSafe(statement))
            .bind(id.to_string())
            .fetch_optional(&self.pool)
            .await
            .map_err(|source| failed("read a task", source))?;
        row.map(|row| rows::read(&row)).transpose()
    }

    async fn list(&self, filter: &TaskFilter) -> Result<Page, ArchiveError> {
        let found = rows::page_query::<Sqlite>(filter)?
            .build()
            .fetch_all(&self.pool)
            .await
            .map_err(|source| failed("list tasks", source))?;
        rows::page(&found, filter)
    }

    async fn expire(&self, expiry: &Expiry, limit: u32) -> Result<u64, ArchiveError> {
        let removed = rows::expire_query::<Sqlite>("", expiry, limit)?
            .build()
            .execute(&self.pool)
            .await
            .map_err(|source| failed("remove tasks", source))?;
        Ok(removed.rows_affected())
    }

    async fn digests(&self, after: Option<Cursor>) -> Result<DigestPage, ArchiveError> {
        let found = rows::page_query::<Sqlite>(&rows::digest_filter(after))?
            .build()
            .fetch_all(&self.pool)
            .await
            .map_err(|source| failed("list its digests", source))?;
        rows::digest_page(&found)
    }

    async fn put_acts(&self, acts: &[ArchivedAct]) -> Result<(), ArchiveError> {
        let failed = |source| failed("store administrative acts", source);
        let mut transaction = self.pool.begin().await.map_err(failed)?;
        for act in acts {
            sqlx::query(
                "INSERT INTO acts (number, tenant, document) VALUES (?, ?, ?) \
                 ON CONFLICT (number) DO NOTHING",
            )
            .bind(stored_time(act.number)?)
            .bind(stored_text(&act.tenant))
            .bind(act.document.to_string())
            .execute(&mut *transaction)
            .await
            .map_err(failed)?;
        }
        transaction.commit().await.map_err(failed)
    }

    async fn acts(&self, filter: &ActFilter) -> Result<Vec<ArchivedAct>, ArchiveError> {
        let found = rows::acts_query::<Sqlite>(filter)
            .build()
            .fetch_all(&self.pool)
            .await
            .map_err(|source| failed("list administrative acts", source))?;
        found.iter().map(rows::read_act).collect()
    }

    async fn mark(&self) -> Result<ArchiveMark, ArchiveError> {
        let row = sqlx::query_as::<_, (String, i64)>("SELECT id, through FROM identity")
            .fetch_optional(&self.pool)
            .await
            .map_err(|source| failed("read its identity", source))?;
        rows::read_mark(row.ok_or(ArchiveError::Nameless)?)
    }

    async fn raise_mark(&self, known: ArchiveMark) -> Result<Option<ArchiveMark>, ArchiveError> {
        // All rows are fetched, though there is one at the most: the statement ends with the last.
        let raised = sqlx::query_as::<_, (String, i64)>(
            "UPDATE identity SET through = through + 1 WHERE id = ? AND through >= ? \
             RETURNING id, through",
        )
        .bind(known.archive.to_string())
        .bind(stored_time(known.through)?)
        .fetch_all(&self.pool)
        .await
        .map_err(|source| failed("update its identity", source))?;
        raised.into_iter().next().map(rows::read_mark).transpose()
    }

    fn as_file(&self) -> Option<&Self> {
        Some(self)
    }

    async fn now_ms(&self) -> Result<u64, ArchiveError> {
        let now =
            sqlx::query_scalar::<_, i64>("SELECT CAST(strftime('%s', 'now') AS INTEGER) * 1000")
                .fetch_one(&self.pool)
                .await
                .map_err(|source| failed("read the time", source))?;
        // A clock before 1970 is not set: nothing is old by it.
        Ok(u64::try_from(now).unwrap_or(0))
    }

    async fn ping(&self) -> Result<(), ArchiveError> {
        let asked = sqlx::query("SELECT 1 FROM tasks LIMIT 1").execute(&self.pool);
        asked
            .await
            .map(drop)
            .map_err(|source| failed("answer", source))
    }

    async fn close(&self) {
        self.pool.close().await;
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
    let failed = |source| failed("store tasks", source);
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
        .busy_timeout(ARCHIVE_BUSY_TIMEOUT)
}

fn failed(action: &'static str, source: sqlx::Error) -> ArchiveError {
    ArchiveError::Query { action, source }
}

#[cfg(test)]
mod tests {
    //! Tests of what the query for a page reads.
    #![allow(clippy::unwrap_used, reason = "a test fails by panicking")]

    use super::*;

    /// Says by which columns the rows of a page are found.
    async fn found_by(archive: &SqliteArchive, filter: &TaskFilter) -> String {
        let page = rows::page_query::<Sqlite>(filter).unwrap().into_string();
        let explained = sqlx::AssertSqlSafe(format!("EXPLAIN QUERY PLAN {page}"));
        let steps = sqlx::query_as::<_, (i64, i64, i64, String)>(explained);
        let steps = steps.fetch_all(&archive.pool).await.unwrap();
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
                .fetch_one(&archive.pool)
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
