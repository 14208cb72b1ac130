//! A pool of connections to PostgreSQL, which no hanging server or name look-up can fill.

use std::sync::Arc;

use sqlx::pool::PoolConnection;
use sqlx::postgres::{PgPool, PgPoolOptions};
use sqlx::{Connection as _, Executor as _, Postgres, Row as _};
use tokio::sync::Semaphore;
use tokio::time::timeout;

use super::options;
use crate::archive::{ArchiveError, PostgresConfig};
use crate::limits::{POSTGRES_CONNECT_PATIENCE, POSTGRES_PATIENCE};

/// Clones share the connections.
#[derive(Clone)]
pub(super) struct Connections {
    pool: PgPool,
    /// One permit for each call that may wait for the pool.
    acquiring: Arc<Semaphore>,
}

impl Connections {
    /// Connects only when a connection is needed.
    pub(super) fn new(config: &PostgresConfig, size: u32) -> Result<Self, ArchiveError> {
        let pool = PgPoolOptions::new()
            .max_connections(size)
            .acquire_timeout(POSTGRES_CONNECT_PATIENCE)
            // A connection may have died since; asking costs a round trip and saves an error.
            .test_before_acquire(false)
            .before_acquire(|connection, _| {
                Box::pin(async move {
                    let answer = timeout(POSTGRES_PATIENCE, connection.ping()).await;
                    answer.map_err(std::io::Error::from)?.map(|()| true)
                })
            })
            // The pool also tests returned connections, and waits as long as TCP does: a quarter of
            // an hour if the server has lost power. Meanwhile the connection's slot is blocked.
            .after_release(|connection, _| {
                Box::pin(async move {
                    let asked = connection.fetch_one("SHOW transaction_read_only");
                    match timeout(POSTGRES_PATIENCE, asked).await {
                        Ok(row) => Ok(row?.try_get::<String, _>(0)? == "off"),
                        Err(_) => Err(sqlx::Error::Io(std::io::ErrorKind::TimedOut.into())),
                    }
                })
            })
            .connect_lazy_with(options(config)?);
        let acquiring = Arc::new(Semaphore::new(size as usize));
        Ok(Self { pool, acquiring })
    }

    /// Takes a connection from the pool. An attempt continues when its caller gives up. Otherwise each
    /// waiting caller would start another one, and each DNS lookup that hangs would block a thread.
    pub(super) async fn take(&self) -> Result<PoolConnection<Postgres>, sqlx::Error> {
        let permit = Arc::clone(&self.acquiring).acquire_owned().await;
        let pool = self.pool.clone();
        let attempt = tokio::spawn(async move {
            let connection = pool.acquire().await;
            drop(permit);
            connection
        });
        attempt.await.unwrap_or(Err(sqlx::Error::WorkerCrashed))
    }

    pub(super) async fn close(&self) {
        self.pool.close().await;
    }
}
