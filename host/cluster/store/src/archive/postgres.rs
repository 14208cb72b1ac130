//! The archive of a cluster: PostgreSQL, which may be unreachable for a while.
//!
//! Each statement has a timeout of a few seconds, and a circuit breaker skips a server that keeps
//! failing. The schema is updated at the first successful connection.
//!
//! A connection to a read-only server serves one statement. After a switchover the address leads
//! to the new primary, but open connections would stay with the standby.
//!
//! Each statement runs in its own transaction, which begins with its settings. Connection settings
//! would not work with PgBouncer: it refuses them at connect, and gives each transaction another
//! server connection.

mod claim;
mod connections;

use std::fmt;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, LazyLock};

use async_trait::async_trait;
use aureole_ledger::{ArchiveMark, TaskId};
use recloser::{AsyncRecloser, Recloser};
use sqlx::postgres::{PgArguments, PgConnectOptions, PgRow};
use sqlx::query::Query;
use sqlx::{AssertSqlSafe, Connection as _, Postgres, Row as _};
use tokio::sync::Mutex;
use tokio::time::timeout;

use self::connections::Connections;
use super::rows::{self, COLUMNS, stored_text, stored_time};
use super::{
    ActFilter, Archive, ArchiveClaim, ArchiveError, ArchivePlace, ArchivedAct, ArchivedTask,
    Cursor, DigestPage, Expiry, Page, PostgresConfig, TaskFilter, pages, schema,
};
use crate::limits::{
    POSTGRES_BREAKER_CALLS, POSTGRES_BREAKER_WAIT, POSTGRES_CONNECTIONS, POSTGRES_PATIENCE,
    SCAN_CONNECTIONS,
};

/// How every transaction begins.
static BEGIN: LazyLock<String> = LazyLock::new(|| {
    let patience = POSTGRES_PATIENCE.as_millis();
    format!(
        // What is answered is on disk, whatever this role or database is set to: the ledger forgets it then.
        "BEGIN; SET LOCAL synchronous_commit = on; \
         SET LOCAL statement_timeout = {patience}; \
         SET LOCAL idle_in_transaction_session_timeout = {}",
        2 * patience
    )
});

/// A handle to the database; clones share its connections.
#[derive(Clone)]
pub struct PostgresArchive {
    place: ArchivePlace,
    connections: Connections,
    /// Lists have their own, so that a task's lookup never waits behind them.
    scans: Connections,
    breaker: AsyncRecloser,
    /// Whether this process has seen the schema to be its own.
    prepared: Arc<AtomicBool>,
    preparing: Arc<Mutex<()>>,
}

// === impl PostgresArchive ===

impl PostgresArchive {
    /// Makes a handle, and brings the schema up to date if the server answers.
    ///
    /// # Errors
    /// [`ArchiveError::Address`]; [`ArchiveError::Migrate`] for a schema of a later program;
    /// [`ArchiveError::Open`] if the server refuses this user or database. A server that is away is
    /// no error.
    pub async fn open(config: &PostgresConfig) -> Result<Self, ArchiveError> {
        let archive = Self::lazy(config)?;
        match archive.ping().await {
            Err(error) if !error.is_outage() => Err(error),
            Err(error) => {
                let error: &dyn std::error::Error = &error;
                tracing::warn!(
                    error,
                    "the archive takes no tasks yet; they stay in the ledger until it does"
                );
                Ok(archive)
            }
            Ok(()) => Ok(archive),
        }
    }

    fn lazy(config: &PostgresConfig) -> Result<Self, ArchiveError> {
        let breaker = Recloser::custom()
            .error_rate(0.5)
            .closed_len(POSTGRES_BREAKER_CALLS)
            .half_open_len(1)
            .open_wait(POSTGRES_BREAKER_WAIT)
            .build();
        Ok(Self {
            place: ArchivePlace::Postgres(config.clone()),
            connections: Connections::new(config, POSTGRES_CONNECTIONS)?,
            scans: Connections::new(config, SCAN_CONNECTIONS)?,
            breaker: breaker.into(),
            prepared: Arc::default(),
            preparing: Arc::default(),
        })
    }

    /// Does something with the database, unless it kept failing a moment ago.
    async fn ask<T>(
        &self,
        action: &'static str,
        work: impl Future<Output = Result<T, sqlx::Error>>,
    ) -> Result<T, ArchiveError> {
        let patience = POSTGRES_PATIENCE;
        let asked = async {
            let work = async {
                self.prepare().await?;
                work.await
                    .map_err(|source| ArchiveError::Query { action, source })
            };
            let late = |_| ArchiveError::Late { action, patience };
            timeout(patience, work).await.map_err(late)?
        };
        match self.breaker.call_with(ArchiveError::is_outage, asked).await {
            Ok(done) => Ok(done),
            Err(recloser::Error::Inner(error)) => Err(error),
            Err(recloser::Error::Rejected) => Err(ArchiveError::Resting { action }),
        }
    }

    /// Does a statement, and returns its rows.
    async fn rows(
        &self,
        action: &'static str,
        statement: Query<'_, Postgres, PgArguments>,
    ) -> Result<Vec<PgRow>, ArchiveError> {
        self.rows_on(&self.connections, action, statement).await
    }

    async fn rows_on(
        &self,
        connections: &Connections,
        action: &'static str,
        statement: Query<'_, Postgres, PgArguments>,
    ) -> Result<Vec<PgRow>, ArchiveError> {
        let work = async {
            let mut connection = connections.take().await?;
            let mut transaction = connection.begin_with(AssertSqlSafe(BEGIN.as_str())).await?;
            let rows = statement.fetch_all(&mut *transaction).await?;
            transaction.commit().await.map(|()| rows)
        };
        self.ask(action, work).await
    }

    /// Does a statement, and says how many rows it has touched.
    async fn execute(
        &self,
        action: &'static str,
        statement: Query<'_, Postgres, PgArguments>,
    ) -> Result<u64, ArchiveError> {
        let work = async {
            let mut connection = self.connections.take().await?;
            let mut transaction = connection.begin_with(AssertSqlSafe(BEGIN.as_str())).await?;
            let done = statement.execute(&mut *transaction).await?;
            transaction.commit().await.map(|()| done.rows_affected())
        };
        self.ask(action, work).await
    }

    /// Updates the schema once. It completes even if the caller goes away, because a migration may
    /// take longer than a caller's timeout.
    async fn prepare(&self) -> Result<(), ArchiveError> {
        if self.prepared.load(Ordering::Acquire) {
            return Ok(());
        }
        let turn = self.preparing.clone().lock_owned().await;
        if self.prepared.load(Ordering::Acquire) {
            return Ok(());
        }
        let (place, prepared) = (self.place.clone(), self.prepared.clone());
        let migrating = tokio::spawn(async move {
            let migrated = schema::migrate(&place).await;
            prepared.store(migrated.is_ok(), Ordering::Release);
            drop(turn);
            migrated
        });
        migrating.await.unwrap_or(Err(ArchiveError::Resting {
            action: "update its schema",
        }))
    }
}

#[async_trait]
impl Archive for PostgresArchive {
    async fn put_tasks(&self, tasks: &[ArchivedTask]) -> Result<(), ArchiveError> {
        let times = |time: fn(&ArchivedTask) -> u64| {
            let stored = tasks.iter().map(|task| stored_time(time(task)));
            stored.collect::<Result<Vec<i64>, _>>()
        };
        let texts = |text: fn(&ArchivedTask) -> String| tasks.iter().map(text).collect::<Vec<_>>();
        let optional = |text: fn(&ArchivedTask) -> Option<String>| {
            tasks.iter().map(text).collect::<Vec<Option<String>>>()
        };
        let (mut labelled, mut labels) = (Vec::new(), Vec::new());
        for task in tasks {
            labels.extend(task.labels());
            labelled.resize(labels.len(), task.id.to_string());
        }
        // Only a new row gets labels: a task that is erased here must not get them back.
        let statement = format!(
            "WITH stored AS (INSERT INTO tasks ({COLUMNS}) SELECT * FROM UNNEST($1::text[], \
             $2::text[], $3::text[], $4::text[], $5::text[], $6::text[], $7::text[], $8::bigint[], \
             $9::bigint[], $10::text[]) ON CONFLICT (id) DO NOTHING \
             RETURNING id, tenant, submitted_at_ms) \
             INSERT INTO task_labels (task, label, owner, at_ms) SELECT id, label, tenant, submitted_at_ms \
             FROM stored JOIN UNNEST($11::text[], $12::text[]) AS given (task, label) ON id = task \
             ON CONFLICT DO NOTHING"
        );
        let insert = sqlx::query(AssertSqlSafe(statement))
            .bind(texts(|task| task.id.to_string()))
            .bind(texts(|task| stored_text(&task.tenant)))
            .bind(texts(|task| stored_text(&task.kind)))
            .bind(texts(|task| stored_text(&task.plugin)))
            .bind(optional(|task| task.circuit.as_deref().map(stored_text)))
            .bind(texts(|task| stored_text(&task.state)))
            .bind(optional(|task| task.code.as_deref().map(stored_text)))
            .bind(times(|task| task.submitted_at_ms)?)
            .bind(times(|task| task.finished_at_ms)?)
            .bind(texts(|task| task.document.to_string()))
            .bind(labelled)
            .bind(labels);
        self.execute("store tasks", insert).await?;
        // A statement of its own, so that it sees a row that a former leader wrote at the same time.
        let erased = tasks.iter().filter(|task| task.is_erased());
        let erased = erased.map(|task| (task.id.to_string(), task.document.to_string()));
        let (ids, documents): (Vec<_>, Vec<_>) = erased.unzip();
        if ids.is_empty() {
            return Ok(());
        }
        let replace = sqlx::query(
            "WITH removed AS (DELETE FROM task_labels WHERE task = ANY($1::text[])) \
             UPDATE tasks SET document = erased \
             FROM UNNEST($1::text[], $2::text[]) AS given (task, erased) WHERE id = task",
        );
        let replace = replace.bind(ids).bind(documents);
        self.execute("erase tasks", replace).await.map(drop)
    }

    async fn task(&self, id: TaskId) -> Result<Option<ArchivedTask>, ArchiveError> {
        let statement = format!("SELECT {COLUMNS} FROM tasks WHERE id = $1");
        let asked = sqlx::query(AssertSqlSafe(statement)).bind(id.to_string());
        let found = self.rows("read a task", asked).await?;
        found.first().map(rows::read).transpose()
    }

    async fn list(&self, filter: &TaskFilter) -> Result<Page, ArchiveError> {
        let mut query = pages::bound_query::<Postgres>(filter)?;
        let found = self
            .rows_on(&self.scans, "list tasks", query.build())
            .await?;
        let last = found.first().map(sqlx::FromRow::from_row).transpose();
        let action = "list tasks";
        let bound =
            rows::read_bound(last.map_err(|source| ArchiveError::Query { action, source })?)?;
        let mut query = pages::page_query::<Postgres>(filter, bound)?;
        let found = self.rows_on(&self.scans, action, query.build()).await?;
        rows::page(&found, filter, bound)
    }

    async fn expire(&self, expiry: &Expiry, limit: u32) -> Result<u64, ArchiveError> {
        let start = "WITH removed AS (DELETE FROM tasks WHERE id IN (";
        let end = ") RETURNING id), unlabelled AS (DELETE FROM task_labels WHERE task IN (SELECT id FROM removed)) \
             SELECT id FROM removed";
        let mut query = rows::expired_query::<Postgres>([start, "", end], expiry, limit)?;
        Ok(self.rows("remove tasks", query.build()).await?.len() as u64)
    }

    async fn digests(&self, after: Option<Cursor>) -> Result<DigestPage, ArchiveError> {
        let mut query = pages::page_query::<Postgres>(&rows::digest_filter(after), None)?;
        rows::digest_page(
            &self
                .rows_on(&self.scans, "list its digests", query.build())
                .await?,
        )
    }

    async fn put_acts(&self, acts: &[ArchivedAct]) -> Result<(), ArchiveError> {
        let numbers = acts.iter().map(|act| stored_time(act.number));
        let insert = sqlx::query(
            "INSERT INTO acts (number, tenant, document) SELECT * FROM UNNEST($1::bigint[], \
             $2::text[], $3::text[]) ON CONFLICT (number) DO NOTHING",
        )
        .bind(numbers.collect::<Result<Vec<i64>, _>>()?)
        .bind(
            acts.iter()
                .map(|act| stored_text(&act.tenant))
                .collect::<Vec<_>>(),
        )
        .bind(
            acts.iter()
                .map(|act| act.document.to_string())
                .collect::<Vec<_>>(),
        );
        self.execute("store administrative acts", insert)
            .await
            .map(drop)
    }

    async fn acts(&self, filter: &ActFilter) -> Result<Vec<ArchivedAct>, ArchiveError> {
        let mut query = rows::acts_query::<Postgres>(filter);
        let found = self
            .rows_on(&self.scans, "list administrative acts", query.build())
            .await?;
        found.iter().map(rows::read_act).collect()
    }

    async fn mark(&self) -> Result<ArchiveMark, ArchiveError> {
        let asked = sqlx::query("SELECT id, through FROM identity");
        let found = self.rows("read its identity", asked).await?;
        read_mark(found.first().ok_or(ArchiveError::Nameless)?)
    }

    async fn raise_mark(&self, known: ArchiveMark) -> Result<Option<ArchiveMark>, ArchiveError> {
        let raise = sqlx::query(
            "UPDATE identity SET through = through + 1 WHERE id = $1 AND through >= $2 \
             RETURNING id, through",
        )
        .bind(known.archive.to_string())
        .bind(stored_time(known.through)?);
        let raised = self.rows("update its identity", raise).await?;
        raised.first().map(read_mark).transpose()
    }

    async fn claim(&self) -> Result<Option<ArchiveClaim>, ArchiveError> {
        self.read_claim().await
    }

    async fn replace_claim(
        &self,
        old: Option<u64>,
        new: Option<u64>,
    ) -> Result<bool, ArchiveError> {
        self.write_claim(old, new).await
    }

    async fn now_ms(&self) -> Result<u64, ArchiveError> {
        let now = "SELECT floor(extract(epoch FROM clock_timestamp()) * 1000)::bigint";
        let told = self.rows("read the time", sqlx::query(now)).await?;
        let now = told.first().and_then(|row| row.try_get::<i64, _>(0).ok());
        // A clock before 1970 is not set: nothing is old by it.
        Ok(now.and_then(|now| u64::try_from(now).ok()).unwrap_or(0))
    }

    async fn ping(&self) -> Result<(), ArchiveError> {
        let asked = sqlx::query(
            "SELECT (SELECT 1 FROM tasks LIMIT 1) \
             WHERE current_setting('transaction_read_only') = 'off'",
        );
        match self.rows("answer", asked).await?.is_empty() {
            true => Err(ArchiveError::ReadOnly),
            false => Ok(()),
        }
    }

    async fn close(&self) {
        // Connections to a server that does not answer are not waited for.
        let closed = futures::future::join(self.connections.close(), self.scans.close());
        if timeout(POSTGRES_PATIENCE, closed).await.is_err() {
            tracing::warn!("the archive's connections were not closed in time");
        }
    }
}

/// Reads the row by which an archive is known.
fn read_mark(row: &PgRow) -> Result<ArchiveMark, ArchiveError> {
    let id = row.try_get("id").map_err(|_| ArchiveError::Nameless)?;
    let through = row.try_get("through").map_err(|_| ArchiveError::Nameless)?;
    rows::read_mark((id, through))
}

impl fmt::Debug for PostgresArchive {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "PostgresArchive({})", self.place)
    }
}

/// How connections are made, wherever that is done.
pub(super) fn options(config: &PostgresConfig) -> Result<PgConnectOptions, ArchiveError> {
    let known = ["postgres://", "postgresql://"];
    if !known.iter().any(|scheme| config.url.starts_with(scheme)) {
        return Err(ArchiveError::Address);
    }
    let options: PgConnectOptions = config.url.parse().map_err(|_| ArchiveError::Address)?;
    let options = match &config.password {
        Some(password) => options.password(password),
        None => options,
    };
    // PgBouncer refuses a connection for any setting beside the usual ones. No column holds a fraction.
    Ok(options.application_name("aureole").extra_float_digits(None))
}
