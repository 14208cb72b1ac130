//! Data that several processes share in Redis: rate limits, finished tasks and locks.
//!
//! Redis may lose all of it at any time. Then each process counts rates on its own, tasks are read
//! from the archive, and a lock may be granted twice, which is harmless. A call waits a tenth of a
//! second at most, and a circuit breaker skips a server that keeps failing. After a failover, the
//! address leads to another server while open connections still lead to the old one, which refuses
//! writes; those are closed. Private data, such as inputs and keys, is never stored here.

#[cfg(not(feature = "services"))]
mod absent;
#[cfg(feature = "services")]
mod server;

use std::time::Duration;

#[cfg(not(feature = "services"))]
pub use absent::{Cache, Lock};
#[cfg(feature = "services")]
pub use server::{Cache, Lock};

use crate::limits::REDIS_PATIENCE;

/// How to reach the server. Its `Debug` form leaves the password out.
#[derive(Clone, PartialEq, Eq)]
pub struct CacheConfig {
    /// `redis://HOST:PORT/DATABASE`, or `rediss://` for TLS.
    pub url: String,
    /// The password, if it is not in the address.
    pub password: Option<String>,
    /// What keeps clusters apart that share a server: all keys begin with it.
    pub prefix: String,
}

/// How much of something is allowed.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct RateLimit {
    /// How many in a second, in the long run; 1 or more.
    pub per_second: u32,
    /// How many at once after a pause; 1 or more.
    pub burst: u32,
}

/// What came of asking.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Admission {
    /// It counts, and there was room.
    Admitted,
    /// It does not count; there is room after this time.
    Later(Duration),
}

/// Errors of the cache. Callers continue without it.
#[derive(Debug, thiserror::Error)]
#[non_exhaustive]
pub enum CacheError {
    /// The address does not read. Its text is not shown: it may hold a password.
    #[error("the cache's address must have the form redis://HOST:PORT")]
    Address,
    /// This build lacks the feature `services`.
    #[error("this program was built without Redis: build it with its default features")]
    NotBuilt,
    /// No connection was to be had.
    #[cfg(feature = "services")]
    #[error("the cache could not be reached to {action}")]
    Connect {
        /// What was to be done.
        action: &'static str,
        /// Why.
        source: Box<deadpool_redis::PoolError>,
    },
    /// The server refused.
    #[cfg(feature = "services")]
    #[error("the cache could not {action}")]
    Command {
        /// What was being done.
        action: &'static str,
        /// What the server said.
        source: redis::RedisError,
    },
    /// The server did not answer in time.
    #[error("the cache did not {action} within {} ms", REDIS_PATIENCE.as_millis())]
    Late {
        /// What was being done.
        action: &'static str,
    },
    /// The server kept failing and is left alone for a moment.
    #[error(
        "the cache was not asked to {action}: its circuit breaker is open after repeated failures"
    )]
    Resting {
        /// What was to be done.
        action: &'static str,
    },
}
