//! What an audit needs to compare two copies row by row, and to mend one from the other.

use aureole_ledger::Digest;
use futures::TryStreamExt as _;
use serde::{Deserialize, Serialize};
use sqlx::{AssertSqlSafe, Row as _};

use super::{CopyPage, SqliteArchive};
use crate::archive::rows::{self, COLUMNS};
use crate::archive::{Archive as _, ArchiveError, ArchivedAct, ArchivedTask};

/// The most rows that are compared at once.
pub const SPAN_ROWS: usize = 1024;

/// The tables that copies have alike. The labels follow from the tasks.
#[derive(Clone, Copy, Debug, Serialize, Deserialize)]
pub enum Table {
    /// A row's key is its task's id.
    Tasks,
    /// A row's key is its number.
    Acts,
}

/// A range of keys.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct Span {
    /// The table.
    pub table: Table,
    /// The last key before it; `None` at the table's start.
    pub after: Option<String>,
    /// Its last key; `None` at the table's end.
    pub through: Option<String>,
}

/// A row's key, and the digest of its content.
pub type RowDigest = (String, Digest);

impl SqliteArchive {
    /// Returns the first [`SPAN_ROWS`] rows of a span.
    ///
    /// # Errors
    /// [`ArchiveError`]: the file cannot be read.
    pub async fn row_digests(&self, span: &Span) -> Result<Vec<RowDigest>, ArchiveError> {
        // SQLite compares a text with a column of integers as a number.
        let (table, key, columns, first) = match span.table {
            Table::Tasks => ("tasks", "id", COLUMNS, ""),
            Table::Acts => ("acts", "number", "tenant, document", "0"),
        };
        let end = span.through.as_ref().map(|_| format!("AND {key} <= ?"));
        let statement = format!(
            "SELECT CAST({key} AS TEXT), CAST(concat_ws(char(0), {columns}) AS BLOB) FROM {table} \
             WHERE {key} > ? {} ORDER BY {key} LIMIT {SPAN_ROWS}",
            end.unwrap_or_default()
        );
        let mut query = sqlx::query_as::<_, (String, Vec<u8>)>(AssertSqlSafe(statement))
            .bind(span.after.as_deref().unwrap_or(first));
        if let Some(through) = &span.through {
            query = query.bind(through);
        }
        let mut connection = self.scanner().await?;
        let digests = query
            .fetch(&mut *connection)
            .map_ok(|(key, content)| (key, Digest::of(&content)));
        digests
            .try_collect()
            .await
            .map_err(self.failed("read its rows"))
    }

    /// Returns the rows with these keys.
    ///
    /// # Errors
    /// [`ArchiveError`]: the file cannot be read, or has a damaged row.
    pub async fn rows(&self, table: Table, keys: &[String]) -> Result<CopyPage, ArchiveError> {
        let mut page = CopyPage {
            mark: self.mark().await?,
            acts: Vec::new(),
            tasks: Vec::new(),
            expiries: self.expiries().await?,
            next: None,
        };
        let statement = match table {
            Table::Tasks => format!("SELECT batch, {COLUMNS} FROM tasks WHERE id = ?"),
            Table::Acts => "SELECT number, tenant, document FROM acts WHERE number = ?".to_owned(),
        };
        let (failed, mut connection) = (self.failed("read its rows"), self.scanner().await?);
        for key in keys {
            let query = sqlx::query(AssertSqlSafe(statement.clone())).bind(key);
            let Some(row) = query
                .fetch_optional(&mut *connection)
                .await
                .map_err(failed)?
            else {
                continue;
            };
            let noted = |error| self.noted(error);
            match table {
                Table::Tasks => {
                    let batch = row.try_get("batch").map_err(failed)?;
                    page.tasks.push((batch, rows::read(&row).map_err(noted)?));
                }
                Table::Acts => page.acts.push(rows::read_act(&row).map_err(noted)?),
            }
        }
        Ok(page)
    }

    /// Stores another copy's rows in place of this one's.
    ///
    /// # Errors
    /// [`ArchiveError`]: the file cannot be written.
    pub async fn replace_rows(
        &self,
        acts: &[ArchivedAct],
        tasks: &[(i64, ArchivedTask)],
    ) -> Result<(), ArchiveError> {
        self.write_acts(acts, true).await?;
        let tasks = Vec::from_iter(tasks.iter().map(|(batch, task)| (Some(*batch), task)));
        self.write_tasks(&tasks, true).await
    }
}
