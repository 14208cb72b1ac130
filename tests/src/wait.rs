//! Waits for another process, with a timeout.

use std::{
    future::Future,
    time::{Duration, Instant},
};

use anyhow::bail;

/// How long a story waits for anything. Only a failure takes this long. A prover has a low priority, so on a slow
/// machine that runs all tests at once, a proof of some seconds can take more than a minute.
pub const PATIENCE: Duration = Duration::from_secs(300);

/// How often a condition is looked at: other processes cannot tell us when it comes true.
const LOOK: Duration = Duration::from_millis(20);

/// A compilation has the lowest priority, so other tests hold it up. The node itself allows it eight minutes.
const COMPILE_PATIENCE: Duration = Duration::from_secs(600);

/// More frequent looks would take the processor from the compiler.
const COMPILE_LOOK: Duration = Duration::from_millis(250);

/// Looks until there is something to see, and returns it.
///
/// # Errors
/// When nothing was seen within [`PATIENCE`], named by `what`; the look's own error at once.
pub async fn eventually<T, F>(what: &str, look: impl FnMut() -> F) -> anyhow::Result<T>
where
    F: Future<Output = anyhow::Result<Option<T>>>,
{
    poll(what, PATIENCE, LOOK, look).await
}

/// As [`eventually`], for what a node shows only after it has compiled a plugin.
///
/// # Errors
/// As [`eventually`], after ten minutes.
pub async fn once_compiled<T, F>(what: &str, look: impl FnMut() -> F) -> anyhow::Result<T>
where
    F: Future<Output = anyhow::Result<Option<T>>>,
{
    poll(what, COMPILE_PATIENCE, COMPILE_LOOK, look).await
}

async fn poll<T, F>(
    what: &str,
    patience: Duration,
    pause: Duration,
    mut look: impl FnMut() -> F,
) -> anyhow::Result<T>
where
    F: Future<Output = anyhow::Result<Option<T>>>,
{
    let start = Instant::now();
    loop {
        if let Some(seen) = look().await? {
            return Ok(seen);
        }
        if start.elapsed() > patience {
            bail!("waited {} s for {what}, in vain", patience.as_secs());
        }
        tokio::time::sleep(pause).await;
    }
}
