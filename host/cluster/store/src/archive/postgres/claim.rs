//! The claim on a database: which copy of the cluster may write to it.
//!
//! A claim names the object ids of the database and of its table `identity`. A dump does not keep
//! those, so a database that was restored from a dump has no claim.
//!
//! The first claim creates the table. A numbered migration would keep older builds from starting,
//! also when only a trial of the newer build has connected.

use std::time::Duration;

use sqlx::{AssertSqlSafe, Row as _};

use super::PostgresArchive;
use crate::archive::{ArchiveClaim, ArchiveError};

const CREATE: &str = "CREATE TABLE IF NOT EXISTS claims \
     (instance text PRIMARY KEY, claim bigint NOT NULL, written timestamptz NOT NULL)";

const INSTANCE: &str = "(SELECT oid::text || '/' || to_regclass('identity')::oid::text \
     FROM pg_database WHERE datname = current_database())";

/// PostgreSQL's code for a table that does not exist.
const UNDEFINED_TABLE: &str = "42P01";

// === impl PostgresArchive ===

impl PostgresArchive {
    pub(super) async fn read_claim(&self) -> Result<Option<ArchiveClaim>, ArchiveError> {
        let action = "read its claim";
        let select = format!(
            "SELECT claim, extract(epoch FROM now() - written)::bigint FROM claims \
             WHERE instance = {INSTANCE}"
        );
        let rows = match self.rows(action, sqlx::query(AssertSqlSafe(select))).await {
            Err(ArchiveError::Query {
                source: sqlx::Error::Database(error),
                ..
            }) if error.code().as_deref() == Some(UNDEFINED_TABLE) => return Ok(None),
            rows => rows?,
        };
        let Some(row) = rows.first() else {
            return Ok(None);
        };
        let number = |column: usize| {
            row.try_get::<i64, _>(column)
                .map_err(|source| ArchiveError::Query { action, source })
        };
        Ok(Some(ArchiveClaim {
            claim: number(0)?.cast_unsigned(),
            age: Duration::from_secs(number(1)?.unsigned_abs()),
        }))
    }

    pub(super) async fn write_claim(
        &self,
        old: Option<u64>,
        new: Option<u64>,
    ) -> Result<bool, ArchiveError> {
        let action = "write its claim";
        if old.is_none() {
            self.execute(action, sqlx::query(CREATE)).await?;
        }
        let old = old.map(u64::cast_signed);
        let statement = match new {
            Some(new) => {
                let upsert = format!(
                    "INSERT INTO claims VALUES ({INSTANCE}, $2, now()) ON CONFLICT (instance) \
                     DO UPDATE SET claim = $2, written = now() WHERE claims.claim = $1"
                );
                sqlx::query(AssertSqlSafe(upsert))
                    .bind(old)
                    .bind(new.cast_signed())
            }
            None => sqlx::query("DELETE FROM claims WHERE claim = $1").bind(old),
        };
        Ok(self.execute(action, statement).await? > 0)
    }
}
