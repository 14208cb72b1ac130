//! Waits for a task, even if the node restarts.

use std::time::Duration;

use aureole_api::rest::Task;
use tokio::time::{Instant, sleep};

use crate::{Client, Error};

/// The duration of one long poll. It ends early when the task ends. It is short, so that `seen`
/// gets most of the stages.
pub(crate) const POLL: Duration = Duration::from_millis(500);

/// The first pause when the node does not answer. It doubles up to [`PAUSE_MAX`].
pub(crate) const PAUSE_FIRST: Duration = Duration::from_millis(100);

/// The longest pause: a restarting node is back within seconds.
pub(crate) const PAUSE_MAX: Duration = Duration::from_secs(2);

// === impl Client ===

impl Client {
    /// Waits until a task has ended. Calls `seen` with the task whenever its state, stage or number
    /// of attempts has changed, including the first and the last state. If the node is not
    /// reachable or busy, the client tries again until `within` has passed.
    ///
    /// # Errors
    /// [`Error::Unfinished`] after `within`, or the last connection error if the node is still not
    /// reachable then. Other errors are returned at once.
    ///
    /// # Cancel safety
    /// Dropping the call only stops the waiting; the task continues.
    pub async fn wait_task(
        &self,
        id: &str,
        within: Duration,
        mut seen: impl FnMut(&Task),
    ) -> Result<Task, Error> {
        let start = Instant::now();
        let mut known = None;
        let mut pause = PAUSE_FIRST;
        loop {
            let left = within.saturating_sub(start.elapsed());
            // The first look is for the state as it is.
            let failure = match self
                .task_once(
                    id,
                    left.min(if known.is_some() {
                        POLL
                    } else {
                        Duration::ZERO
                    }),
                )
                .await
            {
                Ok(task) => {
                    pause = PAUSE_FIRST;
                    if known.as_ref().is_none_or(|known| changed(known, &task)) {
                        seen(&task);
                    }
                    if task.state.is_final() {
                        return Ok(task);
                    }
                    known = Some(task);
                    None
                }
                Err(error) if error.is_transient() => Some(error),
                Err(error) => return Err(error),
            };
            let left = within.saturating_sub(start.elapsed());
            if left.is_zero() {
                let seconds = within.as_secs();
                let unfinished = || Error::Unfinished {
                    task: id.to_owned(),
                    seconds,
                };
                return Err(failure.unwrap_or_else(unfinished));
            }
            if failure.is_some() {
                sleep(pause.min(left)).await;
                pause = (pause * 2).min(PAUSE_MAX);
            }
        }
    }
}

fn changed(known: &Task, task: &Task) -> bool {
    known.state != task.state
        || known.stage != task.stage
        || known.attempts.len() != task.attempts.len()
}
