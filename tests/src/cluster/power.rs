//! Power that fails for all coordinators at the same moment.

use std::time::Duration;

use super::Cluster;
use crate::wait::eventually;

/// What each sync takes shortly before: so some record of some log is written and not synced at most
/// moments.
const SYNC: Duration = Duration::from_millis(100);

/// Where a coordinator keeps its log, below its data.
const LOG: &str = "raft";

// === impl Cluster ===

impl Cluster {
    /// Cuts the power of all coordinators while one has an unsynced record in its log. Unsynced
    /// writes are lost on every disk; returns their number. A client must be submitting meanwhile.
    /// The next healing restarts the coordinators.
    ///
    /// # Errors
    /// When the cluster was started without faults, or no coordinator writes.
    pub async fn cut_power(&mut self) -> anyhow::Result<usize> {
        let names = self.coordinators();
        self.slow_down(&names, SYNC)?;
        eventually("a record that is written and not synced", || async {
            // All stand still first: the power goes for all at once.
            for name in &names {
                self.server(name)?.pause()?;
            }
            let mut unsynced = 0;
            for name in &names {
                let server = self.server(name)?;
                unsynced += server.faults()?.unsynced(&server.data_dir().join(LOG))?;
            }
            if unsynced > 0 {
                return Ok(Some(()));
            }
            for name in &names {
                self.server(name)?.resume()?;
            }
            Ok(None)
        })
        .await?;
        let mut gone = 0;
        for name in &names {
            let server = self.server_mut(name)?;
            server.kill()?;
            gone += server.faults()?.cut_power(&server.data_dir())?;
        }
        self.slow_down(&names, Duration::ZERO)?;
        Ok(gone)
    }

    fn slow_down(&self, names: &[String], by: Duration) -> anyhow::Result<()> {
        names
            .iter()
            .try_for_each(|name| self.server(name)?.faults()?.slow_disk(by))
    }
}
