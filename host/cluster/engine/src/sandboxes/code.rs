//! Compiles components in child processes, and keeps their code: on disk, or else in memory.

use std::error::Error as _;
use std::fmt;
use std::time::Duration;

use aureole_runtime::{CacheError, CodeCache};
use aureole_store::{Digest, SharedBlobs};
use bytes::Bytes;
use tokio::sync::Mutex;

use super::SandboxesConfig;
use super::unsaved::Unsaved;
use crate::child::Kind;
use crate::error::Error;
use crate::limits::{COMPILE_CPU, COMPILE_MEMORY, COMPONENT_BYTES_MAX};
use crate::message::{Reply, Request, Role, Start};
use crate::process::Process;

/// The compiled code of all components.
pub(super) struct Code {
    config: SandboxesConfig,
    depot: SharedBlobs,
    /// `None` if the folder could not be opened.
    cache: Option<CodeCache>,
    unsaved: Unsaved,
    /// One compilation at a time: each takes a core and up to 2 GiB, and a component must not be
    /// compiled twice at once.
    compiling: Mutex<()>,
}

// === impl Code ===

impl Code {
    pub(super) fn open(config: SandboxesConfig, depot: SharedBlobs) -> Result<Self, Error> {
        let cache = match CodeCache::open(&config.code_dir) {
            Ok(cache) => Some(cache),
            Err(error @ CacheError::Io { .. }) => {
                warn(&error);
                None
            }
            Err(error) => return Err(Error::CodeCache(error)),
        };
        Ok(Self {
            config,
            depot,
            cache,
            unsaved: Unsaved::default(),
            compiling: Mutex::default(),
        })
    }

    /// Compiles a component, unless that was done before. Returns the time it took.
    pub(super) async fn ensure(&self, component: &Digest) -> Result<Duration, Error> {
        // Check before the wait too: a compiled component must not wait for another compilation.
        if self.has(component).await? {
            return Ok(Duration::ZERO);
        }
        let _one_at_a_time = self.compiling.lock().await;
        if self.has(component).await? {
            return Ok(Duration::ZERO);
        }
        let (code, took) = self.compile(component).await?;
        if !self.save(component, code.clone()).await? {
            self.unsaved.put(*component, code);
        }
        Ok(took)
    }

    /// Returns a component's code for a sandbox that does not find it on disk.
    pub(super) async fn in_memory(&self, component: &Digest) -> Result<Bytes, Error> {
        if let Some(code) = self.unsaved.get(component) {
            return Ok(code);
        }
        let _one_at_a_time = self.compiling.lock().await;
        if let Some(code) = self.unsaved.get(component) {
            return Ok(code);
        }
        let (code, _) = self.compile(component).await?;
        self.unsaved.put(*component, code.clone());
        Ok(code)
    }

    async fn has(&self, component: &Digest) -> Result<bool, Error> {
        if self.unsaved.get(component).is_some() {
            return Ok(true);
        }
        let (key, cache) = (*component.as_bytes(), self.cache.clone());
        // The code is not read into this process, which never runs it.
        blocking(move || cache.is_some_and(|cache| cache.has(&key))).await
    }

    /// Writes code to disk. Returns false if the disk does not take it.
    async fn save(&self, component: &Digest, code: Bytes) -> Result<bool, Error> {
        let (key, Some(cache)) = (*component.as_bytes(), self.cache.clone()) else {
            return Ok(false);
        };
        if let Some(depot) = &self.config.shares_disk_with
            && !(depot.space().await).is_ok_and(|space| space.admits(code.len() as u64))
        {
            tracing::warn!("the disk is at its reserve, so compiled code is kept in memory");
            return Ok(false);
        }
        match blocking(move || cache.put(&key, &code)).await? {
            Ok(()) => Ok(true),
            Err(error @ CacheError::Io { .. }) => {
                warn(&error);
                Ok(false)
            }
            Err(error) => Err(Error::CodeCache(error)),
        }
    }

    async fn compile(&self, component: &Digest) -> Result<(Bytes, Duration), Error> {
        let bytes = self.depot.get(component, COMPONENT_BYTES_MAX).await?;
        let config = &self.config;
        let start = Start {
            memory_bytes: COMPILE_MEMORY,
            cpu_seconds: Some(COMPILE_CPU.as_secs()),
            nice: config.nice,
            hang_timeout: config.hang_timeout,
            role: Role::Compile {
                limits: config.limits.clone(),
            },
        };
        let during = "the compilation";
        let mut process = Process::spawn(&config.command, Kind::Compile, start).await?;
        let answer = process
            .call(
                &Request::Compile,
                &[&bytes],
                during,
                config.compile_timeout,
                &mut |_| {},
            )
            .await?;
        let (Reply::Compiled { micros }, blobs) = answer else {
            return Err(process.unexpected(during));
        };
        let Ok([compiled]) = <[Vec<u8>; 1]>::try_from(blobs) else {
            return Err(process.unexpected(during));
        };
        Ok((compiled.into(), Duration::from_micros(micros)))
    }
}

impl fmt::Debug for Code {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Code").finish_non_exhaustive()
    }
}

fn warn(error: &CacheError) {
    let cause = error.source().map(ToString::to_string);
    tracing::warn!(%error, cause, "compiled code cannot be cached on disk, so it is kept in memory");
}

async fn blocking<T: Send + 'static>(
    work: impl FnOnce() -> T + Send + 'static,
) -> Result<T, Error> {
    tokio::task::spawn_blocking(work)
        .await
        .map_err(|_| Error::Stopped)
}
