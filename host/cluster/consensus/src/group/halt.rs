//! Stops this member after an error and keeps the reason, so that the process can exit.

use tokio::sync::watch;

use crate::raft::{Metrics, Raft};

/// Set once, with the reason.
#[derive(Debug)]
pub(crate) struct Halt {
    reason: watch::Sender<Option<String>>,
}

// === impl Halt ===

impl Halt {
    pub(crate) fn new() -> Self {
        Self {
            reason: watch::Sender::new(None),
        }
    }

    /// Stops Raft for a reason. The first reason counts.
    pub(crate) fn stop(&self, raft: &Raft, reason: String) {
        let first = self.reason.send_if_modified(|stands| {
            let first = stands.is_none();
            if first {
                tracing::error!(reason, "the coordinator stops");
                *stands = Some(reason);
            }
            first
        });
        if first {
            let raft = raft.clone();
            tokio::spawn(async move { shut_down(&raft).await });
        }
    }

    /// Returns the reason, if there is one.
    pub(crate) fn reason(&self) -> Option<String> {
        self.reason.borrow().clone()
    }

    /// Waits until this member has stopped, after an error or a shutdown, and returns the reason.
    pub(crate) async fn stopped(&self, raft: &Raft) -> String {
        let mut reason = self.reason.subscribe();
        let waiter = raft.wait(None);
        let runs = |metrics: &Metrics| metrics.running_state.is_ok();
        let ended = tokio::select! {
            // Checked first, because the reason is stored before Raft is stopped.
            biased;
            Ok(reason) = reason.wait_for(Option::is_some) => {
                reason.clone().unwrap_or_else(|| "unknown reason".to_owned())
            }
            ended = waiter.metrics(|metrics| !runs(metrics), "the end") => match ended {
                Ok(metrics) => match &metrics.running_state {
                    Err(fatal) => fatal.to_string(),
                    Ok(()) => "Raft has stopped".to_owned(),
                },
                Err(_) => "Raft has stopped".to_owned(),
            },
        };
        self.reason().unwrap_or(ended)
    }
}

/// Shuts Raft down, or waits for the end of a shutdown that is under way.
pub(crate) async fn shut_down(raft: &Raft) {
    if let Err(error) = raft.try_shutdown().await {
        tracing::error!(%error, "Raft failed while it stopped");
    }
}
