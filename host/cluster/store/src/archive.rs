//! The archive: the history of finished tasks, searchable after the ledger has removed them.
//!
//! It also stores the administrative acts that the ledger has removed.
//!
//! There are two implementations of one trait: a SQLite file on each coordinator, or PostgreSQL.
//! When `put_tasks` returns, the tasks are on disk, and the ledger may remove them. Storing a task
//! again changes nothing, except that its erased form replaces the whole one. Pages are ordered by the
//! time of submission, and their cursor stays valid while tasks are added and removed.

mod pages;
#[cfg(feature = "services")]
mod postgres;
mod retention;
mod rows;
mod schema;
mod sqlite;

use std::fmt;
use std::path::PathBuf;
use std::str::FromStr;
use std::sync::Arc;
use std::time::Duration;

use async_trait::async_trait;
use aureole_ledger::{ArchiveMark, Digest, Label, TaskId};
use serde::{Deserialize, Serialize};
use serde_json::Value;

#[cfg(feature = "services")]
pub use postgres::PostgresArchive;
pub use retention::{Expiry, Retention};
pub use schema::{SchemaStep, migrate, schema_steps};
pub use sqlite::{
    CopyFault, CopyPage, CopyPosition, RecordedExpiry, RowDigest, SPAN_ROWS, Span, SqliteArchive,
    Table,
};

/// An archive that several parts of a process share.
pub type SharedArchive = Arc<dyn Archive>;

/// Keeps finished tasks.
///
/// Obligations of an implementation:
/// - what [`put_tasks`](Archive::put_tasks) answered is on disk and survives a kill and a power cut;
/// - all tasks of one call are stored or none; a task that is there stays as it is;
/// - but an erased task replaces the document that is there, and its labels go;
/// - every call answers within a few seconds, whatever became of the database;
/// - an error tells by [`ArchiveError::is_outage`] whether trying again later may help.
#[async_trait]
pub trait Archive: Send + Sync + fmt::Debug + 'static {
    /// Stores finished tasks, all or none; only an erased one replaces one that is there.
    async fn put_tasks(&self, tasks: &[ArchivedTask]) -> Result<(), ArchiveError>;

    /// A finished task.
    async fn task(&self, id: TaskId) -> Result<Option<ArchivedTask>, ArchiveError>;

    /// A page of finished tasks, in the order that the filter says. It visits at most
    /// [`LIST_VISITS_MAX`](crate::LIST_VISITS_MAX) rows, so a short or empty page may have a next one.
    async fn list(&self, filter: &TaskFilter) -> Result<Page, ArchiveError>;

    /// Removes at most `limit` tasks that are past their time, the oldest first; says how many.
    async fn expire(&self, expiry: &Expiry, limit: u32) -> Result<u64, ArchiveError>;

    /// Every digest that the documents of one page name: the blobs that history shows, and perhaps
    /// other things of the same form. The task that ended last comes first.
    async fn digests(&self, after: Option<Cursor>) -> Result<DigestPage, ArchiveError>;

    /// Stores administrative acts, all or none; those that are there already stay as they are.
    async fn put_acts(&self, acts: &[ArchivedAct]) -> Result<(), ArchiveError>;

    /// A page of administrative acts, newest first.
    async fn acts(&self, filter: &ActFilter) -> Result<Vec<ArchivedAct>, ArchiveError>;

    /// Which archive this is, and how far it has come.
    async fn mark(&self) -> Result<ArchiveMark, ArchiveError>;

    /// Raises the mark, after something was stored, and returns it. `None`, and nothing changes, where the
    /// database is another archive than `known`, or has a lower mark.
    async fn raise_mark(&self, known: ArchiveMark) -> Result<Option<ArchiveMark>, ArchiveError>;

    /// The claim of the cluster that writes here. An archive that clusters cannot share has none.
    async fn claim(&self) -> Result<Option<ArchiveClaim>, ArchiveError> {
        Ok(None)
    }

    /// Replaces or removes the claim. Returns false, and changes nothing, if it is not the old one.
    async fn replace_claim(
        &self,
        _old: Option<u64>,
        _new: Option<u64>,
    ) -> Result<bool, ArchiveError> {
        Ok(true)
    }

    /// This archive as a file of which each coordinator has a copy; `None` for a shared database.
    fn as_file(&self) -> Option<&SqliteArchive> {
        None
    }

    /// What the database's own clock shows, milliseconds since 1970.
    async fn now_ms(&self) -> Result<u64, ArchiveError>;

    /// Whether the database answers now, and is not a read-only server.
    async fn ping(&self) -> Result<(), ArchiveError>;

    /// Closes the connections; what was put before is on disk already.
    async fn close(&self);
}

/// Says which copy of a cluster writes to an archive.
#[derive(Clone, Copy, Debug)]
pub struct ArchiveClaim {
    /// A random number that this copy's ledger has.
    pub claim: u64,
    /// The time since it was written, by the database's clock.
    pub age: Duration,
}

/// Where an archive is.
#[derive(Clone, Debug)]
pub enum ArchivePlace {
    /// A SQLite file.
    File(PathBuf),
    /// A PostgreSQL database.
    Postgres(PostgresConfig),
}

/// How to reach the database. Its `Debug` and `Display` forms leave the password out.
#[derive(Clone, PartialEq, Eq)]
pub struct PostgresConfig {
    /// `postgres://USER@HOST:PORT/DATABASE`, with `?sslmode=verify-full&sslrootcert=FILE` where the
    /// server is not on this machine.
    pub url: String,
    /// The password, if it is not in the address.
    pub password: Option<String>,
}

/// A finished task.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct ArchivedTask {
    /// Its id.
    pub id: TaskId,
    /// Whose it is.
    pub tenant: String,
    /// What it did: `prove`, `inspect` or `prepare`.
    pub kind: String,
    /// The digest of the plugin's component.
    pub plugin: String,
    /// The circuit's id, if it had one.
    pub circuit: Option<String>,
    /// How it ended: `done`, `failed` or `cancelled`.
    pub state: String,
    /// The stable code of its problem, if it failed.
    pub code: Option<String>,
    /// When it was submitted, milliseconds since 1970.
    pub submitted_at_ms: u64,
    /// When it ended, milliseconds since 1970.
    pub finished_at_ms: u64,
    /// What the API shows of it. Never an input. The archive reads its `labels` and `erased_at`.
    pub document: Value,
}

/// An administrative act.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct ArchivedAct {
    /// Its place in the trail.
    pub number: u64,
    /// The affected tenant.
    pub tenant: String,
    /// What the API shows of it.
    pub document: Value,
}

/// Which acts a page shows; all conditions hold together.
#[derive(Clone, Debug, Default)]
pub struct ActFilter {
    /// Only those that concern this tenant.
    pub tenant: Option<String>,
    /// Only those before this number.
    pub before: Option<u64>,
    /// How many; 1 to [`ARCHIVE_PAGE_MAX`](crate::ARCHIVE_PAGE_MAX), and taken as such when outside.
    pub limit: u32,
}

/// Which tasks a page shows; all conditions hold together.
#[derive(Clone, Debug, Default)]
pub struct TaskFilter {
    /// Only those of this tenant.
    pub tenant: Option<String>,
    /// Only those that did this.
    pub kind: Option<String>,
    /// Only those that ended so.
    pub state: Option<String>,
    /// Only those of this plugin.
    pub plugin: Option<String>,
    /// Only those of this circuit.
    pub circuit: Option<String>,
    /// Only those that failed with this code.
    pub code: Option<String>,
    /// Only those with this label.
    pub label: Option<Label>,
    /// Only those submitted at this time or later, milliseconds since 1970.
    pub since_ms: Option<u64>,
    /// Only those submitted before this time, milliseconds since 1970.
    pub until_ms: Option<u64>,
    /// In which order pages go.
    pub order: Order,
    /// Only those after this place, in the order of the pages: the `next` of the page before.
    pub after: Option<Cursor>,
    /// How many; 1 to [`ARCHIVE_PAGE_MAX`](crate::ARCHIVE_PAGE_MAX), and taken as such when outside.
    pub limit: u32,
}

/// In which order pages go. Each has an index behind it, [`Order::Ended`] only together with a tenant or
/// without any condition: with others it looks at more tasks than it shows.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Order {
    /// What was submitted last comes first.
    #[default]
    Newest,
    /// What was submitted first comes first.
    Oldest,
    /// What ended last comes first.
    Ended,
}

/// A place in the order of pages. Its text form is opaque to clients.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Cursor {
    /// When the last task shown was submitted; in the order of ends, when it ended.
    pub at_ms: u64,
    /// Its id.
    pub id: TaskId,
}

/// A run of tasks.
#[derive(Clone, Debug)]
pub struct Page {
    /// The tasks.
    pub tasks: Vec<ArchivedTask>,
    /// Where the next page starts; `None` at the end.
    pub next: Option<Cursor>,
}

/// The digests that a run of tasks names.
#[derive(Clone, Debug)]
#[non_exhaustive]
pub struct DigestPage {
    /// The digests, with duplicates.
    pub digests: Vec<Digest>,
    /// Where the next page starts; `None` at the end.
    pub next: Option<Cursor>,
}

/// Errors of the archive.
#[derive(Debug, thiserror::Error)]
#[non_exhaustive]
pub enum ArchiveError {
    /// The database could not be opened.
    #[error("the archive at {place} could not be opened")]
    Open {
        /// The file, or the server without its password.
        place: String,
        /// What the database said.
        source: sqlx::Error,
    },
    /// The address of the database is malformed. The error does not show it, because it may contain
    /// a password.
    #[error("the archive's address must have the form postgres://USER@HOST:PORT/DATABASE")]
    Address,
    /// This build lacks the feature `services`.
    #[error(
        "archive.url is set, but this program was built without PostgreSQL: build it with its \
         default features"
    )]
    NotBuilt,
    /// The schema could not be brought up to date.
    #[error("the archive's schema could not be updated")]
    Migrate(#[source] sqlx::migrate::MigrateError),
    /// A statement failed.
    #[error("the archive could not {action}")]
    Query {
        /// What was being done.
        action: &'static str,
        /// What the database said.
        source: sqlx::Error,
    },
    /// The database did not answer in time.
    #[error("the archive did not {action} within {} ms", .patience.as_millis())]
    Late {
        /// What was being done.
        action: &'static str,
        /// How long it was waited for.
        patience: Duration,
    },
    /// The database failed repeatedly, and the circuit breaker is open.
    #[error(
        "the archive was not asked to {action}: its circuit breaker is open after repeated \
         failures"
    )]
    Resting {
        /// What was to be done.
        action: &'static str,
    },
    /// The server is a standby, or is set to refuse writes.
    #[error("the archive's server is read-only: archive.url must lead to the primary")]
    ReadOnly,
    /// The database cannot store every text.
    #[error(
        "the archive's database has the encoding {encoding}, which cannot store every label: make one \
         with `CREATE DATABASE aureole OWNER aureole ENCODING 'UTF8' TEMPLATE template0`, and move any \
         history into it with pg_dump and pg_restore"
    )]
    Encoding {
        /// The database's encoding.
        encoding: String,
    },
    /// SQLite has found its file malformed.
    #[error("archive.sqlite is damaged")]
    Damaged,
    /// Another program reads the file, so its write-ahead log cannot be emptied.
    #[error("another program has a query open on archive.sqlite")]
    InUse,
    /// The disk cannot take a rewritten file.
    #[error("the disk lacks the {bytes} free bytes that a rewrite of archive.sqlite needs")]
    NoRoom {
        /// The size of the new file.
        bytes: u64,
    },
    /// The file could not be replaced.
    #[error("archive.sqlite could not be replaced")]
    Replace(#[source] std::io::Error),
    /// A row is malformed.
    #[error("the archive's row of task {id} has an unreadable {column}")]
    BadRow {
        /// The row's id as it stands.
        id: String,
        /// The column.
        column: &'static str,
    },
    /// The database does not say which archive it is.
    #[error(
        "the archive's table `identity` has no readable row: restore the row from a backup of the \
         database"
    )]
    Nameless,
    /// A time does not fit the database's integers.
    #[error("the time {ms} ms is too large for the archive")]
    BadTime {
        /// The time.
        ms: u64,
    },
    /// The cursor is malformed.
    #[error("the cursor is invalid: use the one that the previous page returned")]
    BadCursor,
}

/// Opens an archive and brings its schema up to date.
///
/// A PostgreSQL server that cannot be reached is no error: the archive is used as soon as it can be,
/// and says so until then.
///
/// # Errors
/// [`ArchiveError::Open`], [`ArchiveError::Address`], [`ArchiveError::Migrate`].
pub async fn open_archive(place: &ArchivePlace) -> Result<SharedArchive, ArchiveError> {
    Ok(match place {
        ArchivePlace::File(path) => Arc::new(SqliteArchive::open(path).await?),
        #[cfg(not(feature = "services"))]
        ArchivePlace::Postgres(_) => return Err(ArchiveError::NotBuilt),
        #[cfg(feature = "services")]
        ArchivePlace::Postgres(config) => Arc::new(PostgresArchive::open(config).await?),
    })
}

// === impl ArchivedTask ===

impl ArchivedTask {
    /// Whether this is what remains of an erased task.
    #[must_use]
    pub fn is_erased(&self) -> bool {
        self.document.get("erased_at").is_some()
    }

    /// Its labels, as the table `task_labels` has them.
    fn labels(&self) -> impl Iterator<Item = String> {
        let labels = self.document.get("labels").and_then(Value::as_object);
        labels.into_iter().flatten().filter_map(|(name, value)| {
            let label = Label::new(name, value.as_str()?);
            Some(rows::stored_text(label.as_str()))
        })
    }
}

// === impl ArchivePlace ===

impl fmt::Display for ArchivePlace {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::File(path) => write!(f, "{}", path.display()),
            Self::Postgres(config) => write!(f, "{config}"),
        }
    }
}

// === impl PostgresConfig ===

impl fmt::Display for PostgresConfig {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        #[cfg(feature = "services")]
        if let Ok(options) = postgres::options(self) {
            let (host, port) = (options.get_host(), options.get_port());
            let database = options.get_database().unwrap_or_default();
            return write!(f, "{host}:{port}/{database}");
        }
        f.write_str("an unreadable address")
    }
}

impl fmt::Debug for PostgresConfig {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "PostgresConfig({self})")
    }
}

// === impl ArchiveError ===

impl ArchiveError {
    /// Whether the database is at fault, not the question: later it may do the same.
    #[must_use]
    pub fn is_outage(&self) -> bool {
        match self {
            Self::Late { .. } | Self::Resting { .. } | Self::ReadOnly => true,
            Self::InUse | Self::NoRoom { .. } | Self::Replace(_) => true,
            Self::Open { source, .. } | Self::Query { source, .. } => is_outage(source),
            Self::Migrate(error) => schema::is_outage(error),
            Self::Address
            | Self::NotBuilt
            | Self::Encoding { .. }
            | Self::Damaged
            | Self::BadRow { .. }
            | Self::Nameless
            | Self::BadTime { .. }
            | Self::BadCursor => false,
        }
    }

    /// Whether the database refuses a value of one row, and may take the others.
    #[must_use]
    pub fn is_refused_row(&self) -> bool {
        let of_row = |code: String| code.len() == 5 && ROW_REFUSALS.contains(&&code[..2]);
        matches!(self, Self::BadTime { .. }) || self.database_code().is_some_and(of_row)
    }

    /// Whether the bytes of a SQLite file are wrong.
    #[must_use]
    pub fn is_damage(&self) -> bool {
        let code = self.database_code().filter(|code| code.len() < 5);
        let code = code.and_then(|code| code.parse::<u32>().ok());
        matches!(self, Self::Damaged | Self::BadRow { .. } | Self::Nameless)
            || code.is_some_and(|code| SQLITE_DAMAGE.contains(&(code & 0xff)))
    }

    fn database_code(&self) -> Option<String> {
        use sqlx::migrate::MigrateError::{Execute, ExecuteMigration};
        let (Self::Open { source, .. }
        | Self::Query { source, .. }
        | Self::Migrate(Execute(source) | ExecuteMigration(source, _))) = self
        else {
            return None;
        };
        Some(source.as_database_error()?.code()?.into_owned())
    }
}

/// What PostgreSQL says of itself, by class or code: the connection is lost (08), resources are used up, such as
/// the disk (53), an operator intervened, as by a shutdown (57), the system failed (58); it takes no writes, as a
/// standby before its promotion (25006); others were in the way (40001, 40P01, 55P03).
const OUTAGES: [&str; 8] = ["08", "53", "57", "58", "25006", "40001", "40P01", "55P03"];

/// PostgreSQL's classes for a value that it cannot store (22), a constraint (23), a value that is too large (54), and
/// an error that a trigger raises (P0).
const ROW_REFUSALS: [&str; 4] = ["22", "23", "54", "P0"];

/// SQLite's codes for a malformed file (11), and for one that is no database (26).
const SQLITE_DAMAGE: [u32; 2] = [11, 26];

/// What SQLite says of itself: its file is locked by others (5, 6), may not be written (8) or not be read (10), its
/// disk is full (13), or the file does not open (14).
const SQLITE_OUTAGES: [u32; 6] = [5, 6, 8, 10, 13, 14];

/// Whether the connection or the server failed, not the statement.
fn is_outage(error: &sqlx::Error) -> bool {
    match error {
        sqlx::Error::Database(error) => error.code().is_some_and(|code| match code.len() {
            // PostgreSQL's have five characters.
            5 => OUTAGES.iter().any(|outage| code.starts_with(outage)),
            // SQLite's are numbers, of which the last byte says what kind it is.
            _ => code
                .parse()
                .is_ok_and(|code: u32| SQLITE_OUTAGES.contains(&(code & 0xff))),
        }),
        sqlx::Error::Io(_)
        | sqlx::Error::Tls(_)
        | sqlx::Error::Protocol(_)
        | sqlx::Error::PoolTimedOut
        | sqlx::Error::PoolClosed
        | sqlx::Error::WorkerCrashed => true,
        _ => false,
    }
}

// === impl Cursor ===

impl fmt::Display for Cursor {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}.{}", self.at_ms, self.id)
    }
}

impl FromStr for Cursor {
    type Err = ArchiveError;

    fn from_str(text: &str) -> Result<Self, ArchiveError> {
        let (time, id) = text.split_once('.').ok_or(ArchiveError::BadCursor)?;
        Ok(Self {
            at_ms: time.parse().map_err(|_| ArchiveError::BadCursor)?,
            id: id.parse().map_err(|_| ArchiveError::BadCursor)?,
        })
    }
}
