//! Labelled and erased tasks, in the ledger and in the archive.

use anyhow::ensure;
use aureole_client::rest::{TaskRequest, TaskState};
use serde_json::json;

use super::Caller;
use crate::wait::PATIENCE;

/// More tasks than the recorded ledgers keep, so that most of them reach the archive.
const TASKS: u32 = 9;

// === impl Caller ===

impl Caller {
    /// Makes proofs with labels, and erases every third.
    ///
    /// # Errors
    /// When a task fails, or is not erased.
    pub async fn record_labelled(&self) -> anyhow::Result<()> {
        let client = self.client()?;
        for number in 0..TASKS {
            let request = TaskRequest {
                plugin: Some("cubic-c".parse()?),
                input: json!({"x": number}),
                labels: [("order".to_owned(), number.to_string())].into(),
                ..TaskRequest::default()
            };
            let task = client.submit(&request).await?;
            let task = client.wait_task(&task.id, PATIENCE, |_| {}).await?;
            ensure!(task.state == TaskState::Done, "{task:?}");
            if number % 3 == 0 {
                client.erase(&task.id).await?;
            }
        }
        Ok(())
    }
}
