//! A lock with an owner and an expiry time, for work that only one process should do at a time.
//!
//! The lock only saves work; it guarantees nothing. A process that pauses past the expiry has lost
//! it, and a server that loses its data grants it twice. So the guarded work must be harmless when
//! two processes do it.

use std::sync::LazyLock;
use std::time::Duration;

use redis::Script;

use super::{Cache, CacheError, millis};

/// Only the owner's lock is taken away.
static RELEASE: LazyLock<Script> = LazyLock::new(|| {
    Script::new(
        "if redis.call('GET', KEYS[1]) == ARGV[1] then return redis.call('DEL', KEYS[1]) end \
         return 0",
    )
});

/// Only the owner's lock is kept longer.
static EXTEND: LazyLock<Script> = LazyLock::new(|| {
    Script::new(
        "if redis.call('GET', KEYS[1]) == ARGV[1] then \
         return redis.call('PEXPIRE', KEYS[1], ARGV[2]) end return 0",
    )
});

/// A lock that is held until its end. Dropped without being released, it stays until then.
#[derive(Debug)]
pub struct Lock {
    cache: Cache,
    key: String,
    /// Random, so that a process cannot release another one's lock.
    token: String,
}

// === impl Cache ===

impl Cache {
    /// Takes a lock for a while; `None` if another has it.
    ///
    /// # Errors
    /// [`CacheError`]: the state of the lock is unknown.
    pub async fn lock(&self, name: &str, hold: Duration) -> Result<Option<Lock>, CacheError> {
        let action = "take a lock";
        let mut token = [0; 16];
        getrandom::fill(&mut token).map_err(|_| CacheError::Resting { action })?;
        let (key, token) = (self.key("lock", name), hex::encode(token));
        let mut command = redis::cmd("SET");
        command
            .arg(&key)
            .arg(&token)
            .arg("NX")
            .arg("PX")
            .arg(millis(hold));
        let taken: Option<String> = self.command(action, &command).await?;
        Ok(taken.map(|_| Lock {
            cache: self.clone(),
            key,
            token,
        }))
    }
}

// === impl Lock ===

impl Lock {
    /// Gives the lock back; says whether it was still held.
    ///
    /// # Errors
    /// [`CacheError`]: it ends by itself.
    pub async fn release(self) -> Result<bool, CacheError> {
        let (key, token) = (self.key, self.token);
        let released: u64 = self
            .cache
            .ask("release a lock", async move |mut connection| {
                RELEASE
                    .key(key)
                    .arg(token)
                    .invoke_async(&mut connection)
                    .await
            })
            .await?;
        Ok(released == 1)
    }

    /// Holds the lock from now on for this long; says whether it was still held.
    ///
    /// # Errors
    /// [`CacheError`]: it is not known whether it is held.
    pub async fn extend(&self, hold: Duration) -> Result<bool, CacheError> {
        let (key, token) = (self.key.clone(), self.token.clone());
        let extended: u64 = self
            .cache
            .ask("extend a lock", async move |mut connection| {
                let mut script = EXTEND.key(key);
                script.arg(token).arg(millis(hold));
                script.invoke_async(&mut connection).await
            })
            .await?;
        Ok(extended == 1)
    }
}
