//! Database migrations: lists the known and the applied ones, and runs the missing ones.

use std::sync::LazyLock;

use sqlx::migrate::{MigrateError, Migration, MigrationType, Migrator};
use sqlx::{ConnectOptions as _, Connection as _, SqlStr};

use super::{ArchiveError, ArchivePlace, sqlite};

pub(super) static SQLITE: LazyLock<Migrator> = LazyLock::new(|| migrator(SQLITE_FILES));
static POSTGRES: LazyLock<Migrator> = LazyLock::new(|| {
    let mut migrator = migrator(POSTGRES_FILES);
    // The migrator's lock belongs to the session, which a pooler gives to other clients.
    migrator.set_locking(false);
    migrator
});

/// Begins a migration of PostgreSQL. The lock and the settings end with the transaction. An index
/// over a long history takes longer than this role's statements may. After the wait for the lock,
/// statements must see what its holder committed. The lock's key is "aureole" in ASCII.
const BEGIN_MIGRATION: &str = "BEGIN ISOLATION LEVEL READ COMMITTED; \
     SET LOCAL statement_timeout = 0; SELECT pg_advisory_xact_lock(x'617572656f6c65'::bigint)";

/// A file of `migrations/`: its number, its name, its text.
type File = (i64, &'static str, &'static str);

/// The number and the checksum of a step that a database has.
type AppliedStep = (i64, Vec<u8>);

/// Embeds a file of `migrations/`.
macro_rules! text {
    ($path:literal) => {
        include_str!(concat!("../../../../../migrations/", $path))
    };
}

const SQLITE_FILES: &[File] = &[
    (1, "tasks", text!("sqlite/0001_tasks.sql")),
    (2, "search", text!("sqlite/0002_search.sql")),
    (3, "acts", text!("sqlite/0003_acts.sql")),
    (4, "ends", text!("sqlite/0004_ends.sql")),
    (5, "identity", text!("sqlite/0005_identity.sql")),
    (6, "narrowed", text!("sqlite/0006_narrowed.sql")),
    (7, "batches", text!("sqlite/0007_batches.sql")),
    (8, "labels", text!("sqlite/0008_labels.sql")),
];

/// Makes the tables that have no step.
pub(super) const SQLITE_COPIES: &str = text!("sqlite_copies.sql");

const POSTGRES_FILES: &[File] = &[
    (1, "tasks", text!("postgres/0001_tasks.sql")),
    (2, "acts", text!("postgres/0002_acts.sql")),
    (3, "ends", text!("postgres/0003_ends.sql")),
    (4, "identity", text!("postgres/0004_identity.sql")),
];

/// What a PostgreSQL database has of the schema.
#[cfg(feature = "services")]
struct FoundSchema {
    steps: Vec<AppliedStep>,
    /// That table has no step, so that earlier builds still open the database.
    has_labels: bool,
    encoding: String,
}

/// One numbered change of a database's schema.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct SchemaStep {
    /// Its number.
    pub version: i64,
    /// Its name.
    pub name: String,
    /// Whether the database has it.
    pub applied: bool,
}

/// Says which steps an archive has, and changes nothing.
///
/// # Errors
/// [`ArchiveError::Address`], [`ArchiveError::Open`], [`ArchiveError::Query`]; and
/// [`ArchiveError::Migrate`] for a database of a later program.
pub async fn schema_steps(place: &ArchivePlace) -> Result<Vec<SchemaStep>, ArchiveError> {
    let failed = |source| ArchiveError::Query {
        action: "read its schema version",
        source,
    };
    let listed = "SELECT version FROM _sqlx_migrations WHERE success ORDER BY version";
    match place {
        ArchivePlace::File(path) if !path.exists() => steps(&SQLITE, &[]),
        ArchivePlace::File(path) => {
            let options = sqlite::options(path).read_only(true);
            let mut connection = options
                .connect()
                .await
                .map_err(|source| open(place, source))?;
            let there = "SELECT count(*) FROM sqlite_master WHERE name = '_sqlx_migrations'";
            let tables: i64 = sqlx::query_scalar(there)
                .fetch_one(&mut connection)
                .await
                .map_err(failed)?;
            let applied: Vec<i64> = match tables {
                0 => Vec::new(),
                _ => sqlx::query_scalar(listed)
                    .fetch_all(&mut connection)
                    .await
                    .map_err(failed)?,
            };
            connection.close().await.map_err(failed)?;
            steps(&SQLITE, &applied)
        }
        #[cfg(not(feature = "services"))]
        ArchivePlace::Postgres(_) => Err(ArchiveError::NotBuilt),
        #[cfg(feature = "services")]
        ArchivePlace::Postgres(config) => {
            let (connection, found) = connect_postgres(place, config).await?;
            connection.close().await.map_err(failed)?;
            let applied: Vec<i64> = found.steps.iter().map(|(version, _)| *version).collect();
            steps(&POSTGRES, &applied)
        }
    }
}

/// Brings an archive's schema up to date; several that do so at once take turns.
///
/// # Errors
/// [`ArchiveError::Address`], [`ArchiveError::Open`], [`ArchiveError::Migrate`].
pub async fn migrate(place: &ArchivePlace) -> Result<(), ArchiveError> {
    match place {
        ArchivePlace::File(path) => {
            let options = sqlite::options(path).create_if_missing(true);
            let mut connection = options
                .connect()
                .await
                .map_err(|source| open(place, source))?;
            let migrated = SQLITE.run_direct(None, &mut connection, false).await;
            migrated.map_err(ArchiveError::Migrate)?;
            close(connection.close().await)
        }
        #[cfg(not(feature = "services"))]
        ArchivePlace::Postgres(_) => Err(ArchiveError::NotBuilt),
        #[cfg(feature = "services")]
        ArchivePlace::Postgres(config) => {
            let (mut connection, found) = connect_postgres(place, config).await?;
            let migrated = migrate_postgres(&mut connection, &found).await;
            migrated.map_err(ArchiveError::Migrate)?;
            close(connection.close().await)
        }
    }
}

/// Connects, and returns the steps that the database has. Only a migration itself may take long: a
/// server that accepts the connection and then hangs must not block later attempts.
#[cfg(feature = "services")]
async fn connect_postgres(
    place: &ArchivePlace,
    config: &super::PostgresConfig,
) -> Result<(sqlx::PgConnection, FoundSchema), ArchiveError> {
    let (action, patience) = ("read its schema version", crate::limits::POSTGRES_PATIENCE);
    let asked = async {
        let connected = super::postgres::options(config)?.connect().await;
        let mut connection = connected.map_err(|source| open(place, source))?;
        match schema_in(&mut connection).await {
            // `SQL_ASCII` stores any bytes as they come.
            Ok(found) if ["UTF8", "SQL_ASCII"].contains(&&*found.encoding) => {
                Ok((connection, found))
            }
            Ok(FoundSchema { encoding, .. }) => Err(ArchiveError::Encoding { encoding }),
            Err(source) => Err(ArchiveError::Query { action, source }),
        }
    };
    let answer = tokio::time::timeout(patience, asked).await;
    answer.unwrap_or(Err(ArchiveError::Late { action, patience }))
}

/// Runs the missing steps in one transaction. A current schema needs neither a lock nor a write, so
/// a standby can be opened too.
#[cfg(feature = "services")]
async fn migrate_postgres(
    connection: &mut sqlx::PgConnection,
    found: &FoundSchema,
) -> Result<(), MigrateError> {
    let known = POSTGRES.iter();
    let known: Vec<_> = known
        .map(|step| (step.version, step.checksum.to_vec()))
        .collect();
    if found.steps == known && found.has_labels {
        return Ok(());
    }
    let mut transaction = connection.begin_with(BEGIN_MIGRATION).await?;
    POSTGRES.run_direct(None, &mut *transaction, false).await?;
    let labels = sqlx::Executor::execute(&mut *transaction, text!("postgres_labels.sql"));
    labels.await?;
    Ok(transaction.commit().await?)
}

/// Reads which parts of the schema a PostgreSQL database has.
#[cfg(feature = "services")]
async fn schema_in(connection: &mut sqlx::PgConnection) -> Result<FoundSchema, sqlx::Error> {
    // A pooler keeps one server connection for a transaction.
    let mut transaction = connection.begin().await?;
    let there = sqlx::query_scalar("SELECT to_regclass('_sqlx_migrations') IS NOT NULL");
    let there: bool = there.fetch_one(&mut *transaction).await?;
    let listed = "SELECT version, checksum FROM _sqlx_migrations WHERE success ORDER BY version";
    let steps = match there {
        true => sqlx::query_as(listed).fetch_all(&mut *transaction).await?,
        false => Vec::new(),
    };
    let labels = sqlx::query_scalar("SELECT to_regclass('task_labels') IS NOT NULL");
    let has_labels: bool = labels.fetch_one(&mut *transaction).await?;
    let encoding = sqlx::query_scalar("SELECT current_setting('server_encoding')");
    let encoding = encoding.fetch_one(&mut *transaction).await?;
    transaction.commit().await?;
    Ok(FoundSchema {
        steps,
        has_labels,
        encoding,
    })
}

/// Whether the database was lost under a migration.
pub(super) fn is_outage(error: &MigrateError) -> bool {
    match error {
        MigrateError::Execute(error) | MigrateError::ExecuteMigration(error, _) => {
            super::is_outage(error)
        }
        _ => false,
    }
}

fn migrator(files: &[File]) -> Migrator {
    let migration = |&(version, name, text): &File| {
        let text = SqlStr::from_static(text);
        Migration::new(version, name.into(), MigrationType::Simple, text, false)
    };
    Migrator::with_migrations(files.iter().map(migration).collect())
}

fn steps(migrator: &Migrator, applied: &[i64]) -> Result<Vec<SchemaStep>, ArchiveError> {
    if let Some(later) = applied
        .iter()
        .find(|version| !migrator.version_exists(**version))
    {
        return Err(ArchiveError::Migrate(MigrateError::VersionMissing(*later)));
    }
    let step = |migration: &Migration| SchemaStep {
        version: migration.version,
        name: migration.description.to_string(),
        applied: applied.contains(&migration.version),
    };
    Ok(migrator.iter().map(step).collect())
}

fn open(place: &ArchivePlace, source: sqlx::Error) -> ArchiveError {
    ArchiveError::Open {
        place: place.to_string(),
        source,
    }
}

fn close(closed: Result<(), sqlx::Error>) -> Result<(), ArchiveError> {
    closed.map_err(|source| ArchiveError::Query {
        action: "close",
        source,
    })
}

#[cfg(test)]
mod tests {
    //! Tests that every file of `migrations/` is listed.

    #![allow(clippy::unwrap_used, reason = "a test fails by panicking")]

    use std::path::Path;

    use super::*;

    #[test]
    fn every_file_is_embedded_by_its_number_and_name() {
        let migrations = Path::new(env!("CARGO_MANIFEST_DIR")).join("../../../migrations");
        for (folder, embedded) in [("sqlite", SQLITE_FILES), ("postgres", POSTGRES_FILES)] {
            let mut there: Vec<(String, String)> = std::fs::read_dir(migrations.join(folder))
                .unwrap()
                .map(|entry| {
                    let entry = entry.unwrap();
                    let name = entry.file_name().into_string().unwrap();
                    (name, std::fs::read_to_string(entry.path()).unwrap())
                })
                .collect();
            there.sort();
            let embedded: Vec<(String, String)> = embedded
                .iter()
                .map(|(version, name, text)| {
                    (format!("{version:04}_{name}.sql"), (*text).to_owned())
                })
                .collect();
            assert_eq!(there, embedded, "{folder}");
        }
    }
}
